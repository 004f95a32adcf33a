// The names that the graph has, for the sidebar, the completion and the picture of the schema.

import { signal } from "@preact/signals";
import { database, records } from "../database";

export interface Counted {
  name: string;
  count: bigint;
}

/** A property of a label or a type, or a type that leads from a label to others. */
export interface Sampled {
  label: string;
  property: string;
  type: string;
  other: string[];
  elementType: "node" | "relationship";
}

export const SAMPLE = 100;

export const labels = signal<Counted[]>([]);
export const types = signal<Counted[]>([]);
export const propertyKeys = signal<string[]>([]);
export const sampled = signal<Sampled[]>([]);
export const functions = signal<string[]>([]);
export const procedures = signal<string[]>([]);

/** Clears the names of the database that was in use. */
export function forgetNames() {
  for (const names of [labels, types, propertyKeys, sampled]) names.value = [];
}

/** The sample comes last: it may take too long, and the rest is of use without it. */
export async function readNames() {
  const inDatabase = database.value;
  const read = async <T>(text: string) => {
    const rows = await records<T>(text, {}, { inDatabase });
    if (inDatabase !== database.value) throw new Error("Another database was chosen.");
    return rows;
  };
  const names = async (text: string) => (await read<{ name: string }>(text)).map(({ name }) => name);
  labels.value = await read("CALL kotoba.labelCounts() YIELD label, count RETURN label AS name, count");
  types.value = await read("CALL kotoba.relationshipCounts() YIELD type, count RETURN type AS name, count");
  functions.value = await names("SHOW FUNCTIONS");
  procedures.value = await names("SHOW PROCEDURES");
  propertyKeys.value = await names("CALL db.propertyKeys() YIELD propertyKey RETURN propertyKey AS name ORDER BY name");
  sampled.value = await read(`CALL apoc.meta.data({sample: ${SAMPLE}})`);
}
