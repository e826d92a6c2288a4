// Bundles and compresses the page, and writes its files as C++: node bundle.mjs OUTPUT
// The current folder has node_modules, and gets a copy of the sources.
import { createHash } from "node:crypto";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, extname, join, resolve } from "node:path";
import { gzipSync } from "node:zlib";

const TYPES = { ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml" };
const here = import.meta.dirname;

if (here !== process.cwd()) {
  rmSync("src", { recursive: true, force: true });
  for (const name of ["src", "tsconfig.json"]) cpSync(join(here, name), name, { recursive: true });
}
const { outputFiles } = createRequire(resolve("package.json"))("esbuild").buildSync({
  entryPoints: ["src/main.tsx", "src/style.css", "src/icon.svg"],
  loader: { ".svg": "copy" },
  bundle: true,
  minify: true,
  // A module is requested with an Origin. If the server refused that, the page could not show why.
  format: "iife",
  target: "es2022",
  charset: "utf8",
  outdir: "out",
  write: false,
  banner: {
    js: ["preact", "@preact/signals", "uplot"]
      .map((name) => `/* ${name}\n${readFileSync(`node_modules/${name}/LICENSE`)}*/`)
      .join("\n"),
  },
});

function toCpp(name, type, bytes) {
  const literal = bytes.toString("hex").replace(/../g, "\\x$&");
  return `{"${name}", "${type}; charset=utf-8", {"${literal}", ${bytes.length}}},\n`;
}

let page = readFileSync("src/index.html", "utf8");
let files = "";
for (const { path, contents } of outputFiles) {
  const name = `${createHash("sha256").update(contents).digest("hex").slice(0, 12)}-${basename(path)}`;
  page = page.replace(`"${basename(path)}"`, `"/kv-store/${name}"`);
  files += toCpp(name, TYPES[extname(path)], gzipSync(contents, { level: 9 }));
}
writeFileSync(
  process.argv[2],
  `#include "real/console/page_files.h"
namespace plumbline::console {
constexpr PageFile kFiles[] = {\n${toCpp("", "text/html", Buffer.from(page))}${files}};
std::span<const PageFile> page_files() { return kFiles; }
}
`,
);
