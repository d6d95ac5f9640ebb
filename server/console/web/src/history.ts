// The query history is kept in the browser's local storage, newest first.

const key = "rainsql.history";
const maxEntries = 200;
const maxLength = 20_000;

// Entry is a query and the time when it last ran.
export interface Entry {
  text: string;
  at: number;
}

// readHistory returns the entries, newest first.
export function readHistory(storage: Storage = localStorage): Entry[] {
  try {
    const found = JSON.parse(storage.getItem(key) ?? "[]") as unknown;
    return Array.isArray(found) ? found.filter((e): e is Entry => typeof (e as Entry | null)?.text === "string" && typeof (e as Entry).at === "number") : [];
  } catch {
    return [];
  }
}

// remember adds a query to the front of the history and removes any earlier copy.
export function remember(text: string, at: number, storage: Storage = localStorage): Entry[] {
  if (text.trim() === "" || text.length > maxLength) return readHistory(storage);
  const entries = [{ text, at }, ...readHistory(storage).filter((e) => e.text !== text)].slice(0, maxEntries);
  try {
    storage.setItem(key, JSON.stringify(entries));
  } catch {
    storage.removeItem(key); // the storage is full, so clear the history
  }
  return entries;
}

// forgetHistory removes all entries.
export function forgetHistory(storage: Storage = localStorage): void {
  storage.removeItem(key);
}
