// The texts that were run, newest first, in this browser.

const key = "rainsql.history";
const maxEntries = 200;
const maxLength = 20_000;

// Entry is a text with the time at which it was last run.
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

// remember puts a text at the beginning. It stands there once.
export function remember(text: string, at: number, storage: Storage = localStorage): Entry[] {
  if (text.trim() === "" || text.length > maxLength) return readHistory(storage);
  const entries = [{ text, at }, ...readHistory(storage).filter((e) => e.text !== text)].slice(0, maxEntries);
  try {
    storage.setItem(key, JSON.stringify(entries));
  } catch {
    storage.removeItem(key); // it is full: the next text begins anew
  }
  return entries;
}

// forgetHistory removes all entries.
export function forgetHistory(storage: Storage = localStorage): void {
  storage.removeItem(key);
}
