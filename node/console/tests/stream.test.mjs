// Earlier results, commands, and the words in a graph.

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  bookmarkOf,
  button,
  canvas,
  dev,
  field,
  open,
  openView,
  picture,
  query,
  region,
  reloadHolding,
  result,
  run,
  settled,
  shows,
  until,
  write,
} from "./rig.mjs";

const address = await dev("--members", "1");
const TYPES = ["ACTED_IN", "DIRECTED", "KNOWS", "WORKS_AT", "LIVES_IN"];
// A tree with five more relationships across it.
const people = Array.from({ length: 36 }, (_, i) => `(n${i}:Person {name: 'Person no. ${i}'})`);
const links = Array.from({ length: 40 }, (_, i) => {
  return `(n${(i + 1) % 36})-[:${TYPES[i % 5]}]->(n${i < 35 ? Math.floor(i / 3) : i - 12})`;
});
await query(`CREATE ${[...people, ...links].join()}`);

const frames = (page) => page.getByRole("article");
const scripts = (page) => page.getByTitle("Edit").allInnerTexts();

async function answers(page, text, pattern) {
  await run(page, text);
  await shows(result(page), pattern);
}

/** Opens the neighbours of the only node of a frame. */
async function expand(frame) {
  await frame.scrollIntoViewIfNeeded();
  await frame.locator("canvas").press("ArrowRight");
  await frame.locator("canvas").press("Enter");
}

test("earlier results stay, newest first, and each can be run again, edited and closed", async (t) => {
  const page = await open(t, address);
  const count = "MATCH (n:Later) RETURN count(n) AS later";
  await answers(page, ":clear\n" + count, /later\s+0/);
  await answers(page, "CREATE (:Later)", /1 node created/);
  await answers(page, "RETURN nothing", /SyntaxError/);
  assert.deepEqual(await scripts(page), ["RETURN nothing", "CREATE (:Later)", `:clear ${count}`]);
  await picture(page, "stream");

  await button(frames(page).nth(1), "Run again").click();
  await until(async () => assert.deepEqual(await query(count), [[2]]));
  await button(frames(page).nth(1), "Close").click();
  await until(async () => assert.deepEqual(await scripts(page), ["RETURN nothing", `:clear ${count}`]));
  await shows(frames(page).last(), /later\s+0/);
  await button(frames(page).last(), "Run again").click();
  await shows(frames(page).last(), /later\s+2/);

  await page.getByTitle("Edit").click();
  await shows(page.getByRole("textbox", { name: "Cypher" }), /count\(n\) AS later/);
  await run(page, "MATCH (n:Later) DELETE n; :clear");
  await shows(page.locator(".stream"), /^Results appear here/);
});

test("the stream keeps 20 results, and drops the rows of large earlier ones", async (t) => {
  const page = await open(t, address);
  for (let number = 1; number <= 21; number++) await run(page, `RETURN ${number}`);
  await shows(result(page), /1 row/);
  const kept = await scripts(page);
  assert.deepEqual([kept.length, kept[0], kept[19]], [20, "RETURN 21", "RETURN 2"]);

  await answers(
    page,
    "WITH reduce(s = 'x', i IN range(1, 18) | s + s) AS s UNWIND range(1, 100) AS i RETURN s",
    /100 rows/,
  );
  await answers(page, "RETURN 22", /1 row/);
  await shows(frames(page).nth(1), /dropped to save memory/);
  await shows(frames(page).nth(2), /1 row/);
});

test("a graph out of sight has no worker and no pixels, and is drawn again when it comes back", async (t) => {
  const page = await open(t, address);
  await settled(page);
  const earlier = frames(page).last().locator("canvas");
  const pixels = () => earlier.evaluate((own) => own.toDataURL());
  await answers(page, "RETURN 1", /1 row/);
  await answers(page, "MATCH (n) RETURN n LIMIT 3", /3 nodes/);
  await settled(page);
  await until(async () => assert.deepEqual([page.workers().length, await pixels()], [1, "data:,"]));

  // The wheel over a graph that has not been clicked scrolls the stream.
  await canvas(page).hover();
  await page.mouse.wheel(0, 5_000);
  await until(async () => assert.deepEqual([page.workers().length, (await pixels()).length > 20_000], [0, true]));
  await earlier.press("ArrowRight");
  await shows(page.getByRole("region", { name: "Selection" }), /Person no/);
});

test("parameters are set, listed and cleared, and keep their types", async (t) => {
  const page = await open(t, address);
  await answers(page, ":param big => 9007199254740992 + 1 // exact", /\$big\s+9007199254740993/);
  await answers(
    page,
    `:param {seven: 7, half: 7.0,
      "a b": {"list": [1, 'x;y']}};
    :param when => datetime('2024-03-31T03:30:00.000000001[Europe/Paris]')
    :param place: point({x: 1, y: 2})
    :param next => $seven + 1
    RETURN $big, $seven / 2, $half / 2, $\`a b\`.list, $when.nanosecond, $when.timezone, $place.y, $next`,
    /9007199254740993\s+3\s+3\.5\s+\[1, "x;y"\]\s+1\s+Europe\/Paris\s+2\.0\s+8/,
  );
  await answers(
    page,
    `:param typed => [vector([0.1, 2], 2, FLOAT32), vector([7], 1, INT8), uuid(1, 2)]
    RETURN $typed + 'end'`,
    /\[vector\(\[0\.1, 2\.0\], 2, FLOAT32\), vector\(\[7\], 1, INTEGER8\), uuid\("0{8}-0000-0001-0000-0{11}2"\), "end"\]/,
  );
  await answers(page, ":param markup => '<img src=x>\\u202e'", /\$seven\s+7[^]*"<img src=x>\\u202e"/);
  await answers(page, ":param node => COLLECT { MATCH (n) RETURN n }", /cannot be a parameter/);
  await answers(page, ":param seven", /Write :param NAME => VALUE/);
  await answers(page, ":param seven => 1 +", /The parameters are wrong/);
  await answers(page, ":param password => 'secret'", /\$password/);
  await answers(page, ":params", /\$seven\s+7/);
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(localStorage)), /secret/);

  await page.getByRole("textbox", { name: "Cypher" }).fill("");
  await page.keyboard.type("RETURN $sev");
  await shows(page.getByRole("listbox").getByRole("option", { selected: true }), /^seven/);
  await page.getByRole("textbox", { name: "Parameters" }).fill("{seven: $seven * 10}");
  await answers(page, "RETURN $seven + $next", /\b78\b/);
  await field(page, "Parameters").fill("{name: }");
  await answers(page, "RETURN $name", /are wrong[^]*expected an expression\nIn the field Parameters: \{name: \}$/);
  await picture(page, "parameters");
  await field(page, "Parameters").fill("7");
  await answers(page, "RETURN $name", /The field Parameters needs a map/);
  await page.getByRole("textbox", { name: "Parameters" }).fill("");
  await answers(page, ":params clear", /No parameter is set/);
  await answers(page, "RETURN $seven", /ParameterMissing/);
});

test(":asof reads the past until it is ended, and its results stay in the past", async (t) => {
  const page = await open(t, address);
  const bookmark = await bookmarkOf("CREATE (:Past {n: 41})-[:WAS]->(:Gone)");
  await query("MATCH (p:Past)-->(gone) SET p.n = 42 DETACH DELETE gone");
  await answers(page, ":asof yesterday", /expected a timestamp/);
  await answers(page, `:asof ${bookmark}`, /read the graph as of/);
  await answers(page, "MATCH (p:Past) RETURN p.n * 100 AS before", /before\s+4,?100/);
  await answers(page, "MATCH (p:Past) RETURN p", /1 node, 0 relationships/);
  await shows(frames(page).first().locator(".scopes"), /^neo4j as of /);
  await page.getByRole("button", { name: /^As of/ }).click();
  await expand(frames(page).first());
  await shows(result(page), /2 nodes, 1 relationship/);
  await answers(page, "MATCH (p:Past) RETURN p.n * 100 AS after", /after\s+4,?200/);
});

test("other commands act or give a hint, and one that is refused ends its script", async (t) => {
  const page = await open(t, address);
  await answers(page, ":help", /:params clear\s+forgets them/);
  await picture(page, "help");
  await answers(page, ":play movies", /has no guides/);
  await answers(
    page,
    ":use neo4j\n:auto UNWIND [1]\nAS i CALL (i) { RETURN 2 AS two } IN TRANSACTIONS RETURN two",
    /two\s+2/,
  );
  await answers(page, ":use movies\nCREATE (:Never)", /no database "movies"/);
  await answers(
    page,
    "CREATE DATABASE books;\n:use books\nCREATE (:Never);\nCALL db.info() YIELD name",
    /name\s+"?books/,
  );
  await answers(page, ":use", /in the database neo4j/);
  await answers(page, ":begin\nCREATE (:Never);\n:rollback", /its own transaction/);
  await answers(page, ":<b>what", /:<b>what is no command[^]*:help/);
  assert.deepEqual(await query("MATCH (n:Never) RETURN count(n)"), [[0]]);
  await run(page, ":schema");
  await page.getByRole("region", { name: "Indexes" }).waitFor();
});

test("a graph of 36 nodes shows each caption, and nearly each type in full", async (t) => {
  const page = await open(t, address);
  await page.evaluate(() => {
    const { fillText, setTransform } = CanvasRenderingContext2D.prototype;
    // Each painting begins by setting the transform.
    Object.assign(CanvasRenderingContext2D.prototype, {
      setTransform(...numbers) {
        this.canvas.words = [];
        setTransform.apply(this, numbers);
      },
      fillText(text, ...place) {
        this.canvas.words.push(text);
        fillText.call(this, text, ...place);
      },
    });
  });
  await answers(page, "MATCH (a:Person)-[r]->(b) RETURN a, r, b", /40 rows[^]*36 nodes, 40 relationships/);
  await settled(page);
  await picture(page, "words");
  await until(async () => {
    const words = await canvas(page).evaluate((own) => own.words);
    assert.equal(words.filter((text) => /^Person no\. \d+$/.test(text)).length, 36);
    // Fonts differ between machines, and so does what fits.
    assert.ok(words.filter((text) => TYPES.includes(text)).length >= 36, words.join());
  });
});

test("a result names its database, and runs again and opens nodes there", async (t) => {
  const page = await open(t, address);
  const frameOf = (text) => frames(page).filter({ has: page.getByTitle("Edit").filter({ hasText: text }) });
  await answers(page, "CREATE (n:Where)-[:TO]->(:There) RETURN n", /2 nodes created/);
  await answers(page, "USE books CREATE (n:Book)-[:BY]->(:Author) RETURN n", /2 nodes created/);
  await shows(frameOf("USE books").locator(".scopes"), /^books$/);
  await expand(frameOf("USE books"));
  await shows(frameOf("USE books"), /2 nodes, 1 relationship\. Opened 1/);

  await answers(page, ":use books", /in the database books/);
  await expand(frameOf(":Where"));
  await shows(frameOf(":Where"), /2 nodes, 1 relationship\. Opened 1/);
  await button(frameOf(":Where"), "Run again").click();
  await shows(frameOf(":Where"), /1 node, 0 relationships/);
  await shows(frameOf(":Where").locator(".scopes"), /^neo4j$/);
  assert.deepEqual(await query("USE books MATCH (n:Where) RETURN count(n)"), [[0]]);
  assert.deepEqual(await query("MATCH (n:Where) DETACH DELETE n RETURN count(*)"), [[2]]);
  await expand(frameOf(":Where"));
  await shows(frameOf(":Where"), /This node is not in the database neo4j/);
  await picture(page, "scopes");
});

test("after its database is dropped the page shows none of it, and can create it again", async (t) => {
  const page = await open(t, `${address}/?database=books`);
  await shows(page.locator("aside"), /Author/);
  await query("DROP DATABASE books");
  await shows(page.locator("aside"), /^The database books does not exist/);
  await answers(page, "CREATE (:Astray)", /DatabaseNotFound/);
  await answers(page, "SHOW DATABASES YIELD name", /name\s+neo4j\s+system/);
  await picture(page, "dropped");
  await answers(page, "CREATE DATABASE books; CREATE (:Fresh)", /1 node created/);
  await shows(page.locator("aside"), /^Labels\s+Fresh 1\s+Types/);
});

test("a double click runs once, a search runs beside it, and Cancel admits committed batches", async (t) => {
  const page = await open(t, address);
  await write(
    page,
    "UNWIND [0, 40000] AS ms CALL (ms) { CALL apoc.util.sleep(ms) CREATE (:Batch) } IN TRANSACTIONS OF 1 ROW",
  );
  await button(page, "Run").dblclick();
  await until(async () => assert.deepEqual(await query("MATCH (n:Batch) RETURN count(n)"), [[1]]));
  await field(page, "Find a node").fill("no. 35");
  await page.keyboard.press("Enter");
  await shows(result(page), /1 row/);
  await shows(frames(page).nth(1), /Running…/);
  await button(page, "Cancel").click();
  await shows(frames(page).nth(1), /Cancelled[^]*had committed by then remains/);
  await shows(page.locator("aside"), /Batch 1/);
  await frames(page).nth(1).scrollIntoViewIfNeeded();
  await picture(page, "cancelled");
});

test("a search ignores outer spaces, and finds words in different properties and in lists", async (t) => {
  await query(`CREATE (:Sought {first: 'Grace', last: 'Hopper', tags: ['navy', 'COBOL'], scores: [2.75],
    embedding: vector([1.5], 1, FLOAT32), place: point({x: 1, y: 2})})`);
  const page = await open(t, address);
  await settled(page);
  for (const text of ["Hopper ", "grace hopper", "cobol", "2.75", "Grace Kelly"]) {
    await field(page, "Find a node").fill(text);
    await page.keyboard.press("Enter");
    const answer = text === "Grace Kelly" ? "No node was found" : "1 row";
    await shows(frames(page).first(), new RegExp(`^:find "${text}"[^]*${answer}[^]*All nodes were searched`));
  }
});

test("no view states anything before its first answer", async (t) => {
  const page = await open(t, `${address}/#databases`);
  const release = await reloadHolding(page, /SHOW |labelCounts|kotoba\.status/);
  const main = page.getByRole("main");
  // On a slow machine, the page may already have stopped waiting.
  const unknown = (...titles) => new RegExp(titles.map((title) => `${title}\\s+(Waiting|Not known).*`).join("\\s+"));
  await shows(main, /neo4j\s+(…|not known)\s+read-write/);
  await shows(main, unknown("Index builds", "Moves", "Backups"));
  assert.equal(await page.locator("header .good").count(), 0);
  await picture(page, "waiting");
  await openView(page, "Statements");
  await shows(region(page, "Open transactions"), unknown("Open transactions"));
  await openView(page, "Schema");
  await shows(main, unknown("Labels and types", "Indexes", "Constraints"));
  release();
  await shows(main, /Person[^]*Indexes\s+None/);
});
