#!/usr/bin/env node
// Nodes that were checkpointed must survive a loss of power during the next checkpoint.
const { Connection, Database } = require("@ladybugdb/core");

// The limits on memory only make the start faster. The last argument is throwOnWalReplayFailure.
const database = new Database(`${process.env.DATA}/db`, 64 << 20, true, false, 1 << 28, true, -1, false);
const connection = new Connection(database, 1);
const query = (text) => connection.querySync(text).getAllSync();
const step = process.argv[2];
if (step === "setup") {
  query("CREATE NODE TABLE t (id INT64 PRIMARY KEY, v STRING)");
  query("CREATE (:t {id: 1, v: 'first'}), (:t {id: 2, v: 'second'})");
  query("CHECKPOINT");
} else if (step === "work") {
  query("CREATE (:t {id: 3, v: 'third'}), (:t {id: 0, v: 'fourth'})");
  query("CHECKPOINT");
} else {
  const found = JSON.stringify(query("MATCH (n:t) RETURN n.id AS id, n.v AS v"));
  if (!found.includes('{"id":1,"v":"first"}')) {
    console.error(`a node of the first checkpoint is lost: ${found.slice(0, 200)}`);
    process.exit(1);
  }
}
process.exit(0); // without the checkpoint of a close
