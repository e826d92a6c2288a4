#!/usr/bin/env node
// A commit that has succeeded must survive, also if the sync of an earlier one has failed.
const fs = require("fs");
const load = (module) => import(`${process.env.NODE_PATH}/${module}`);

async function main(step) {
  const { Surreal } = await load("surrealdb/dist/surrealdb.mjs");
  const { createNodeEngines } = await load("@surrealdb/node/dist/surrealdb-node.mjs");
  const database = new Surreal({ engines: createNodeEngines() });
  await database.connect(`surrealkv://${process.env.DATA}/db?sync=every`);
  await database.use({ namespace: "a", database: "a" });
  const put = (id, size) => database.query(`UPSERT t:${id} SET v = '${"x".repeat(size)}'`).collect();
  if (step === "setup") {
    await put("first", 1);
  } else if (step === "work") {
    await put("large", 10000).catch((error) => console.error(error.message));
    await put("last", 1);
    fs.writeSync(1, "committed\n");
    process.exit(0); // as after a kill
  } else if (fs.readFileSync(0, "utf8").includes("committed")) {
    const [rows] = await database.query("SELECT * FROM t:last").collect();
    if (rows.length !== 1) throw Error("the last commit is lost");
  }
  await database.close();
  process.exit(0);
}

main(process.argv[2]).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
