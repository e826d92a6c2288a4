// Uses a store with npm's etcd3, and prints what it shows:
// node etcd3.mjs URL [AUTHORITY USER PASSWORD]. The packages are in the current folder.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const { Etcd3, Range, WatchBuilder } = createRequire(`${process.cwd()}/`)("etcd3");
const [hosts, authority, username, password] = process.argv.slice(2);
const client = new Etcd3({
  hosts,
  ...(authority && { credentials: { rootCertificate: readFileSync(authority) }, auth: { username, password } }),
});
const TTL = 600; // seconds; no lease expires during the test

const DIFFERENT = new Set(["cluster_id", "member_id", "raft_term", "lease"]);
const show = (what, value) =>
  console.log(what, JSON.stringify(value, (name, part) => {
    if (DIFFERENT.has(name)) return undefined;
    return part?.type === "Buffer" ? Buffer.from(part.data).toString() : part;
  }));
const refusal = (promise) => promise.then(() => "accepted", (error) => error.constructor.name);

async function keys() {
  show("put", await client.put("color").value("red"));
  show("previous", await client.put("color").value("green").getPrevious());
  await client.put("size").value(7);
  show("get", [await client.get("color").string(), await client.get("absent").string()]);
  show("old", await client.get("color").revision(2).string());
  show("sorted", await client.getAll().sort("Create", "Descend").limit(1).exec());
  show("count", await client.getAll().inRange(new Range("a", "d")).count());
  show("touch", await client.put("color").touch());
  const inner = client.namespace("app/");
  await inner.put("a").value("1");
  show("namespace", [await inner.getAll().strings(), await client.getAll().keys()]);
  show("delete", await client.delete().prefix("app/").getPrevious());
  show("future", await refusal(client.get("color").revision(1000).exec()));
}

async function transactions() {
  for (const color of ["green", "black"]) {
    const paint = client.if("color", "Value", "==", color).and("absent", "Create", "==", 0);
    show("txn", await paint.then(client.put("paint").value(color)).else(client.get("size")).commit());
  }
  const add = () => client.stm({ retries: 100 }).transact(async (own) => {
    await own.put("size").value((await own.get("size").number()) + 1);
  });
  await Promise.all([add(), add(), add()]);
  show("stm", await client.get("size").number());
}

async function watchesAndLeases() {
  const watcher = await client.watch().prefix("job/").withPreviousKV().create();
  const lease = client.lease(TTL);
  show("put event", (await Promise.all([once(watcher, "put"), lease.put("job/1").value("a").exec()]))[0]);
  show("keep alive", (await lease.keepaliveOnce()).TTL);
  show("delete event", (await Promise.all([once(watcher, "delete"), lease.revoke()]))[0]);
  await watcher.cancel();
  show("no lease", await refusal(client.put("job/2").lease("7").exec()));
}

// A campaign of etcd3 misses a deletion that arrives together with the confirmation of its watch.
const nextWatchIsCreated = () => new Promise((resolve) => {
  const { create } = WatchBuilder.prototype;
  WatchBuilder.prototype.create = function () { return create.call(this).finally(resolve); };
});

async function locksAndElections() {
  const lock = await client.lock("mutex").ttl(TTL).acquire();
  show("taken", await refusal(client.lock("mutex").ttl(TTL).acquire()));
  await lock.release();
  show("free", await client.lock("mutex").ttl(TTL).do(() => "done"));
  const election = client.election("chief", TTL);
  const first = election.campaign("first");
  await first.wait();
  const second = election.campaign("second");
  await Promise.all([second.getCampaignKey(), nextWatchIsCreated()]);
  const observer = await election.observe();
  show("leader", observer.leader());
  const [next] = await Promise.all([once(observer, "change"), second.wait(), first.resign()]);
  show("next", next);
  show("proclaimed", (await Promise.all([once(observer, "change"), second.proclaim("changed")]))[0]);
  await observer.cancel();
  await second.resign();
}

await keys();
await transactions();
await watchesAndLeases();
await locksAndElections();
show("members", (await client.cluster.memberList({})).members.map((one) => one.name).sort());
show("version", (await client.maintenance.status()).version);
client.close();
// If a renewal is answered after its lease's revocation began, etcd3 leaves a timer of the whole TTL.
process.stdout.write("", () => process.exit());
