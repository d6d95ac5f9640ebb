import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import { ApiError, filePath, fileQuery, messageOf, queryRows, request, type Session } from "./api";
import { useQuery } from "./ask";
import { download } from "./download";
import { folderItems, parentFolder, searchFiles, type FileInfo, type Item } from "./folders";
import { List, type ListColumn } from "./list";
import { Action, Stale } from "./parts";
import { usePolled } from "./poll";
import { Result } from "./result";
import { routeTo } from "./route";
import { upload } from "./upload";
import { bytesText, countText } from "./values";

const nameEnd = 14; // trailing characters of a long name that stay visible

const columns: ListColumn<Item>[] = [
  { name: "Name", show: (f) => <a class="file" href={routeTo("files", f.name)} title={f.name} aria-label={f.label}><span>{f.label.slice(0, -nameEnd)}</span><span>{f.label.slice(-nameEnd)}</span></a>, by: (f) => f.label, wide: true },
  { name: "Files", show: (f) => (f.files === 0 ? "" : countText(f.files)), by: (f) => f.files, number: true, minor: true },
  { name: "Size", show: (f) => bytesText(f.bytes), by: (f) => f.bytes, number: true },
  { name: "Modified", show: (f) => f.modified.slice(0, 19).replace("T", " "), by: (f) => f.modified, minor: true },
];

// Files is the tab that shows a directory or file in the store.
export function Files({ name, who }: { name: string; who: Session }): JSX.Element {
  const isFolder = name === "" || name.endsWith("/");
  return isFolder ? <Folder folder={name} who={who} /> : <FileView key={name} name={name} who={who} />;
}

function Folder({ folder, who }: { folder: string; who: Session }): JSX.Element {
  const { data, error, again } = usePolled((signal) => queryRows<FileInfo>("FROM system.files TRANSFORM name, bytes, modified", { signal }), 10_000);
  const [words, setWords] = useState("");
  const items = useMemo(() => (words.trim() === "" ? folderItems(data ?? [], folder) : searchFiles(data ?? [], words)), [data, folder, words]);
  const mayWrite = who.role !== "read";
  return (
    <main>
      <div class="toolbar">
        <Path name={folder} />
        <input type="search" aria-label="Search all files" placeholder="Search all files" value={words} onInput={(e) => { setWords(e.currentTarget.value); }} />
        <span class="note">{data === undefined ? "" : `${countText(items.length)} ${items.length === 1 ? "entry" : "entries"}`}</span>
        {mayWrite && <Upload folder={folder} onDone={again} />}
      </div>
      <Stale error={error} />
      {data !== undefined && <List label="Files" rows={items} columns={columns} id={(f) => f.name} empty={words === "" ? "There are no files here." : "No files match your search."} />}
    </main>
  );
}

function Path({ name }: { name: string }): JSX.Element {
  const steps = name.split("/").slice(0, -1);
  return (
    <h1 class="path">
      <a href="#files">Files</a>
      {steps.map((step, i) => <a key={i} href={routeTo("files", `${steps.slice(0, i + 1).join("/")}/`)}>{step}</a>)}
    </h1>
  );
}

function Upload({ folder, onDone }: { folder: string; onDone: () => void }): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const abort = useRef<AbortController>(undefined);
  const [state, setState] = useState("");
  const [taken, setTaken] = useState<File>(); // an upload whose name already exists
  useEffect(() => () => {
    abort.current?.abort();
  }, []);
  const send = async (files: File[], replace: boolean): Promise<void> => {
    abort.current = new AbortController();
    setTaken(undefined);
    for (const file of files) {
      try {
        await upload(folder + file.name, file, replace, (sent) => { setState(`${file.name}: ${bytesText(sent)} of ${bytesText(file.size)}`); }, abort.current.signal);
      } catch (e) {
        if (e instanceof ApiError && e.status === 409) setTaken(file);
        setState(e instanceof ApiError && e.status === 409 ? `${file.name} already exists.` : `${file.name}: ${messageOf(e)}`);
        return;
      } finally {
        onDone();
      }
    }
    setState("");
  };
  return (
    <>
      <input ref={input} type="file" multiple hidden aria-label="Files to upload" onChange={(e) => { void send([...(e.currentTarget.files ?? [])], false); e.currentTarget.value = ""; }} />
      <button type="button" onClick={() => input.current?.click()}>Upload</button>
      {state !== "" && <span class="note" role="status">{state}</span>}
      {taken !== undefined && <button type="button" onClick={() => { void send([taken], true); }}>Overwrite</button>}
    </>
  );
}

function FileView({ name, who }: { name: string; who: Session }): JSX.Element {
  const { outcome, version, run } = useQuery();
  useEffect(() => {
    run(fileQuery(name));
  }, [name]);
  return (
    <main>
      <div class="toolbar">
        <Path name={name} />
        <h1 class="file-name">{name.slice(parentFolder(name).length)}</h1>
        <a class="button" href={routeTo("ask", fileQuery(name))}>Query</a>
        <Action act={() => download(filePath(name), name.slice(parentFolder(name).length))}>Download</Action>
        {who.role !== "read" && <Action act={() => request(filePath(name), { method: "DELETE" })} confirm="Delete permanently?" onDone={() => { location.hash = routeTo("files", parentFolder(name)); }}>Delete</Action>}
      </div>
      <Result outcome={outcome} version={version} />
    </main>
  );
}
