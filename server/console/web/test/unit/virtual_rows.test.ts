import { expect, test } from "vitest";

import { maxScrollHeight, VirtualScroll, visibleColumns, visibleRows } from "../../src/virtual_rows";

test("only rows in view are drawn", () => {
  expect(visibleRows(2400, 240, 24, 1000)).toEqual({ from: 98, to: 112 });
  expect(visibleRows(0, 240, 24, 3)).toEqual({ from: 0, to: 3 });
});

test("only columns in view are drawn", () => {
  const starts = [40, 140, 240, 340, 440];
  expect(visibleColumns(starts, 0, 200)).toEqual({ from: 0, to: 2 });
  expect(visibleColumns(starts, 250, 100)).toEqual({ from: 2, to: 4 });
});

test("a short table scrolls as the browser does", () => {
  const scroll = new VirtualScroll();
  scroll.scrolled(500, 10_000, 400);
  expect(scroll.offset).toBe(500);
});

test("a table that is taller than a browser allows shows its last row, and each row on the way", () => {
  const height = 10 * maxScrollHeight;
  const view = 600;
  const scroll = new VirtualScroll();
  scroll.scrolled(90, height, view);
  expect(scroll.offset).toBe(90); // one wheel step must not skip rows
  scroll.scrolled(maxScrollHeight - view, height, view);
  expect(scroll.offset).toBe(height - view);
  scroll.scrolled(maxScrollHeight / 2, height, view);
  expect(scroll.offset / height).toBeCloseTo(0.5, 3);
  const rests = scroll.settle(height, view);
  const before = scroll.offset;
  scroll.scrolled(rests, height, view);
  expect(scroll.offset).toBe(before); // settling must not move the rows
  scroll.scrolled(0, height, view);
  expect(scroll.offset).toBe(0);
});
