import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { fileQuery, messageOf, request } from "./api";
import { download } from "./download";
import { Editor } from "./editor";
import { forgetHistory, readHistory, remember, type Entry } from "./history";
import { Result } from "./result";
import { routeTo } from "./route";
import { RunningQuery, type Outcome } from "./run_query";
import { sources, type Source } from "./sources";

const textKey = "rainsql.text";
const exportFormats = ["csv", "tsv", "jsonl", "json", "parquet", "arrow"];

// useQuery runs one query at a time, and rerenders at most once per animation frame.
export function useQuery(): { outcome: Outcome | undefined; version: number; run: (text: string) => void; stop: () => void } {
  const query = useRef<RunningQuery>(undefined);
  const frame = useRef(0);
  const [version, setVersion] = useState(0);
  const report = (): void => {
    if (frame.current !== 0) return;
    frame.current = window.setTimeout(() => {
      frame.current = 0;
      setVersion((n) => n + 1);
    }, 50);
  };
  useEffect(() => () => {
    query.current?.stop();
    window.clearTimeout(frame.current);
  }, []);
  const run = (text: string): void => {
    query.current?.stop();
    query.current = new RunningQuery(text, report);
    setVersion((n) => n + 1);
  };
  return { outcome: query.current?.outcome, version, run, stop: () => query.current?.stop() };
}

// Ask is the Query tab, with the editor and the result.
export function Ask({ linked }: { linked: string }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor>(undefined);
  const { outcome, version, run, stop } = useQuery();
  const [history, setHistory] = useState<Entry[]>();
  const [note, setNote] = useState("");
  const running = outcome !== undefined && outcome.elapsed === undefined;

  const start = (): void => {
    const text = editor.current?.selected ?? "";
    if (text.trim() === "") return;
    setNote("");
    remember(text, Date.now());
    run(text);
  };

  useEffect(() => {
    if (box.current === null) return undefined;
    const before = sessionStorage.getItem(textKey) ?? "";
    if (linked !== "" && linked !== before) remember(before, Date.now()); // keep the query that the link replaces
    const made = new Editor(box.current, linked === "" ? before : linked, start, (text, isTyped) => {
      sessionStorage.setItem(textKey, text);
      if (isTyped && location.hash !== "#ask") location.replace("#ask"); // the URL holds a different query now
    });
    sessionStorage.setItem(textKey, made.text);
    editor.current = made;
    made.focus();
    return () => {
      made.destroy();
    };
  }, []);
  useEffect(() => {
    if (linked !== "" && editor.current !== undefined) editor.current.text = linked;
  }, [linked]);

  const attempt = (work: Promise<string>): void => {
    work.then(setNote, (e: unknown) => {
      setNote(messageOf(e));
    });
  };
  const format = async (): Promise<string> => {
    const text = editor.current?.text ?? "";
    const answer = await request("/format", { method: "POST", body: text });
    if (editor.current !== undefined) editor.current.text = await answer.text();
    return "";
  };
  const link = async (): Promise<string> => {
    const fragment = routeTo("ask", editor.current?.text ?? "");
    window.history.replaceState(null, "", fragment);
    await navigator.clipboard.writeText(location.href);
    return "Link copied. Opening it shows the query but does not run it.";
  };
  const save = async (kind: string): Promise<string> => {
    setNote("Running the query again to export it.");
    await download(`/query?format=${kind}`, `result.${kind === "arrow" ? "arrows" : kind}`, { method: "POST", body: outcome?.text ?? editor.current?.text ?? "" });
    return "";
  };

  return (
    <main class="ask">
      <h1 class="unseen">Query</h1>
      <div class="editor" ref={box} />
      <div class="toolbar" role="toolbar" aria-label="Query">
        {running ? <button type="button" class="primary stop" onClick={stop}>Stop</button> : <button type="button" class="primary" onClick={start} title="Run the query or the selection (Ctrl+Enter)">Run</button>}
        <button type="button" onClick={() => { attempt(format()); }}>Format</button>
        <button type="button" onClick={() => { attempt(link()); }}>Copy link</button>
        <button type="button" aria-expanded={history !== undefined} onClick={() => { setHistory(history === undefined ? readHistory() : undefined); }}>History</button>
        <select aria-label="Export" value="" onChange={(e) => { const kind = e.currentTarget.value; e.currentTarget.value = ""; attempt(save(kind)); }}>
          <option value="" disabled hidden>Export</option>
          {exportFormats.map((f) => <option key={f}>{f}</option>)}
        </select>
        <span class="note" role="status">{note}</span>
      </div>
      {history !== undefined && (
        <History entries={history} onForget={() => { forgetHistory(); setHistory([]); }}
          onChoose={(text) => { if (editor.current !== undefined) editor.current.text = text; setHistory(undefined); editor.current?.focus(); }} />
      )}
      {outcome === undefined && <Start onChoose={(text) => { if (editor.current !== undefined) editor.current.text = text; run(text); }} />}
      <Result outcome={outcome} version={version} onShowError={(line, column) => { editor.current?.show(line, column); }} />
    </main>
  );
}

const maxStartFiles = 15;

// Start suggests files to query while there is no result yet.
function Start({ onChoose }: { onChoose: (text: string) => void }): JSX.Element {
  const [files, setFiles] = useState<Source[]>([]);
  useEffect(() => {
    const abort = new AbortController();
    sources("", abort.signal).then((found) => {
      setFiles(found.filter((f) => !f.isFolder).slice(0, maxStartFiles));
    }, () => undefined); // the suggestions are optional
    return () => {
      abort.abort();
    };
  }, []);
  return (
    <section class="start">
      <p>Press Ctrl+Enter to run the query, or Ctrl+Space for completions.</p>
      {files.length > 0 && <h2>Preview a file</h2>}
      <ul>
        {files.map((f) => <li key={f.path}><button type="button" onClick={() => { onChoose(fileQuery(f.path)); }}>{f.path}</button><span>{f.size}</span></li>)}
      </ul>
    </section>
  );
}

function History({ entries, onChoose, onForget }: { entries: Entry[]; onChoose: (text: string) => void; onForget: () => void }): JSX.Element {
  if (entries.length === 0) return <p class="empty">You have not run any queries in this browser yet.</p>;
  return (
    <section class="history" aria-label="History">
      <ul>
        {entries.map((e) => (
          <li key={e.text}>
            <button type="button" onClick={() => { onChoose(e.text); }}>
              <time>{new Date(e.at).toLocaleString("sv-SE").slice(0, 16)}</time>
              <code>{e.text.length > 400 ? `${e.text.slice(0, 400)}…` : e.text}</code>
            </button>
          </li>
        ))}
      </ul>
      <button type="button" onClick={onForget}>Clear history</button>
    </section>
  );
}
