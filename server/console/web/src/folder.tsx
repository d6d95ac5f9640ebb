import type { JSX } from "preact";
import { useEffect } from "preact/hooks";

import { fileQuery } from "./api";
import { useQuery } from "./ask";
import { parentFolder } from "./folders";
import { List, type ListColumn } from "./list";
import { Stale } from "./parts";
import { usePolled } from "./poll";
import { Result } from "./result";
import { routeTo } from "./route";
import { sources, type Source } from "./sources";

const nameOf = (path: string): string => path.slice(parentFolder(path).length);

const columns: ListColumn<Source>[] = [
  { name: "Name", show: (f) => <a href={routeTo("folder", f.path)}>{nameOf(f.path)}</a>, by: (f) => f.path, wide: true },
  { name: "Size", show: (f) => f.size, number: true },
];

// LocalFolder shows a directory or file on the disk of rainsql serve.
export function LocalFolder({ path }: { path: string }): JSX.Element {
  const folder = path === "" ? "./" : path;
  if (!folder.endsWith("/")) return <LocalFile key={path} path={path} />;
  return <LocalFiles key={path} folder={folder} />;
}

function LocalFiles({ folder }: { folder: string }): JSX.Element {
  const { data, error } = usePolled((signal) => sources(folder, signal), 5000);
  return (
    <main>
      <div class="toolbar">
        <h1>{folder}</h1>
        <a class="button" href={routeTo("folder", folder.endsWith("./") ? `${folder === "./" ? "" : folder}../` : parentFolder(folder))}>Up</a>
      </div>
      <Stale error={error} />
      {data !== undefined && <List label="Files" rows={data} columns={columns} id={(f) => f.path} empty="This directory is empty." />}
    </main>
  );
}

function LocalFile({ path }: { path: string }): JSX.Element {
  const { outcome, version, run } = useQuery();
  useEffect(() => {
    run(fileQuery(path));
  }, [path]);
  return (
    <main>
      <div class="toolbar">
        <a href={routeTo("folder", parentFolder(path))}>{parentFolder(path)}</a>
        <h1 class="file-name">{nameOf(path)}</h1>
        <a class="button" href={routeTo("ask", fileQuery(path))}>Query</a>
      </div>
      <Result outcome={outcome} version={version} />
    </main>
  );
}
