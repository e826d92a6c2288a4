// Leads a browser through each view, for the checks of accessibility and for the pictures.
import { Page } from "./page.mjs";
import { ADMIN, killAll, start, startMembers, utf8 } from "./server.mjs";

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
  const page = await Page.open(browser, servers[0]);
  await page.sees("3 of 3");
  await page.lists("nav a", ["Cluster"]);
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
