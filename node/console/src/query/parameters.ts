// The parameters that are sent with each statement. The member computes their values, and the page keeps them as the
// driver gave them, so that each keeps its type. They last as long as the page.

import { signal } from "@preact/signals";
import { Node, Path, Relationship } from "neo4j-driver-lite";
import { codeOf, run } from "../database";
import { tokensOf } from "../editor/script";
import { quoted, shortened } from "../text";
import type { Execution } from "./frames";

/** A name, which may be quoted, before `=>` or the colon of older versions of Neo4j Browser. */
const ASSIGNMENT = /^\$?(?:([\p{L}\d_]+)|`((?:[^`]|``)+)`|"([^"]+)"|'([^']+)')\s*(?:=>|:)\s*(\S[^]*)$/u;
const USAGE = "Write :param NAME => VALUE, or :param {NAME: VALUE}.";

/** What the console refuses by itself, in words for the user. */
export class Refusal extends Error {}

/** An error in the expression of a parameter. */
export class ParameterError extends Error {}

/** The end of a member's message that locates an error: its offset, and the line of the statement with a mark below it. */
export const ERROR_PLACE = / \(line \d+, column \d+ \(offset: (\d+)\)\)(\n[^\n]*\n *\^)$/;

/** Those of `:param`. */
export const parameters = signal<ReadonlyMap<string, unknown>>(new Map());
/** The field under the editor: a map in Cypher, whose entries win over those of `:param`. */
export const parameterField = signal("");

export async function assign(assignment: string, execution: Execution) {
  const parts = assignment.match(ASSIGNMENT);
  if (!parts && !assignment.startsWith("{")) throw new Refusal(USAGE);
  const value = await compute(parts?.[5] ?? assignment, "In :param", execution);
  if (!parts && !isMap(value)) throw new Refusal(USAGE);
  const name = parts && (parts[1] ?? parts[2]?.replaceAll("``", "`") ?? parts[3] ?? parts[4]);
  const entries: [string, unknown][] = name === null ? Object.entries(value as object) : [[name, value]];
  parameters.value = new Map([...parameters.value, ...entries]);
}

export async function computeField(execution: Execution): Promise<object> {
  const typed = parameterField.value.trim();
  const value = typed === "" ? {} : await compute(typed, "In the field Parameters", execution);
  if (!isMap(value)) throw new ParameterError("The field Parameters needs a map, such as {name: 'Ada'}.");
  return value;
}

function isMap(value: unknown): value is object {
  return Object.getPrototypeOf(value ?? 0) === Object.prototype;
}

/** Computes an expression. An error quotes what the user has typed, and says where, instead of the page's statement. */
async function compute(expression: string, origin: string, { database, cancel }: Execution): Promise<unknown> {
  const wrong = (reason: string) => new ParameterError(`${reason}\n${origin}: ${shortened(expression, 200)}`);
  const statement = `RETURN ${withCypherKeys(expression)}`;
  const given = Object.fromEntries(parameters.value);
  const { columns, rows } = await run(statement, given, { database, cancel, maxRows: 2 }).catch((error: Error) => {
    if (!codeOf(error).startsWith("Neo.ClientError.Statement.")) throw error;
    throw wrong(error.message.replace(ERROR_PLACE, "").replace("the end of the statement", "the end of the text"));
  });
  if (columns.length !== 1 || rows.length !== 1) throw wrong("Write one expression.");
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
