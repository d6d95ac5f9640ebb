import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { messageOf } from "./api";

// Stale shows a warning when refreshing the data has failed.
export function Stale({ error }: { error: string }): JSX.Element | null {
  return error === "" ? null : <p class="problem" role="alert">Not up to date: {error}</p>;
}

// Figure shows one labeled statistic.
export function Figure({ name, value, bad }: { name: string; value: string; bad?: boolean }): JSX.Element {
  return (
    <div class={bad === true ? "figure bad" : "figure"}>
      <dt>{name}</dt>
      <dd>{value}</dd>
    </div>
  );
}

const confirmTime = 5000;

// Action is a button that sends a request to the server. If confirm is set, the first click shows
// that text and a second click is required.
export function Action({ act, confirm, onDone, disabled, children }: { act: () => Promise<unknown>; confirm?: string; onDone?: () => void; disabled?: boolean; children: ComponentChildren }): JSX.Element {
  const [state, setState] = useState<"ready" | "asks" | "works">("ready");
  const [error, setError] = useState("");
  const timer = useRef(0);
  useEffect(() => () => {
    window.clearTimeout(timer.current);
  }, []);
  const press = (): void => {
    window.clearTimeout(timer.current);
    if (confirm !== undefined && state === "ready") {
      setState("asks");
      timer.current = window.setTimeout(() => {
        setState("ready");
      }, confirmTime);
      return;
    }
    setState("works");
    setError("");
    act().then(
      () => {
        setState("ready");
        onDone?.();
      },
      (e: unknown) => {
        setState("ready");
        setError(messageOf(e));
      },
    );
  };
  return (
    <>
      <button type="button" class={state === "asks" ? "asks" : ""} disabled={disabled === true || state === "works"} aria-busy={state === "works"} onClick={press}>
        {state === "asks" ? confirm : children}
      </button>
      {error !== "" && <span class="failed" role="alert">{error}</span>}
    </>
  );
}
