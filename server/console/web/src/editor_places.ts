// The API uses UTF-8 byte offsets, whereas JavaScript strings use UTF-16 indexes.

const utf8 = new TextEncoder();

// byteOf converts a string index to a byte offset.
export function byteOf(text: string, at: number): number {
  return utf8.encode(text.slice(0, at)).length;
}

// placeOf converts a byte offset to a string index.
export function placeOf(text: string, byte: number): number {
  return new TextDecoder().decode(utf8.encode(text).subarray(0, byte)).length;
}
