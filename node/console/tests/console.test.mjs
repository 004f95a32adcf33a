// The console on `kotoba dev`. The tests share one graph, and run in their order.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { button, canvas, dev, open, picture, query, result, run, settled, shows, until } from "./rig.mjs";

const address = await dev();
const selection = (page) => page.getByRole("region", { name: "Selection" });

async function saved(page, name) {
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
  return readFileSync(await download.path());
}

async function middle(page) {
  const { x, y, width, height } = await canvas(page).boundingBox();
  return [x + width / 2, y + height / 2];
}

test("the first visit leads to a graph and a query, and loads nothing from elsewhere", async (t) => {
  const page = await open(t, address);
  await shows(result(page), /This graph is empty/);
  await run(page, ":play movies");
  await shows(page.locator(".stream"), /:play movies[^]*This graph is empty[^]*This graph is empty/);
  assert.deepEqual(await query("MATCH (n) RETURN count(n)"), [[0]]);
  const other = await open(t, address);
  await shows(result(other), /This graph is empty/);
  await shows(other.locator("aside"), /Labels/);
  await button(page, "Create a sample graph").click();
  await shows(page.locator(".stream"), /17 nodes, 21 relationships[^]*This graph was empty/);
  // The other page still has its offer, which must not create the sample again.
  await button(other, "Create a sample graph").click();
  await shows(result(other), /17 nodes, 21 relationships/);
  await other.close();
  assert.deepEqual(await query("MATCH (n) RETURN count(n)"), [[17]]);
  for (const [example, answer] of [
    ["Who sails whose boat?", /4 rows/],
    ["Who has built the most?", /Teo Marrick\s+2/],
    ["What links Mira to Bea?", /8 nodes, 7 relationships/],
    ["Who was born after $year?", /3 rows[^]*Ilya Fenwright\s+1983/],
  ]) {
    await button(page, example).click();
    await shows(result(page), answer);
  }
  await run(page, "MATCH (p:Person)-[r]->(other)\nWHERE p.born > 1900\nRETURN p, r, other");
  await shows(result(page), /21 rows/);
  await settled(page);
  await picture(page, "graph");
  assert.equal((await saved(page, "Save PNG")).subarray(1, 4).toString(), "PNG");
  const loaded = await page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));
  assert.deepEqual(
    loaded.filter((url) => !url.startsWith(address)),
    [],
  );

  await page.locator("aside").getByRole("button", { name: "Person" }).first().click();
  await shows(result(page), /8 nodes, 4 relationships/);

  await page.getByRole("textbox", { name: "Parameters" }).fill("{born: 1961}");
  await run(
    page,
    "MATCH (p {born: $born}) RETURN p.name AS name, 9007199254740993 AS big, 1.0 AS one, date('1833-06-05') AS day",
  );
  await shows(result(page).getByRole("table"), /Mira Tolvane\s+9007199254740993\s+1\.0\s+1833-06-05/);
  await picture(page, "table");
  await button(page, "JSON").click();
  await button(page, "Copy").click();
  await shows(result(page), /Copied as JSON[^]*"big": 9007199254740993/);
});

test("a double click opens neighbours, those of a hub in portions", async (t) => {
  await query(
    "CREATE (h:Hub {name: 'hub'}) WITH h UNWIND range(1, 250) AS i CREATE (h)-[:HAS]->(:Leaf {name: 'leaf ' + i})",
  );
  const page = await open(t, address);
  await run(page, "MATCH (h:Hub) RETURN h");
  await shows(result(page), /1 node, 0 relationships/);
  await settled(page);
  await page.mouse.dblclick(...(await middle(page)));
  await shows(result(page), /101 nodes, 100 relationships.*There are more/);
  await settled(page);
  await picture(page, "hub");
  await page.keyboard.press("Enter");
  await shows(result(page), /201 nodes, 200 relationships.*There are more/);
  await button(page, "Open neighbours").click();
  await shows(result(page), /251 nodes, 250 relationships.*all of them/);
  await query("MATCH (n:Hub|Leaf) DETACH DELETE n");
});

test("the rarest label styles a node, the legend has all labels and types, and a node can be hidden", async (t) => {
  await query(
    "CREATE (:Entity:Pilot {callSign: 'Kite'})-[:LANDS_AT {runway: 27}]->(:Entity:Place)-[:NEAR]->(:Entity:Place)",
  );
  const page = await open(t, address);
  await page.getByRole("group", { name: "Property keys" }).getByRole("button", { name: "runway" }).click();
  await shows(result(page).getByRole("table"), /relationship\s+27/);

  await run(page, "MATCH (n:Entity) RETURN n");
  const legend = result(page).getByRole("group", { name: "Legend" });
  await shows(result(page), /3 nodes, 2 relationships/);
  for (const entry of [/Entity\s+3/, /Pilot\s+1/, /Place\s+2/, /LANDS_AT\s+1/, /NEAR\s+1/]) await shows(legend, entry);
  for (const [label, colour] of Object.entries({ Entity: "#ff0000", Pilot: "#00ff00", Place: "#0000ff" })) {
    await legend.getByRole("button", { name: label }).click();
    await page.getByLabel("Colour", { exact: true }).fill(colour);
  }
  const drawnColours = () =>
    canvas(page).evaluate((own) => {
      const pixels = new Uint32Array(own.getContext("2d").getImageData(0, 0, own.width, own.height).data.buffer);
      const colours = { red: 0xff0000ff, green: 0xff00ff00, blue: 0xffff0000 };
      return Object.keys(colours).filter((name) => pixels.includes(colours[name]));
    });
  await until(async () => assert.deepEqual(await drawnColours(), ["green", "blue"]));

  const { width } = await canvas(page).boundingBox();
  await button(page, "Full size").click();
  await until(async () => assert.ok((await canvas(page).boundingBox()).width > width + 100));
  await picture(page, "full");
  await button(page, "Normal size").click();
  await until(async () => assert.equal((await canvas(page).boundingBox()).width, width));

  await run(page, "MATCH (n:Pilot) RETURN n");
  await shows(result(page), /1 node, 0 relationships/);
  await settled(page);
  await page.mouse.dblclick(...(await middle(page)));
  await shows(result(page), /2 nodes, 1 relationship/);
  await shows(selection(page), /Kite/);
  const [drawing, panel] = [await canvas(page).boundingBox(), await selection(page).boundingBox()];
  assert.ok(panel.x >= drawing.x + drawing.width, "the selection covers the graph");
  await selection(page).getByRole("button", { name: "Hide" }).click();
  await shows(result(page), /1 node, 0 relationships/);
  await until(async () => assert.deepEqual(await drawnColours(), ["blue"]));
  for (const key of ["ArrowRight", "Enter"]) await page.keyboard.press(key);
  await shows(result(page), /3 nodes, 2 relationships/);
  await page.keyboard.press("Delete");
  await shows(result(page), /2 nodes, 0 relationships/);
  assert.deepEqual(await query("MATCH (n:Entity) DETACH DELETE n RETURN count(*)"), [[3]]);
});

test("the editor completes names, and shows an error at its place", async (t) => {
  const page = await open(t, address);
  const editor = page.getByRole("textbox", { name: "Cypher" });
  await shows(page.locator("aside"), /Person/);
  await editor.fill("");
  for (const [typed, offered] of [
    ["MATCH (p:Per", "Person"],
    [")-[:SAI", "SAILS"],
    ["]->() RETURN p.bo", "born"],
    [", toUp", "toUpper"],
    [", colle", "collect"],
  ]) {
    await page.keyboard.type(typed);
    // While the list is being computed again it is disabled, and Tab would leave the editor.
    const list = page.locator(".cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)");
    const selected = list.getByRole("option", { selected: true });
    // The page reads functions and properties after the labels, so they may arrive after the typing.
    await until(async () => {
      if ((await selected.count()) === 0) await page.keyboard.press("Control+Space");
      assert.match(await selected.innerText({ timeout: 1_000 }), new RegExp(`^${offered}`));
    });
    await page.keyboard.press("Tab");
  }
  assert.equal(await editor.innerText(), "MATCH (p:Person)-[:SAILS]->() RETURN p.born, toUpper, collect");
  assert.deepEqual(await page.locator(".token-keyword").allInnerTexts(), ["MATCH", "RETURN"]);

  await editor.fill("");
  await page.keyboard.type("USE neo4j LOAD CSV WITH HEADERS FROM $url AS row FIELDT");
  await shows(page.getByRole("listbox").getByRole("option", { selected: true }), /^FIELDTERMINATOR/);
  await page.keyboard.press("Tab");
  await page.keyboard.type(" $end insert (user) FINISH");
  const keywords = "USE LOAD CSV WITH HEADERS FROM AS FIELDTERMINATOR insert FINISH".split(" ");
  await until(async () => assert.deepEqual(await page.locator(".token-keyword").allInnerTexts(), keywords));

  await run(page, "RETURN ';' AS a; // one;\nMATCH (p {name: '👩‍💻'})\nRETURN '👩', missing, p");
  await shows(result(page).getByRole("alert"), /SyntaxError[^]*missing[^]*\(line 3\)[^]*before it: 1 statement/);
  assert.equal(await page.locator(".cm-lintRange-error").innerText(), "missing");
  await picture(page, "error");
});

test("a cancelled statement ends at the member and writes nothing", async (t) => {
  const page = await open(t, address);
  const held = async () =>
    Number(
      (await (await fetch(`${address}/metrics`)).text()).match(/^kotoba_admission_used.*long_queries.* ([\d.]+)$/m)[1],
    );
  await run(
    page,
    "CREATE (:Never) WITH 1 AS one UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN count(*)",
  );
  await until(async () => assert.ok((await held()) > 0));
  const began = Date.now();
  await button(page, "Cancel").click();
  await shows(result(page).getByRole("alert"), /Cancelled/);
  await until(async () => assert.equal(await held(), 0));
  assert.ok(Date.now() - began < 15_000, "it ran into its timeout");
  await run(page, "MATCH (n:Never) RETURN count(n) AS never");
  await shows(result(page).getByRole("table"), /never\s+0/);
});

test("a profile is drawn with its rows, reads and messages; the schema with its indexes", async (t) => {
  const page = await open(t, address);
  await run(page, "CREATE INDEX by_name FOR (p:Person) ON (p.name)");
  await shows(result(page), /1 index added/);
  await run(
    page,
    "PROFILE MATCH (p:Person)-[:SAILS]->(m) CALL (m) { MATCH (m)<-[:BUILT]-(d) RETURN d } RETURN p.name, d.name",
  );
  await shows(result(page), /NodeByLabelScan[^]*8 rows · [\d,]+ reads? · \d+ messages?[^]*ProduceResults/);
  await shows(result(page), /NodeByLabelScan[^]*about 8 rows expected/);
  await picture(page, "plan");
  await page.getByRole("link", { name: "Schema" }).click();
  await shows(page.getByRole("region", { name: "Indexes" }), /by_name\s+range\s+Person\(name\)\s+online/);
  await shows(page.getByRole("group", { name: "Legend" }), /Boat\s+5[^]*Person\s+8/);
  await settled(page);
  await picture(page, "schema");
});

test("history, saved queries and styles outlive the page; all works by keyboard, dark and narrow", async (t) => {
  const page = await open(t, address, { colorScheme: "dark", viewport: { width: 390, height: 800 } });
  const text = "MATCH (p:Person {born: 1961}) RETURN p";
  await run(page, text);
  await shows(result(page), /1 node,/);
  for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await page.locator("input[aria-label=Name]:focus").waitFor();
  await page.keyboard.type("Ada\n");
  await until(
    async () => (await page.keyboard.press("Tab"), assert.equal(await page.locator("canvas:focus").count(), 1)),
  );
  await page.keyboard.press("ArrowRight");
  await shows(selection(page), /Mira Tolvane/);
  await page.keyboard.press("Enter");
  await shows(result(page), /3 nodes, 2 relationships/);
  await page.keyboard.press("0");
  await result(page).getByRole("group", { name: "Legend" }).getByRole("button", { name: "Person" }).press("Enter");
  await page.getByLabel("Colour", { exact: true }).fill("#ff0000");
  await page.getByLabel("Caption").selectOption("born");
  await settled(page);
  await picture(page, "narrow");
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);

  // Releases up to 0.5 have saved their queries under this key.
  await page.evaluate(() => localStorage.setItem("kotoba.saved", '[{"name": "Older", "text": "RETURN 1"}]'));
  await page.reload();
  await shows(page.getByRole("list", { name: "Saved" }), /Ada[^]*Older/);
  await settled(page);
  const colours = await canvas(page).evaluate((canvas) => {
    const pixels = new Uint32Array(canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data.buffer);
    return { corner: pixels[0], hasRed: pixels.includes(0xff0000ff) };
  });
  assert.deepEqual(colours, { corner: 0xff221b17, hasRed: true });
  await page.keyboard.press("Control+ArrowUp");
  assert.equal(await page.getByRole("textbox", { name: "Cypher" }).innerText(), text);
});

test("properties give nodes their colours and sizes", async (t) => {
  await query(
    "UNWIND [[7, 0.5], [7, 0.5], [9, 4.5]] AS row CREATE (:Scored {community: row[0], score: row[1]}) " +
      "WITH count(*) AS created CREATE (:Scored)",
  );
  t.after(() => query("MATCH (n:Scored) DELETE n"));
  const page = await open(t, address);
  await run(page, "MATCH (n:Scored) RETURN n");
  await shows(result(page), /4 nodes/);
  await settled(page);
  // Returns the pixels of each colour, in units of the grey disc of the node without properties.
  const areas = (colours) =>
    canvas(page).evaluate((canvas, colours) => {
      const image = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
      const pixels = new Uint32Array(image.data.buffer);
      const count = (colour) => pixels.filter((pixel) => pixel === colour).length;
      return colours.map((colour) => Math.round(count(colour) / count(0xffa3948b)));
    }, colours);
  const [blue, orange, yellow, purple] = [0xffd9743b, 0xff3a91e8, 0xff4cc9f2, 0xff5c24b0];
  await result(page).getByRole("group", { name: "Legend" }).getByRole("button", { name: "Scored" }).click();
  await page.getByLabel("Colour by").selectOption("community");
  await until(async () => assert.deepEqual(await areas([blue, orange]), [2, 1]));
  await page.getByLabel("Colour by").selectOption("score");
  await until(async () => assert.deepEqual(await areas([blue, yellow, purple]), [0, 2, 1]));
  await page.getByLabel("Size by").selectOption("score");
  await until(async () => assert.deepEqual(await areas([yellow, purple]), [0, 3]));
  await picture(page, "scores");
});

test("markup, controls and formulas stay text on the page and in files", async (t) => {
  const label = "<img src=x onerror=alert(1)>`) DETACH DELETE n //\\u0060\u202e";
  const properties = {
    name: "<script>alert(2)</script>\u202egnp.exe\u001b[2J",
    formula: '=HYPERLINK("x")',
    __isNode__: true,
  };
  await query("CREATE (n) SET n:$($label), n += $properties", { label, properties });
  const page = await open(t, address);
  await page.locator("aside").getByRole("button", { name: "<img src=x" }).click();
  await shows(result(page), /1 row,[^]*1 node,/);
  await settled(page);
  await page.mouse.click(...(await middle(page)));
  await shows(selection(page), /<script>alert\(2\)<\/script>\\u202egnp.exe\\u001b\[2J/);
  await picture(page, "hostile");
  const isInert = async () => {
    assert.equal(await page.locator("main img:not(.cm-widgetBuffer), main script").count(), 0);
    assert.doesNotMatch(await page.locator("body").innerText(), /[\u202e\u001b]/);
  };
  await isInert();

  await run(
    page,
    "MATCH (n {__isNode__: true}) RETURN n.formula AS `=f`, n.name AS name, -1 AS number, properties(n) AS all",
  );
  await shows(result(page).getByRole("table"), /__isNode__: true/);
  await isInert();
  const csv = (await saved(page, "Save CSV")).toString();
  assert.ok(
    csv.startsWith(
      `\ufeff'=f,name,number,all\r\n"'=HYPERLINK(""x"")",<script>alert(2)</script>\\u202egnp.exe\\u001b[2J,-1,`,
    ),
    csv,
  );
  const json = (await saved(page, "Save JSON")).toString();
  assert.deepEqual([JSON.parse(json)[0].all, /[\u202e\u001b]/.test(json)], [properties, false]);
  await run(page, "MATCH (n {__isNode__: true}) CALL apoc.util.validate(true, n.name, []) RETURN n");
  await shows(result(page).getByRole("alert"), /<script>alert\(2\)/);
  await isInert();
});

/** Returns the times between the frames of a trace, longest first. The clock `ts` is real time, and `tts` is the thread's processor time. */
function pausesOf(trace, clock) {
  const frames = trace.traceEvents.filter(({ name }) => name === "FireAnimationFrame");
  const times = frames.map((frame) => frame[clock] / 1000).sort((a, b) => a - b);
  const pauses = times.slice(1).map((time, index) => Math.round(time - times[index]));
  return pauses.sort((a, b) => b - a);
}

/**
 * Draws the large graph in a new tab and drags a node. Returns the most processor time that the page used between two frames.
 * Real time would also count the members, the layout worker and whatever else competes for the machine.
 */
async function longestPause(t) {
  const page = await open(t, address);
  await run(page, "RETURN 1");
  await shows(result(page), /1 row/);
  const browser = page.context().browser();
  await browser.startTracing(page, { categories: ["devtools.timeline"] });
  await page.evaluate(() => {
    const frame = () => requestAnimationFrame(frame);
    return new Promise((resolve) => requestAnimationFrame(() => resolve(frame())));
  });
  await run(page, "MATCH (a:Many)-[r]->(b) RETURN a, r, b");
  await shows(result(page), /5,000 nodes, 7,498 relationships/);
  await canvas(page).press("ArrowRight");
  const [x, y] = await middle(page);
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.mouse.move(x - 330, y + 40, { steps: 60 });
  await page.mouse.up();
  const dragged = await selection(page).innerText();
  await settled(page);
  const trace = JSON.parse(await browser.stopTracing());
  const pauses = pausesOf(trace, "tts");
  assert.ok(pauses.length >= 60, `the trace has only ${pauses.length} frames`);
  t.diagnostic(`longest pauses in processor time: ${pauses.slice(0, 3).join(", ")} ms`);
  t.diagnostic(`longest pauses in real time: ${pausesOf(trace, "ts").slice(0, 3).join(", ")} ms`);
  await page.keyboard.press("Escape");
  await page.mouse.click(x - 330, y + 40);
  assert.equal(await selection(page).innerText(), dragged);
  await button(page, "Fit").click();
  await picture(page, "many");
  await page.close();
  return pauses[0];
}

test("5,000 nodes are drawn and dragged without a pause above 200 ms", async (t) => {
  await query(`UNWIND range(0, 4999) AS i CREATE (n:Many {i: i}) WITH collect(n) AS all
    UNWIND range(1, 4999) AS i WITH all[i] AS a, all[i / 4] AS parent, all[i - 1] AS sibling, i
    CREATE (a)-[:IN]->(parent) FOREACH (_ IN CASE i % 2 WHEN 0 THEN [1] ELSE [] END | CREATE (a)-[:NEXT]->(sibling))`);
  // A machine that is held up adds a pause to one try; the page's own pauses are in all.
  let longest = Infinity;
  for (let tries = 0; tries < 3 && longest > 200; tries++) longest = await longestPause(t);
  assert.ok(longest <= 200, `a pause of ${longest} ms`);
});

test("a result too large to draw offers the table, and an endless one is cut off", async (t) => {
  await query("UNWIND range(1, 5001) AS i CREATE (:Many)");
  const page = await open(t, address);
  await run(page, "MATCH (n:Many) RETURN n");
  await shows(result(page), /too large to draw/);
  await button(page, "Show the table").click();
  await shows(result(page), /10,001 rows[^]*\(:Many[^]*1 to 200/);
  await run(page, "UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN b");
  await shows(result(page), /the first 50,000 rows; there are more[^]*its changes may not have been committed/);
});
