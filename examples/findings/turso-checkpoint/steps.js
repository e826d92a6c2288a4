#!/usr/bin/env node
// A row that was committed before a checkpoint must survive a failure of that checkpoint.
const { connect } = require("@tursodatabase/database");

async function main(step) {
  const database = await connect(`${process.env.DATA}/db`);
  await database.exec("PRAGMA synchronous = FULL");
  if (step === "setup") {
    await database.exec("CREATE TABLE t (x); PRAGMA wal_checkpoint(TRUNCATE)");
    await database.exec("CREATE TABLE u (x); PRAGMA wal_checkpoint(TRUNCATE)");
    await database.exec("INSERT INTO t VALUES (1)");
  } else if (step === "work") {
    const checkpoint = await database.prepare("PRAGMA wal_checkpoint(TRUNCATE)");
    console.error(await checkpoint.all().catch((error) => error.message));
    await database.exec("INSERT INTO u VALUES (2)");
  } else {
    const rows = await (await database.prepare("SELECT x FROM t")).all();
    if (rows.length !== 1) throw Error("the committed row is lost");
  }
}

main(process.argv[2]).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
