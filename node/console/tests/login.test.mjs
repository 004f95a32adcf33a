// A cluster that asks for a login, and offers TLS.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import {
  button,
  field,
  folder,
  host,
  kotoba,
  member,
  open,
  openView,
  PHONE,
  picture,
  query,
  region,
  result,
  run,
  shows,
  until,
  write,
} from "./rig.mjs";

const address = `http://${host}:7680`;
kotoba("cert", "ca", join(folder, "authority"));
kotoba("cert", "member", join(folder, "authority"), join(folder, "tls"), host);
member(0, "--peers", `${host}:7600`, "--tls-dir", join(folder, "tls"));
await until(() => query("MERGE (:Ready)"));
for (const [name, role] of [
  ["ada", "admin"],
  ["bob", "reader"],
  ["eve", "admin"],
]) {
  const words = ["--cluster", `${host}:7700`, "user", "set", name, "--role", role, "--new-password"];
  execFileSync(process.env.KOTOBA_BINARY, words, { input: `password of ${name}` });
}
kotoba("access", "--anonymous", "none");

async function logIn(page, name, password) {
  await page.getByLabel("User").fill(name);
  await page.getByLabel("Password").fill(password);
  await button(page, "Log in").click();
}

async function save(page, text, name) {
  await write(page, text);
  await button(page, "Save…").click();
  await field(page, "Name").fill(name);
  await page.keyboard.press("Enter");
}

test("a user logs in over TLS, on a page that reports no fault and assumes no platform", async (test) => {
  const page = await open(test, `https://${host}:7680`, { ignoreHTTPSErrors: true, viewport: PHONE });
  await button(page, "Log in").waitFor();
  assert.doesNotMatch(await page.locator("body").innerText(), /connecting|Kubernetes/);
  assert.equal(await page.locator("header .bad").count(), 0);
  await picture(page, "login-phone");
  const socket = page.waitForEvent("websocket");
  await logIn(page, "bob", "password of bob");
  assert.match((await socket).url(), /^wss:/);
  await run(page, "SHOW CURRENT USER YIELD user");
  await shows(result(page), /user\s+bob/);
});

test("a user logs in, has the rights of the role, and logs out", async (test) => {
  const page = await open(test, address);
  await logIn(page, "bob", "a guess");
  await shows(page.getByRole("alert"), /user or the password is wrong/);
  await picture(page, "login");
  await logIn(page, "bob", "password of bob");
  await run(page, "CREATE (:Person)");
  await shows(result(page), /needs the role writer/);
  await run(page, "RETURN 6 * 7 AS answer");
  await shows(result(page), /42/);
  await picture(page, "logged-in");
  await page.getByRole("link", { name: "Load" }).click();
  await page
    .getByLabel("CSV file")
    .setInputFiles({ name: "a.csv", mimeType: "text/csv", buffer: Buffer.from("a\n1\n") });
  await page.getByLabel("Label", { exact: true }).fill("Person");
  await button(page, "Load into neo4j").click();
  await shows(page.getByRole("region", { name: "Progress" }), /were refused.*needs the role writer/);
  await button(page, "Log out bob").click();
  await button(page, "Log in").waitFor();
});

test("each user has their own history, which keeps no credentials", async (test) => {
  const page = await open(test, address);
  const history = page.getByRole("list", { name: "History" });
  await logIn(page, "ada", "password of ada");
  await run(page, "RETURN 'https://example.org/a.csv?signature=hidden' AS link");
  await shows(result(page), /signature/);
  await run(page, "RETURN 'of ada' AS owner");
  await shows(history, /of ada/);
  await button(page, "Log out ada").click();
  await logIn(page, "bob", "password of bob");
  await run(page, "RETURN 'of bob' AS owner");
  await shows(history, /of bob/);
  assert.doesNotMatch(await history.innerText(), /of ada/);
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(localStorage)), /hidden/);
});

test("each user has their own saved queries, and restores older ones by name", async (test) => {
  const page = await open(test, address);
  const list = page.getByRole("list", { name: "Saved" });
  await page.evaluate(() => localStorage.setItem("kotoba.saved", '[{"name": "Salaries", "text": "RETURN 1"}]'));
  await page.reload();
  await logIn(page, "ada", "password of ada");
  await shows(result(page), /1 node/);
  await save(page, "RETURN 2", "Of ada");
  await shows(list, /^Of ada\s+✕$/);
  await save(page, "CREATE USER kim SET PASSWORD 'hidden words'", "New user");
  await shows(region(page, "Statement").getByRole("alert"), /Not saved/);
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(localStorage)), /hidden words/);
  await page.getByText("1 older query is hidden").click();
  await picture(page, "saved");

  await button(page, "Log out ada").click();
  await logIn(page, "bob", "password of bob");
  await shows(page.locator("aside"), /1 older query is hidden/);
  assert.doesNotMatch(await page.content(), /Of ada|Salaries/);

  await button(page, "Log out bob").click();
  await logIn(page, "ada", "password of ada");
  await page.getByText("1 older query is hidden").click();
  await field(page, "Query to restore").fill("Salaries");
  await page.keyboard.press("Enter");
  await shows(list, /^Of ada\s+✕\s+Salaries\s+✕$/);
  assert.doesNotMatch(await page.locator("aside").innerText(), /hidden/);
});

test("a user without access to the home database begins in another, whatever the last user chose", async (test) => {
  const page = await open(test, `${address}/?database=neo4j`);
  await logIn(page, "ada", "password of ada");
  await run(
    page,
    `CREATE DATABASE shop; CREATE ROLE clerk; GRANT ACCESS ON DATABASE shop TO clerk;
    GRANT MATCH {*} ON GRAPH shop TO clerk; CREATE USER sam SET PASSWORD 'password of sam'; GRANT ROLE clerk TO sam;
    USE shop CREATE (:Product)`,
  );
  await shows(result(page), /1 node created/);
  await button(page, "Log out ada").click();
  await logIn(page, "sam", "password of sam");
  await shows(result(page), /Product/);
  assert.equal(await page.getByLabel("Database", { exact: true }).inputValue(), "shop");
  await page.getByRole("link", { name: "Databases" }).click();
  await shows(page.getByRole("region", { name: "Databases" }), /Remark\s+shop\s+online\s+read-write\s+1\s+0\s*$/);
});

test("a login after a suspended user's has nothing of that user", async (test) => {
  const page = await open(test, `${address}/?database=neo4j`);
  await logIn(page, "eve", "password of eve");
  await run(page, ":param salary => 98765\nCREATE (:Payroll)");
  await shows(page.locator("aside"), /Payroll/);
  await field(page, "Parameters").fill("{bonus: 4321}");
  await openView(page, "Load");
  await field(page, "CSV file").setInputFiles({
    name: "wages.csv",
    mimeType: "text/csv",
    buffer: Buffer.from("a\n1\n"),
  });
  await shows(region(page, "File"), /wages\.csv/);
  const words = ["--cluster", `${host}:7700`, "--user", "ada", "query", "ALTER USER eve SET STATUS SUSPENDED"];
  execFileSync(process.env.KOTOBA_BINARY, words, { env: { KOTOBA_PASSWORD: "password of ada" } });
  await shows(page.locator("body"), /no longer accepts the earlier login/);

  await logIn(page, "sam", "password of sam");
  await shows(result(page), /Product/);
  await run(page, ":params");
  await shows(result(page), /No parameter is set/);
  await run(page, "RETURN $bonus");
  await shows(result(page), /ParameterMissing/);
  await openView(page, "Load");
  await field(page, "CSV file").waitFor();
  assert.doesNotMatch(await page.content(), /Payroll|98765|wages/);
});
