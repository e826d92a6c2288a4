// Leads a browser through each view, for the checks of accessibility and for the pictures.
import { Page } from "./page.mjs";
import { ADMIN, joinRing, killAll, plumbctl, start, startMembers, utf8 } from "./server.mjs";

const KEY = "database/primary";
const settings = (pool, host = "db1.internal") => JSON.stringify({ host, port: 5432, pool, tls: true }, null, 2);

async function addTypicalKeys(server) {
  for (const pool of [8, 16, 32]) await server.put(KEY, settings(pool));
  await server.putAll(["database/replica", "database/timeout", "features/checkout", "features/search", "version"]);
  await server.put("log/level", "INFO");
  await server.put("leader", "worker-3", { ttl: 3600 });
  await server.put(utf8("odd/<b>\u202egnp.exe\n") + "x".repeat(120), "\x89PNG\r\n\x1a\n\0\0\0\rIHDR".repeat(3));
  await server.putAll(["queue/mail", "queue/reports", "workers/1", "workers/2", "workers/3"], "jobs");
  await server.putAll(["eur", "usd"], "billing");
  await server.put("features/search", undefined, { delete: true });
}

/** Calls `look(name, page)` in each view of one controller. */
export async function visitKeys(browser, look) {
  const server = await start("controller", { tokens: true });
  const page = await Page.open(browser, server);
  const show = async (name, text) => {
    await page.sees(text);
    await page.settles();
    await look(name, page);
  };
  await show("sign-in", "needs a token");
  await page.signIn(ADMIN);
  await show("empty", "No keys yet");
  await addTypicalKeys(server);
  await page.go("key", KEY);
  await page.sees("15 keys");
  await show("key", '"pool": 32');
  await page.click("History");
  await show("history", "Revision 1");
  await page.click("Current value");
  await page.click("Edit");
  await page.fill("Value", " 64", " 32");
  await server.put(KEY, settings(32, "db2.internal"));
  await page.click("Save");
  await show("conflict", "Their change");
  await page.click("Cancel");
  await page.click("New key");
  await page.fill("Key", "limits/requests");
  await page.choose("Type", "int");
  await page.fill("Value", "12.5");
  await show("new", "An int is");
  await page.click("Cancel");
  await page.click("database/");
  await show("folder", "Export");
  await page.click("Delete these keys");
  await page.click("As a plumbctl command");
  await show("delete", "Delete 3 keys?");
  await page.click("Cancel");
  await page.click("Import");
  const lines = [
    ["log/level", "DEBUG"],
    ["log/format", "json"],
    ["version", "v"],
  ];
  await page.fill("Or paste the lines", lines.map(([key, value]) => JSON.stringify({ key, value })).join("\n"));
  await page.click("Preview");
  await show("import", "1 unchanged");
  await page.go("keys");
  await page.fill("Search keys", "work");
  await page.click("In values");
  await show("search", "4 found");
  await page.click("Changes");
  await show("changes", "deleted");
  await page.click("Statistics");
  await show("statistics", "Read most");
  await page.go("key", "leader");
  await page.click("Settings and help");
  await page.choose("Language", "zh-Hans");
  await show("settings-chinese", "当前值");
  await page.choose("语言", "en");
  await page.click("Close");
  await page.click("Edit");
  await server.kill();
  await page.click("Save");
  await page.sees("Not live");
  await show("error", "cannot be reached");
  await page.close(/net::ERR_/);
}

/** The same for three members of a map, of which one after the other stops. */
export async function visitCluster(browser, look) {
  const servers = await startMembers("map", 3);
  const page = await Page.open(browser, servers[0], "#/cluster");
  await page.sees("3 of 3");
  await page.lists("nav a", ["Keys", "Cluster"]);
  await servers[2].kill();
  await page.sees("s ago");
  await page.lists(".member .good, .member .bad", ["leader", "no answer"]);
  await look("cluster", page);
  await servers[1].kill();
  await page.sees("There is no majority.");
  await look("no-majority", page);
  await page.close();
  await killAll();
}

const namesOf = (prefix, count) => Array.from({ length: count }, (_, n) => `${prefix}${n}`);

/** A ring of four, whose change of members cannot end because two nodes are down. */
export async function visitRing(browser, look) {
  const discovery = await start("discovery");
  const flags = [`--discovery=${new URL(discovery.origin).host}`, "--points=8"];
  const servers = await startMembers("ring", 3, { flags });
  servers.push(await joinRing(servers[0]));
  const page = await Page.open(browser, servers[0], "#/cluster");
  await page.lists(".member .badge, .ring text", ["stable", "member", "member", "member", "member"]);
  await page.wait(async () => {
    await servers[1].putAll(namesOf("user/", 250));
    return (await page.texts(".graph .line-accent .u-value")).every((text) => parseFloat(text) > 0);
  }, "the requests to another node in the graphs");
  await page.sees("has epoch");
  await look("ring", page);
  await page.go("key", "user/7");
  await page.sees("Next keys");
  await page.settles();
  await look("ring-keys", page);
  await Promise.all([servers[2].kill(), servers[3].kill()]);
  await page.sees("This node is not ready.");
  await page.click("Show the cluster");
  plumbctl(servers[0], "members", "remove", "4");
  await page.sees("Step 1 of 2");
  await page.sees("→ 100");
  await page.lists(".member .badge", ["member", "member", "no answer", "no answer"]);
  await look("ring-change", page);
  await page.close();
  await killAll();
}

/** Three partitions, of which one has no replica on the node of the page. */
export async function visitPartitions(browser, look) {
  const servers = await startMembers("partition", 3, { flags: ["--split-at=orders/", "--split-at=users/"] });
  await servers[0].putAll([...namesOf("orders/", 600), ...namesOf("users/", 200)]);
  plumbctl(servers[0], "partition", "move", "2", "--nodes=2,3");
  const page = await Page.open(browser, servers[0], "#/cluster");
  await page.sees("the step move of partition 2");
  await page.wait(async () => (await page.texts(".cell.good")).length === 3, "three leaders");
  await page.wait(async () => /KiB/.test(await page.texts(".ranges > :nth-child(2) .size")), "a size");
  await look("partitions", page);
  await servers[2].kill();
  await page.sees("Unavailable: 1 partition. A replica is missing in 2 partitions.");
  await page.lists(".ranges .badge.bad", ["unavailable"]);
  await look("partitions-missing", page);
  await page.close();
  await killAll();
}
