// The names that the graph has, for the sidebar, the completion and the picture of the schema.

import { signal } from "@preact/signals";
import { records } from "../database";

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

/** The sample comes last: it may take too long, and the rest is of use without it. */
export async function readNames() {
  const names = async (text: string) => (await records<{ name: string }>(text)).map(({ name }) => name);
  labels.value = await records("CALL kotoba.labelCounts() YIELD label, count RETURN label AS name, count");
  types.value = await records("CALL kotoba.relationshipCounts() YIELD type, count RETURN type AS name, count");
  functions.value = await names("SHOW FUNCTIONS");
  procedures.value = await names("SHOW PROCEDURES");
  propertyKeys.value = await names("CALL db.propertyKeys() YIELD propertyKey RETURN propertyKey AS name ORDER BY name");
  sampled.value = await records(`CALL apoc.meta.data({sample: ${SAMPLE}})`);
}
