import { Type } from "@uwdata/flechette";

import type { Choice } from "./chart_choice";
import type { Rows } from "./rows";
import { isNumber, numberOf, valueText } from "./values";

// Series is one line or one set of bars, with a value for each x.
export interface Series {
  name: string;
  values: (number | null)[];
}

// ChartData is the input of a Chart.
export interface ChartData {
  x: string; // name of the x axis
  xs: number[];
  labels?: string[]; // bar labels; xs then holds indexes starting at 0
  series: Series[];
  cut: boolean; // true if some points or lines are not drawn
}

const maxPoints = 200_000;
const maxLines = 12;

// chartData extracts the points of a chart from a result. If there are too many, it samples them
// evenly.
export function chartData(rows: Rows, choice: Choice): ChartData {
  const step = Math.max(1, Math.ceil(rows.length / maxPoints));
  const picked = Array.from({ length: Math.ceil(rows.length / step) }, (_, i) => i * step);
  const name = (column: number): string => rows.fields[column]?.name ?? "";
  const number = (row: number, column: number): number => {
    const type = rows.fields[column]?.type;
    return type === undefined ? NaN : numberOf(rows.value(row, column), type);
  };
  const text = (row: number, column: number): string => {
    const type = rows.fields[column]?.type;
    return type === undefined ? "" : valueText(rows.value(row, column), type);
  };
  const orNull = (n: number): number | null => (Number.isFinite(n) ? n : null);
  if (choice.kind === "bars") {
    return { x: name(choice.x), xs: picked, labels: picked.map((row) => text(row, choice.x)), series: choice.ys.map((y) => ({ name: name(y), values: picked.map((row) => orNull(number(row, y))) })), cut: step > 1 };
  }
  const ordered = picked.map((row) => ({ row, x: number(row, choice.x) })).filter(({ x }) => Number.isFinite(x)).sort((a, b) => a.x - b.x);
  const { by, ys } = choice;
  const [measure] = ys;
  if (by === undefined || measure === undefined) {
    return { x: name(choice.x), xs: ordered.map(({ x }) => x), series: ys.map((y) => ({ name: name(y), values: ordered.map(({ row }) => orNull(number(row, y))) })), cut: step > 1 };
  }
  const xs = [...new Set(ordered.map(({ x }) => x))];
  const place = new Map(xs.map((x, i) => [x, i]));
  const lines = new Map<string, (number | null)[]>();
  let cut = step > 1;
  for (const { row, x } of ordered) {
    const key = text(row, by);
    let line = lines.get(key);
    if (line === undefined) {
      if (lines.size >= maxLines) {
        cut = true;
        continue;
      }
      line = new Array<number | null>(xs.length).fill(null);
      lines.set(key, line);
    }
    line[place.get(x) ?? 0] = orNull(number(row, measure));
  }
  return { x: name(choice.x), xs, series: [...lines].map(([key, values]) => ({ name: isNumber(rows.fields[by]?.type ?? { typeId: Type.Null }) ? `${name(by)} ${key}` : key, values })), cut };
}
