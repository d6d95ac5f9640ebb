import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";

import type { Kind } from "./chart_choice";
import type { ChartData } from "./series";

const lineColours = 8;
const smallHeight = 200; // height of a time series chart whose axis starts at 0
const maxDots = 60;

function colour(style: CSSStyleDeclaration, n: number): string {
  return style.getPropertyValue(`--line-${String((n % lineColours) + 1)}`).trim();
}

function shortNumber(n: number): string {
  return Intl.NumberFormat("en-US", { notation: Math.abs(n) >= 10_000 ? "compact" : "standard", maximumFractionDigits: 3 }).format(n);
}

// timeLabels formats axis labels in UTC, like the result table. The first label of each day
// includes the date.
export function timeLabels(seconds: readonly number[], step: number): string[] {
  let day = "";
  return seconds.map((s) => {
    const text = new Date(s * 1000).toISOString();
    const date = text.slice(0, 10);
    if (step >= 86_400) return date;
    const clock = text.slice(11, step >= 60 ? 16 : step >= 1 ? 19 : 23);
    if (date === day) return clock;
    day = date;
    return `${clock}\n${date}`;
  });
}

function plotOptions(data: ChartData, kind: Kind, isTime: boolean, width: number, height: number): uPlot.Options {
  const style = getComputedStyle(document.documentElement);
  const quiet = style.getPropertyValue("--quiet").trim();
  const grid = { stroke: style.getPropertyValue("--line").trim(), width: 1 };
  const font = "11px system-ui, sans-serif";
  const { labels } = data;
  const bars = uPlot.paths.bars?.({ size: [0.7, 60] });
  const series = data.series.map((s, i): uPlot.Series => {
    const stroke = colour(style, i);
    const own: uPlot.Series = { label: s.name, stroke, width: 1.5, spanGaps: true, value: (_, v: number | null) => (v === null ? "–" : v.toLocaleString("en-US")) };
    if (kind === "bars" && bars !== undefined) return { ...own, paths: bars, fill: stroke, points: { show: false } };
    if (data.xs.length > maxDots && kind === "line") own.points = { show: false };
    if (kind === "scatter") return { ...own, paths: () => null, points: { show: true, size: 5, fill: stroke, width: 0 } };
    return own;
  });
  const x: uPlot.Series = { label: data.x, value: (_, v: number | null) => (v === null ? "–" : isTime ? new Date(v * 1000).toISOString().slice(0, 19).replace("T", " ") : v.toLocaleString("en-US")) };
  if (labels !== undefined) x.value = (_, v: number | null) => (v === null ? "–" : (labels[v] ?? ""));
  const xAxis: uPlot.Axis = { stroke: quiet, grid, ticks: grid, font, space: isTime ? 90 : 50 }; // leave space for labels like 12:00:00.500
  if (labels !== undefined) {
    const room = Math.max(3, Math.floor(width / labels.length / 6.5));
    xAxis.splits = () => data.xs;
    xAxis.values = () => labels.map((l) => (l.length > room ? `${l.slice(0, room - 1)}…` : l));
    xAxis.grid = { show: false };
  } else xAxis.values = (_, values, _axis, _space, step) => (isTime ? timeLabels(values, step) : values.map(shortNumber));
  return {
    width, height, padding: [null, 28, null, null], series: [x, ...series], tzDate: (seconds) => uPlot.tzDate(new Date(seconds * 1000), "UTC"),
    scales: { x: { time: isTime, ...(labels === undefined ? {} : { range: (): [number, number] => [-0.6, labels.length - 0.4] }) }, y: kind === "bars" || height < smallHeight ? { range: (_, min, max) => [Math.min(0, min * 1.05), Math.max(0, max * 1.05) || 1] } : {} },
    axes: [xAxis, { stroke: quiet, grid, ticks: grid, font, size: 64, values: (_, values) => values.map(shortNumber) }],
    cursor: { points: { size: 7 } },
  };
}

// Chart draws lines, bars or points.
export function Chart({ data, kind, isTime, label, height }: { data: ChartData; kind: Kind; isTime: boolean; label: string; height?: number }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    let plot: uPlot | undefined;
    const draw = (): void => {
      plot?.destroy();
      const legend = height === undefined ? 34 + 18 * Math.floor(data.series.length / 6) : 26;
      const values = [data.xs, ...data.series.map((s) => s.values)] as uPlot.AlignedData;
      plot = new uPlot(plotOptions(data, kind, isTime, Math.max(200, element.clientWidth), Math.max(90, (height ?? element.clientHeight) - legend)), values, element);
    };
    draw();
    let width = element.clientWidth;
    const observer = new ResizeObserver(() => {
      if (element.clientWidth === width) return;
      width = element.clientWidth;
      draw();
    });
    observer.observe(element);
    const theme = window.matchMedia("(prefers-color-scheme: dark)");
    theme.addEventListener("change", draw);
    return () => {
      theme.removeEventListener("change", draw);
      observer.disconnect();
      plot?.destroy();
    };
  }, [data, kind, isTime, height]);
  return <div ref={box} class="chart" role="img" aria-label={label} />;
}
