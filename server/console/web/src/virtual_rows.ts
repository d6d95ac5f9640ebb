// Browsers bound the height of an element: Firefox to 17.9 million pixels, of which a sticky part of it stays in sight for half. A longer table has a scroll
// bar of this height, whose steps are translated.
export const maxScrollHeight = 8_000_000;

// VirtualScroll translates positions of a scroll bar into those of a table that may be taller.
export class VirtualScroll {
  offset = 0; // the table's first visible pixel
  private top = 0;

  // scrollHeight is the height of what is scrolled for a table of this height.
  static scrollHeight(height: number): number {
    return Math.min(height, maxScrollHeight);
  }

  // scrolled takes the new position of the scroll bar. A short way moves the table by as many pixels, a long one goes to that share of it.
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

  // settle returns where the scroll bar belongs once it rests, as short ways let the two drift apart.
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

// visibleRows returns the rows that a view shows, and some beside it.
export function visibleRows(offset: number, view: number, rowHeight: number, count: number): Range {
  const from = Math.max(0, Math.floor(offset / rowHeight) - 2);
  return { from: Math.min(from, count), to: Math.min(count, Math.ceil((offset + view) / rowHeight) + 2) };
}

// visibleColumns returns the columns that a view shows. starts has the left end of each, and the right end of the last.
export function visibleColumns(starts: readonly number[], left: number, view: number): Range {
  const count = starts.length - 1;
  let from = 0;
  while (from < count - 1 && (starts[from + 1] ?? 0) <= left) from++;
  let to = from;
  while (to < count && (starts[to] ?? 0) < left + view) to++;
  return { from, to };
}
