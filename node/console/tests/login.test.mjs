// A cluster that asks for a login.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { button, dev, host, kotoba, open, picture, result, run, shows } from "./rig.mjs";

const address = await dev("--members", "1");
for (const [name, role] of [
  ["ada", "admin"],
  ["bob", "reader"],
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

test("a user without access to the home database begins in another, and sees only that", async (test) => {
  const admin = await open(test, address);
  await logIn(admin, "ada", "password of ada");
  await run(
    admin,
    `CREATE DATABASE shop; CREATE ROLE clerk; GRANT ACCESS ON DATABASE shop TO clerk;
    GRANT MATCH {*} ON GRAPH shop TO clerk; CREATE USER sam SET PASSWORD 'password of sam'; GRANT ROLE clerk TO sam;
    USE shop CREATE (:Product)`,
  );
  await shows(result(admin), /1 node created/);
  const page = await open(test, address);
  await logIn(page, "sam", "password of sam");
  await shows(result(page), /Product/);
  assert.equal(await page.getByLabel("Database", { exact: true }).inputValue(), "shop");
  await page.getByRole("link", { name: "Databases" }).click();
  await shows(page.getByRole("region", { name: "Databases" }), /Remark\s+shop\s+online\s+read-write\s+1\s+0\s*$/);
});
