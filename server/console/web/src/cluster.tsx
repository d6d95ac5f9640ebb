import type { JSX } from "preact";
import { useMemo } from "preact/hooks";

import { command, commandRows, queryRows, type Session } from "./api";
import { List, type ListColumn } from "./list";
import { Action, Stale } from "./parts";
import { usePolled } from "./poll";
import { routeTo } from "./route";
import { post, stageColumns, StatusText, type Job, type Stage } from "./streams";
import { bytesText, countText, durationText } from "./values";

interface Node {
  name: string;
  id: string;
  state: string;
  alive: string;
  role: string;
  http: string | null;
  work: string | null;
  version: string | null;
}

interface Problem {
  about: string;
  problem: string;
  "what helps": string;
}

interface Metric {
  node: string;
  name: string;
  value: number;
}

const metrics = { free: "rainsql_disk_free_bytes", blocks: "rainsql_blocks_held", missing: "rainsql_blocks_missing", slots: "rainsql_slots", used: "rainsql_slots_used" };
const metricsQuery = `FROM system.metrics FILTER name IN (${Object.values(metrics).map((m) => `'${m}'`).join(", ")}) TRANSFORM node, name, value`;

function drainNode(node: Node, onChange: () => void): JSX.Element {
  const works = node.work === "yes";
  return works
    ? <Action key="drain" act={() => post("drain", node.name)} confirm={`Drain ${node.name}?`} onDone={onChange}>Drain</Action>
    : <Action key="uncordon" act={() => post("uncordon", node.name)} onDone={onChange}>Uncordon</Action>;
}

// Cluster is the tab that shows the servers and the running and recent queries.
export function Cluster({ job, who }: { job: string; who: Session }): JSX.Element {
  const status = usePolled(async (signal) => {
    const problems = await commandRows<Problem>("status", {}, { signal });
    return { problems, well: problems.length > 0 ? "" : await command("status", {}, { signal }) }; // only the text format describes a healthy cluster
  }, 3000);
  const nodes = usePolled((signal) => commandRows<Node>("nodes", {}, { signal }), 2000);
  const figures = usePolled((signal) => queryRows<Metric>(metricsQuery, { signal }), 10_000);
  const jobs = usePolled((signal) => commandRows<Job>("jobs", {}, { signal }), 2000);
  const isAdmin = who.role === "admin";
  const byNode = useMemo(() => new Map((figures.data ?? []).map((m) => [`${m.node} ${m.name}`, m.value])), [figures.data]);
  const metric = (node: Node, name: string, text: (n: number) => string): string => {
    const n = byNode.get(`${node.name} ${name}`);
    return n === undefined ? "–" : text(n);
  };
  const columns = useMemo((): ListColumn<Node>[] => [
    { name: "Server", show: (n) => (n.name === who.server ? <strong>{n.name}</strong> : n.name), by: (n) => n.name },
    { name: "State", show: (n) => <StatusText status={n.alive === "yes" || n.state !== "active" ? n.state : "no answer"} />, by: (n) => n.state },
    { name: "Role", show: (n) => n.role, by: (n) => n.role, minor: true },
    { name: "Receives work", show: (n) => n.work ?? "–", by: (n) => n.work ?? "", minor: true },
    { name: "Slots used", show: (n) => `${metric(n, metrics.used, countText)} of ${metric(n, metrics.slots, countText)}`, number: true, minor: true },
    { name: "Disk free", show: (n) => metric(n, metrics.free, bytesText), by: (n) => byNode.get(`${n.name} ${metrics.free}`) ?? -1, number: true },
    { name: "Blocks", show: (n) => metric(n, metrics.blocks, countText), number: true, minor: true },
    { name: "Missing replicas", show: (n) => <span class={(byNode.get(`${n.name} ${metrics.missing}`) ?? 0) > 0 ? "failed" : ""}>{metric(n, metrics.missing, countText)}</span>, number: true, minor: true },
    { name: "Console", show: (n) => (n.http === null ? "–" : <a href={`${location.protocol}//${n.http}/`} rel="noreferrer">{n.http}</a>), minor: true },
    ...(isAdmin ? [{ name: "", show: (n: Node) => (n.state !== "active" ? null : <span class="actions">{drainNode(n, nodes.again)}{n.role === "voter" && n.alive === "yes" && <Action act={() => post("lead", n.name)} onDone={nodes.again}>Make leader</Action>}</span>) }] : []),
  ], [byNode, isAdmin, who.server]);
  const jobColumns = useMemo((): ListColumn<Job>[] => [
    { name: "Query", show: (j) => <a href={routeTo("cluster", String(j.id))} title={j.query}><code>{j.query}</code></a>, wide: true },
    { name: "Status", show: (j) => <StatusText status={j.status} />, by: (j) => j.status },
    { name: "User", show: (j) => j.user, by: (j) => j.user },
    { name: "Time", show: (j) => (j.seconds === null ? "–" : durationText(j.seconds * 1000)), by: (j) => j.seconds ?? 0, number: true },
    { name: "Slots", show: (j) => String(j.slots ?? "–"), by: (j) => j.slots ?? 0, number: true, minor: true },
    { name: "Gateway", show: (j) => j.gateway ?? "–", minor: true },
    { name: "", show: (j) => (who.role !== "read" && (j.status === "running" || j.status === "queued") ? <Action act={() => post("job/cancel", String(j.id))} onDone={jobs.again}>Stop</Action> : null) },
  ], [who.role]);
  const queries = useMemo(() => {
    const found = (jobs.data ?? []).filter((j) => j.name === null && !j.query.startsWith(metricsQuery.slice(0, 60))); // hide the console's own queries
    const now = (j: Job): number => (j.status === "running" || j.status === "queued" ? 0 : 1);
    return found.sort((a, b) => now(a) - now(b) || b.submitted.localeCompare(a.submitted));
  }, [jobs.data]);
  if (job !== "") return <QueryJob id={job} />;
  return (
    <main class="cluster">
      <div class="toolbar"><h1>Cluster</h1><p role="status">{status.data?.well ?? ""}</p></div>
      {status.data?.problems.map((p) => <p key={`${p.about} ${p.problem}`} class="problem" role="alert"><strong>{p.about}</strong> {p.problem}. <span class="hint">{p["what helps"]}</span></p>)}
      <Stale error={nodes.error === "" ? status.error : nodes.error} />
      {nodes.data !== undefined && <List label="Servers" rows={nodes.data} columns={columns} id={(n) => n.id} empty="No servers found." />}
      <div class="toolbar"><h2>Queries</h2><span class="note">{countText(queries.filter((j) => j.status === "running").length)} running</span></div>
      <Stale error={jobs.error} />
      {jobs.data !== undefined && <List label="Queries" rows={queries} columns={jobColumns} id={(j) => String(j.id)} empty="No queries have run since the servers started." />}
    </main>
  );
}

function QueryJob({ id }: { id: string }): JSX.Element {
  const { data, error } = usePolled(async (signal) => {
    const text = await command("job/show", { arg: id }, { signal });
    const stages = await commandRows<Stage>("job/show", { arg: id }, { signal });
    return { text: text.split("┌")[0] ?? "", stages };
  }, 2000, [id]);
  return (
    <main>
      <div class="toolbar"><a href="#cluster">Cluster</a><h1>Query {id}</h1></div>
      <Stale error={error} />
      {data !== undefined && (
        <>
          <pre class="message short" tabIndex={0}>{data.text}</pre>
          <List label="Stages" rows={data.stages} columns={stageColumns} id={(s) => String(s.stage)} empty="Stage statistics are no longer available." />
        </>
      )}
    </main>
  );
}
