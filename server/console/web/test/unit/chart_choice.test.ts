import { float64, int64, timestamp, utf8, type DataType } from "@uwdata/flechette";
import { expect, test } from "vitest";

import { timeLabels } from "../../src/chart";
import { possibleCharts } from "../../src/chart_choice";

const fields = (...types: DataType[]): { name: string; type: DataType }[] => types.map((type, i) => ({ name: `c${String(i)}`, type }));

test.each([
  ["a number for each time", fields(timestamp(), float64()), 100, { kind: "line", x: 0, ys: [1] }],
  ["a line for each text", fields(timestamp(), utf8(), float64()), 1000, { kind: "line", x: 0, ys: [2], by: 1 }],
  ["a number for each text", fields(utf8(), int64()), 9, { kind: "bars", x: 0, ys: [1] }],
  ["a few numbered rows", fields(int64(), float64()), 12, { kind: "bars", x: 0, ys: [1] }],
  ["many pairs of numbers", fields(float64(), float64()), 5000, { kind: "scatter", x: 0, ys: [1] }],
])("%s", (_, columns, rows, first) => {
  expect(possibleCharts(columns, rows)[0]).toEqual(first);
});

test("texts alone, and no rows, have no chart", () => {
  expect(possibleCharts(fields(utf8(), utf8()), 10)).toEqual([]);
  expect(possibleCharts(fields(utf8(), int64()), 0)).toEqual([]);
  expect(possibleCharts(fields(utf8(), int64()), 100_000)).toEqual([]);
});

test("each kind is offered once", () => {
  const kinds = possibleCharts(fields(timestamp(), utf8(), float64(), float64()), 20).map((c) => c.kind);
  expect(kinds).toEqual([...new Set(kinds)]);
});

test("numbers that name things make a line each", () => {
  expect(possibleCharts(fields(timestamp(), int64(), float64()), 1000, (column) => column === 1)[0]).toEqual({ kind: "line", x: 0, ys: [2], by: 1 });
});

test("a timestamp after the numbers is not used for bar labels", () => {
  const bars = possibleCharts(fields(int64(), int64(), timestamp()), 7).find((c) => c.kind === "bars");
  expect(bars).toEqual({ kind: "bars", x: 0, ys: [1] });
});

test("times are written as in the table", () => {
  expect(timeLabels([1798000000, 1798000010, 1798070400], 10)).toEqual(["04:26:40\n2026-12-23", "04:26:50", "00:00:00\n2026-12-24"]);
});
