// FileInfo is a row of system.files.
export interface FileInfo {
  name: string;
  bytes: number;
  modified: string;
}

// Item is an entry in a directory listing. For a subdirectory, it has the totals of all files below
// it.
export interface Item extends FileInfo {
  label: string;
  files: number; // number of files in a directory; 0 for a file
}

// folderItems lists a directory, with subdirectories first. The path ends with / unless it is the
// root.
export function folderItems(files: readonly FileInfo[], folder: string): Item[] {
  const folders = new Map<string, Item>();
  const found: Item[] = [];
  for (const file of files) {
    if (!file.name.startsWith(folder)) continue;
    const rest = file.name.slice(folder.length);
    const end = rest.indexOf("/");
    if (end < 0) {
      found.push({ ...file, label: rest, files: 0 });
      continue;
    }
    const name = folder + rest.slice(0, end + 1);
    const whole = folders.get(name);
    if (whole === undefined) folders.set(name, { name, label: rest.slice(0, end + 1), bytes: file.bytes, modified: file.modified, files: 1 });
    else {
      whole.bytes += file.bytes;
      whole.files++;
      if (file.modified > whole.modified) whole.modified = file.modified;
    }
  }
  return [...folders.values(), ...found];
}

// searchFiles returns the files whose names contain all of the words.
export function searchFiles(files: readonly FileInfo[], words: string): Item[] {
  const wanted = words.toLowerCase().split(/\s+/).filter((w) => w !== "");
  return files.filter((f) => wanted.every((w) => f.name.toLowerCase().includes(w))).map((f) => ({ ...f, label: f.name, files: 0 }));
}

// parentFolder returns the directory that contains the given file or directory.
export function parentFolder(name: string): string {
  return name.replace(/[^/]*\/?$/, "");
}
