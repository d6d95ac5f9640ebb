import { dateDay, decimal, int64, interval, IntervalUnit, list, struct, timestamp, TimeUnit, utf8 } from "@uwdata/flechette";
import { expect, test } from "vitest";

import { bytesText, durationText, numberOf, typeName, valueText } from "../../src/values";

test.each([
  [12345678901234567n, int64(), "12345678901234567"],
  [null, int64(), "NULL"],
  [-15n, decimal(10, 2, 128), "-0.15"],
  [1500n, decimal(10, 0, 128), "1500"],
  [1767225600123456n, timestamp(TimeUnit.MICROSECOND, "UTC"), "2026-01-01 00:00:00.123456"],
  [-1n, timestamp(TimeUnit.MICROSECOND, "UTC"), "1969-12-31 23:59:59.999999"],
  [1767225600000, dateDay(), "2026-01-01"],
  [new Float64Array([14, 0, 3_600_000_000_000]), interval(IntervalUnit.MONTH_DAY_NANO), "1 year 2 months 01:00:00"],
  [BigInt64Array.from([1n, 2n]), list(int64()), "[1,2]"],
  [{ a: null, b: "<img>" }, struct({ a: int64(), b: utf8() }), '{"a":null,"b":"<img>"}'],
  [Uint8Array.from([0, 255]), { typeId: 4 as const, offsets: Int32Array }, "00ff"],
])("%s is written as text", (value, type, text) => {
  expect(valueText(value, type)).toBe(text);
});

test("types have the names of the query language", () => {
  expect(typeName(list(struct({ a: int64(), b: utf8() })))).toBe("LIST(STRUCT(a INT, b STRING))");
});

test("charts get numbers", () => {
  expect(numberOf(150n, decimal(10, 2, 128))).toBe(1.5);
  expect(numberOf(1_500_000n, timestamp(TimeUnit.MICROSECOND))).toBe(1.5);
  expect(numberOf(null, int64())).toBeNaN();
});

test("sizes and durations have fitting units", () => {
  expect([0, 999, 1000, 37_319_094, 2e12].map(bytesText)).toEqual(["0 B", "999 B", "1.0 KB", "37.3 MB", "2.0 TB"]);
  expect([0.5, 999, 1000, 59_999, 61_000, 7_260_000, 3e8].map(durationText)).toEqual(["0.5 ms", "999 ms", "1.00 s", "60.0 s", "1 min 1 s", "2 h 1 min", "3 days"]);
});
