import { request } from "./api";
import { byteOf } from "./editor_places";

// Source is a file or directory that the editor suggests after FROM.
export interface Source {
  path: string;
  isFolder: boolean;
  size: string;
}

// sources lists a directory, whose path must end with /. The root of the store has the path "".
export async function sources(folder: string, signal?: AbortSignal): Promise<Source[]> {
  const text = `FROM '${folder.replaceAll("'", "''")}`;
  const answer = await request(`/complete?cursor=${String(byteOf(text, text.length))}`, { method: "POST", body: text, ...(signal === undefined ? {} : { signal }) });
  const { items } = (await answer.json()) as { items: { text: string; kind: string; detail?: string }[] };
  return items
    .filter((item) => item.kind === "file" || item.kind === "folder")
    .map((item) => ({ path: item.text.replace(/^'/, "").replace(/'$/, "").replaceAll("''", "'"), isFolder: item.kind === "folder", size: item.detail ?? "" }));
}
