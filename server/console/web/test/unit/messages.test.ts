import { tableFromArrays, tableToIPC } from "@uwdata/flechette";
import { expect, test } from "vitest";

import { Splitter } from "../../src/messages";
import { Rows } from "../../src/rows";

function stream(...counts: number[]): Uint8Array {
  const parts = counts.map((count, i) => {
    const ids = Array.from({ length: count }, (_, row) => i * 1000 + row);
    return tableToIPC(tableFromArrays({ id: ids, name: ids.map((n) => `row ${String(n)}`) }), { format: "stream" });
  });
  const whole = new Uint8Array(parts.reduce((n, p) => n + (p?.length ?? 0), 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part ?? [], at);
    at += part?.length ?? 0;
  }
  return whole;
}

test.each([1, 7, 64, 100_000])("a result that comes in pieces of %i bytes has all rows", (size) => {
  const bytes = stream(100, 3);
  const splitter = new Splitter();
  const rows = new Rows(false, 1000, 1 << 20);
  for (let at = 0; at < bytes.length; at += size) for (const message of splitter.push(bytes.slice(at, at + size))) rows.add(message);
  expect(rows.length).toBe(103);
  expect(rows.value(99, 1)).toBe("row 99");
  expect(rows.value(102, 1)).toBe("row 1002");
  expect(rows.fields.map((f) => f.name)).toEqual(["id", "name"]);
});

test("bytes of another format are refused", () => {
  expect(() => new Splitter().push(new TextEncoder().encode("<html><body>"))).toThrow("not an Arrow");
});

test("a live result keeps its last rows, another one stops when it is full", () => {
  const live = new Rows(true, 150, 1 << 20);
  const bounded = new Rows(false, 150, 1 << 20);
  for (const message of new Splitter().push(stream(100, 100, 100))) {
    live.add(message);
    bounded.add(message);
  }
  expect([live.length, live.forgotten, live.full]).toEqual([100, 200, false]);
  expect(live.value(0, 1)).toBe("row 2000");
  expect(bounded.full).toBe(true);
});
