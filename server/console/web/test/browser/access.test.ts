import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { findChromium, Folder, loopbackBlock, openBrowser, openPage, program, Server } from "./servers";

const chromium = findChromium();

describe.skipIf(chromium === undefined)("the console", { timeout: 60_000 }, () => {
  const folder = new Folder();
  let browser: Browser;
  const servers: Server[] = [];

  beforeAll(async () => {
    browser = await openBrowser(chromium ?? "");
  }, 60_000);

  afterAll(async () => {
    await browser.close();
    await Promise.all(servers.map((s) => s.end()));
    folder.remove();
  });

  test("shows the local files of rainsql serve", async () => {
    writeFileSync(join(folder.path, "visits.csv"), "page,ms\n/home,120\n");
    const server = new Server(`${loopbackBlock()}.1:7480`, (address) => ["serve", "--listen", address], folder.path);
    servers.push(server);
    await server.ready();
    const { page, faults } = await openPage(browser, server);
    await page.getByRole("button", { name: "visits.csv" }).click();
    await page.getByRole("gridcell", { name: "/home" }).waitFor();
    await page.getByRole("link", { name: "Local files" }).click();
    await page.getByRole("link", { name: "visits.csv" }).click();
    await page.getByRole("gridcell", { name: "/home" }).waitFor();
    expect(faults).toEqual([]);
    await page.close();
  });

  test("requires a token on a cluster with certificates, and hides actions that the role lacks", async () => {
    const run = (...args: string[]): string => execFileSync(program, args, { cwd: folder.path, encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
    run("cert", "ca", "--dir", "certs");
    run("cert", "node", "n1", "--dir", "certs");
    run("cert", "client", "ann", "--dir", "certs", "--role", "admin");
    const host = `${loopbackBlock()}.1`;
    const server = new Server(`${host}:7402`, () => ["server", "--data", "n1", "--name", "n1", "--listen", `${host}:7400`, "--certs", "certs/n1", "--profile", "local", "--quiet"], folder.path);
    servers.push(server);
    await server.ready();
    const token = run("token", "add", "reports", "--role", "read", "--connect", `${host}:7400`, "--certs", "certs/ann").trim();
    const { page, faults } = await openPage(browser, server, "#files");
    const addresses: string[] = [];
    page.on("request", (r) => addresses.push(r.url()));
    await page.getByLabel("Token").fill("guessed");
    await page.keyboard.press("Enter");
    await page.getByText("rejected this token").waitFor();
    await page.getByLabel("Token").fill(token);
    await page.keyboard.press("Enter");
    await page.getByText("n1 · reports · read").waitFor();
    await page.getByText("There are no files here.").waitFor();
    expect(await page.getByRole("button", { name: "Upload" }).count()).toBe(0);
    expect(addresses.filter((a) => a.includes(token))).toEqual([]);
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByLabel("Token").waitFor();
    expect(faults).toEqual([]);
    await page.close();
  });
});
