import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { JSX } from "preact";

import type { Rows } from "./rows";
import { isNumber, typeName, valueText } from "./values";
import { VirtualScroll, visibleColumns, visibleRows } from "./virtual_rows";

const rowHeight = 24;
const characterWidth = 7.3;
const sampledRows = 200;
const maxCellText = 300;

function columnWidths(rows: Rows): number[] {
  const sampled = Math.min(rows.length, sampledRows);
  return rows.fields.map((field, column) => {
    let longest = Math.max(field.name.length, typeName(field.type).length * 0.8) + 1;
    for (let row = 0; row < sampled; row++) longest = Math.max(longest, valueText(rows.value(row, column), field.type).length);
    return Math.round(Math.min(420, Math.max(56, longest * characterWidth + 20)));
  });
}

interface Cell {
  row: number;
  column: number;
}

// ResultTable renders the visible part of a result. The arrow keys move between cells, and Enter
// shows the full row.
export function ResultTable({ rows, live, version, onOpen }: { rows: Rows; live: boolean; version: number; onOpen: (row: number) => void }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const scroll = useMemo(() => new VirtualScroll(), []);
  const [, redraw] = useState(0);
  const [size, setSize] = useState({ width: 800, height: 400 });
  const [chosen, setChosen] = useState<Cell>({ row: 0, column: 0 });
  const sampled = Math.min(rows.length, sampledRows);
  const widths = useMemo(() => columnWidths(rows), [rows, rows.fields.length, sampled >= sampledRows ? sampledRows : Math.ceil(sampled / 20)]);
  const numbers = Math.max(40, String(rows.forgotten + rows.length).length * characterWidth + 16);
  const starts = widths.reduce<number[]>((all, w) => [...all, (all.at(-1) ?? 0) + w], [numbers]);
  const width = starts.at(-1) ?? 0;
  const height = rows.length * rowHeight;
  const view = Math.max(0, size.height - 2 * rowHeight + 6);

  useLayoutEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const measure = (): void => {
      setSize({ width: element.clientWidth, height: element.clientHeight });
    };
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    return () => {
      observer.disconnect();
    };
  }, []);

  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    let timer = 0;
    const settle = (): void => {
      const top = scroll.settle(height, view);
      if (Math.abs(element.scrollTop - top) > 1) element.scrollTop = top;
    };
    const follow = (): void => {
      scroll.scrolled(element.scrollTop, height, view);
      redraw((n) => n + 1);
      window.clearTimeout(timer);
      timer = window.setTimeout(settle, 200);
    };
    element.addEventListener("scroll", follow, { passive: true });
    return () => {
      window.clearTimeout(timer);
      element.removeEventListener("scroll", follow);
    };
  }, [scroll, height, view]);

  useEffect(() => {
    const element = box.current;
    if (element !== null && live && scroll.offset < rowHeight) redraw((n) => n + 1);
  }, [version]);

  const { from, to } = visibleRows(scroll.offset, view, rowHeight, rows.length);
  const left = box.current?.scrollLeft ?? 0;
  const columns = visibleColumns(starts, left, size.width);

  const move = (row: number, column: number): void => {
    const next = { row: Math.min(Math.max(0, row), rows.length - 1), column: Math.min(Math.max(0, column), rows.fields.length - 1) };
    setChosen(next);
    const element = box.current;
    if (element === null) return;
    const top = next.row * rowHeight;
    if (top < scroll.offset || top + rowHeight > scroll.offset + view) {
      scroll.offset = Math.min(Math.max(0, top < scroll.offset ? top : top + rowHeight - view), Math.max(0, height - view));
      element.scrollTop = height <= element.scrollHeight ? scroll.offset : scroll.settle(height, view);
    }
    const start = starts[next.column] ?? 0;
    const end = starts[next.column + 1] ?? 0;
    if (start - numbers < element.scrollLeft) element.scrollLeft = start - numbers;
    else if (end > element.scrollLeft + size.width) element.scrollLeft = end - size.width;
    redraw((n) => n + 1);
  };

  const press = (e: KeyboardEvent): void => {
    const page = Math.max(1, Math.floor(view / rowHeight) - 1);
    const { row, column } = chosen;
    const far = e.ctrlKey || e.metaKey;
    const steps: Record<string, [number, number]> = {
      ArrowDown: [far ? rows.length : row + 1, column],
      ArrowUp: [far ? 0 : row - 1, column],
      ArrowRight: [row, column + 1],
      ArrowLeft: [row, column - 1],
      PageDown: [row + page, column],
      PageUp: [row - page, column],
      Home: far ? [0, 0] : [row, 0],
      End: far ? [rows.length, column] : [row, rows.fields.length],
    };
    const step = steps[e.key];
    if (step !== undefined) move(...step);
    else if (e.key === "Enter") onOpen(row);
    else if (far && e.key === "c" && window.getSelection()?.isCollapsed === true) {
      const field = rows.fields[column];
      if (field !== undefined) void navigator.clipboard.writeText(valueText(rows.value(row, column), field.type));
    } else return;
    e.preventDefault();
  };

  const cell = (row: number, column: number): JSX.Element => {
    const field = rows.fields[column];
    const value = rows.value(row, column);
    const text = field === undefined ? "" : valueText(value, field.type);
    const isChosen = chosen.row === row && chosen.column === column;
    const kind = `cell${value === null ? " null" : ""}${field !== undefined && isNumber(field.type) ? " number" : ""}${isChosen ? " chosen" : ""}`;
    return (
      <div role="gridcell" id={isChosen ? "chosen-cell" : undefined} key={column} class={kind} aria-colindex={column + 2}
        style={{ left: `${String(starts[column] ?? 0)}px`, width: `${String(widths[column] ?? 0)}px` }}>
        {text.length > maxCellText ? `${text.slice(0, maxCellText)}…` : text}
      </div>
    );
  };

  // All cells share one listener and row elements are reused, which keeps scrolling fast.
  const cellAt = (e: MouseEvent): Cell | undefined => {
    const element = e.target instanceof Element ? e.target.closest("[role=gridcell]") : null;
    const row = Number(element?.parentElement?.getAttribute("aria-rowindex"));
    return element === null ? undefined : { row: row - 2, column: Number(element.getAttribute("aria-colindex")) - 2 };
  };
  const choose = (e: MouseEvent): void => {
    const at = cellAt(e);
    if (at !== undefined) setChosen(at);
  };
  const open = (e: MouseEvent): void => {
    const at = cellAt(e);
    if (at !== undefined) onOpen(at.row);
  };
  const elements = Math.ceil(view / rowHeight) + 6;

  const shownColumns = Array.from({ length: columns.to - columns.from }, (_, i) => columns.from + i);
  return (
    <div ref={box} class="result-table" role="grid" tabIndex={0} aria-label="Result" aria-rowcount={live ? -1 : rows.length + 1} aria-colcount={rows.fields.length + 1}
      aria-activedescendant="chosen-cell" onKeyDown={press}>
      <div class="scrolled" role="presentation" style={{ width: `${String(width)}px`, height: `${String(VirtualScroll.scrollHeight(height) + size.height - view)}px` }}>
        <div class="header" role="row" aria-rowindex={1}>
          <div class="row-number" role="columnheader" style={{ width: `${String(numbers)}px` }} ><span class="unseen">Row</span></div>
          {shownColumns.map((column) => {
            const field = rows.fields[column];
            return field === undefined ? null : (
              <div key={column} role="columnheader" aria-colindex={column + 2} class={isNumber(field.type) ? "cell number" : "cell"} title={field.name}
                style={{ left: `${String(starts[column] ?? 0)}px`, width: `${String(widths[column] ?? 0)}px` }}>
                <span class="name">{field.name}</span>
                <span class="type">{typeName(field.type)}</span>
              </div>
            );
          })}
        </div>
        <div class="window" role="presentation" style={{ height: `${String(view)}px` }} onClick={choose} onDblClick={open} onMouseDown={(e) => { if (e.detail > 1) e.preventDefault(); }}>
          {Array.from({ length: to - from }, (_, i) => from + i).map((row) => (
            <div key={row % elements} role="row" aria-rowindex={row + 2} class={(row + rows.forgotten) % 2 === 1 ? "row odd" : "row"} style={{ transform: `translateY(${String(row * rowHeight - scroll.offset)}px)` }}>
              <div class="row-number" role="rowheader" style={{ width: `${String(numbers)}px` }}>{rows.forgotten + row + 1}</div>
              {shownColumns.map((column) => cell(row, column))}
            </div>
          ))}
        </div>
      </div>
    </div>
  );
}
