import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import { command, commandRows, request, type Session } from "./api";
import { Chart } from "./chart";
import { List, type ListColumn } from "./list";
import { Action, Figure, Stale } from "./parts";
import { usePolled } from "./poll";
import { routeTo } from "./route";
import { addSample, rates, type Sample } from "./samples";
import { bytesText, countText, durationText } from "./values";

// Job is one row of output from the jobs command.
export interface Job {
  id: number;
  name: string | null;
  status: string;
  user: string;
  submitted: string;
  seconds: number | null;
  slots: number | null;
  gateway: string | null;
  rows: number | null;
  lag: number | null;
  reason: string | null;
  query: string;
}

interface JobState {
  status: string;
  driver: string | null;
  waits: string | null;
  lag_bytes: number | null;
  lag_seconds: number | null;
  watermark: string | null;
  state_bytes: number | null;
  files: number | null;
  rows_read: number | null;
  rows_used: number | null;
  rows_filtered: number | null;
  rows_late: number | null;
  rows_skipped: number | null;
  failures: number | null;
  reason: string | null;
}

const template = "CREATE JOB name AS\nFROM 'logs/*.jsonl' FOLLOW\nFILTER level = 'error'\nINTO 'errors.jsonl'";

// post runs a cluster command that makes a change.
export async function post(name: string, argument: string): Promise<void> {
  await command(name, { arg: argument }, { method: "POST" });
}

const orDash = (n: number | null | undefined, text: (n: number) => string): string => (n === null || n === undefined ? "–" : text(n));

// StatusText shows a color-coded status.
export function StatusText({ status }: { status: string }): JSX.Element {
  return <span class={`state ${/^\w+(?: answer)?/.exec(status)?.[0].replace(" ", "-") ?? ""}`}>{status}</span>;
}

const columns: ListColumn<Job>[] = [
  { name: "Job", show: (j) => <a href={routeTo("streams", j.name ?? "")}>{j.name}</a>, by: (j) => j.name ?? "" },
  { name: "Status", show: (j) => <StatusText status={j.status} />, by: (j) => j.status },
  { name: "Lag", show: (j) => orDash(j.lag, (s) => durationText(s * 1000)), by: (j) => j.lag ?? -1, number: true },
  { name: "Rows used", show: (j) => orDash(j.rows, countText), by: (j) => j.rows ?? -1, number: true },
  { name: "Runs on", show: (j) => j.gateway ?? "–", by: (j) => j.gateway ?? "", minor: true },
  { name: "User", show: (j) => j.user, by: (j) => j.user, minor: true },
  { name: "Query", show: (j) => <code title={j.query}>{j.reason ?? j.query}</code>, wide: true, minor: true },
];

// Streams is the tab that lists the continuous jobs or shows one of them.
export function Streams({ name, who }: { name: string; who: Session }): JSX.Element {
  const { data, error, again } = usePolled((signal) => commandRows<Job>("jobs", {}, { signal }), 2000);
  const [filter, setFilter] = useState("");
  const jobs = useMemo(() => (data ?? []).filter((j) => j.name !== null), [data]);
  const shown = useMemo(() => jobs.filter((j) => `${j.name ?? ""} ${j.status} ${j.user}`.toLowerCase().includes(filter.toLowerCase())), [jobs, filter]);
  if (name !== "") return <Stream key={name} name={name} job={jobs.find((j) => j.name === name)} who={who} onChange={again} />;
  return (
    <main>
      <div class="toolbar">
        <h1>Continuous jobs</h1>
        <input type="search" aria-label="Filter jobs" placeholder="Filter" value={filter} onInput={(e) => { setFilter(e.currentTarget.value); }} />
        <span class="note">{data === undefined ? "" : `${countText(shown.length)} of ${countText(jobs.length)}`}</span>
        <a class="button" href={routeTo("ask", template)}>New job</a>
      </div>
      <Stale error={error} />
      {data !== undefined && <List label="Continuous jobs" rows={shown} columns={columns} id={(j) => String(j.id)} empty={jobs.length === 0 ? "There are no continuous jobs. Start one with CREATE JOB name AS …." : "No jobs match the filter."} />}
    </main>
  );
}

// Stage holds the statistics of one stage of a plan.
export interface Stage {
  stage: number;
  tasks: number;
  ended: number;
  nodes: string;
  rows_in: number;
  rows_out: number;
  bytes: number;
  seconds: number;
  waiting: number | null;
  skew: number | null;
  operators: string;
}

// stageColumns defines the table of stages, which jobs and queries share.
export const stageColumns: ListColumn<Stage>[] = [
  { name: "Stage", show: (s) => String(s.stage), number: true },
  { name: "Operators", show: (s) => <span title={s.operators}>{s.operators}</span>, wide: true },
  { name: "Rows in", show: (s) => countText(s.rows_in), by: (s) => s.rows_in, number: true },
  { name: "Rows out", show: (s) => countText(s.rows_out), by: (s) => s.rows_out, number: true },
  { name: "Read", show: (s) => bytesText(s.bytes), by: (s) => s.bytes, number: true, minor: true },
  { name: "Time", show: (s) => durationText(s.seconds * 1000), by: (s) => s.seconds, number: true },
  { name: "Waiting", show: (s) => (s.waiting === null ? "–" : `${String(Math.round(s.waiting * 100))} %`), by: (s) => s.waiting ?? 0, number: true, minor: true },
  { name: "Skew", show: (s) => String(s.skew ?? "–"), by: (s) => s.skew ?? 0, number: true, minor: true },
  { name: "Tasks finished", show: (s) => `${String(s.ended)} of ${String(s.tasks)}`, number: true, minor: true },
];

async function jobPlan(query: string): Promise<string> {
  const text = await (await request("/query", { method: "POST", body: `EXPLAIN ${query}` })).text();
  return (/-- optimised plan[^\n]*\n([^]*?)(?:\n\n|$)/.exec(text)?.[1] ?? text).trim();
}

function Stream({ name, job, who, onChange }: { name: string; job: Job | undefined; who: Session; onChange: () => void }): JSX.Element {
  const samples = useRef<Sample[]>([]);
  const { data: state, error, again } = usePolled(async (signal) => {
    const [now] = await commandRows<JobState>("job/show", { arg: name }, { signal });
    if (now !== undefined && now.rows_read !== null) {
      samples.current = addSample(samples.current, { at: Date.now() / 1000, read: now.rows_read, lag: now.lag_seconds ?? 0, late: now.rows_late ?? 0, skipped: now.rows_skipped ?? 0 });
    }
    return now;
  }, 1000, [name]);
  const stages = usePolled((signal) => commandRows<Stage>("job/show", { arg: name, stages: "true" }, { signal }), 2000, [name]);
  const [plan, setPlan] = useState("");
  useEffect(() => {
    if (job !== undefined) jobPlan(job.query).then(setPlan, () => { setPlan(""); });
  }, [job?.query]);
  const charts = useMemo(() => {
    const all = samples.current;
    const xs = all.map((s) => s.at);
    return [
      { title: "Rows per second", data: { x: "time", xs, series: [{ name: "read", values: rates(all, (s) => s.read) }], cut: false } },
      { title: "Lag in seconds", data: { x: "time", xs, series: [{ name: "lag", values: all.map((s) => s.lag) }], cut: false } },
      { title: "Late and skipped rows", data: { x: "time", xs, series: [{ name: "late", values: all.map((s) => s.late) }, { name: "skipped", values: all.map((s) => s.skipped) }], cut: false } },
    ];
  }, [state]);
  const changed = (): void => {
    again();
    onChange();
  };
  const mayChange = who.role !== "read";
  return (
    <main class="scrolls">
      <div class="toolbar">
        <a href="#streams">Continuous jobs</a>
        <h1>{name}</h1>
        {state !== undefined && <StatusText status={state.status} />}
        {mayChange && state !== undefined && (
          <>
            {state.status === "paused"
              ? <Action act={() => post("job/resume", name)} onDone={changed}>Resume</Action>
              : <Action act={() => post("job/pause", name)} onDone={changed}>Pause</Action>}
            {job !== undefined && <a class="button" href={routeTo("ask", `CREATE OR REPLACE JOB ${/^[a-z_]\w*$/i.test(name) ? name : `"${name}"`} AS\n${job.query}`)}>Replace</a>}
            <Action act={() => post("job/drop", name)} confirm={`Drop ${name}?`} onDone={() => { onChange(); location.hash = "#streams"; }}>Drop</Action>
          </>
        )}
      </div>
      <Stale error={error} />
      {state !== undefined && (
        <>
          {state.reason !== null && <p class="problem" role="alert">{state.reason}</p>}
          <dl class="figures">
            <Figure name="Read" value={orDash(state.rows_read, countText)} />
            <Figure name="Used" value={orDash(state.rows_used, countText)} />
            <Figure name="Filtered" value={orDash(state.rows_filtered, countText)} />
            <Figure name="Late" value={orDash(state.rows_late, countText)} bad={(state.rows_late ?? 0) > 0} />
            <Figure name="Skipped" value={orDash(state.rows_skipped, countText)} bad={(state.rows_skipped ?? 0) > 0} />
            <Figure name="Lag" value={`${orDash(state.lag_seconds, (s) => durationText(s * 1000))}, ${orDash(state.lag_bytes, bytesText)}`} />
            <Figure name="State" value={orDash(state.state_bytes, bytesText)} />
            <Figure name="Watermark" value={state.watermark?.slice(0, 19).replace("T", " ") ?? "–"} />
            <Figure name="Runs on" value={state.driver ?? "–"} />
            <Figure name="Failures" value={orDash(state.failures, countText)} bad={(state.failures ?? 0) > 0} />
          </dl>
          <div class="charts">
            {charts.map((c) => (
              <section key={c.title}>
                <h2>{c.title}</h2>
                <Chart data={c.data} kind="line" isTime label={c.title} height={190} />
              </section>
            ))}
          </div>
        </>
      )}
      {job !== undefined && <section class="text"><h2>Query</h2><pre tabIndex={0}>{job.query}</pre></section>}
      {plan !== "" && <section class="text"><h2>Plan</h2><pre tabIndex={0}>{plan}</pre></section>}
      {stages.data !== undefined && stages.data.length > 0 && (
        <section class="steps"><h2>Stages in the last epoch</h2><List label="Stages" rows={stages.data} columns={stageColumns} id={(s) => String(s.stage)} empty="" /></section>
      )}
      {job !== undefined && <p class="text"><a href={routeTo("logs", name)}>Search the logs for this job</a></p>}
    </main>
  );
}
