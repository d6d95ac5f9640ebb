import { spawn, type ChildProcess } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";

import { chromium, type Browser, type Page } from "playwright-core";

// The rainsql binary under test.
export const program = resolve(process.env.RAINSQL_PROGRAM ?? "../../../bin/rainsql");
const browserNames = ["chromium", "chromium-browser", "google-chrome"];

// findChromium returns the browser named by CHROMIUM or found in PATH, or undefined if there is
// none.
export function findChromium(): string | undefined {
  const named = process.env.CHROMIUM;
  const paths = (process.env.PATH ?? "").split(delimiter).flatMap((folder) => browserNames.map((name) => join(folder, name)));
  return named !== undefined && named !== "" ? named : paths.find(existsSync);
}

// openBrowser starts Chromium with its background networking disabled.
export function openBrowser(path: string): Promise<Browser> {
  return chromium.launch({
    executablePath: path,
    args: ["--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--enable-precise-memory-info"],
  });
}

// Server is a running rainsql process.
export class Server {
  private readonly process: ChildProcess;
  private errors = "";

  constructor(
    readonly address: string,
    args: (address: string) => readonly string[],
    folder: string,
  ) {
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("RAINSQL_")));
    this.process = spawn(program, args(address), { cwd: folder, env: { ...env, XDG_DATA_HOME: join(folder, "data") }, stdio: ["ignore", "ignore", "pipe"] });
    this.process.stderr?.on("data", (part: Buffer) => {
      this.errors += part.toString();
    });
  }

  // ready waits until the server accepts queries.
  async ready(): Promise<void> {
    for (;;) {
      if (this.process.exitCode !== null) throw new Error(`the server has ended: ${this.errors}`);
      try {
        const answer = await fetch(`http://${this.address}/query`, { method: "POST", body: "FROM range(1)", signal: AbortSignal.timeout(5000) });
        if (answer.ok || answer.status === 401) return;
      } catch {
        // The server is not listening yet.
      }
      await new Promise((done) => setTimeout(done, 100));
    }
  }

  // end sends a signal to the process and waits for it to exit.
  async end(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    if (this.process.exitCode !== null || this.process.signalCode !== null) return;
    const ended = new Promise((done) => this.process.once("exit", done));
    this.process.kill(signal);
    await ended;
  }
}

// Folder is a temporary directory, which the test must remove.
export class Folder {
  readonly path = mkdtempSync(join(tmpdir(), "rainsql-console-"));

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}

// loopbackBlock returns a random loopback address prefix, to avoid conflicts with other tests.
export function loopbackBlock(): string {
  const random = (): number => 1 + Math.floor(Math.random() * 253);
  return `127.${String(random())}.${String(random())}`;
}

// startCluster starts three servers.
export async function startCluster(folder: string): Promise<Server[]> {
  const block = loopbackBlock();
  const servers = [1, 2, 3].map((n) => {
    const join = n === 1 ? [] : ["--join", `${block}.1:7400`];
    const args = ["server", "--data", `n${String(n)}`, "--name", `n${String(n)}`, "--listen", `${block}.${String(n)}:7400`, "--profile", "local", "--drain", "1s", "--down-after", "1s", "--quiet", ...join];
    return new Server(`${block}.${String(n)}:7402`, () => args, folder);
  });
  await Promise.all(servers.map((s) => s.ready()));
  for (const address of servers.map((s) => s.address)) {
    while ((await (await fetch(`http://${address}/cluster/nodes?format=jsonl`)).text()).split('"active"').length < 4) await new Promise((done) => setTimeout(done, 100));
  }
  return servers;
}

// ask runs a query through the HTTP API.
export async function ask(server: Server, text: string): Promise<string> {
  const answer = await fetch(`http://${server.address}/query`, { method: "POST", body: text });
  const body = await answer.text();
  if (!answer.ok) throw new Error(body);
  return body;
}

// put writes a file to the store.
export async function put(server: Server, name: string, content: string): Promise<void> {
  const answer = await fetch(`http://${server.address}/files/${encodeURIComponent(name)}?mode=replace`, { method: "PUT", body: content });
  if (!answer.ok) throw new Error(await answer.text());
}

// openPage opens a console tab. It collects script errors and content security policy violations.
export async function openPage(browser: Browser, server: Server, part = "", options: Parameters<Browser["newPage"]>[0] = {}): Promise<{ page: Page; faults: string[] }> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, acceptDownloads: true, ...options });
  page.setDefaultTimeout(20_000);
  const faults: string[] = [];
  page.on("pageerror", (e) => faults.push(String(e)));
  page.on("dialog", (d) => {
    faults.push(`a dialog says ${d.message()}`);
    void d.dismiss();
  });
  await page.addInitScript(() => {
    Reflect.deleteProperty(window, "showSaveFilePicker"); // the dialog would block, so force a plain download
    document.addEventListener("securitypolicyviolation", (e) => {
      console.error(`refused by the policy: ${e.violatedDirective} ${e.blockedURI}`);
    });
  });
  page.on("console", (m) => {
    if (m.text().startsWith("refused by the policy")) faults.push(m.text());
  });
  await page.goto(`http://${server.address}/${part}`);
  return { page, faults };
}
