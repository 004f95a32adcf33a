// Serves Neo4j Browser from its jar, and uses it in headless Chromium.
const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { once } = require("node:events");
const { readFile, readdirSync } = require("node:fs");
const { createServer } = require("node:http");
const { extname, join } = require("node:path");
const { setTimeout: pause } = require("node:timers/promises");
const { chromium } = require("playwright-core");
const { ADDRESS, run } = require("steps");

const HOST = ADDRESS.split(":")[0];
// run.sh allows the origin with this port.
const PORT = 8080;
const PATIENCE_MS = 30_000;
const CONTENT_TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml" };

let server, browser, page;

async function serve() {
  const jars = join(process.env.PROGRAM_FOLDER, "lib");
  execFileSync("jar", ["--extract", "--file", join(jars, readdirSync(jars)[0]), "browser"]);
  server = createServer((request, response) => {
    const { pathname } = new URL(request.url, `http://${HOST}`);
    const file = join("browser", pathname === "/" ? "index.html" : pathname);
    readFile(file, (error, content) => {
      response.writeHead(error ? 404 : 200, { "content-type": CONTENT_TYPES[extname(file)] ?? "text/plain" });
      response.end(content);
    });
  });
  await once(server.listen(PORT, HOST), "listening");
}

async function openPage() {
  // No other host can be resolved, so the page's analytics and guides reach nothing.
  const onlyThisHost = `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${HOST}`;
  const args = ["--disable-gpu", "--disable-quic", "--no-proxy-server", onlyThisHost];
  browser = await chromium.launch({ executablePath: process.env.KOTOBA_CHROMIUM, args });
  page = await browser.newPage({ viewport: { width: 1400, height: 1000 } });
  page.setDefaultTimeout(PATIENCE_MS);
  await page.goto(`http://${HOST}:${PORT}/`);
}

/** Waits until the text of the element matches all the patterns. A run of white space counts as one space. */
async function shows(element, ...patterns) {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    const text = (await element.innerText()).replace(/\s+/g, " ");
    const missing = patterns.filter((pattern) => !pattern.test(text));
    if (missing.length === 0) return;
    if (Date.now() > deadline) assert.fail(`${missing.join(" and ")} did not appear in: ${text}`);
    await pause(100);
  }
}

/** Runs a statement or a command in the editor, and returns the frame of its result. */
async function enter(command) {
  await page.getByTestId("activeEditor").getByRole("code").click();
  await page.keyboard.insertText(command);
  await page.getByTestId("editor-Run").click();
  const frame = page.getByTestId("frame").first();
  await frame.getByTestId("frameCommand").filter({ hasText: command }).waitFor();
  return frame;
}

const steps = {
  async "the form connects to the server"() {
    await serve();
    await openPage();
    await page.getByTestId("boltaddress").fill(ADDRESS);
    await page.getByTestId("username").fill("neo4j");
    await page.getByTestId("password").fill("any");
    await page.getByTestId("connect").click();
    await shows(page.getByTestId("stream"), /You are connected/);
  },

  async "a write shows its counters"() {
    const frame = await enter("CREATE (:Person {name: 'Ada'})-[:WROTE {year: 1843}]->(:Book {title: 'Notes'})");
    await shows(frame, /Added 2 labels, created 2 nodes, set 3 properties, created 1 relationship/);
  },

  // The statement returns only nodes. Browser then asks for the relationships between them by their ids.
  async "nodes are drawn with their relationships"() {
    const frame = await enter("MATCH (n) RETURN n");
    await shows(frame, /Person \(1\)/, /Book \(1\)/, /WROTE \(1\)/, /Displaying 2 nodes/);
    const captions = await frame.locator("g.node text").allTextContents();
    assert.deepEqual(captions.map((caption) => caption.trim()).sort(), ["Ada", "Notes"]);
    assert.equal(await frame.locator("g.relationship").count(), 1);
  },

  async "a double click expands a node"() {
    const frame = await enter("MATCH (p:Person) RETURN p");
    await frame.locator("g.node").dblclick();
    await frame.locator("g.node", { hasText: "Notes" }).waitFor();
    assert.equal(await frame.locator("g.relationship").count(), 1);
  },

  async "an error shows its code"() {
    await shows(await enter("RETURN missing"), /Neo\.ClientError\.Statement\.SyntaxError/);
  },

  async "the sidebar lists labels, types, property keys and the server"() {
    await page.getByTestId("navigationDBMS").click();
    const sidebar = page.locator("#db-drawer");
    const labels = /Node labels \*\(2\) .*Book .*Person/;
    const types = /Relationship types \*\(1\) .*WROTE/;
    await shows(sidebar, labels, types, /Property keys .*name .*title .*year/, /Version: \d+\.\d+/);
  },

  async ":schema lists indexes and constraints"() {
    await shows(await enter("CREATE INDEX book_title FOR (b:Book) ON (b.title)"), /Added 1 index/);
    await shows(
      await enter("CREATE CONSTRAINT person_name FOR (p:Person) REQUIRE p.name IS UNIQUE"),
      /Added 1 constraint/,
    );
    await shows(await enter("CALL db.awaitIndexes()"), /no changes, no records/);
    const index = /book_title RANGE .*NODE \[ "Book" \] \[ "title" \] ONLINE/;
    const constraint = /person_name UNIQUENESS NODE \[ "Person" \] \[ "name" \]/;
    await shows(await enter(":schema"), index, constraint);
  },

  async "the schema is drawn"() {
    await shows(await enter("CALL db.schema.visualization()"), /Person \(1\)/, /Book \(1\)/, /WROTE \(1\)/);
  },

  async "a parameter is set and used"() {
    await shows(await enter(":param born => 1800 + 15"), /"born": 1815/);
    await shows(await enter("RETURN $born + 36 AS died"), /died 1 1851/);
  },

  async "the line under a plan names the version, the planner and the runtime"() {
    const frame = await enter("PROFILE MATCH (p:Person)-->(b) RETURN b.title");
    await frame.getByTestId("planSvg").waitFor();
    await shows(frame, /Cypher version: [^,]*\d[^,]*, planner: \w+, runtime: \w+\./);
  },

  // The statement that lists the running statements is itself one of them.
  async ":queries lists the running statements"() {
    await shows(await enter(":queries"), /neo4j SHOW TRANSACTIONS .*"app": "neo4j-browser/, /Found \d+ quer(y|ies)/);
  },

  async ":sysinfo lists the databases"() {
    await shows(await enter(":sysinfo"), /neo4j \S+ primary online/, /system \S+ primary online/);
  },

  async ":use changes the database"() {
    await shows(await enter(":dbs"), /:use neo4j/, /:use system/);
    await shows(await enter(":use system"), /using the database system/);
  },
};

run(steps, async () => {
  await browser?.close();
  server?.close();
});
