// The parts of the page that need no browser: node values_test.mjs BUILD
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import { pageOf } from "./children.mjs";
import { below, oneOf, someOf } from "./random.mjs";
import { PACKAGES, utf8 } from "./server.mjs";

const { outputFiles } = createRequire(PACKAGES)("esbuild").buildSync({
  stdin: {
    contents: ["value", "diff", "level", "commands"].map((name) => `export * from "./${name}";`).join(""),
    resolveDir: `${PACKAGES}/../src`,
  },
  bundle: true,
  format: "esm",
  write: false,
});
const { Level, PART_BYTES, TYPES, diff, fromBuffer, indentJson, toBuffer, toCommand } = await import(
  `data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`
);

const PIECES = [
  ..."a\r\n\t\0\x80\xe2\xff",
  "\r\n",
  "\xed\xa0\x80",
  ...["‹", "›", "0A", "‹41›", "\u202e", "\ufeff", "键", "😀"].map(utf8),
];

test("each format returns the bytes that it was given, and hides none", () => {
  for (let i = 0; i < 2000; i++) {
    const value = someOf(PIECES, 8);
    for (const format of ["text", "hex"]) assert.equal(fromBuffer(toBuffer(value, format)), value);
    assert.doesNotMatch(toBuffer(value, "text").text, /[\r\0\u202e\ufeff\ufffd]/);
  }
});

test("the parts of a long value have each byte once", () => {
  for (let i = 0; i < 100; i++) {
    const value = "x".repeat(PART_BYTES - 2) + someOf(PIECES, 4) + "end";
    const [first, second] = [0, 1].map((part) => toBuffer(value, "text", part));
    assert(fromBuffer(first) === value && fromBuffer(second) === value && second.head + first.tail === value);
  }
});

test("indenting keeps numbers, strings and repeated members", () => {
  assert.equal(
    indentJson('{"a":9007199254740993 ,"a":["\\", {",{}]}'),
    '{\n  "a": 9007199254740993,\n  "a": [\n    "\\", {",\n    {}\n  ]\n}',
  );
});

test("an int has 64 bits", () => {
  const texts = ["-9223372036854775808", "007", "9223372036854775808", "+1", "1\n", ""];
  assert.deepEqual(texts.filter(TYPES.int), texts.slice(0, 2));
});

test("differences show the changed lines, also at the end of a long one", () => {
  const lines = (...values) => diff(...values, 10).lines.map(({ kind, text }) => `${kind} ${text.slice(-3)}`);
  assert.deepEqual(lines("a\nb\nc", "b\nx\nc"), ["removed a", "same b", "added x", "same c"]);
  assert.deepEqual(lines("x".repeat(9999) + "old", "x".repeat(9999) + "new"), ["removed old", "added new"]);
  assert.deepEqual(lines("a\nb\nc\nd", "x\nb\nc\nd"), ["removed a", "added x", "same b", "same c", "same …"]);
  assert.deepEqual(lines("a", "a"), []);
});

test("differences report a change that a shortened line hides", () => {
  const long = "x".repeat(999);
  assert(!diff(`a${long}a`, `bb${long}a`, 10).isCut);
  assert(diff(`a${long}a`, `b${long}b`, 10).isCut);
  assert(diff(`${long}a\n${long}b`, `${long}c\n${long}d`, 10).isCut);
});

test("a level shows names before counts, and is exact again after each change, in any order of pages", () => {
  const level = new Level("", "");
  level.add({ items: [{ name: "a/", folder: true }] }, 0);
  assert.equal([...level.parts()][0].name, "a/");
  let keys = [];
  const read = (skip, most) => pageOf(keys, { prefix: "", separator: "/", skip }, most);
  const missing = () => [...level.parts()].filter((part) => part.epoch !== level.epoch);
  for (let round = 0; round < 300; round++) {
    const deleted = oneOf(["", "a", "b", "c", "ab", "none"]);
    const added = Array.from({ length: oneOf([0, 1, 40]) }, () => someOf("abc/", 4));
    keys = [...new Set([...keys.filter((key) => !key.startsWith(deleted)), ...added])].sort();
    level.invalidate();
    for (let pages = 0; missing().length; pages++) {
      assert(pages < 200, "the level keeps reading");
      const part = oneOf(missing());
      level.add(read(part.rank + (part.rows ? below(part.keys || 1) : 0), 4), level.epoch);
    }
    const described = (children) => children.map((child) => [child.name, child.keys ?? 1]);
    assert.deepEqual(described([...level.parts()]), described(read(0, Infinity).items));
  }
});

test("a command names the port and the scheme of the page", () => {
  for (const [page, namespace, flags] of [
    ["http://kv.example", "", "kv.example:80"],
    ["https://kv.example", "", "https://kv.example:443"],
    ["https://kv.example", "app", "https://kv.example:443 -n app"],
    ["https://[::1]:8080", "", "'https://[::1]:8080'"],
  ]) {
    globalThis.location = new URL(page);
    assert.equal(toCommand("get", namespace, "k"), `plumbctl get --servers ${flags} k`);
  }
});
