// The HTTP API of the server that sent this page. The page has no other way to its data.

const tokenKey = "rainsql.token";

// ApiError is an error as the API answers it.
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly hint = "",
    readonly line = 0,
    readonly column = 0,
  ) {
    super(message);
  }
}

// setToken keeps the token of a login for this tab; an empty one forgets it.
export function setToken(token: string): void {
  if (token === "") sessionStorage.removeItem(tokenKey);
  else sessionStorage.setItem(tokenKey, token);
}

// hasToken tells whether a user has logged in with this tab.
export function hasToken(): boolean {
  return sessionStorage.getItem(tokenKey) !== null;
}

// tokenHeader is the header of a request that tells who sends it.
export function tokenHeader(): Record<string, string> {
  const token = sessionStorage.getItem(tokenKey);
  return token === null ? {} : { Authorization: `Bearer ${token}` };
}

let onLoginNeeded = (): void => undefined;

// whenLoginNeeded names what shows the login form. It is called when the server refuses the token.
export function whenLoginNeeded(show: () => void): void {
  onLoginNeeded = show;
}

// request sends a request and returns its answer, or throws an ApiError.
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  for (const [name, value] of Object.entries(tokenHeader())) headers.set(name, value);
  let response: Response;
  try {
    response = await fetch(path, { ...init, headers, credentials: "omit", cache: "no-store" });
  } catch (e) {
    if (init.signal?.aborted === true) throw e;
    throw new ApiError(0, "the server does not answer");
  }
  if (response.ok) return response;
  if (response.status === 401) onLoginNeeded();
  throw await readError(response);
}

async function readError(response: Response): Promise<ApiError> {
  const text = await response.text();
  try {
    const e = JSON.parse(text) as { error?: string; hint?: string; line?: number; column?: number };
    return new ApiError(response.status, e.error ?? text, e.hint, e.line, e.column);
  } catch {
    return new ApiError(response.status, text.trim() || `the server answers with status ${String(response.status)}`);
  }
}

// messageOf is the text of anything that was thrown.
export function messageOf(e: unknown): string {
  if (e instanceof ApiError && e.hint !== "") return `${e.message}: ${e.hint}`;
  return e instanceof Error ? e.message : String(e);
}

// Session is what GET /session answers.
export interface Session {
  cluster: boolean;
  server?: string;
  user: string;
  role: "read" | "write" | "admin";
  version: string;
}

// session tells which server answers, and what this page may do there.
export async function session(): Promise<Session> {
  return (await (await request("/session")).json()) as Session;
}

// Params are the flags of a command, and arg, its argument.
export type Params = Record<string, string>;

// command runs a command of the cluster and returns what it prints. Commands that change something need POST.
export async function command(name: string, params: Params = {}, init: RequestInit = {}): Promise<string> {
  return (await request(`/cluster/${name}?${new URLSearchParams(params).toString()}`, init)).text();
}

// commandRows runs a command that prints rows.
export async function commandRows<T>(name: string, params: Params = {}, init: RequestInit = {}): Promise<T[]> {
  return parseLines<T>(await command(name, { format: "jsonl", ...params }, init));
}

// queryRows runs a small query of the page itself.
export async function queryRows<T>(text: string, init: RequestInit = {}): Promise<T[]> {
  return parseLines<T>(await (await request("/query?format=jsonl", { ...init, method: "POST", body: text })).text());
}

function parseLines<T>(text: string): T[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as T);
}

// filePath is the address of a file of the store.
export function filePath(name: string): string {
  return `/files/${name.split("/").map(encodeURIComponent).join("/")}`;
}

// quote writes a text of the query language.
function quote(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

// fileQuery is the text that shows the beginning of a file.
export function fileQuery(name: string): string {
  return `FROM ${quote(name)}\nLIMIT 1000`;
}
