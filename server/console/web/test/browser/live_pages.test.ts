import type { Browser, CDPSession } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { ask, findChromium, Folder, openBrowser, openPage, put, startCluster, type Server } from "./servers";

const minutes = Number(process.env.LIVE_MINUTES ?? 0);
const chromium = findChromium();
if (minutes === 0) console.warn("skipped: live pages are watched for LIVE_MINUTES, and none are set");
else if (chromium === undefined) console.warn("skipped: there is no chromium on PATH, and CHROMIUM names none");

const rowsPerSecond = 5000;

// Use is the memory that a page retains after garbage collection.
interface Use {
  megabytes: number;
  nodes: number;
  listeners: number;
}

async function measure(session: CDPSession): Promise<Use> {
  await session.send("HeapProfiler.collectGarbage");
  const { metrics } = await session.send("Performance.getMetrics");
  const value = (name: string): number => metrics.find((m) => m.name === name)?.value ?? NaN;
  return { megabytes: value("JSHeapUsedSize") / 1e6, nodes: value("Nodes"), listeners: value("JSEventListeners") };
}

describe.skipIf(minutes === 0 || chromium === undefined)("live pages", () => {
  const folder = new Folder();
  let servers: Server[] = [];
  let browser: Browser;

  beforeAll(async () => {
    servers = await startCluster(folder.path);
    browser = await openBrowser(chromium ?? "");
  }, 90_000);

  afterAll(async () => {
    await browser.close();
    await Promise.all(servers.map((s) => s.end()));
    folder.remove();
  });

  test("hold no more after long than after a sixth of the time", { timeout: (minutes + 5) * 60_000 }, async () => {
    const [first] = servers;
    if (first === undefined) throw new Error("there is no server");
    await put(first, "live.csv", "n,half\n0,0\n");
    await ask(first, "CREATE JOB thousands AS FROM 'live.csv' FOLLOW FILTER n % 1000 = 0 INTO 'thousands.csv'");

    const pages = await Promise.all(
      ["", "", "#streams/thousands", "#cluster", "#logs"].map(async (part, i) => {
        const { page, faults } = await openPage(browser, first, part);
        if (part === "") {
          await page.locator(".cm-content").click();
          await page.keyboard.press("Control+a");
          await page.keyboard.insertText(i === 0 ? "FROM 'live.csv' FOLLOW" : "FROM 'live.csv' FOLLOW AGGREGATE count(*) AS n BY n // 1000000 AS million SORT million");
          await page.keyboard.press("Control+Enter");
        }
        if (part === "#logs") await page.getByLabel("live").check();
        const session = await page.context().newCDPSession(page);
        await session.send("Performance.enable");
        return { name: part === "" ? `ask ${String(i + 1)}` : part, page, faults, session, uses: [] as Use[] };
      }),
    );

    const begun = Date.now();
    let measured = 0;
    for (let second = 1; Date.now() - begun < minutes * 60_000; second++) {
      await ask(first, `FROM range(${String(second * rowsPerSecond)}, ${String((second + 1) * rowsPerSecond)}) TRANSFORM value AS n, value / 2 AS half INTO 'live.csv' (mode = 'append')`);
      if (Date.now() - begun > (measured + 1) * 60_000) {
        measured++;
        for (const p of pages) {
          const use = await measure(p.session);
          p.uses.push(use);
          console.info(`${String(measured)} min, ${p.name}: ${use.megabytes.toFixed(1)} MB, ${String(use.nodes)} nodes, ${String(use.listeners)} listeners`);
        }
      }
      await new Promise((done) => setTimeout(done, Math.max(0, begun + second * 1000 - Date.now())));
    }

    for (const p of pages) {
      expect(p.faults).toEqual([]);
      const early = p.uses[Math.floor(p.uses.length / 6)];
      const late = p.uses.at(-1);
      if (early === undefined || late === undefined) throw new Error("nothing was measured");
      expect(late.megabytes, `${p.name}: MB`).toBeLessThan(early.megabytes * 1.2 + 1);
      expect(late.nodes, `${p.name}: nodes`).toBeLessThan(early.nodes * 1.2 + 100);
      expect(late.listeners, `${p.name}: listeners`).toBeLessThan(early.listeners * 1.2 + 20);
    }
  });
});
