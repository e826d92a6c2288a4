// The console through TLS, and behind a proxy: node connections_test.mjs BUILD
import { execFileSync, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { afterEach, test } from "node:test";
import { Browser } from "../../reports/pages/browser.mjs";
import { Page } from "./page.mjs";
import { FOLDER, freePort, killAll, start, startWithAccounts, until } from "./server.mjs";

afterEach(killAll);

const run = (line) => execFileSync("sh", ["-ec", line], { cwd: FOLDER, stdio: "pipe" });

/** The certificates of docs/operating/tls.md, in a browser that presents ann's without asking. */
function browserWithCertificate(origin) {
  const pair = (name) =>
    `openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 \
      -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`;
  run(`${pair("ca")} -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign
    ${pair("server")} -CA ca.pem -CAkey ca.key -addext extendedKeyUsage=serverAuth -addext subjectAltName=IP:127.0.0.1
    ${pair("ann")} -CA ca.pem -CAkey ca.key -addext extendedKeyUsage=clientAuth
    openssl pkcs12 -export -in ann.pem -inkey ann.key -passout pass: -out ann.p12
    mkdir -p .pki/nssdb profile/Default
    certutil -d sql:.pki/nssdb -N --empty-password
    certutil -d sql:.pki/nssdb -A -n ca -t C,, -i ca.pem
    pk12util -d sql:.pki/nssdb -i ann.p12 -W ''`);
  const exceptions = { auto_select_certificate: { [`${origin},*`]: { setting: { filters: [{}] } } } };
  writeFileSync(
    `${FOLDER}/profile/Default/Preferences`,
    JSON.stringify({ profile: { content_settings: { exceptions } } }),
  );
  return new Browser("chromium", {
    flags: [`--user-data-dir=${FOLDER}/profile`],
    env: { ...process.env, HOME: FOLDER },
  });
}

test("a client certificate signs its user in", async (context) => {
  const { server } = await startWithAccounts(["READWRITE", "team/", "team0"]);
  await server.putAll(["private", "team/a"]);
  await server.kill();
  server.command.push(
    "--cert-file=server.pem",
    "--key-file=server.key",
    "--trusted-ca-file=ca.pem",
    "--client-cert-auth",
  );
  server.origin = server.origin.replace("http", "https");
  const browser = browserWithCertificate(server.origin);
  context.after(() => browser.close());
  await server.start();
  const page = await Page.open(browser, server);
  await page.lists(".row", ["team/1 key"]);
  await page.edit("team/a", "mine");
  await page.click("Save");
  await page.lists("pre", ["mine"]);
  await page.click("Changes");
  await page.lists(".changes a > .name", ["team/a"]);
  await page.close(/503/);
});

test("behind nginx, the console works under the name in --allow-origin, and no other", async (context) => {
  const port = await freePort();
  const [listed, other] = ["console", "other"].map((name) => `http://${name}.test:${port}`);
  const server = await start("controller", { flags: [`--allow-origin=${listed}`] });
  await server.put("k", "origin");
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path nginx;`);
  writeFileSync(
    `${FOLDER}/nginx.conf`,
    `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log off; ${temporary.join(" ")}
      server { listen 127.0.0.1:${port}; location /kv-store { proxy_pass ${server.origin}; } } }`,
  );
  const nginx = spawn("/usr/sbin/nginx", ["-p", FOLDER, "-c", "nginx.conf", "-e", "stderr"], { stdio: "ignore" });
  const flags = ["--no-proxy-server", "--host-resolver-rules=MAP *.test 127.0.0.1"];
  const browser = new Browser("chromium", { flags });
  context.after(() => (nginx.kill(), browser.close()));
  await until(() => fetch(`http://127.0.0.1:${port}/kv-store`).catch(() => {}));

  const refused = await Page.open(browser, { origin: other });
  await refused.sees(`pages of ${other} may not use this server; see --allow-origin`);
  await refused.close(/403/);
  const page = await Page.open(browser, { origin: listed, namespace: "app" });
  await page.edit("k", "mine");
  await page.click("Save");
  await page.lists("pre", ["mine"]);
  await server.kill();
  await page.sees("The connection to the server is lost.");
  await server.start();
  await server.put("k", "theirs");
  await page.lists("pre", ["theirs"]);
  await page.close(/50[23]/);
});
