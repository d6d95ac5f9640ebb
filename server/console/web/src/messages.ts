// An Arrow IPC stream arrives in chunks of any size. Splitter reassembles the messages, so that
// rows can be shown as they arrive.

const continuation = 0xffffffff;

// Kind lists the message types from Arrow's Message.fbs.
export const Kind = { End: 0, Schema: 1, DictionaryBatch: 2, RecordBatch: 3 };

// Message is a complete IPC message, including its length prefix.
export interface Message {
  kind: number;
  bytes: Uint8Array;
}

// Splitter buffers a partial message until the rest arrives.
export class Splitter {
  private parts: Uint8Array[] = [];
  private size = 0;
  private wanted = 8; // bytes needed before parsing can continue

  // push adds the next chunk and returns any messages that are now complete.
  push(piece: Uint8Array): Message[] {
    this.parts.push(piece);
    this.size += piece.length;
    const found: Message[] = [];
    while (this.size >= this.wanted) {
      const all = this.join();
      const view = new DataView(all.buffer, all.byteOffset, all.length);
      if (view.getUint32(0, true) !== continuation) throw new Error("the response is not an Arrow IPC stream");
      const metadata = view.getInt32(4, true);
      if (metadata === 0) {
        found.push({ kind: Kind.End, bytes: all.slice(0, 8) }); // another stream may follow
        this.keep(all, 8);
        continue;
      }
      if (all.length < 8 + metadata) {
        this.wanted = 8 + metadata;
        continue;
      }
      const { kind, body } = readHeader(view, 8);
      const whole = 8 + metadata + body;
      if (all.length < whole) {
        this.wanted = whole;
        continue;
      }
      found.push({ kind, bytes: all.slice(0, whole) }); // copy, so that the chunk can be freed
      this.keep(all, whole);
    }
    return found;
  }

  private join(): Uint8Array {
    const first = this.parts[0];
    if (this.parts.length === 1 && first !== undefined) return first;
    const all = new Uint8Array(this.size);
    let at = 0;
    for (const part of this.parts) {
      all.set(part, at);
      at += part.length;
    }
    this.parts = [all];
    return all;
  }

  private keep(all: Uint8Array, from: number): void {
    const rest = all.subarray(from);
    this.parts = rest.length > 0 ? [rest] : [];
    this.size = rest.length;
    this.wanted = 8;
  }
}

// readHeader reads the message type and body length from a message's flatbuffer.
function readHeader(view: DataView, start: number): { kind: number; body: number } {
  const table = start + view.getInt32(start, true);
  const fields = table - view.getInt32(table, true);
  const slot = (n: number): number => {
    const at = 4 + 2 * n;
    return at < view.getUint16(fields, true) ? view.getUint16(fields + at, true) : 0;
  };
  const kind = slot(1);
  const body = slot(3);
  return { kind: kind === 0 ? 0 : view.getUint8(table + kind), body: body === 0 ? 0 : Number(view.getBigInt64(table + body, true)) };
}
