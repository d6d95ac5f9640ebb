import { join, resolve } from "node:path";

import { expect, test } from "vitest";

import { ask, findChromium, Folder, openBrowser, openPage, startCluster } from "./servers";

const chromium = findChromium();
const pictures = process.env.PICTURES; // output directory, set by make console-pictures

// Sample web shop requests, which are more frequent and slower around noon.
const requests = `FROM range(40000)
TRANSFORM TIMESTAMP '2026-12-21 00:00:00' + to_seconds(value * 2) AS at, CASE value % 3 WHEN 0 THEN '/home' WHEN 1 THEN '/shop' ELSE '/cart' END AS page,
  round(20 + value % 3 * 15 + 40 * (1 - cos(value / 6400.0)) + value * 7919 % 30, 1) AS ms
INTO 'requests.csv'`;
const slowest = "-- How slow was each page?\nFROM 'requests.csv'\nAGGREGATE quantile_cont(ms, 0.95) AS p95 BY tumble(at, 30m), page\nSORT window_start";

test.skipIf(chromium === undefined || pictures === undefined)("the pictures of the manual", { timeout: 120_000 }, async () => {
  const folder = new Folder();
  const servers = await startCluster(folder.path);
  const browser = await openBrowser(chromium ?? "");
  try {
    const [first] = servers;
    if (first === undefined) throw new Error("there is no server");
    await ask(first, requests);
    await ask(first, "CREATE JOB slow_requests AS FROM 'requests.csv' FOLLOW EVENT TIME at WATERMARK 1m FILTER ms > 80 AGGREGATE count(*) AS n BY tumble(at, 10m), page INTO 'slow.csv'");
    const { page } = await openPage(browser, first, `#ask/${encodeURIComponent(slowest)}`, { viewport: { width: 1000, height: 620 } });
    const draw = (name: string): Promise<Buffer> => page.screenshot({ path: join(resolve(pictures ?? ""), name), caret: "initial" });
    await page.getByRole("button", { name: "Run" }).click();
    await page.getByRole("button", { name: "Line" }).click();
    await page.getByRole("img").waitFor();
    await draw("console.png");
    await page.getByRole("link", { name: "Cluster" }).click();
    await page.getByText("GB").first().waitFor();
    await draw("console-cluster.png");
    await page.getByRole("link", { name: "Streams" }).click();
    await page.getByRole("link", { name: "slow_requests" }).click();
    for (let i = 0; i < 12; i++) {
      await ask(first, `${requests.replace("range(40000)", `range(${String(40000 + i * 500)}, ${String(40500 + i * 500)})`)} (mode = 'append')`);
      await page.waitForTimeout(700);
    }
    await draw("console-streams.png");
    expect(await page.getByRole("alert").count()).toBe(0);
  } finally {
    await browser.close();
    await Promise.all(servers.map((s) => s.end()));
    folder.remove();
  }
});
