// The console on members that are processes of their own: one joins, and one is killed.

import assert from "node:assert/strict";
import { test } from "node:test";
import { host, kill, member, open, openView, picture, query, region, result, run, shows, until } from "./rig.mjs";

const peers = [0, 1, 2].map((number) => `${host}:${7600 + number}`);
const members = [0, 1, 2].map((number) => member(number, "--peers", peers.join()));
await until(() => query("MERGE (:Kept {name: 'still here'})"));

test("an index that is being built shows its progress", async (t) => {
  await query("UNWIND range(1, 60000) AS i CALL (i) { CREATE (:Row {i: i}) } IN TRANSACTIONS OF 5000 ROWS");
  const page = await open(t, `http://${host}:7680/#schema`);
  await shows(region(page, "Indexes"), /None/);
  const list = await open(t, `http://${host}:7680/#databases`);
  let isSeen = false;
  Promise.all([page, region(list, "Index builds")].map((place) => place.getByText(/\d+ % built/).waitFor())).then(
    () => (isSeen = true),
    () => {},
  );
  // A fast machine builds it between two looks of the page.
  await until(async () => {
    for (const statement of [
      "DROP INDEX by_i IF EXISTS",
      "CREATE INDEX by_i FOR (r:Row) ON (r.i)",
      "CALL db.awaitIndexes()",
    ]) {
      await query(statement);
    }
    assert.ok(isSeen);
  });
  await shows(region(page, "Indexes"), /by_i[^]*online/);
});

test("statements are shown while they run, and summed without their literals afterwards", async (t) => {
  const page = await open(t, `http://${host}:7680/#statements`);
  const sleeping = query("CALL apoc.util.sleep(6000) RETURN '<b>text</b>'");
  await shows(region(page, "Open transactions"), /sleep\(6000\) RETURN '<b>text<\/b>'/);
  await Promise.all([sleeping, query("CALL apoc.util.sleep(1) RETURN 'other'")]);
  await shows(region(page, "Statistics"), /CALL apoc\.util\.sleep\(\?\) RETURN \?\s+neo4j\s+2\s/);
  await picture(page, "statements");
});

test("a member that joins appears, and the partition is seen to be split and to move to it", async (t) => {
  const page = await open(t, `http://${host}:7680/#cluster`);
  await shows(region(page, "Health"), /^Healthy[^]*3 members/);
  const list = await open(t, `http://${host}:7680/#databases`);
  await shows(region(list, "Moves"), /No partition is moving/);
  members.push(member(3, "--peers", peers.join()));
  await shows(region(page, "Members"), /m4/);
  await Promise.all([page, list].map((view) => shows(region(view, "Moves"), /Partition \d+ from m\d to m4/)));
  await picture(page, "moves");
  await shows(region(page, "Health"), /4 members, 8 partitions/);
  await shows(region(page, "Moves"), /No partition is moving/);
});

test("a statement ends when its member freezes, and the charts keep that member's line", async (t) => {
  const page = await open(t, `http://${host}:7681/#cluster`);
  const memory = page.getByRole("figure", { name: "Memory, MiB" });
  await shows(memory, /m2 \d/);
  const asking = await open(t, `http://${host}:7681`);
  await run(asking, "CALL apoc.util.sleep(50000)");
  await until(async () => assert.match(String(await query("SHOW TRANSACTIONS YIELD currentQuery")), /sleep/));
  members[1].kill("SIGSTOP");
  try {
    await shows(result(asking), /The member has gone away/);
    await shows(memory, /m2 –/);
    assert.equal(await memory.locator("path[d^=M]").count(), 4);
    await picture(page, "frozen");
  } finally {
    members[1].kill("SIGCONT");
  }
});

test("when its member is killed the page says so, and goes on by another", async (t) => {
  const page = await open(t, `http://${host}:7680/#cluster`);
  await shows(region(page, "Health"), /^Healthy/);
  await kill(members[0]);
  await shows(page.locator(".notice"), new RegExp(`${host}:7680 does not answer. This page now asks ${host}:768[123]`));
  await shows(region(page, "Health"), /Not healthy[^]*is its process running/);
  await shows(region(page, "Partitions").getByRole("row", { name: /^m1/ }), /▲/);
  await picture(page, "cluster");
  await page.getByRole("link", { name: "Query" }).click();
  await run(page, "MATCH (k:Kept) SET k.seen = true RETURN k.name");
  await shows(result(page), /1 property set[^]*still here/);
  await openView(page, "Databases");
  await shows(region(page, "Databases"), /neo4j\s+online\s+read-write\s+60,001/);
  await openView(page, "Statements");
  await shows(region(page, "Open transactions"), /A member does not answer/);
});

test("without a majority, and without any member, Databases says what it does not know", async (t) => {
  const page = await open(t, `http://${host}:7683/#databases`);
  const main = page.getByRole("main");
  const claims = /online|No index is being built|No partition is moving|No backup is running/;
  await shows(main, /online[^]*No index is being built[^]*No partition is moving[^]*No backup is running/);
  await Promise.all([members[1], members[2]].map(kill));
  await until(async () => assert.doesNotMatch(await main.innerText(), claims));
  await picture(page, "no-majority");
  await kill(members[3]);
  await shows(main, /(Not known: No member answers[^]*){4}/);
  await picture(page, "outage");
});
