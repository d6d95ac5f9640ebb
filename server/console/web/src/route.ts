import { useEffect, useState } from "preact/hooks";

// Route identifies a tab and its contents. It is stored in the URL fragment, which browsers do not
// send to the server.
export interface Route {
  part: string;
  detail: string;
}

// parseRoute parses a URL fragment.
export function parseRoute(fragment: string): Route {
  const [part = "", ...rest] = fragment.replace(/^#/, "").split("/");
  let detail = rest.join("/");
  try {
    detail = decodeURIComponent(detail);
  } catch {
    // The fragment was typed by hand and has an invalid % escape, so use it as it is.
  }
  return { part: part === "" ? "ask" : part, detail };
}

// routeTo returns the URL fragment for a route.
export function routeTo(part: string, detail = ""): string {
  return detail === "" ? `#${part}` : `#${part}/${encodeURIComponent(detail)}`;
}

// useRoute returns the current route and rerenders when it changes.
export function useRoute(): Route {
  const [route, setRoute] = useState(() => parseRoute(location.hash));
  useEffect(() => {
    const follow = (): void => {
      setRoute(parseRoute(location.hash));
    };
    window.addEventListener("hashchange", follow);
    return () => {
      window.removeEventListener("hashchange", follow);
    };
  }, []);
  return route;
}
