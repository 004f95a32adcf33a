// The database that a statement chooses for itself.

import assert from "node:assert/strict";
import { test } from "node:test";
import { importSource } from "./sources.mjs";

const { targetOf } = importSource("databases/target.ts");

test("a leading USE names the database", () => {
  for (const [statement, database] of [
    ["USE Shop MATCH (n) RETURN n", "shop"],
    ["/* USE other */ use\n`my-shop.eu` RETURN 1", "my-shop.eu"],
    ["CYPHER 25 runtime=slotted PROFILE USE GRAPH shop.eu RETURN 1", "shop.eu"],
    ["USE graph.eu RETURN 1", "graph.eu"],
    ["USE kotoba RETURN 1", "neo4j"],
  ])
    assert.equal(targetOf(statement), database, statement);
});

test("commands about databases, users and roles go to the database system", () => {
  for (const statement of [
    "show databases",
    "SHOW HOME DATABASE YIELD name",
    "CREATE OR REPLACE DATABASE shop",
    "ALTER CURRENT USER SET PASSWORD FROM $old TO $new",
    "GRANT ROLE reader TO bob",
  ])
    assert.equal(targetOf(statement), "system", statement);
});

test("other statements choose no database", () => {
  for (const statement of [
    "RETURN 'USE shop' AS use",
    "CREATE user = (:User)-[:HAS]->(:Role)",
    "CREATE (database:Database)",
    "SHOW USER DEFINED FUNCTIONS",
    "SHOW INDEXES",
  ])
    assert.equal(targetOf(statement), undefined, statement);
});
