// How the columns of a file become nodes or relationships. Names are quoted, and values are parameters.

import { quoted, shortened } from "../text";

/** The conversion of a field to each type. It returns undefined for a field that is not of the type. */
export const TYPES = {
  integer: (field: string) =>
    /^[-+]?\d+$/.test(field) && BigInt.asIntN(64, BigInt(field)) === BigInt(field) ? BigInt(field) : undefined,
  float: (field: string) =>
    /^[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i.test(field) && Number.isFinite(Number(field)) ? Number(field) : undefined,
  boolean: (field: string) => (/^(true|false)$/i.test(field) ? field.toLowerCase() === "true" : undefined),
  text: (field: string) => field,
};
export type TypeName = keyof typeof TYPES;

export interface Column {
  header: string;
  property: string;
  type: TypeName;
  isLoaded: boolean;
}

/** One end of the relationships: the node with the label whose property equals the field of the column. */
export interface End {
  column: number;
  label: string;
  property: string;
}

export interface Mapping {
  kind: "nodes" | "relationships";
  /** The label of the nodes, or the type of the relationships. */
  name: string;
  columns: Column[];
  /** The column that identifies a node, or -1 if each row creates a node. */
  key: number;
  from: End;
  to: End;
}

/** A number with a leading zero or with very many digits is a code, which a conversion would change. */
export function guessType(fields: string[]): TypeName {
  const present = fields.filter((field) => field !== "");
  if (present.length === 0 || present.some((field) => /^(\+|-?0\d)/.test(field))) return "text";
  const fits = (type: TypeName) => present.every((field) => TYPES[type](field) !== undefined);
  if (fits("integer")) return "integer";
  if (fits("float") && !present.some((field) => /^-?\d{16,}$/.test(field))) return "float";
  return fits("boolean") ? "boolean" : "text";
}

/** Returns whether a column identifies an end of the relationships. Such a column is not stored as a property. */
export function isEnd({ kind, from, to }: Mapping, position: number): boolean {
  return kind === "relationships" && (position === from.column || position === to.column);
}

/** Returns whether a column becomes a property. */
export function isStored(mapping: Mapping, position: number): boolean {
  return mapping.columns[position].isLoaded && !isEnd(mapping, position);
}

/** Returns why a mapping cannot be loaded, if it cannot. */
export function problemOf(mapping: Mapping): string | undefined {
  const { kind, name, columns, key, from, to } = mapping;
  const properties = columns.filter((_, position) => isStored(mapping, position)).map(({ property }) => property);
  if (name === "") return kind === "nodes" ? "The nodes need a label." : "The relationships need a type.";
  if (properties.includes("")) return "Each chosen column needs the name of a property.";
  if (new Set(properties).size < properties.length) return "Two columns have the same property.";
  if (kind === "nodes" && key >= 0 && !columns[key].isLoaded) return "The key must be one of the chosen columns.";
  if (kind === "relationships" && [from, to].some(({ label, property }) => label === "" || property === ""))
    return "Both ends need a label and a property.";
}

/** Returns the statement that loads `$rows` and counts the rows that it has used. */
export function statementOf({ kind, name, columns, key, from, to }: Mapping): string {
  const node = (variable: string, label: string, property: string) =>
    `(${variable}:${quoted(label)} {${quoted(property)}: row.${variable}})`;
  let clauses = `CREATE (entity:${quoted(name)})`;
  if (kind === "relationships") {
    clauses = `MATCH ${node("source", from.label, from.property)} MATCH ${node("target", to.label, to.property)}
      CREATE (source)-[entity:${quoted(name)}]->(target)`;
  } else if (key >= 0) {
    clauses = `MERGE ${node("entity", name, columns[key].property)}`;
  }
  return `UNWIND $rows AS row ${clauses} SET entity += row.properties RETURN count(DISTINCT row.number)`;
}

/** Converts a record into an element of `$rows`. An empty field sets no property. */
export function rowOf(mapping: Mapping, fields: string[], number: number): object {
  const { kind, columns, key, from, to } = mapping;
  if (fields.length !== columns.length)
    throw new Error(`Expected ${columns.length} fields, but found ${fields.length}.`);
  const valueOf = (position: number) => {
    const { header, type } = columns[position];
    if (fields[position] === "") throw new Error(`The column "${header}" identifies a node, but is empty.`);
    const value = TYPES[type](fields[position]);
    if (value === undefined)
      throw new Error(`"${shortened(fields[position], 60)}" in the column "${header}" is not of the type ${type}.`);
    return value;
  };
  const entries = columns.flatMap(({ property }, position) =>
    isStored(mapping, position) && fields[position] !== "" ? [[property, valueOf(position)]] : [],
  );
  const row = { number, properties: Object.fromEntries(entries) };
  if (kind === "relationships") return { ...row, source: valueOf(from.column), target: valueOf(to.column) };
  return key >= 0 ? { ...row, entity: valueOf(key) } : row;
}
