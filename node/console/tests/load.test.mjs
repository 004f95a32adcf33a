// The view Load in a browser. Then one set of files is loaded by the page's code and by `kotoba load`.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { compareLoaders } from "./loaders.mjs";
import { button, dev, field, open, openView, PHONE, picture, query, region, result, settled, shows } from "./rig.mjs";

const address = await dev("--members", "1");
const MARKUP = "<img src=x>`) DETACH DELETE n //";

function chooseFile(page, content) {
  return field(page, "CSV file").setInputFiles({
    name: "<img src=x>.csv",
    mimeType: "text/csv",
    buffer: Buffer.from(content),
  });
}

function choose(page, name, label) {
  return page.getByRole("combobox", { name }).selectOption({ label });
}

async function load(page, outcome) {
  await button(page, "Load into neo4j").click();
  await shows(region(page, "Progress"), outcome);
}

/** Returns the lines for the numbers from 1 to `count`. */
function lines(count, lineOf) {
  return Array.from({ length: count }, (_, index) => `${lineOf(index + 1)}\n`).join("");
}

test("a file of nodes and a file of relationships are loaded, and a node is found by its text", async (t) => {
  const page = await open(t, `${address}/#load`);
  // The file is read in several pieces, whose ends fall into characters and quoted fields.
  const note = `${"言葉".repeat(40)}\r\n"x";`;
  const rows = Array.from({ length: 2_500 }, (_, id) => `${id};"${note.replaceAll('"', '""')}";007;no\r\n`);
  await chooseFile(page, `\ufeffid;${MARKUP};zip;secret\r\n${rows.join("")}2500;O'Neil (${MARKUP};;no`);
  await field(page, "Label").fill(MARKUP);
  await page.getByRole("combobox", { name: "Key" }).selectOption({ label: "id" });
  await page.getByRole("checkbox", { name: "secret" }).uncheck();
  await button(page, "Create the index").click();
  await page.getByText(/no index on|is not ready/).waitFor({ state: "hidden" });
  assert.deepEqual(await query("SHOW RANGE INDEXES YIELD labelsOrTypes, properties"), [[[MARKUP], ["id"]]]);
  await button(page, "Load into neo4j").click();
  await shows(region(page, "Progress"), /Finished\s+Rows 1 to 2,501 are loaded into neo4j. They created 2,501 nodes/);
  await picture(page, "load");
  const stored = "MATCH (n:$($name)) WHERE n[$name] = $note RETURN count(n), max(n.id), max(n.zip), max(n.secret)";
  assert.deepEqual(await query(stored, { name: MARKUP, note }), [[2_500, 2_499, "007", null]]);

  await chooseFile(page, "id,id,weight\n1,2,0.5\n2,9999,1\n");
  await page.getByLabel("Each row is").selectOption({ label: "a relationship" });
  await field(page, "Relationship type").fill(MARKUP);
  for (const end of ["Start", "End"]) {
    await field(page, `${end} label`).fill(MARKUP);
    await field(page, `${end} property`).fill("id");
  }
  await button(page, "Load into neo4j").click();
  await shows(region(page, "Progress"), /Finished[^]*except for 1 row[^]*1 relationship\./);
  await picture(page, "load-relationships");
  assert.deepEqual(await query("MATCH ({id: 1})-[r]->({id: 2}) RETURN type(r), properties(r)"), [
    [MARKUP, { weight: 0.5 }],
  ]);
  assert.equal(await page.locator("main img:not(.cm-widgetBuffer)").count(), 0);

  await openView(page, "Query");
  await shows(result(page), /This graph was empty/);
  await field(page, "Find a node").fill("o'neil (<IMG");
  await page.keyboard.press("Enter");
  await shows(result(page), /1 row[^]*All nodes were searched[^]*1 node,/);
  await settled(page);
  await picture(page, "find");
});

test("a late row decides a type, empty rows are skipped, and a second click loads nothing", async (t) => {
  const page = await open(t, `${address}/#load`);
  await chooseFile(page, `zip;phone\n${lines(1_200, (row) => `${10_000 + row};${row}`)};\n01067;+4930\n;\n`);
  await field(page, "Label").fill("Town");
  await shows(region(page, "File"), /This is text because of "01067" in row 1,201/);
  await button(page, "Load into neo4j").dblclick();
  await shows(region(page, "Progress"), /Finished\s+Rows 1 to 1,201 are loaded/);
  await shows(region(page, "File"), /has reached the end of the file/);
  assert.ok(await button(page, "Load into neo4j").isDisabled());
  assert.deepEqual(await query("MATCH (n:Town) RETURN count(n), min(n.zip), min(n.phone)"), [
    [1_201, "01067", "+4930"],
  ]);
  await picture(page, "loaded");
  await field(page, "First row").fill("1");
  await shows(region(page, "File"), /has reached row 1,201, so rows may be loaded twice/);
});

test("the form asks for an encoding, a delimiter and a doubtful type, and fits a phone", async (t) => {
  const page = await open(t, `${address}/#load`, { viewport: PHONE });
  const file = region(page, "File");
  await chooseFile(page, Buffer.from("Größe;Preis, netto\n1;19,90\n2;0,5\n", "latin1"));
  await shows(file.getByRole("alert"), /not encoded in UTF-8[^]*"CSV UTF-8"/);
  await choose(page, "Encoding", "windows-1252");
  await shows(file.getByRole("alert"), /may be a comma or a semicolon/);
  await picture(page, "load-question-phone");
  await choose(page, "Delimiter", "semicolon");
  await field(page, "Label").fill("Price");
  await load(page, /Finished/);
  assert.deepEqual(await query("MATCH (n:Price {Größe: 1}) RETURN n.`Preis, netto`"), [[19.9]]);

  await chooseFile(page, "people;month;version;part\n52.000;10.2020;1.10;12E3\n");
  await shows(file, /"1\.10" in row 1 may be the float 1\.1/);
  await field(page, "Label").fill("Release");
  assert.ok(await button(page, "Load into neo4j").isDisabled());
  assert.equal(await file.evaluate((section) => section.scrollWidth - section.clientWidth), 0);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
  await picture(page, "load-phone");
  for (const column of [1, 2, 3]) await choose(page, `Type of column ${column}`, "text");
  await load(page, /Finished/);
  assert.deepEqual(await query("MATCH (n:Release) RETURN properties(n)"), [
    [{ people: "52.000", month: "10.2020", version: "1.10", part: "12E3" }],
  ]);
});

test("ends find ids of either type, and each skipped row is named", async (t) => {
  await query("UNWIND ['0001', '1400', 1401, 7, 'twin', 'twin'] AS id CREATE (:Stop {id: id})");
  const page = await open(t, `${address}/#load`);
  await chooseFile(page, "from,to\n1400,1401\n1400,\n1400,007\n9,twin\n1401,0001\n");
  await choose(page, "Each row is", "a relationship");
  await field(page, "Relationship type").fill("BUS");
  for (const end of ["Start", "End"]) {
    await field(page, `${end} label`).fill("Stop");
    await field(page, `${end} property`).fill("id");
  }
  await load(page, /Finished\s+Rows 1 to 5 are loaded into neo4j, except for 3 rows/);
  assert.deepEqual(await page.getByRole("list", { name: "Skipped rows" }).getByRole("listitem").allInnerTexts(), [
    "Row 2: the end is empty.",
    'Row 3: the end "007" matches no node in Stop(id).',
    'Row 4: the start "9" matches no node in Stop(id), and the end "twin" matches 2 nodes in Stop(id).',
  ]);
  assert.deepEqual(await query("MATCH (a)-[:BUS]->(b) RETURN a.id, b.id ORDER BY b.id"), [
    [1401, "0001"],
    ["1400", 1401],
  ]);
  await picture(page, "load-skipped");

  await chooseFile(page, "id\n1400\n");
  await field(page, "Label").fill("Stop");
  await choose(page, "Key", "id");
  await shows(region(page, "File"), /An existing node has the key "\w+", which is not of the type integer/);
});

test("a load that fails says which rows it has committed, and resumes only with their types and database", async (t) => {
  await query("CREATE CONSTRAINT FOR (n:Part) REQUIRE n.number IS UNIQUE");
  await query("CREATE DATABASE spare");
  const page = await open(t, `${address}/#load`);
  const file = region(page, "File");
  const numbers = `number\n${lines(1_500, String)}`;
  await chooseFile(page, `${numbers}1\n`);
  await field(page, "Label").fill("Part");
  await load(page, /Failed\s+Rows 1 to 1,000 are loaded[^]*Rows 1,001 to 1,501 were refused/);
  await field(page, "Database").selectOption("spare");
  await button(page, "Load into spare").waitFor();
  assert.equal(await field(page, "First row").inputValue(), "1");
  await field(page, "Database").selectOption("neo4j");

  await chooseFile(page, `${numbers}many\n`);
  await shows(file, /The loaded rows have the type integer in "number"/);
  assert.ok(await button(page, "Load into neo4j").isDisabled());
  await picture(page, "load-resume");
  await choose(page, "Type of column 1", "integer");
  await shows(file, /"many" in row 1,501 is not of the type integer/);
  assert.ok(await button(page, "Load into neo4j").isDisabled());

  await chooseFile(page, `${numbers}1501\n`);
  await shows(file, /The load skips 1,000 rows/);
  await load(page, /Finished\s+Rows 1,001 to 1,501 are loaded/);
  assert.deepEqual(await query("MATCH (n:Part) RETURN count(n), sum(n.number)"), [[1_501, (1_501 * 1_502) / 2]]);

  for (const [content, reason] of [
    ['a,b\n1,"2\n', /Row 1: A quoted field is not closed/],
    ["", /needs a header/],
  ]) {
    await chooseFile(page, content);
    await shows(file.getByRole("alert"), reason);
  }
});

describe("the console and kotoba load", compareLoaders);
