// The API counts the bytes of a text in UTF-8, the browser its characters in UTF-16.

const utf8 = new TextEncoder();

// byteOf is the byte of a place in a text.
export function byteOf(text: string, at: number): number {
  return utf8.encode(text.slice(0, at)).length;
}

// placeOf is the place in a text of a byte.
export function placeOf(text: string, byte: number): number {
  return new TextDecoder().decode(utf8.encode(text).subarray(0, byte)).length;
}
