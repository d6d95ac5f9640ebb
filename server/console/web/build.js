// Builds the console. Usage: node build.js [DIR]. DIR defaults to the directory that Go embeds.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

import { build } from "esbuild";

const here = dirname(fileURLToPath(import.meta.url));
const to = resolve(process.argv[2] ?? join(here, "../assets"));
mkdirSync(to, { recursive: true });
const { metafile } = await build({
  absWorkingDir: here,
  entryPoints: { console: "src/app.tsx" },
  outdir: to,
  bundle: true,
  minify: true,
  format: "esm",
  target: ["es2022"],
  legalComments: "none",
  charset: "utf8",
  logLevel: "warning",
  metafile: true,
});
// The licenses of the bundled packages must be distributed with the code.
const packages = new Set(Object.keys(metafile.inputs).flatMap((path) => /^node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []));
const licences = [...packages].sort().map((path) => `${path.replace("node_modules/", "")}\n\n${readFileSync(join(here, path, "LICENSE"), "utf8").trim()}\n`);
writeFileSync(join(to, "licences.txt"), licences.join("\n\n"));
for (const name of ["index.html", "icon.svg"]) copyFileSync(join(here, name), join(to, name));
