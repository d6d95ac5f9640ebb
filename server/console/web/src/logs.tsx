import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import { messageOf, request } from "./api";
import { LogBuffer } from "./log_lines";
import { countText } from "./values";
import { visibleRows } from "./virtual_rows";

const maxLines = 100_000;
const rowHeight = 20;
const levels = ["debug", "info", "warn", "error"];
const times = { "5m": "5 minutes", "1h": "hour", "24h": "day", "168h": "week" };

interface Search {
  pattern: string;
  level: string;
  since: string;
  files: string;
  follow: boolean;
}

function address({ pattern, level, since, files, follow }: Search): string {
  const params = new URLSearchParams({ since });
  if (pattern !== "") params.set("grep", pattern);
  if (level !== "") params.set("level", level);
  if (files !== "") params.set("arg", files);
  if (follow) params.set("follow", "true");
  return `/cluster/logs?${params.toString()}`;
}

// Logs is the tab that searches and follows the logs of all servers.
export function Logs({ pattern }: { pattern: string }): JSX.Element {
  const [search, setSearch] = useState<Search>({ pattern, level: "", since: "1h", files: "", follow: false });
  const [typed, setTyped] = useState(pattern);
  const [files, setFiles] = useState("");
  const buffer = useRef(new LogBuffer(maxLines));
  const [state, setState] = useState<{ runs: boolean; error: string }>({ runs: false, error: "" });
  const [, redraw] = useState(0);

  useEffect(() => {
    const abort = new AbortController();
    const lines = new LogBuffer(maxLines);
    buffer.current = lines;
    setState({ runs: true, error: "" });
    const timer = window.setInterval(() => { redraw((n) => n + 1); }, 200);
    const read = async (): Promise<void> => {
      const reader = (await request(address(search), { signal: abort.signal })).body?.getReader();
      const decoder = new TextDecoder();
      for (;;) {
        const part = await reader?.read();
        if (part?.value === undefined) break;
        lines.push(decoder.decode(part.value, { stream: true }));
      }
    };
    read().then(() => "", (e: unknown) => (lines.count > 0 ? "Some lines are missing because a server did not respond or the search ended early." : messageOf(e))).then((error) => {
      window.clearInterval(timer);
      lines.end();
      if (!abort.signal.aborted) setState({ runs: false, error });
    }, () => undefined);
    return () => {
      abort.abort();
      window.clearInterval(timer);
    };
  }, [search]);

  const submit = (change: Partial<Search>): void => {
    setSearch({ ...search, pattern: typed, files, ...change });
  };
  return (
    <main>
      <h1 class="unseen">Logs</h1>
      <form class="toolbar" role="search" onSubmit={(e) => { e.preventDefault(); submit({}); }}>
        <input type="search" class="pattern" aria-label="Regular expression" placeholder="Regular expression" value={typed} onInput={(e) => { setTyped(e.currentTarget.value); }} />
        <input type="search" aria-label="Files" placeholder="Files, such as nginx*" value={files} onInput={(e) => { setFiles(e.currentTarget.value); }} />
        <select aria-label="Minimum level" value={search.level} onChange={(e) => { submit({ level: e.currentTarget.value }); }}>
          <option value="">all levels</option>
          {levels.map((l) => <option key={l} value={l}>{l}{l === "error" ? "" : " and above"}</option>)}
        </select>
        <select aria-label="Since" value={search.since} onChange={(e) => { submit({ since: e.currentTarget.value }); }}>
          {Object.entries(times).map(([t, name]) => <option key={t} value={t}>last {name}</option>)}
        </select>
        <label class="check"><input type="checkbox" checked={search.follow} onChange={(e) => { submit({ follow: e.currentTarget.checked }); }} />live</label>
        <button type="submit" class="primary">Search</button>
        <span class="note" role="status">{`${state.runs && !search.follow ? "searching, " : ""}${countText(buffer.current.count)} lines`}</span>
      </form>
      {state.error !== "" && <p class="problem" role="alert">{state.error}</p>}
      <Lines buffer={buffer.current} count={buffer.current.count} runs={state.runs} />
    </main>
  );
}

function Lines({ buffer, count, runs }: { buffer: LogBuffer; count: number; runs: boolean }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const atEnd = useRef(true);
  const [top, setTop] = useState(0);
  const [opened, setOpened] = useState<number>();
  const { lines } = buffer;
  const height = box.current?.clientHeight ?? 600;
  const { from, to } = useMemo(() => visibleRows(top, height, rowHeight, lines.length), [top, height, count, lines.length]);
  useEffect(() => {
    const element = box.current;
    if (element !== null && atEnd.current) element.scrollTop = element.scrollHeight; // keep the newest lines in view
  }, [count]);
  useEffect(() => {
    atEnd.current = true;
    setOpened(undefined);
  }, [buffer]);
  const look = ({ currentTarget: element }: { currentTarget: HTMLElement }): void => {
    atEnd.current = element.scrollTop + element.clientHeight > element.scrollHeight - 2 * rowHeight;
    setTop(element.scrollTop);
  };
  const whole = lines.find((l) => l.number === opened);
  if (lines.length === 0) return <p class="empty">{runs ? "Searching the logs of all servers…" : "No matching lines."}</p>;
  return (
    <>
      <div ref={box} class="log" role="log" aria-live="off" aria-label="Lines" tabIndex={0} onScroll={look}>
        <div style={{ height: `${String(lines.length * rowHeight)}px` }}>
          {lines.slice(from, to).map((line, i) => (
            <div key={line.number} class={`line ${line.level.toLowerCase()}${line.number === opened ? " chosen" : ""}`} style={{ top: `${String((from + i) * rowHeight)}px` }} onClick={() => { setOpened(line.number === opened ? undefined : line.number); }}>
              <span class="time">{line.time.slice(0, 23).replace("T", " ")}</span><span class="level">{line.level}</span><span class="node">{line.node}</span><span class="words">{line.text.slice(0, 1000)}</span>
            </div>
          ))}
        </div>
      </div>
      {whole !== undefined && <pre class="whole-line" tabIndex={0}>{whole.text}</pre>}
    </>
  );
}
