// Stores with many keys, filled by the batches of their own protocols.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { start } from "./server.mjs";

/** In the order of `index`, in 100 folders. */
export const keyOf = (index, size) =>
  `shard-${`${Math.floor((100 * index) / size)}`.padStart(2, "0")}/user-${`${index}`.padStart(8, "0")}`;

function* batches(size, most) {
  for (let first = 0; first < size; first += most) {
    yield Array.from({ length: Math.min(most, size - first) }, (_, i) => keyOf(first + i, size));
  }
}

async function fillController(server, size) {
  for (const keys of batches(size, 10_000)) {
    const items = keys.map((key) => ({ key, value: "active" }));
    assert.equal((await server.http("POST", "/v1/kv/app/batch", JSON.stringify({ items }))).status, 200);
  }
}

async function fillMvcc(server, size) {
  // A field of Protobuf with fewer than 128 bytes.
  const field = (number, bytes) => String.fromCharCode(8 * number + 2, bytes.length) + bytes;
  const client = connect(server.origin);
  const all = batches(size, 128);
  const send = async () => {
    for (const keys of all) {
      const txn = keys.map((key) => field(2, field(2, field(1, key) + field(2, "active")))).join("");
      const message = Buffer.from("\0".repeat(5) + txn, "latin1");
      message.writeUInt32BE(txn.length, 1);
      const call = client.request({
        ":method": "POST",
        ":path": "/etcdserverpb.KV/Txn",
        "content-type": "application/grpc",
        te: "trailers",
      });
      await once(call.end(message).resume(), "close");
    }
  };
  await Promise.all(Array.from({ length: 8 }, send));
  client.close();
}

export async function startLarge(kind, size) {
  const server = await start(kind);
  await (kind === "controller" ? fillController : fillMvcc)(server, size);
  // The keys are then on the disk, as in a store that has run for a while.
  await server.kill("SIGTERM");
  await server.start();
  assert.equal((await server.ask("children")).total, size);
  return server;
}
