import { useEffect, useRef, useState } from "preact/hooks";

import { messageOf } from "./api";

// Polled is the latest result of a periodic request.
export interface Polled<T> {
  data?: T;
  error: string; // error from the last attempt; data is then stale
  again: () => void;
}

// usePolled sends a request immediately, and repeats it a fixed time after each response. Polling
// stops while the page is in the background.
export function usePolled<T>(ask: (signal: AbortSignal) => Promise<T>, pause: number, inputs: readonly unknown[] = []): Polled<T> {
  const [data, setData] = useState<T>();
  const [error, setError] = useState("");
  const askNow = useRef((): void => undefined);
  useEffect(() => {
    const abort = new AbortController();
    let timer = 0;
    let asking = false;
    const step = async (): Promise<void> => {
      if (asking) return;
      asking = true;
      window.clearTimeout(timer);
      try {
        if (!document.hidden) {
          const answer = await ask(abort.signal);
          if (abort.signal.aborted) return;
          setData(() => answer);
          setError("");
        }
      } catch (e) {
        if (abort.signal.aborted) return;
        setError(messageOf(e));
      }
      asking = false;
      timer = window.setTimeout(() => void step(), pause);
    };
    const wake = (): void => {
      if (!document.hidden) void step();
    };
    askNow.current = wake;
    setData(undefined);
    setError("");
    void step();
    document.addEventListener("visibilitychange", wake);
    return () => {
      abort.abort();
      window.clearTimeout(timer);
      document.removeEventListener("visibilitychange", wake);
    };
  }, inputs);
  const again = (): void => {
    askNow.current();
  };
  return data === undefined ? { error, again } : { data, error, again };
}
