import { ApiError, request } from "./api";
import { Kind, Splitter, type Message } from "./messages";
import { Rows } from "./rows";

// Limits on the part of a result that is kept in the page. Exports are not limited.
const maxRows = 5_000_000;
const maxBytes = 512 << 20;
const maxLiveRows = 100_000;
const maxLiveBytes = 64 << 20;

// Progress is the response to GET /query/ID.
export interface Progress {
  ms: number;
  waiting: boolean;
  rows: number;
  done: number;
  total: number;
}

// Outcome is the state of a running or finished query.
export interface Outcome {
  id: string;
  text: string;
  rows?: Rows;
  live: boolean; // true for a continuous query
  message?: string; // the response to a statement that returns no rows
  notices: string[];
  started: number;
  elapsed?: number; // set when the query ends
  progress?: Progress;
  error?: { message: string; hint: string; line: number; column: number };
  stopped?: "by you" | "full";
}

// RunningQuery sends a query and reports each change to its outcome.
export class RunningQuery {
  readonly outcome: Outcome;
  private readonly abort = new AbortController();
  private timer = 0;

  constructor(
    text: string,
    private readonly report: () => void,
  ) {
    this.outcome = { id: crypto.randomUUID(), text, notices: [], live: false, started: performance.now() };
    void this.run();
  }

  // stop cancels the query and keeps the rows received so far.
  stop(): void {
    if (this.outcome.elapsed !== undefined) return;
    this.outcome.stopped ??= "by you";
    this.abort.abort(); // the server cancels the query on disconnect
  }

  private async run(): Promise<void> {
    const o = this.outcome;
    this.timer = window.setInterval(() => void this.askProgress(), 500);
    try {
      const response = await request(`/query?format=arrow-tables&id=${o.id}`, { method: "POST", body: o.text, signal: this.abort.signal });
      o.notices = (response.headers.get("Rainsql-Notice") ?? "").split(", ").filter((n) => n !== "").map(decodeURIComponent);
      const type = response.headers.get("Content-Type") ?? "";
      if (type.startsWith("application/vnd.apache.arrow.stream")) await this.readRows(response);
      else await this.readMessage(response, type);
    } catch (e) {
      if (o.stopped === undefined) o.error = describe(e instanceof ApiError ? e : await this.askReason());
    } finally {
      window.clearInterval(this.timer);
      o.elapsed = performance.now() - o.started;
      this.report();
    }
  }

  private async readRows(response: Response): Promise<void> {
    const kind = response.headers.get("Rainsql-Live");
    this.outcome.live = kind !== null;
    if (kind === "tables") {
      await this.readTables(response);
      return;
    }
    const rows = this.outcome.live ? new Rows(true, maxLiveRows, maxLiveBytes) : new Rows(false, maxRows, maxBytes);
    this.outcome.rows = rows;
    await readMessages(response, (message) => {
      rows.add(message);
      if (rows.full) {
        this.outcome.stopped = "full";
        this.abort.abort();
      }
      this.report();
    });
  }

  // readTables reads an updating result, which arrives as a series of complete tables that each
  // replace the previous one.
  private async readTables(response: Response): Promise<void> {
    let next = new Rows(false, maxRows, maxBytes);
    await readMessages(response, (message) => {
      if (message.kind === Kind.Schema) next = new Rows(false, maxRows, maxBytes);
      next.add(message);
      if (message.kind !== Kind.End) return;
      this.outcome.rows = next;
      this.report();
    });
  }

  private async readMessage(response: Response, type: string): Promise<void> {
    const text = await response.text();
    if (type.startsWith("application/json")) this.outcome.notices = (JSON.parse(text) as { notices?: string[] }).notices ?? [];
    else this.outcome.message = text;
  }

  // askReason fetches the error of a query whose response was cut off.
  private async askReason(): Promise<unknown> {
    try {
      await request(`/query/${this.outcome.id}`);
    } catch (e) {
      if (!(e instanceof ApiError) || e.status !== 404) return e;
    }
    return new ApiError(0, "the response was cut off", "the server stopped or the connection was lost");
  }

  private async askProgress(): Promise<void> {
    try {
      this.outcome.progress = (await (await request(`/query/${this.outcome.id}`)).json()) as Progress;
      this.report();
    } catch {
      // The query has just ended or has not started yet.
    }
  }
}

async function readMessages(response: Response, take: (message: Message) => void): Promise<void> {
  const reader = response.body?.getReader();
  const splitter = new Splitter();
  for (;;) {
    const part = await reader?.read();
    if (part?.value === undefined) return;
    splitter.push(part.value).forEach(take);
  }
}

function describe(e: unknown): NonNullable<Outcome["error"]> {
  if (e instanceof ApiError) return { message: e.message, hint: e.hint, line: e.line, column: e.column };
  return { message: String(e), hint: "", line: 0, column: 0 };
}
