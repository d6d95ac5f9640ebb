import { Type, type DataType } from "@uwdata/flechette";

import type { Field } from "./rows";
import { isNumber, isTime } from "./values";

export type Kind = "line" | "bars" | "scatter";

// Choice specifies which columns a chart shows.
export interface Choice {
  kind: Kind;
  x: number;
  ys: number[];
  by?: number; // column that splits the rows into one line per value
}

const maxBars = 60;
const maxMeasures = 8;

function isText(type: DataType): boolean {
  return type.typeId === Type.Utf8 || type.typeId === Type.LargeUtf8 || type.typeId === Type.Utf8View || type.typeId === Type.Bool || type.typeId === Type.Dictionary;
}

// possibleCharts returns the charts that suit a result's columns, best first. isKey reports whether
// a column has only a few distinct, repeated values.
export function possibleCharts(fields: readonly Field[], rows: number, isKey: (column: number) => boolean = () => false): Choice[] {
  const all = fields.map((_, i) => i);
  const typed = (is: (type: DataType) => boolean): number[] => all.filter((i) => fields[i] !== undefined && is(fields[i].type));
  const [time] = typed(isTime);
  let [text] = typed(isText);
  let numbers = typed(isNumber);
  const [key, measure] = numbers;
  if (time !== undefined && text === undefined && key !== undefined && measure !== undefined && fields[key]?.type.typeId === Type.Int && isKey(key)) {
    text = key; // a numeric key, such as a shop ID
    numbers = numbers.slice(1);
  }
  const found: Choice[] = [];
  if (rows === 0 || numbers.length === 0) return found;
  if (time !== undefined && rows > 1) {
    found.push({ kind: "line", x: time, ys: numbers.slice(0, text === undefined ? maxMeasures : 1), ...(text === undefined ? {} : { by: text }) });
  }
  const [first, ...others] = numbers;
  const counts = others.length > 0 && first === 0 && fields[0]?.type.typeId === Type.Int; // the first column is an integer label
  const name = text ?? (counts ? first : time);
  if (name !== undefined && rows <= maxBars) found.push({ kind: "bars", x: name, ys: numbers.filter((n) => n !== name).slice(0, maxMeasures) });
  if (first !== undefined && others.length > 0 && rows > 1) {
    found.push({ kind: "scatter", x: first, ys: others.slice(0, 1) });
    found.push({ kind: "line", x: first, ys: others.slice(0, maxMeasures) });
  }
  return found.filter((choice, i) => found.findIndex((c) => c.kind === choice.kind) === i);
}
