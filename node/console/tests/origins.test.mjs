// Other people's programs in a page: Neo4j's JavaScript driver, neovis.js, and fetch.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, test } from "node:test";
import { dev, host, open, query } from "./rig.mjs";

async function site() {
  const server = createServer((_, answer) =>
    answer.setHeader("content-type", "text/html").end('<div id="picture"></div>'),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

const [allowed, other] = [await site(), await site()];
await dev("--allowed-origins", allowed);
await query("CREATE (:Person {name: 'Ada'})-[:KNOWS]->(:Person {name: 'Bob'})");

/** What each way to the database gives. */
async function attempts(t, origin) {
  const page = await open(t, origin);
  await page.addScriptTag({ path: "node_modules/neo4j-driver-lite/lib/browser/neo4j-lite-web.min.js" });
  await page.addScriptTag({ path: "node_modules/neovis.js/dist/neovis.js" });
  return page.evaluate(async (host) => {
    const statement = "CREATE (:Visit) WITH 1 AS one MATCH (p:Person) RETURN count(p) AS people";
    const byDriver = async (url) => {
      const { records } = await neo4j
        .driver(url)
        .session()
        .run(statement, { ballast: "x".repeat(1 << 20) });
      return records[0].get("people").toNumber();
    };
    const byNeovis = new Promise((resolve, reject) => {
      const login = { serverUrl: `bolt://${host}:7687`, serverUser: "neo4j", serverPassword: "any" };
      const picture = new NeoVis.default({
        containerId: "picture",
        neo4j: login,
        initialCypher: "MATCH (a)-[r]->(b) RETURN a, r, b",
      });
      picture.registerOnEvent("completed", () => resolve(picture.nodes.length));
      picture.registerOnEvent("error", reject);
      picture.render();
    });
    const byFetch = async (type, mode) => {
      const request = { method: "POST", mode, headers: { "content-type": type }, body: JSON.stringify({ statement }) };
      return (await (await fetch(`http://${host}:7680/db/neo4j/query/v2`, request)).json()).data.values[0][0];
    };
    const ways = [`bolt://${host}:7687`, `neo4j://${host}:7687`, `neo4j://${host}:7680`].map(byDriver);
    ways.push(byNeovis, byFetch("application/json", "cors"), byFetch("text/plain", "no-cors"));
    return (await Promise.allSettled(ways)).map(({ value }) => value ?? "refused");
  }, host);
}

test("a page of another origin reaches nothing", async (t) => {
  assert.deepEqual(await attempts(t, other), Array(6).fill("refused"));
  assert.deepEqual(await query("MATCH (v:Visit) RETURN count(v)"), [[0]]);
});

test("a page of an allowed origin connects, on the Bolt port and on the HTTP port", async (t) => {
  assert.deepEqual(await attempts(t, allowed), [2, 2, 2, 2, 2, "refused"]);
  assert.deepEqual(await query("MATCH (v:Visit) RETURN count(v)"), [[4]]);
});
