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
  start: number; // its first row, counted from the beginning of the result
  bytes: number;
}

const options = { useBigInt: true, useDecimalInt: true, useBigIntTimestamp: true };

// Rows holds the rows of a result in Arrow's columns. Beyond its limits it forgets the oldest if the result is live, and is full otherwise.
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

  // forgotten is how many rows of a live result are not kept any more.
  get forgotten(): number {
    return this.chunks[0]?.start ?? this.end;
  }

  get length(): number {
    return this.end - this.forgotten;
  }

  get full(): boolean {
    return !this.live && (this.length >= this.maxRows || this.bytes >= this.maxBytes);
  }

  // add takes the next message of the stream.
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
    if (this.schema === undefined) throw new Error("rows came before their columns");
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

  // isKey tells whether a column has few values that come again and again, judged by the first rows.
  isKey(column: number): boolean {
    const count = Math.min(this.length, 1000);
    const values = new Set(Array.from({ length: count }, (_, row) => this.value(row, column)));
    return values.size <= 20 && values.size * 2 <= count;
  }

  // value returns a value by its row among those kept.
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
