// The menu of databases, the search, the lists and the charts, on three members.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import {
  button,
  canvas,
  dev,
  field,
  kill,
  open,
  openTransaction,
  PHONE,
  picture,
  query,
  region,
  result,
  run,
  settled,
  shows,
  slowBackup,
  until,
} from "./rig.mjs";

const address = await dev();

/** Runs a statement, and returns each text that the canvas then writes, with its bounds. */
async function writtenWords(page, statement, size) {
  await run(page, statement);
  await shows(result(page), size);
  await settled(page);
  await canvas(page).evaluate((own) => {
    const context = own.getContext("2d");
    window.words = [];
    context.fillText = (text) => {
      const { e: x, f: y } = context.getTransform();
      const half = context.measureText(text).width / 2;
      window.words.push({ text, isInside: x - half >= 0 && x + half <= own.width && y > 4 && y < own.height - 4 });
      CanvasRenderingContext2D.prototype.fillText.call(context, text, 0, 0);
    };
  });
  await button(page, "Fit").click();
  await page.waitForFunction(() => window.words.length > 0);
  return page.evaluate(() => window.words);
}

test("the database is in the address and in a menu, and is listed with its size", async (t) => {
  await query("CREATE DATABASE sales");
  const page = await open(t, address);
  const menu = field(page, "Database");
  await until(async () => assert.equal(await menu.inputValue(), "neo4j"));
  await run(page, ":use sales\nCREATE (:Order)-[:OF]->(:Customer)");
  await shows(result(page), /2 nodes created/);
  await page.reload();
  await shows(result(page), /2 nodes, 1 relationship/);
  assert.equal(await menu.inputValue(), "sales");
  await menu.selectOption("neo4j");
  await shows(result(page), /This graph is empty/);
  assert.match(page.url(), /database=neo4j/);
  await page.getByRole("link", { name: "Databases" }).click();
  await shows(region(page, "Databases"), /neo4j\s+online\s+read-write\s+0\s+0[^]*sales\s+online\s+read-write\s+2\s+1/);
  await shows(region(page, "Backups"), /No backup is running/);
  await picture(page, "databases");
});

test("a large picture names its hubs, loops fit, and a hash is no caption", async (t) => {
  await query(`UNWIND range(1, 3) AS h CREATE (hub:Dot {name: 'hub ' + h})
    WITH hub UNWIND range(1, 150) AS i CREATE (:Dot {name: 'dot'})-[:TO]->(hub)`);
  await query(`CREATE (a:Looped {id: '2dec74f1-7c3a-4b7e-9d55-0a1b2c3d4e5f', type: 'Drugs'})
    CREATE (a)-[:NEXT]->(:Looped {name: 'A caption that is very long'})-[:NEXT]->(:Looped {name: 'Another long caption here'})
    WITH a UNWIND range(1, 7) AS i CREATE (a)-[:$('LOOP' + i)]->(a)`);
  const page = await open(t, address);
  const hubs = await writtenWords(page, "MATCH (n:Dot) RETURN n", /453 nodes, 450 relationships/);
  await picture(page, "hubs");
  for (const name of ["hub 1", "hub 2", "hub 3"])
    assert.ok(
      hubs.some(({ text }) => text === name),
      name,
    );
  const words = await writtenWords(page, "MATCH (a:Looped)-[r]->(b) RETURN *", /3 nodes, 9 relationships/);
  await picture(page, "loops");
  for (const name of ["Drugs", "LOOP1", "LOOP7"])
    assert.ok(
      words.some(({ text }) => text === name),
      name,
    );
  assert.deepEqual(
    words.filter(({ isInside }) => !isInside),
    [],
  );
});

test("no caption of a wide picture is cut off at the sides", async (t) => {
  await query(`UNWIND range(1, 8) AS h CREATE (hub:Wide {name: 'hub', position: h})
    WITH hub UNWIND range(1, 12) AS i CREATE (:Wide {name: 'A rather long caption ' + i})-[:TO]->(hub)`);
  await query("MATCH (a:Wide), (b:Wide {position: a.position + 1}) CREATE (a)-[:TO]->(b)");
  const page = await open(t, address);
  const words = await writtenWords(page, "MATCH (n:Wide) RETURN n", /104 nodes, 103 relationships/);
  await picture(page, "wide");
  assert.deepEqual(
    words.filter(({ isInside }) => !isInside),
    [],
  );
});

test("labels beyond the palette get colours of their own", async (t) => {
  const page = await open(t, `${address}/?database=sales`);
  await run(page, "UNWIND range(1, 12) AS i CREATE (:$('Kind' + i))");
  await shows(page.locator("aside"), /Kind12/);
  const colours = await page.locator("aside .dot").evaluateAll((dots) => dots.map((dot) => dot.style.color));
  assert.equal(new Set(colours).size, 14);
});

test("a transaction is filtered and terminated, and the statistics are sorted", async (t) => {
  const page = await open(t, `${address}/#statements`);
  const ended = assert.rejects(query("CALL apoc.util.sleep(40000) RETURN '<img src=x>'"), /Terminated/);
  await shows(region(page, "Open transactions"), /<img src=x>'\s+neo4j/);
  await picture(page, "running");
  await field(page, "Filter").fill("sales");
  await shows(region(page, "Open transactions"), /No open transaction/);
  await field(page, "Filter").fill("");
  await button(page, "Terminate").click();
  await ended;
  const statistics = region(page, "Statistics");
  await shows(statistics, /apoc\.util\.sleep/);
  assert.doesNotMatch(await statistics.innerText(), /db\.ping|kotoba\.|SHOW /);
  await statistics.getByRole("button", { name: "Statement" }).click();
  const texts = await statistics.locator("pre").allTextContents();
  assert.deepEqual(texts, texts.toSorted());
});

test("an idle transaction shows its age, also on a phone", async (t) => {
  t.after(await openTransaction("RETURN 'a transaction that stays open' AS forgotten"));
  const page = await open(t, `${address}/#statements`, { viewport: PHONE });
  const row = region(page, "Open transactions").getByRole("row", { name: /forgotten/ });
  await shows(row, /neo4j\s+\d+,\d{3}\s+[\d,]+\s+Idle for [1-9]\d* s/);
  assert.ok((await row.locator("pre").boundingBox()).width > PHONE.width / 2);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
  await picture(page, "statements-phone");
});

test("a search in a large graph says that it is bounded, and uses indexes", async (t) => {
  const page = await open(t, `${address}/?database=sales`);
  await run(
    page,
    `CREATE TEXT INDEX FOR (n:Item) ON (n.name); CALL db.awaitIndexes();
    UNWIND range(1, 60000) AS i CALL (i) { CREATE (:Filler) } IN TRANSACTIONS OF 10000 ROWS;
    UNWIND range(1, 40) AS i CREATE (:Item {name: 'a needle'})`,
  );
  await shows(result(page), /40 nodes created/);
  await run(page, ":find needle");
  await shows(result(page), /40 rows[^]*Only the indexes and 50,000 nodes were searched/);
});

test("a running backup is listed", async (t) => {
  await query("UNWIND range(1, 200) AS i CREATE (:Ballast {text: $text + i})", {
    text: randomBytes(25_000).toString("hex"),
  });
  const page = await open(t, `${address}/#databases`);
  await shows(region(page, "Databases"), /sales/);
  const backup = slowBackup();
  await shows(region(page, "Backups"), /The backup \S+ is running/);
  await picture(page, "backup");
  await kill(backup);
});

test("the charts show what each member did before the page was opened", async (t) => {
  const page = await open(t, `${address}/#cluster`);
  const chart = (name) => page.getByRole("figure", { name });
  for (const name of ["Memory, MiB", "Data on disk, MiB"]) await shows(chart(name), /dev-1 \d[^]*dev-2 \d[^]*dev-3 \d/);
  await shows(chart("Statements per second"), /dev-1 (?!0\s)\d/);
  await shows(chart("Mean latency, ms"), /dev-1 (?!0\s)\d/);
  assert.match(await chart("Memory, MiB").locator("path").first().getAttribute("d"), /L/);
  await picture(page, "charts");
});
