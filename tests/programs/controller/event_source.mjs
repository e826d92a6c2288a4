// Prints the first changes that Chromium's EventSource receives: event_source.mjs ADDRESS COUNT
import {Browser, Tab} from "../../reports/pages/browser.mjs";

const [address, count] = process.argv.slice(2);
const browser = new Browser("chromium");
try {
  // The page has another origin than the stream.
  const tab = await Tab.open(browser, `http://${address.replace("127.0.0.1", "localhost")}/v1/kv`);
  await tab.send("Fetch.disable");
  await tab.run(url => new Promise(synced => {
    const source = new EventSource(url);
    source.addEventListener("synced", () => synced());
    window.changes = new ReadableStream({
      start: queue => source.addEventListener("kv", event => queue.enqueue(event.data)),
    }).getReader();
  }), `http://${address}/v1/stream?namespace=app`);
  console.log("synced");
  for (let i = 0; i < Number(count); ++i) {
    console.log(await tab.run(async () => (await window.changes.read()).value));
  }
} finally {
  await browser.close();
}
