// A set for the toy's client. Node.js writes and syncs the journal in its pool of threads.
const { open } = require("node:fs/promises");
const { createServer } = require("node:net");
const { createInterface } = require("node:readline");

async function main() {
  const journal = await open("journal", "a+");
  const adds = (await journal.readFile("utf-8")).split("\n").filter(Boolean).map(JSON.parse);
  createServer((socket) => {
    createInterface({ input: socket }).on("error", () => {}).on("line", async (line) => {
      const [, what, key, [value]] = JSON.parse(line);
      if (what === "add") {
        await journal.write(`${JSON.stringify([key, value])}\n`);
        await journal.sync();
        adds.push([key, value]);
      }
      const set = adds.filter((add) => add[0] === key).map((add) => add[1]);
      socket.write(`${JSON.stringify(what === "add" ? [] : [set])}\n`);
    });
  }).listen(7000);
}

main();
