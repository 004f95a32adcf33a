// The names that the current database has, for the sidebar, the completion and the picture of the schema.

import { batch, computed, signal } from "@preact/signals";
import { database, records } from "../database";
import { attempt, type Reading, WAITING } from "../reading";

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

export interface Names {
  labels: Counted[];
  types: Counted[];
  propertyKeys: string[];
}

export const namesReading = signal<Reading<Names>>(WAITING);
export const sampleReading = signal<Reading<Sampled[]>>(WAITING);
/** These lists are empty while they are not known. */
export const labels = computed(() => (namesReading.value.state === "known" ? namesReading.value.value.labels : []));
export const types = computed(() => (namesReading.value.state === "known" ? namesReading.value.value.types : []));
export const sampled = computed(() => (sampleReading.value.state === "known" ? sampleReading.value.value : []));
export const functions = signal<string[]>([]);
export const procedures = signal<string[]>([]);

/** The number of the newest request for names. The answers to earlier ones are dropped. */
let newest = 0;

/** Clears the names of the database that was in use. */
export function forgetNames() {
  newest++;
  batch(() => (namesReading.value = sampleReading.value = WAITING));
}

/** Reads the names again. The sample comes last: it may take too long, and the rest is of use without it. */
export async function readNames() {
  const request = ++newest;
  const scope = { database: database.value };
  const read = <T>(text: string) => records<T>(text, {}, scope);
  const readList = async (text: string) => (await read<{ name: string }>(text)).map(({ name }) => name);
  const readAll = async (): Promise<Names> => ({
    labels: await read("CALL kotoba.labelCounts() YIELD label, count RETURN label AS name, count"),
    types: await read("CALL kotoba.relationshipCounts() YIELD type, count RETURN type AS name, count"),
    propertyKeys: await readList("CALL db.propertyKeys() YIELD propertyKey RETURN propertyKey AS name ORDER BY name"),
  });

  const names = await attempt(readAll());
  if (request !== newest) return;
  namesReading.value = names;
  if (names.state !== "known") {
    sampleReading.value = names;
    return;
  }
  // The completion offers fewer words if these fail.
  functions.value = await readList("SHOW FUNCTIONS").catch(() => functions.value);
  procedures.value = await readList("SHOW PROCEDURES").catch(() => procedures.value);
  const sample = await attempt(read<Sampled>(`CALL apoc.meta.data({sample: ${SAMPLE}})`));
  if (request === newest) sampleReading.value = sample;
}
