import { useEffect, useRef, useState } from "preact/hooks";

import { messageOf } from "./api";

// Polled is the last answer to a question that is asked again and again.
export interface Polled<T> {
  data?: T;
  error: string; // of the last try; data is then of an earlier one
  again: () => void;
}

// usePolled asks at once, and again some time after each answer. A page in the background does not ask.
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
