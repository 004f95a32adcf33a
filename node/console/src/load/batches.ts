// Turns a plan into a statement and batches of its parameters. Names are quoted, and values are parameters.

import { grouped, quoted, shortened } from "../text";
import { type Field, trimmed } from "./csv";
import { formOf, TYPES, usualForms, valueOf } from "./forms";
import type { End, Plan, Property } from "./mapping";
import { type Row, rowsOf } from "./rows";

/** A batch ends when it reaches either bound. */
const BATCH_ROWS = 1_000;
const BATCH_CHARACTERS = 500_000;

/** An element of `$rows`. */
export interface SentRow {
  number: bigint;
  properties: Record<string, unknown>;
  key?: unknown;
  /** The values that the id of each end may have. The first is its text, and an empty id has none. */
  source?: unknown[];
  target?: unknown[];
}

export interface Batch {
  rows: SentRow[];
  /** The number of bytes of the file that have been read. */
  bytesRead: number;
}

/**
 * Returns the statement that loads `$rows`. A row creates a relationship only if each end identifies exactly one node.
 * The statement returns each other row's number, with the numbers of nodes that it has found for the two ends.
 */
export function statementOf({ kind, name, key, from, to }: Plan): string {
  if (kind === "nodes") {
    const clause = key ? `MERGE (n:${quoted(name)} {${quoted(key.name)}: row.key})` : `CREATE (n:${quoted(name)})`;
    return `UNWIND $rows AS row ${clause} SET n += row.properties`;
  }
  // With OPTIONAL MATCH, each row would scan a label that has no index. With MATCH, the whole batch scans it once.
  const lookup = ({ label, property }: End, end: string) =>
    `UNWIND $rows AS row UNWIND row.${end} AS id MATCH (n:${quoted(label)} {${quoted(property)}: id})`;
  return `CALL () {
      UNWIND $rows AS row RETURN row, null AS source, null AS target
      UNION ALL ${lookup(from, "source")} RETURN row, n AS source, null AS target
      UNION ALL ${lookup(to, "target")} RETURN row, null AS source, n AS target
    }
    WITH row, collect(source) AS sources, collect(target) AS targets
    WITH row, sources, targets, sources[0] AS source, targets[0] AS target,
      size(sources) = 1 AND size(targets) = 1 AS isFound
    FOREACH (_ IN CASE WHEN isFound THEN [1] ELSE [] END |
      CREATE (source)-[r:${quoted(name)}]->(target) SET r += row.properties)
    WITH * WHERE NOT isFound
    RETURN row.number AS number, size(sources), size(targets) ORDER BY number`;
}

/** Fails if a key is empty, or if two rows have the same one, because the later row would overwrite the earlier. */
export async function checkKeys({ survey, key }: Plan) {
  if (!key) return;
  const rowsByKey = new Map<string, number>();
  for await (const { fields, number } of rowsOf(survey.file, survey.dialect)) {
    if (number === 0) continue;
    const text = trimmed(fields[key.column]);
    if (text === "") throw new Error(`Row ${grouped(number)} has no key.`);
    const value = String(valueOf(text, key.type));
    const earlier = rowsByKey.get(value);
    if (earlier !== undefined)
      throw new Error(`Rows ${grouped(earlier)} and ${grouped(number)} have the same key, "${shortened(value, 60)}".`);
    rowsByKey.set(value, number);
  }
}

export async function* batchesOf(plan: Plan, firstRow: number): AsyncGenerator<Batch> {
  const { file, dialect } = plan.survey;
  let rows: SentRow[] = [];
  let characters = 0;
  for await (const row of rowsOf(file, dialect)) {
    if (row.number < firstRow) continue;
    rows.push(sentRowOf(plan, row));
    characters += row.fields.reduce((sum, { text }) => sum + text.length, 0);
    if (rows.length < BATCH_ROWS && characters < BATCH_CHARACTERS) continue;
    yield { rows, bytesRead: row.bytesRead };
    rows = [];
    characters = 0;
  }
  if (rows.length > 0) yield { rows, bytesRead: file.size };
}

function sentRowOf({ kind, properties, key, from, to }: Plan, { fields, number }: Row): SentRow {
  const entries = properties
    .map((property) => [property.name, propertyValue(fields[property.column], property, property === key)] as const)
    .filter(([, value]) => value !== undefined);
  const row = { number: BigInt(number), properties: Object.fromEntries(entries) };
  if (kind === "relationships") return { ...row, source: idsOf(fields[from.column]), target: idsOf(fields[to.column]) };
  return key ? { ...row, key: row.properties[key.name] } : row;
}

/** Returns undefined for a field that sets no property. A text keeps its blanks, and `""` is the empty text. */
function propertyValue(field: Field, { type }: Property, isKey: boolean): unknown {
  if (type === "text" && !isKey) return field.text === "" && !field.isQuoted ? undefined : field.text;
  const text = trimmed(field);
  return text === "" ? undefined : valueOf(text, type);
}

/** Returns the values that a field may stand for. `1400` is a text or an integer, but `007` is only a text. */
function idsOf(field: Field): unknown[] {
  const text = trimmed(field);
  if (text === "") return [];
  const form = formOf(text);
  const type = TYPES.find((type) => type !== "text" && usualForms(type, "point").includes(form));
  return type ? [text, valueOf(text, type)] : [text];
}
