// Browsers limit the height of an element. In Firefox the limit is 17.9 million pixels, and sticky
// positioning works for only half of that. A taller table is given this scroll height, and its
// scroll positions are scaled.
export const maxScrollHeight = 8_000_000;

// VirtualScroll maps scroll bar positions to offsets in a table that may be taller than the scroll
// area.
export class VirtualScroll {
  offset = 0; // the first visible pixel row of the table
  private top = 0;

  // scrollHeight returns the height of the scroll area for a table of the given height.
  static scrollHeight(height: number): number {
    return Math.min(height, maxScrollHeight);
  }

  // scrolled handles a new scroll bar position. A small movement scrolls the table by the same
  // number of pixels, and a large one jumps to the proportional position.
  scrolled(top: number, height: number, view: number): void {
    const end = Math.max(0, height - view);
    const barEnd = Math.max(0, VirtualScroll.scrollHeight(height) - view);
    const way = top - this.top;
    this.top = top;
    if (height <= maxScrollHeight) this.offset = top;
    else if (top <= 0) this.offset = 0;
    else if (top >= barEnd - 1) this.offset = end;
    else if (Math.abs(way) <= view) this.offset += way;
    else this.offset = (top / barEnd) * end;
    this.offset = Math.min(Math.max(0, this.offset), end);
  }

  // settle returns the scroll bar position that matches the table's offset. Call it when scrolling
  // stops, because small movements make the two drift apart.
  settle(height: number, view: number): number {
    if (height <= maxScrollHeight) return this.top;
    const end = height - view;
    const barEnd = maxScrollHeight - view;
    const inside = this.offset > 0 && this.offset < end;
    const top = Math.round((this.offset / end) * barEnd);
    this.top = inside ? Math.min(Math.max(1, top), barEnd - 2) : top;
    return this.top;
  }
}

// Range is a half-open range of rows or columns.
export interface Range {
  from: number;
  to: number;
}

// visibleRows returns the rows in the viewport, plus a few on either side.
export function visibleRows(offset: number, view: number, rowHeight: number, count: number): Range {
  const from = Math.max(0, Math.floor(offset / rowHeight) - 2);
  return { from: Math.min(from, count), to: Math.min(count, Math.ceil((offset + view) / rowHeight) + 2) };
}

// visibleColumns returns the columns in the viewport. starts holds the left edge of each column,
// followed by the right edge of the last one.
export function visibleColumns(starts: readonly number[], left: number, view: number): Range {
  const count = starts.length - 1;
  let from = 0;
  while (from < count - 1 && (starts[from + 1] ?? 0) <= left) from++;
  let to = from;
  while (to < count && (starts[to] ?? 0) < left + view) to++;
  return { from, to };
}
