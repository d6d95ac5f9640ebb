import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import { Chart } from "./chart";
import { possibleCharts, type Kind } from "./chart_choice";
import { ResultTable } from "./result_table";
import type { Rows } from "./rows";
import type { Outcome } from "./run_query";
import { chartData } from "./series";
import { bytesText, countText, durationText, isTime, valueText } from "./values";

const chartNames: Record<Kind, string> = { line: "Line", bars: "Bars", scatter: "Points" };

// Result shows a query's progress, and its rows as a table or chart.
export function Result({ outcome, version, onShowError }: { outcome: Outcome | undefined; version: number; onShowError?: (line: number, column: number) => void }): JSX.Element | null {
  const [shown, setShown] = useState<"table" | Kind>("table");
  const [opened, setOpened] = useState<number>();
  const rows = outcome?.rows;
  const charts = useMemo(() => (rows === undefined ? [] : possibleCharts(rows.fields, rows.length, (column) => rows.isKey(column))), [rows, rows?.fields, Math.min(rows?.length ?? 0, 1000)]);
  const choice = charts.find((c) => c.kind === shown);
  useEffect(() => {
    setOpened(undefined);
  }, [outcome?.id]);
  // Throttle the redrawing of a live chart instead of redrawing it for every update.
  const drawn = outcome?.elapsed === undefined ? Math.floor(version / 10) : version;
  const data = useMemo(() => (rows === undefined || choice === undefined ? undefined : chartData(rows, choice)), [rows, choice?.kind, choice?.x, drawn]);
  if (outcome === undefined) return null;
  return (
    <section class="result" aria-label="Result">
      <div class="result-bar">
        <Status outcome={outcome} />
        {charts.length > 0 && (
          <div class="choice" role="group" aria-label="Show as">
            {(["table", ...charts.map((c) => c.kind)] as const).map((kind) => (
              <button type="button" key={kind} aria-pressed={kind === (choice?.kind ?? "table")} onClick={() => { setShown(kind); }}>
                {kind === "table" ? "Table" : chartNames[kind]}
              </button>
            ))}
          </div>
        )}
      </div>
      {outcome.notices.map((text, i) => <p key={i} class="notice">{text}</p>)}
      {outcome.error !== undefined && <Problem error={outcome.error} {...(onShowError === undefined ? {} : { onShow: onShowError })} />}
      {outcome.message !== undefined && <pre class="message" tabIndex={0}>{outcome.message}</pre>}
      {rows !== undefined && choice !== undefined && data !== undefined && (
        <Chart data={data} kind={choice.kind} isTime={choice.kind !== "bars" && rows.fields[choice.x] !== undefined && isTime(rows.fields[choice.x]?.type ?? { typeId: 0 } as never)}
          label={`${chartNames[choice.kind]} of ${data.series.map((s) => s.name).join(", ")}`} />
      )}
      {rows !== undefined && choice === undefined && rows.fields.length > 0 && <ResultTable key={outcome.id} rows={rows} live={outcome.live} version={version} onOpen={setOpened} />}
      {rows !== undefined && opened !== undefined && <WholeRow rows={rows} row={opened} onClose={() => { setOpened(undefined); }} />}
    </section>
  );
}

function Status({ outcome }: { outcome: Outcome }): JSX.Element {
  const { rows, live, progress, elapsed, stopped, error } = outcome;
  const count = rows === undefined ? "" : `${countText(rows.length + rows.forgotten)} ${rows.length + rows.forgotten === 1 ? "row" : "rows"}`;
  if (elapsed === undefined) {
    const share = progress !== undefined && progress.total > 0 ? progress.done / progress.total : undefined;
    const parts = [live ? "live" : progress?.waiting === true ? "waiting for slots" : "running", count];
    if (progress !== undefined && progress.done > 0 && !live) parts.push(`${bytesText(progress.done)} read`);
    return (
      <p class="status running" role="status">
        {!live && <progress {...(share === undefined ? {} : { value: share, max: 1 })} aria-label="Progress" />}
        <span class={live ? "live" : ""}>{parts.filter((p) => p !== "").join(" · ")}</span>
      </p>
    );
  }
  const parts = [count, durationText(elapsed)];
  if (rows !== undefined && rows.forgotten > 0) parts.push(`the last ${countText(rows.length)} are kept`);
  if (stopped === "by you") parts.push("stopped");
  if (stopped === "full") parts.push("truncated; export the result to get all rows");
  return <p class="status" role="status">{error !== undefined && rows === undefined ? "failed" : parts.filter((p) => p !== "").join(" · ")}</p>;
}

function Problem({ error, onShow }: { error: NonNullable<Outcome["error"]>; onShow?: (line: number, column: number) => void }): JSX.Element {
  return (
    <div class="problem" role="alert">
      <p>{error.message}</p>
      {error.hint !== "" && <p class="hint">{error.hint}</p>}
      {error.line > 0 && onShow !== undefined && <button type="button" class="link" onClick={() => { onShow(error.line, error.column); }}>line {error.line}, column {error.column}</button>}
    </div>
  );
}

function WholeRow({ rows, row, onClose }: { rows: Rows; row: number; onClose: () => void }): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    dialog.current?.showModal();
  }, []);
  return (
    <dialog ref={dialog} class="whole-row" aria-label={`Row ${String(row + 1)}`} onClose={onClose} onClick={(e) => { if (e.target === e.currentTarget) e.currentTarget.close(); }}>
      <header>
        <h2>Row {countText(row + rows.forgotten + 1)}</h2>
        <button type="button" onClick={() => dialog.current?.close()}>Close</button>
      </header>
      <dl>
        {rows.fields.map((field, column) => {
          const value = rows.value(row, column);
          return (
            <div key={column}>
              <dt>{field.name}</dt>
              <dd class={value === null ? "null" : ""}>{valueText(value, field.type)}</dd>
            </div>
          );
        })}
      </dl>
    </dialog>
  );
}
