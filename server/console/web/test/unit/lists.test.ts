import { expect, test } from "vitest";

import { folderItems, parentFolder, searchFiles } from "../../src/folders";
import { sorted } from "../../src/list";
import { LogBuffer } from "../../src/log_lines";
import { parseRoute, routeTo } from "../../src/route";
import { addSample, rates } from "../../src/samples";

const files = ["a.csv", "logs/n1/x.log", "logs/n1/y.log", "logs/z.log"].map((name, i) => ({ name, bytes: 10, modified: `2026-01-0${String(i + 1)}` }));

test("a directory lists its files and the totals of its subdirectories", () => {
  expect(folderItems(files, "").map((f) => [f.label, f.files, f.bytes, f.modified])).toEqual([["logs/", 3, 30, "2026-01-04"], ["a.csv", 0, 10, "2026-01-01"]]);
  expect(folderItems(files, "logs/").map((f) => f.name)).toEqual(["logs/n1/", "logs/z.log"]);
  expect(searchFiles(files, "LOG n1").map((f) => f.label)).toEqual(["logs/n1/x.log", "logs/n1/y.log"]);
  expect(["a.csv", "logs/n1/", "logs/n1/x.log"].map(parentFolder)).toEqual(["", "logs/", "logs/n1/"]);
});

test("names with numbers are in the order of the numbers", () => {
  expect(sorted(["n10", "n2", "n1"], (n) => n, false)).toEqual(["n1", "n2", "n10"]);
  expect(sorted([1, 10, 2], (n) => n, true)).toEqual([10, 2, 1]);
});

test("any text survives a round trip through the URL", () => {
  const text = "FROM './a b/ü#?.csv'\nFILTER x % 2 = 0 -- 100 %";
  expect(parseRoute(routeTo("ask", text))).toEqual({ part: "ask", detail: text });
  expect(parseRoute("")).toEqual({ part: "ask", detail: "" });
  expect(parseRoute("#ask/100%")).toEqual({ part: "ask", detail: "100%" });
});

test("lines of logs come in pieces, and the last ones stay", () => {
  const buffer = new LogBuffer(2);
  buffer.push("2026-12-22T14:29:58.000Z WARN  n1 a <b>\n\tat App.run(App.ja");
  buffer.push("va:8)\n2026-12-22T14:30:00.000Z INFO  n2 last");
  expect(buffer.lines.map((l) => [l.level, l.node, l.text])).toEqual([["WARN", "n1", "a <b>"], ["", "", "\tat App.run(App.java:8)"]]);
  buffer.end();
  expect(buffer.lines.map((l) => l.number)).toEqual([2, 3]);
});

test("rates are computed between samples and reset when the job restarts", () => {
  const sample = (at: number, read: number) => ({ at, read, lag: 0, late: 0, skipped: 0 });
  const all = [sample(1, 0), sample(2, 100), sample(4, 100), sample(5, 150)].reduce(addSample, []);
  expect(rates(all, (s) => s.read)).toEqual([null, 100, 0, 50]);
  expect(addSample(all, sample(6, 3))).toHaveLength(1);
  expect(Array.from({ length: 2000 }, (_, i) => sample(i, i)).reduce(addSample, []).length).toBe(900);
});
