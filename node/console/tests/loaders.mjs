// Gives each file to the page's code, which runs in Node.js here, and to `kotoba load`. Both must have the right result.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import neo4j from "neo4j-driver-lite";
import { folder, host, kotoba } from "./rig.mjs";
import { importSource } from "./sources.mjs";
import { GRAPHS, TABLES } from "./tables.mjs";

const { surveyOf, mappingOf, planOf, batchesOf, checkKeys, statementOf, literal } = importSource(
  "load/survey.ts",
  "load/mapping.ts",
  "load/batches.ts",
  "values.ts",
);
const driver = neo4j.driver(`bolt://${host}:7687`, undefined, { useBigInt: true });

/** Loads a file as the form does, with the answers in `choices` and the fields in `form`. */
async function loadByConsole(text, { encoding = "UTF-8", types = {} }, { key, ...form }) {
  const mapping = { ...mappingOf(await surveyOf(new File([text], "table.csv"), encoding)), ...form };
  mapping.key = key === undefined ? 0 : mapping.columns.findIndex(({ property }) => property === key);
  for (const [name, type] of Object.entries(types)) {
    assert.match(planOf(mapping).problem, /needs a type/, "the form has not asked");
    mapping.columns.find(({ property }) => property === name).type = type;
  }
  const { plan, problem } = planOf(mapping);
  if (problem) throw new Error(problem);
  await checkKeys(plan);
  for await (const { rows } of batchesOf(plan, 1)) await driver.executeQuery(statementOf(plan), { rows });
}

/** Writes a file, and returns the argument of `kotoba load` that gives its rows a label or a type. */
function argumentFor(name, text) {
  const path = join(folder, `${name}.csv`);
  writeFileSync(path, text);
  return `${path}=${name}`;
}

async function assertStored(statement, expected) {
  const { records } = await driver.executeQuery(statement);
  assert.deepEqual(records.map((record) => literal(record.get(0))).sort(), expected.toSorted());
}

export function compareLoaders() {
  after(() => driver.close());

  for (const [index, { name, text, key, choices = {}, options = [], nodes = [], refusal }] of TABLES.entries()) {
    const check = (label) => assertStored(`MATCH (n:${label}) RETURN properties(n)`, nodes);
    test(`${name}, in the console`, async () => {
      const label = `Console${index}`;
      const loading = loadByConsole(text, choices, { name: label, key });
      await (refusal ? assert.rejects(loading, refusal) : loading);
      await check(label);
    });
    test(`${name}, in kotoba load`, async () => {
      const label = `Command${index}`;
      const load = () => kotoba("load", "--nodes", argumentFor(label, text), "--id-column", key ?? "1", ...options);
      if (refusal) return assert.throws(load, ({ stderr }) => stderr.includes(`${label}.csv`));
      load();
      await check(label);
    });
  }

  for (const [index, { name, nodes, text, options = [], relationships }] of GRAPHS.entries()) {
    const check = (type) =>
      assertStored(`MATCH (a)-[r:${type}]->(b) RETURN [a.id, b.id, properties(r)]`, relationships);
    test(`${name}, in the console`, async () => {
      const end = { label: `ConsoleEnd${index}`, property: "id" };
      const ends = { from: { ...end, column: 0 }, to: { ...end, column: 1 } };
      await loadByConsole(nodes, {}, { name: end.label });
      await loadByConsole(text, {}, { kind: "relationships", name: `CONSOLE${index}`, ...ends });
      await check(`CONSOLE${index}`);
    });
    test(`${name}, in kotoba load`, async () => {
      const files = [
        "--nodes",
        argumentFor(`CommandEnd${index}`, nodes),
        "--relationships",
        argumentFor(`COMMAND${index}`, text),
      ];
      kotoba("load", ...files, ...options);
      await check(`COMMAND${index}`);
    });
  }
}
