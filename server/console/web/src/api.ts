// Client for the HTTP API of the server that served this page. All requests go through this file.

const tokenKey = "rainsql.token";

// ApiError is an error response from the API.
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

// setToken stores the login token for this browser tab. An empty token logs out.
export function setToken(token: string): void {
  if (token === "") sessionStorage.removeItem(tokenKey);
  else sessionStorage.setItem(tokenKey, token);
}

// hasToken reports whether the user has logged in in this tab.
export function hasToken(): boolean {
  return sessionStorage.getItem(tokenKey) !== null;
}

// tokenHeader returns the Authorization header, if there is a token.
export function tokenHeader(): Record<string, string> {
  const token = sessionStorage.getItem(tokenKey);
  return token === null ? {} : { Authorization: `Bearer ${token}` };
}

let onLoginNeeded = (): void => undefined;

// whenLoginNeeded registers a callback to run when the server rejects the token.
export function whenLoginNeeded(show: () => void): void {
  onLoginNeeded = show;
}

// request sends a request and returns the response. It throws an ApiError on failure.
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  for (const [name, value] of Object.entries(tokenHeader())) headers.set(name, value);
  let response: Response;
  try {
    response = await fetch(path, { ...init, headers, credentials: "omit", cache: "no-store" });
  } catch (e) {
    if (init.signal?.aborted === true) throw e;
    throw new ApiError(0, "the server is not responding");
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
    return new ApiError(response.status, text.trim() || `the server returned status ${String(response.status)}`);
  }
}

// messageOf returns a displayable message for any thrown value.
export function messageOf(e: unknown): string {
  if (e instanceof ApiError && e.hint !== "") return `${e.message}: ${e.hint}`;
  return e instanceof Error ? e.message : String(e);
}

// Session is the response to GET /session.
export interface Session {
  cluster: boolean;
  server?: string;
  user: string;
  role: "read" | "write" | "admin";
  version: string;
}

// session fetches the server's name and the current user's role.
export async function session(): Promise<Session> {
  return (await (await request("/session")).json()) as Session;
}

// Params holds the flags of a cluster command. The key arg holds its argument.
export type Params = Record<string, string>;

// command runs a cluster command and returns its output. Commands that make changes require POST.
export async function command(name: string, params: Params = {}, init: RequestInit = {}): Promise<string> {
  return (await request(`/cluster/${name}?${new URLSearchParams(params).toString()}`, init)).text();
}

// commandRows runs a cluster command and parses its output as rows.
export async function commandRows<T>(name: string, params: Params = {}, init: RequestInit = {}): Promise<T[]> {
  return parseLines<T>(await command(name, { format: "jsonl", ...params }, init));
}

// queryRows runs one of the console's own small queries and returns all rows.
export async function queryRows<T>(text: string, init: RequestInit = {}): Promise<T[]> {
  return parseLines<T>(await (await request("/query?format=jsonl", { ...init, method: "POST", body: text })).text());
}

function parseLines<T>(text: string): T[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as T);
}

// filePath returns the URL path of a file in the store.
export function filePath(name: string): string {
  return `/files/${name.split("/").map(encodeURIComponent).join("/")}`;
}

// quote returns text as an RQL string literal.
function quote(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

// fileQuery returns a query that previews the first rows of a file.
export function fileQuery(name: string): string {
  return `FROM ${quote(name)}\nLIMIT 1000`;
}
