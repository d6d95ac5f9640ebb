import { ApiError, request } from "./api";
import { Kind, Splitter, type Message } from "./messages";
import { Rows } from "./rows";

// What a page keeps of a result: beyond it, an export has the rest.
const maxRows = 5_000_000;
const maxBytes = 512 << 20;
const maxLiveRows = 100_000;
const maxLiveBytes = 64 << 20;

// Progress is what GET /query/ID answers.
export interface Progress {
  ms: number;
  waiting: boolean;
  rows: number;
  done: number;
  total: number;
}

// Outcome is what is known of a query that runs or has run.
export interface Outcome {
  id: string;
  text: string;
  rows?: Rows;
  live: boolean; // it follows its sources
  message?: string; // the answer of a statement without rows
  notices: string[];
  started: number;
  elapsed?: number; // set at its end
  progress?: Progress;
  error?: { message: string; hint: string; line: number; column: number };
  stopped?: "by you" | "full";
}

// RunningQuery sends a text, and reports its outcome as that grows.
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

  // stop ends the query; its rows so far stay.
  stop(): void {
    if (this.outcome.elapsed !== undefined) return;
    this.outcome.stopped ??= "by you";
    this.abort.abort(); // the end of a request ends its query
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

  // readTables reads a table that is kept up to date: whole ones, each of which takes the place of the one before.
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

  // askReason returns the error of a query whose answer broke off.
  private async askReason(): Promise<unknown> {
    try {
      await request(`/query/${this.outcome.id}`);
    } catch (e) {
      if (!(e instanceof ApiError) || e.status !== 404) return e;
    }
    return new ApiError(0, "the answer broke off", "the server or the connection ended");
  }

  private async askProgress(): Promise<void> {
    try {
      this.outcome.progress = (await (await request(`/query/${this.outcome.id}`)).json()) as Progress;
      this.report();
    } catch {
      // It has just ended, or has not begun.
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
