import { useEffect, useState } from "preact/hooks";

// Route is a part of the page and what it shows. It stands behind the # of the address, which browsers do not send.
export interface Route {
  part: string;
  detail: string;
}

// parseRoute reads the fragment of an address.
export function parseRoute(fragment: string): Route {
  const [part = "", ...rest] = fragment.replace(/^#/, "").split("/");
  let detail = rest.join("/");
  try {
    detail = decodeURIComponent(detail);
  } catch {
    // It was written by hand, with a % that begins nothing.
  }
  return { part: part === "" ? "ask" : part, detail };
}

// routeTo is the fragment of a route.
export function routeTo(part: string, detail = ""): string {
  return detail === "" ? `#${part}` : `#${part}/${encodeURIComponent(detail)}`;
}

// useRoute follows the address.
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
