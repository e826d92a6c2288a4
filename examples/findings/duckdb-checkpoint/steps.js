#!/usr/bin/env node
// A row that was checkpointed must survive a loss of power during the next checkpoint.
const { DuckDBInstance } = require("@duckdb/node-api");

async function main(step) {
  const options = { threads: "1", autoinstall_known_extensions: "false" };
  const connection = await (await DuckDBInstance.create(`${process.env.DATA}/db`, options)).connect();
  if (step === "setup") {
    await connection.run("CREATE TABLE t (x INTEGER); INSERT INTO t VALUES (1); CHECKPOINT");
  } else if (step === "work") {
    await connection.run("CREATE TABLE u (x INTEGER); CHECKPOINT");
  } else if ((await connection.runAndReadAll("SELECT x FROM t")).getRows().length !== 1) {
    throw Error("the row is lost");
  }
  process.exit(0); // without the checkpoint of a close
}

main(process.argv[2]).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
