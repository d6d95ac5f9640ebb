import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import type axe from "axe-core";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";

import { ask, findChromium, Folder, openBrowser, openPage, put, startCluster, type Server } from "./servers";

const chromium = findChromium();
if (chromium === undefined) console.warn("skipped: there is no chromium on PATH, and CHROMIUM names none");

const evil = `<img src=x onerror="alert(1)">`;
const visits = "day,page,visitor,ms\n2026-01-01,/home,anna,120\n2026-01-01,/shop,anna,310\n2026-01-02,/home,carl,95\n2026-01-02,/shop,carl,480\n";

describe.skipIf(chromium === undefined)("the console of a cluster", { timeout: 90_000 }, () => {
  const folder = new Folder();
  let servers: Server[] = [];
  let browser: Browser;
  let page: Page;
  let faults: string[] = [];

  const open = async (part: string): Promise<void> => {
    const [first] = servers;
    if (first === undefined) throw new Error("there is no server");
    ({ page, faults } = await openPage(browser, first, part));
  };
  const run = async (text: string): Promise<void> => {
    await page.locator(".cm-content").click();
    await page.keyboard.press("Control+a");
    await page.keyboard.insertText(text);
    await page.keyboard.press("Control+Enter");
  };

  beforeAll(async () => {
    servers = await startCluster(folder.path);
    browser = await openBrowser(chromium ?? "");
    const [first] = servers;
    if (first === undefined) return;
    await put(first, "visits.csv", visits);
    await put(first, `logs/${evil}.csv`, `name\n"${evil.replaceAll('"', '""')}"\n`);
    await ask(first, "CREATE JOB slow AS FROM 'visits.csv' FOLLOW FILTER ms > 300 INTO 'slow.csv'");
  }, 90_000);

  afterEach(async () => {
    await page.close();
    expect(faults).toEqual([]);
  });

  afterAll(async () => {
    await browser.close();
    await Promise.all(servers.map((s) => s.end()));
    folder.remove();
  });

  test("a query gives a table, a chart and a file", async () => {
    await open("");
    await run("FROM 'visits.csv' AGGREGATE max(ms) AS slowest BY page SORT page");
    await page.getByRole("gridcell", { name: "/home" }).waitFor();
    expect(await page.getByRole("gridcell").allTextContents()).toEqual(["/home", "120", "/shop", "480"]);
    await page.getByRole("button", { name: "Bars" }).click();
    await page.getByRole("img", { name: "Bars of slowest" }).waitFor();
    const [file] = await Promise.all([page.waitForEvent("download"), page.getByLabel("Export").selectOption("csv")]);
    const chunks: Buffer[] = [];
    for await (const part of await file.createReadStream()) chunks.push(part as Buffer);
    expect(Buffer.concat(chunks).toString()).toBe("page,slowest\n/home,120\n/shop,480\n");
  });

  test("an export is written as it comes, where the browser can", async () => {
    await open("");
    await page.evaluate(() => {
      const saved: string[] = [];
      const decoder = new TextDecoder();
      const file = new WritableStream<Uint8Array>({ write: (part) => void saved.push(decoder.decode(part)), close: () => { document.title = saved.join(""); } });
      Object.assign(window, { showSaveFilePicker: () => Promise.resolve({ createWritable: () => Promise.resolve(file) }) });
    });
    await run("FROM 'visits.csv' AGGREGATE count(*) AS n");
    await page.getByRole("gridcell", { name: "4" }).waitFor();
    await page.getByLabel("Export").selectOption("jsonl");
    await page.waitForFunction(() => document.title.startsWith("{"));
    expect(await page.title()).toBe('{"n":4}');
  });

  test("an error is marked in the editor and shown as plain text", async () => {
    await open("");
    await run(`FROM 'visits.csv' FILTER "${evil.replaceAll('"', "")}" = 1`);
    await page.locator(".cm-lintRange-error").waitFor();
    expect(await page.locator(".problem").textContent()).toContain("<img src=x onerror=");
  });

  test("an error after the first rows is reported", async () => {
    await open("");
    await run("FROM range(3000000) TRANSFORM CAST(CASE WHEN value = 2900000 THEN 'no' ELSE '1' END AS INT) AS x");
    await page.getByText("cannot read 'no' as INT").waitFor();
  });

  test("the editor completes names of columns", async () => {
    await open("");
    await page.locator(".cm-content").click();
    await page.keyboard.type("FROM 'visits.csv' FILTER vis", { delay: 5 });
    await page.locator(".cm-tooltip-autocomplete").getByText("visitor").waitFor();
  });

  test("a link has the text of a query, and runs nothing", async () => {
    await open(`#ask/${encodeURIComponent("DROP JOB slow")}`);
    await page.locator(".cm-content").getByText("DROP JOB slow").waitFor();
    expect(await page.locator(".status").count()).toBe(0);
    await page.locator(".cm-content").click();
    await page.keyboard.type("x");
    await page.waitForURL(/#ask$/); // the URL must not keep a stale query
  });

  test("a query that follows a file shows its new rows until it is stopped", async () => {
    const [first] = servers;
    if (first === undefined) return;
    await put(first, "live.csv", "n\n1\n");
    await open("");
    await run("FROM 'live.csv' FOLLOW");
    await page.getByRole("gridcell", { name: "1", exact: true }).waitFor();
    await ask(first, "FROM range(2, 3) TRANSFORM value AS n INTO 'live.csv' (mode = 'append')");
    await page.getByRole("gridcell", { name: "2", exact: true }).waitFor();
    await page.getByRole("button", { name: "Stop" }).click();
    await page.getByText("stopped").waitFor();
  });

  test("an updating result is replaced in place", async () => {
    const [first] = servers;
    if (first === undefined) return;
    await put(first, "votes.csv", "name\nann\nann\nbob\n");
    await open("");
    await run("FROM 'votes.csv' FOLLOW AGGREGATE count(*) AS votes BY name SORT votes DESC, name");
    await page.getByText("live · 2 rows").waitFor();
    await ask(first, "FROM range(5) TRANSFORM 'bob' AS name INTO 'votes.csv' (mode = 'append')");
    await page.getByRole("gridcell", { name: "6", exact: true }).waitFor();
    expect(await page.getByRole("gridcell").allTextContents()).toEqual(["bob", "6", "ann", "2"]);
  });

  test("a million rows scroll to the last one", async () => {
    await open("");
    await run("FROM range(1000000)");
    await page.getByText(/^1,000,000 rows · [\d.]+ m?s$/).waitFor();
    await page.locator(".result-table").focus();
    await page.keyboard.press("Control+End");
    await page.getByRole("gridcell", { name: "999999" }).waitFor();
    expect(await page.getByRole("row").count()).toBeLessThan(80);
  });

  test("a continuous job is paused and resumed", async () => {
    await open("#streams");
    await page.getByRole("link", { name: "slow" }).click();
    await page.getByText("running").waitFor();
    await page.getByRole("button", { name: "Pause" }).click();
    await page.getByText("paused").waitFor();
    await page.getByRole("button", { name: "Resume" }).click();
    await page.getByText("running").waitFor();
    await page.getByRole("img", { name: "Lag in seconds" }).waitFor();
    await page.getByRole("region", { name: "Stages" }).getByText("into 'slow.csv'").waitFor();
  });

  test("files are uploaded, looked into and deleted", async () => {
    await open("#files");
    await page.getByRole("link", { name: "visits.csv" }).waitFor();
    await page.getByLabel("Files to upload").setInputFiles({ name: "a b.csv", mimeType: "text/csv", buffer: Buffer.from("n\n7\n") });
    await page.getByRole("link", { name: "a b.csv" }).click();
    await page.getByRole("gridcell", { name: "7" }).waitFor();
    await page.getByRole("button", { name: "Delete" }).click();
    await page.getByRole("button", { name: "Delete permanently?" }).click();
    await page.getByRole("link", { name: "visits.csv" }).waitFor();
    expect(await page.getByRole("link", { name: "a b.csv" }).count()).toBe(0);
  });

  test("names and contents of files stay text", async () => {
    await open(`#files/${encodeURIComponent("logs/")}`);
    await page.getByRole("link", { name: evil }).click();
    await page.getByRole("gridcell", { name: evil }).waitFor();
    expect(await page.locator("img").count()).toBe(0);
  });

  test("the logs of all servers are searched", async () => {
    await open("#logs");
    await page.getByLabel("Regular expression").fill("^.*started");
    await page.getByRole("button", { name: "Search" }).click();
    for (const node of ["n1", "n2", "n3"]) await page.locator(".line .node").getByText(node).first().waitFor();
  });

  test.each(["ask", "streams/slow", "cluster", "files", "files/visits.csv", "logs"])("%s passes the accessibility checks", async (part) => {
    await open(`#${part}`);
    await page.getByText(/Ctrl\+Enter|Stages in|3 nodes|visits\.csv|\d rows|started/).first().waitFor();
    await page.evaluate(readFileSync(fileURLToPath(import.meta.resolve("axe-core/axe.min.js")), "utf8"));
    const found = await page.evaluate(async () => (await (globalThis as unknown as { axe: typeof axe }).axe.run()).violations.map((v) => `${v.id}: ${v.nodes.map((n) => n.html).join(" ")}`));
    expect(found).toEqual([]);
  });

  test("the loss of a server is seen, and queries go on", async () => {
    await open("#cluster");
    await page.getByText("3 nodes").waitFor();
    await servers[2]?.end("SIGKILL");
    await page.getByRole("row", { name: "n3" }).getByText(/down|no answer/).waitFor();
    await page.getByRole("alert").filter({ hasText: "n3 down since" }).waitFor();
    await page.getByRole("link", { name: "Query", exact: true }).click();
    await run("FROM 'visits.csv' AGGREGATE count(*) AS n");
    await page.getByRole("gridcell", { name: "4" }).waitFor();
  });
});
