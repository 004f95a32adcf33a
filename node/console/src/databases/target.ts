// Finds the database that a statement chooses for itself. The member's answer does not name it.

import { tokensOf } from "../editor/script";

/** These patterns read the tokens of a statement, each followed by one space. */
const OPTIONS = /^(?:(?:CYPHER|EXPLAIN|PROFILE|\d+|\.|\w+ = \w+) )*/i;
const USE = /^USE (?:GRAPH (?!\.))?((?:`[^`]*`|\w+) (?:\. (?:`[^`]*`|\w+) )*)/i;
const ADMINISTRATION = [
  /^SHOW ((ALL|CURRENT|DEFAULT|HOME|POPULATED) )?(DATABASE|USER|ROLE|PRIVILEGE)S? (?!DEFINED )/i,
  /^(CREATE( OR REPLACE)?|ALTER( CURRENT)?|DROP|RENAME) (DATABASE|USER|ROLE) (?!=)/i,
  /^(GRANT|DENY|REVOKE) /i,
];

/** Returns the name under which the cluster lists a database. */
export function canonicalName(name: string): string {
  const lower = name.toLowerCase();
  return lower === "kotoba" ? "neo4j" : lower;
}

/** Returns the database of a leading `USE`, or `system` for a command about databases, users or roles. */
export function targetOf(statement: string): string | undefined {
  const tokens = tokensOf(statement).map(({ text }) => `${text} `);
  const clauses = tokens.join("").replace(OPTIONS, "");
  const used = clauses.match(USE)?.[1];
  if (used !== undefined) return canonicalName(used.replace(/[` ]/g, ""));
  return ADMINISTRATION.some((pattern) => pattern.test(clauses)) ? "system" : undefined;
}
