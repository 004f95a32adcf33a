// Finds nodes by a text in their properties. The cost is bounded: it reads indexes, and a limited number of nodes.

import type { Node } from "neo4j-driver-lite";
import { records, type Scope } from "../database";
import type { Rule } from "../schema/view";
import { grouped, quoted } from "../text";
import type { Outcome } from "./frames";
import { Refusal } from "./parameters";

const MAX_FOUND = 50;
const MAX_SCANNED = 50_000;
const MAX_INDEXES = 20;
const FIND_WITHIN_MS = 10_000;
/** The comparison that each type of index serves. */
const OPERATORS = new Map([
  ["TEXT", "CONTAINS"],
  ["RANGE", "STARTS WITH"],
]);
const SCANNED = `MATCH (n) WITH n LIMIT ${MAX_SCANNED}`;
/**
 * Finds the nodes that have each word in some property, or in some element of a list.
 * Lists of floats are skipped if no word has a digit, because embeddings would take most of the time.
 */
const SCAN = `${SCANNED}
  WITH n, [key IN keys(n) WHERE $hasDigit OR NOT n[key] IS :: LIST<FLOAT> | [] + n[key]] AS lists
  WHERE all(word IN $words WHERE any(list IN lists WHERE any(value IN list WHERE
    toLower(coalesce(toStringOrNull(value), apoc.convert.toJson(value))) CONTAINS toLower(word))))
  RETURN n LIMIT ${MAX_FOUND}`;

/** The argument is the text itself, or a string in double quotes. */
export async function findNodes(argument: string, scope: Scope, cancel: AbortSignal): Promise<Outcome> {
  const text = unquoted(argument).trim();
  if (text === "") throw new Refusal(":find needs a text, as in :find Ada.");
  const began = performance.now();
  const parameters = { text, words: text.split(/\s+/), hasDigit: /\d/.test(text) };
  const read = <T>(statement: string) =>
    records<T>(statement, parameters, { ...scope, cancel, timeoutMs: FIND_WITHIN_MS });
  const indexes = await records<Rule>("SHOW INDEXES", {}, { database: scope.database, cancel });
  const found = new Map<string, Node>();
  for (const statement of [...indexSearches(indexes), SCAN]) {
    for (const { n } of await read<{ n: Node }>(statement)) found.set(n.elementId, n);
    if (found.size >= MAX_FOUND) break;
  }
  let remark = `These are the first ${MAX_FOUND} nodes that were found.`;
  if (found.size < MAX_FOUND) {
    const [{ scanned }] = await read<{ scanned: bigint }>(`${SCANNED} RETURN count(n) AS scanned`);
    remark =
      scanned < MAX_SCANNED
        ? "All nodes were searched."
        : `Only the indexes and ${grouped(MAX_SCANNED)} nodes were searched. A text index makes a property searchable in all nodes.`;
  }
  if (found.size === 0) return { kind: "note", message: `No node was found. ${remark}` };
  const rows = [...found.values()].slice(0, MAX_FOUND).map((node) => [node]);
  return {
    kind: "done",
    result: { columns: ["node"], rows },
    scope,
    milliseconds: performance.now() - began,
    notifications: [],
    remark,
  };
}

function unquoted(argument: string): string {
  try {
    return argument.startsWith('"') ? JSON.parse(argument) : argument;
  } catch {
    throw new Refusal("The text of :find begins with a quotation mark, but is not one valid string.");
  }
}

function indexSearches(indexes: Rule[]): string[] {
  const usable = indexes.filter(
    ({ state, entityType, type, properties }) =>
      state === "ONLINE" && entityType === "NODE" && OPERATORS.has(type) && properties.length === 1,
  );
  return usable
    .slice(0, MAX_INDEXES)
    .map(
      ({ type, labelsOrTypes: [label], properties: [key] }) =>
        `MATCH (n:${quoted(label)}) WHERE n.${quoted(key)} ${OPERATORS.get(type)} $text RETURN n LIMIT ${MAX_FOUND}`,
    );
}
