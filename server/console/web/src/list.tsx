import type { ComponentChildren, JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import { visibleRows } from "./virtual_rows";

const rowHeight = 32;

// ListColumn defines how one column of a List is rendered and sorted.
export interface ListColumn<T> {
  name: string;
  show: (row: T) => ComponentChildren;
  by?: (row: T) => string | number;
  number?: boolean;
  wide?: boolean; // fill the remaining width
  minor?: boolean; // hide on narrow screens
}

// sorted returns a stably sorted copy of rows.
export function sorted<T>(rows: readonly T[], by: (row: T) => string | number, down: boolean): T[] {
  const keyed = rows.map((row) => ({ row, key: by(row) }));
  keyed.sort((a, b) => {
    const order = typeof a.key === "number" && typeof b.key === "number" ? a.key - b.key : String(a.key).localeCompare(String(b.key), "en", { numeric: true });
    return down ? -order : order;
  });
  return keyed.map(({ row }) => row);
}

// List is a sortable table that renders only its visible rows.
export function List<T>({ label, rows, columns, id, empty }: { label: string; rows: readonly T[]; columns: readonly ListColumn<T>[]; id: (row: T) => string; empty: string }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ top: 0, height: 600 });
  const [order, setOrder] = useState<{ column: string; down: boolean }>();
  const by = columns.find((c) => c.name === order?.column)?.by;
  const shown = useMemo(() => (by === undefined ? rows : sorted(rows, by, order?.down === true)), [rows, order]);
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const look = (): void => {
      setView({ top: element.scrollTop, height: element.clientHeight });
    };
    look();
    const observer = new ResizeObserver(look);
    observer.observe(element);
    element.addEventListener("scroll", look, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener("scroll", look);
    };
  }, []);
  const { from, to } = visibleRows(view.top, view.height, rowHeight, shown.length);
  const kind = (c: ListColumn<T>): string => [c.number === true ? "number" : "", c.wide === true ? "wide" : "", c.minor === true ? "minor" : ""].join(" ").trim();
  return (
    <div ref={box} class="list" tabIndex={0} role="region" aria-label={label}>
      <table aria-rowcount={shown.length + 1}>
        <thead>
          <tr>
            {columns.map((c) => (
              <th key={c.name} class={kind(c)} scope="col" {...(order?.column === c.name ? { "aria-sort": order.down ? ("descending" as const) : ("ascending" as const) } : {})}>
                {c.name === "" ? <span class="unseen">Actions</span> : c.by === undefined ? c.name : <button type="button" onClick={() => { setOrder({ column: c.name, down: order?.column === c.name ? !order.down : c.number === true }); }}>{c.name}</button>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {from > 0 && <tr aria-hidden="true" style={{ height: `${String(from * rowHeight)}px` }} />}
          {shown.slice(from, to).map((row, i) => (
            <tr key={id(row)} aria-rowindex={from + i + 2}>{columns.map((c) => <td key={c.name} class={kind(c)}>{c.show(row)}</td>)}</tr>
          ))}
          {to < shown.length && <tr aria-hidden="true" style={{ height: `${String((shown.length - to) * rowHeight)}px` }} />}
        </tbody>
      </table>
      {shown.length === 0 && <p class="empty">{empty}</p>}
    </div>
  );
}
