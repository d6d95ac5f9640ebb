import { tableFromIPC, type Column, type DataType, type Table } from "@uwdata/flechette";

import { Kind, type Message } from "./messages";

// Field is a column of a result.
export interface Field {
  name: string;
  type: DataType;
}

interface Chunk {
  table: Table;
  columns: (Column<unknown> | undefined)[];
  start: number; // index of the chunk's first row in the whole result
  bytes: number;
}

const options = { useBigInt: true, useDecimalInt: true, useBigIntTimestamp: true };

// Rows holds a result as Arrow batches. When it reaches its limits, a live result discards its
// oldest rows, and any other result stops accepting rows.
export class Rows {
  fields: Field[] = [];
  private schema: Message | undefined;
  private dictionaries: Message[] = [];
  private chunks: Chunk[] = [];
  private end = 0;
  bytes = 0;

  constructor(
    readonly live: boolean,
    private readonly maxRows: number,
    private readonly maxBytes: number,
  ) {}

  // forgotten is the number of rows that a live result has discarded.
  get forgotten(): number {
    return this.chunks[0]?.start ?? this.end;
  }

  get length(): number {
    return this.end - this.forgotten;
  }

  get full(): boolean {
    return !this.live && (this.length >= this.maxRows || this.bytes >= this.maxBytes);
  }

  // add processes the next message of the IPC stream.
  add(message: Message): void {
    switch (message.kind) {
      case Kind.Schema:
        this.schema = message;
        this.fields = tableFromIPC([message.bytes], options).schema.fields.map(({ name, type }) => ({ name, type }));
        return;
      case Kind.DictionaryBatch:
        this.dictionaries.push(message);
        return;
      case Kind.RecordBatch:
        this.addBatch(message);
    }
  }

  private addBatch(message: Message): void {
    if (this.schema === undefined) throw new Error("received rows before the schema");
    const table = tableFromIPC([this.schema, ...this.dictionaries, message].map((m) => m.bytes), options);
    if (table.numRows === 0) return;
    const columns = this.fields.map((_, i) => table.getChildAt(i));
    this.chunks.push({ table, columns, start: this.end, bytes: message.bytes.length });
    this.end += table.numRows;
    this.bytes += message.bytes.length;
    while (this.live && this.chunks.length > 1 && (this.length > this.maxRows || this.bytes > this.maxBytes)) {
      this.bytes -= this.chunks.shift()?.bytes ?? 0;
    }
  }

  // isKey reports whether a column has only a few distinct, repeated values in its first rows.
  isKey(column: number): boolean {
    const count = Math.min(this.length, 1000);
    const values = new Set(Array.from({ length: count }, (_, row) => this.value(row, column)));
    return values.size <= 20 && values.size * 2 <= count;
  }

  // value returns one cell. row is an index into the retained rows.
  value(row: number, column: number): unknown {
    const at = row + this.forgotten;
    let low = 0;
    let high = this.chunks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if ((this.chunks[middle]?.start ?? 0) <= at) low = middle;
      else high = middle - 1;
    }
    const chunk = this.chunks[low];
    return chunk?.columns[column]?.at(at - chunk.start);
  }
}
