import { expect, test } from "vitest";

import { forgetHistory, readHistory, remember } from "../../src/history";

function storage(limit = Infinity): Storage {
  const all = new Map<string, string>();
  return {
    get length() {
      return all.size;
    },
    clear: () => { all.clear(); },
    key: () => null,
    getItem: (key) => all.get(key) ?? null,
    removeItem: (key) => { all.delete(key); },
    setItem: (key, value) => {
      if (value.length > limit) throw new DOMException("full", "QuotaExceededError");
      all.set(key, value);
    },
  };
}

test("a repeated query moves to the front of the history", () => {
  const s = storage();
  for (const [i, text] of ["a", "b", "a", " "].entries()) remember(text, i, s);
  expect(readHistory(s)).toEqual([{ text: "a", at: 2 }, { text: "b", at: 1 }]);
  forgetHistory(s);
  expect(readHistory(s)).toEqual([]);
});

test("the history has an end", () => {
  const s = storage();
  for (let i = 0; i < 500; i++) remember(`query ${String(i)}`, i, s);
  expect(readHistory(s)).toHaveLength(200);
  expect(readHistory(s)[0]?.text).toBe("query 499");
});

test("a full or damaged storage costs the history, not the query", () => {
  const s = storage(100);
  expect(remember("x".repeat(1000), 1, s)).toHaveLength(1);
  expect(readHistory(s)).toEqual([]);
  s.setItem("rainsql.history", '{"text": 1}');
  expect(readHistory(s)).toEqual([]);
  s.setItem("rainsql.history", '[{"text": 1}, null, {"text": "a", "at": 1}]');
  expect(readHistory(s)).toEqual([{ text: "a", at: 1 }]);
});
