import { IntervalUnit, TimeUnit, Type, type DataType } from "@uwdata/flechette";

// These functions format values in the same way as the prompt.

// isNumber reports whether a type is numeric. Numeric columns are right-aligned and can be charted.
export function isNumber(type: DataType): boolean {
  return type.typeId === Type.Int || type.typeId === Type.Float || type.typeId === Type.Decimal;
}

// isTime reports whether a type can be used for a chart's time axis.
export function isTime(type: DataType): boolean {
  return type.typeId === Type.Timestamp || type.typeId === Type.Date;
}

// typeName returns the RQL name of a type.
export function typeName(type: DataType): string {
  switch (type.typeId) {
    case Type.Int:
      return "INT";
    case Type.Float:
      return "FLOAT";
    case Type.Decimal:
      return `DECIMAL(${String(type.precision)},${String(type.scale)})`;
    case Type.Bool:
      return "BOOL";
    case Type.Timestamp:
      return "TIMESTAMP";
    case Type.Date:
      return "DATE";
    case Type.Interval:
    case Type.Duration:
      return "INTERVAL";
    case Type.Binary:
    case Type.LargeBinary:
    case Type.BinaryView:
      return "BYTES";
    case Type.List:
    case Type.LargeList:
      return `LIST(${typeName(type.children[0].type)})`;
    case Type.Struct:
      return `STRUCT(${type.children.map((c) => `${c.name} ${typeName(c.type)}`).join(", ")})`;
    case Type.Dictionary:
      return typeName(type.dictionary);
    default:
      return "STRING";
  }
}

const perSecond = { [TimeUnit.SECOND]: 1n, [TimeUnit.MILLISECOND]: 1_000n, [TimeUnit.MICROSECOND]: 1_000_000n, [TimeUnit.NANOSECOND]: 1_000_000_000n };

// valueText formats a value. The caller is responsible for styling NULL differently.
export function valueText(value: unknown, type: DataType): string {
  if (value === null || value === undefined) return "NULL";
  switch (type.typeId) {
    case Type.Decimal:
      return typeof value === "bigint" ? decimalText(value, type.scale) : plainText(value);
    case Type.Timestamp:
      return typeof value === "bigint" ? timeText(value, perSecond[type.unit]) : plainText(value);
    case Type.Date:
      return typeof value === "number" ? dateText(value).slice(0, 10) : plainText(value);
    case Type.Interval:
      return type.unit === IntervalUnit.MONTH_DAY_NANO && value instanceof Float64Array ? intervalText(value) : plainText(value);
    case Type.Dictionary:
      return valueText(value, type.dictionary);
    case Type.List:
    case Type.LargeList:
    case Type.Struct:
      return JSON.stringify(toJSON(value, type));
    default:
      return value instanceof Uint8Array ? Array.from(value, (b) => b.toString(16).padStart(2, "0")).join("") : plainText(value);
  }
}

function plainText(value: unknown): string {
  if (typeof value === "string") return value;
  return typeof value === "number" || typeof value === "bigint" || typeof value === "boolean" ? value.toString() : JSON.stringify(value);
}

function toJSON(value: unknown, type: DataType): unknown {
  if (value === null || value === undefined || typeof value === "boolean") return value ?? null;
  if (type.typeId === Type.List || type.typeId === Type.LargeList) {
    const item = type.children[0].type;
    return Array.from(value as Iterable<unknown>, (v) => toJSON(v, item));
  }
  if (type.typeId === Type.Struct) {
    return Object.fromEntries(type.children.map((c) => [c.name, toJSON((value as Record<string, unknown>)[c.name], c.type)]));
  }
  if (typeof value === "number" && type.typeId !== Type.Date) return value;
  if (typeof value === "bigint" && type.typeId === Type.Int && value === BigInt(Number(value))) return Number(value);
  return valueText(value, type);
}

function decimalText(value: bigint, scale: number): string {
  if (scale <= 0) return value.toString();
  const digits = (value < 0n ? -value : value).toString().padStart(scale + 1, "0");
  return `${value < 0n ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

function dateText(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? String(ms) : date.toISOString().replace(/^\+0*(?=\d{4})/, "");
}

function timeText(value: bigint, unit: bigint): string {
  let seconds = value / unit;
  let rest = value % unit;
  if (rest < 0n) {
    seconds--;
    rest += unit;
  }
  const whole = dateText(Number(seconds) * 1000).slice(0, 19).replace("T", " ");
  return rest === 0n ? whole : `${whole}.${rest.toString().padStart(unit.toString().length - 1, "0").replace(/0+$/, "")}`;
}

function intervalText(value: Float64Array): string {
  const [months = 0, days = 0, nanoseconds = 0] = value;
  const units: [number, string][] = [[Math.trunc(months / 12), "year"], [months % 12, "month"], [days, "day"]];
  const parts = units.filter(([n]) => n !== 0).map(([n, unit]) => `${String(n)} ${unit}${Math.abs(n) === 1 ? "" : "s"}`);
  if (nanoseconds !== 0 || parts.length === 0) parts.push(clockText(nanoseconds));
  return parts.join(" ");
}

function clockText(nanoseconds: number): string {
  const all = Math.abs(nanoseconds) / 1e9;
  const two = (n: number): string => String(Math.floor(n)).padStart(2, "0");
  const fraction = (all % 1).toFixed(6).slice(1).replace(/\.?0+$/, "");
  return `${nanoseconds < 0 ? "-" : ""}${two(all / 3600)}:${two((all / 60) % 60)}:${two(all % 60)}${fraction}`;
}

// durationText formats a duration in the largest suitable unit.
export function durationText(ms: number): string {
  if (ms < 0) return `-${durationText(-ms)}`;
  if (ms < 1000) return `${String(Number(ms.toPrecision(3)))} ms`;
  if (ms < 60_000) return `${(ms / 1000).toFixed(ms < 10_000 ? 2 : 1)} s`;
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 60) return `${String(minutes)} min ${String(Math.floor((ms % 60_000) / 1000))} s`;
  if (minutes < 48 * 60) return `${String(Math.floor(minutes / 60))} h ${String(minutes % 60)} min`;
  return `${String(Math.floor(minutes / 1440))} days`;
}

// bytesText formats a size in the same way as the command line.
export function bytesText(bytes: number): string {
  const units = ["B", "KB", "MB", "GB", "TB", "PB"];
  let n = bytes;
  let unit = 0;
  for (; n >= 1000 && unit < units.length - 1; unit++) n /= 1000;
  return `${unit === 0 || n >= 100 ? String(Math.round(n)) : n.toFixed(1)} ${units[unit] ?? ""}`;
}

// countText formats a number with thousands separators.
export function countText(n: number): string {
  return n.toLocaleString("en-US");
}

// numberOf converts a value to a number for charting, or returns NaN if that is not possible.
export function numberOf(value: unknown, type: DataType): number {
  if (value === null || value === undefined) return NaN;
  if (type.typeId === Type.Decimal) return Number(value) / 10 ** type.scale;
  if (type.typeId === Type.Timestamp) return Number(value) / Number(perSecond[type.unit]);
  if (type.typeId === Type.Date) return Number(value) / 1000;
  return Number(value);
}
