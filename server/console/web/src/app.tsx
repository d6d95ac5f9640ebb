import "uplot/dist/uPlot.min.css";
import "./style.css";

import { render, type JSX } from "preact";
import { useEffect, useState } from "preact/hooks";

import { ApiError, hasToken, messageOf, session, setToken, whenLoginNeeded, type Session } from "./api";
import { Ask } from "./ask";
import { Cluster } from "./cluster";
import { Files } from "./files";
import { LocalFolder } from "./folder";
import { Logs } from "./logs";
import { useRoute } from "./route";
import { Streams } from "./streams";

// The tabs shown for a cluster and for rainsql serve.
const clusterParts = { ask: "Query", streams: "Streams", cluster: "Cluster", files: "Files", logs: "Logs" };
const localParts = { ask: "Query", folder: "Local files", files: "Store" };

function Part({ name, detail, who }: { name: string; detail: string; who: Session }): JSX.Element {
  switch (name) {
    case "streams":
      return <Streams name={detail} who={who} />;
    case "cluster":
      return <Cluster job={detail} who={who} />;
    case "files":
      return <Files name={detail} who={who} />;
    case "folder":
      return <LocalFolder path={detail} />;
    case "logs":
      return <Logs key={detail} pattern={detail} />;
    default:
      return <Ask linked={detail} />;
  }
}

function App(): JSX.Element {
  const route = useRoute();
  const [who, setWho] = useState<Session>();
  const [login, setLogin] = useState<"" | "needed" | "refused">("");
  const [problem, setProblem] = useState("");
  const load = (): void => {
    const tried = hasToken();
    session().then(
      (s) => {
        setWho(s);
        setLogin("");
        setProblem("");
      },
      (e: unknown) => {
        if (e instanceof ApiError && e.status === 401) setLogin(tried ? "refused" : "needed");
        else setProblem(messageOf(e));
      },
    );
  };
  useEffect(() => {
    whenLoginNeeded(() => {
      setLogin((now) => (now === "" ? "needed" : now));
    });
    load();
  }, []);
  const parts = Object.entries(who === undefined ? {} : who.cluster ? clusterParts : localParts);
  const part = parts.some(([name]) => name === route.part) ? route.part : "ask";
  return (
    <>
      <header class="top">
        <a class="brand" href="#ask">rainsql</a>
        <nav aria-label="Main">
          {login === "" && parts.map(([name, title]) => <a key={name} href={`#${name}`} {...(name === part ? { "aria-current": "page" as const } : {})}>{title}</a>)}
        </nav>
        {who !== undefined && <span class="who" title={`version ${who.version}`}>{[who.server, who.user, who.role].filter((t) => t !== undefined).join(" · ")}</span>}
        {hasToken() && login === "" && <button type="button" onClick={() => { setToken(""); location.reload(); }}>Log out</button>}
      </header>
      {problem !== "" && <p class="problem" role="alert">{problem}</p>}
      {login !== "" ? <Login refused={login === "refused"} onLogin={load} /> : who !== undefined && <Part name={part} detail={route.part === part ? route.detail : ""} who={who} />}
    </>
  );
}

function Login({ refused, onLogin }: { refused: boolean; onLogin: () => void }): JSX.Element {
  const [token, setTyped] = useState("");
  return (
    <main class="login">
      <form onSubmit={(e) => { e.preventDefault(); setToken(token.trim()); onLogin(); }}>
        <h1>Log in</h1>
        <label>Token<input type="password" autocomplete="off" autofocus value={token} onInput={(e) => { setTyped(e.currentTarget.value); }} /></label>
        {refused && <p class="failed" role="alert">The server rejected this token.</p>}
        <button type="submit" class="primary" disabled={token.trim() === ""}>Log in</button>
        <p>An admin can create one with <code>rainsql token add NAME</code>. It is kept until you close this tab.</p>
      </form>
    </main>
  );
}

const root = document.getElementById("app");
if (root !== null) render(<App />, root);
