// The parameters that are sent with each statement. The member computes their values, and the page keeps them as the
// driver gave them, so that each keeps its type. They last as long as the page.

import { signal } from "@preact/signals";
import { Node, Path, Relationship } from "neo4j-driver-lite";
import { run } from "../database";
import { tokensOf } from "../editor/script";
import { quoted } from "../text";

/** A name, which may be quoted, before `=>` or the colon of older versions of Neo4j Browser. */
const ASSIGNMENT = /^\$?(?:([\p{L}\d_]+)|`((?:[^`]|``)+)`|"([^"]+)"|'([^']+)')\s*(?:=>|:)\s*(\S[^]*)$/u;
const USAGE = "Write :param NAME => VALUE, or :param {NAME: VALUE}.";

/** What the console refuses by itself, in words for the user. */
export class Refusal extends Error {}

/** Those of `:param`. */
export const parameters = signal<ReadonlyMap<string, unknown>>(new Map());
/** The field under the editor: a map in Cypher, whose entries win over those of `:param`. */
export const parameterField = signal("");

export async function assign(assignment: string, cancel: AbortSignal) {
  const parts = assignment.match(ASSIGNMENT);
  if (!parts && !assignment.startsWith("{")) throw new Refusal(USAGE);
  const value = await compute(parts?.[5] ?? assignment, cancel);
  if (!parts && Object.getPrototypeOf(value ?? 0) !== Object.prototype) throw new Refusal(USAGE);
  const name = parts && (parts[1] ?? parts[2]?.replaceAll("``", "`") ?? parts[3] ?? parts[4]);
  const entries: [string, unknown][] = name === null ? Object.entries(value as object) : [[name, value]];
  parameters.value = new Map([...parameters.value, ...entries]);
}

export async function computeField(cancel: AbortSignal): Promise<object> {
  const map = parameterField.value.trim();
  return map === "" ? {} : ((await compute(`properties(${map})`, cancel)) ?? {});
}

async function compute(expression: string, cancel: AbortSignal): Promise<unknown> {
  const statement = `RETURN ${withCypherKeys(expression)}`;
  const { columns, rows } = await run(statement, Object.fromEntries(parameters.value), { cancel, maxRows: 2 });
  if (columns.length !== 1 || rows.length !== 1) throw new Refusal(USAGE);
  if (hasEntity(rows[0][0])) throw new Refusal("A node, a relationship or a path cannot be a parameter.");
  return rows[0][0];
}

/** Neo4j Browser also takes JSON, whose keys are strings. In Cypher they are names. */
function withCypherKeys(expression: string): string {
  const tokens = tokensOf(expression);
  let [written, end] = ["", 0];
  tokens.forEach(({ text, start }, at) => {
    const isKey = /^["']/.test(text) && /^[{,]$/.test(tokens[at - 1]?.text) && tokens[at + 1]?.text === ":";
    if (!isKey || text.includes("\\")) return;
    written += expression.slice(end, start) + quoted(text.slice(1, -1));
    end = start + text.length;
  });
  return written + expression.slice(end);
}

function hasEntity(value: unknown): boolean {
  if (value instanceof Node || value instanceof Relationship || value instanceof Path) return true;
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return false;
  return Object.values(value).some(hasEntity);
}
