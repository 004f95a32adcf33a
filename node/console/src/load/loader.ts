// Sends the rows of a file in batches, each in its own transaction. A batch is never sent twice.

import { signal } from "@preact/signals";
import { codeOf, connect, database, run } from "../database";
import { currentName } from "../databases/list";
import { readNames } from "../schema/names";
import { counted, grouped, messageOf } from "../text";
import { type Dialect, recordsOf } from "./csv";
import { type Mapping, rowOf, statementOf } from "./mapping";

/** A batch ends when it reaches either bound. */
const BATCH_ROWS = 1_000;
const BATCH_CHARACTERS = 500_000;

/** The state of a load. Rows are counted from 1, without the header and empty lines. */
export interface Progress {
  state: "running" | "stopping" | "stopped" | "failed" | "finished";
  databaseName: string;
  firstRow: number;
  /** The last row of the last committed batch. */
  lastRow: number;
  nodes: number;
  relationships: number;
  /** The number of rows for which a node at one of the ends does not exist. */
  unmatched: number;
  /** The part of the file that has been read, from 0 to 1. */
  share: number;
  failure?: string;
}

/** The newest load. It continues while another view is shown. */
export const progress = signal<Progress | undefined>(undefined);

export function isLoading(): boolean {
  return progress.value?.state === "running" || progress.value?.state === "stopping";
}

addEventListener("beforeunload", (event) => isLoading() && event.preventDefault());

function update(change: Partial<Progress>) {
  progress.value = { ...progress.value!, ...change };
}

/** Ends the load after the batch that is under way, so that the outcome of each batch is known. */
export function stopLoad() {
  update({ state: "stopping" });
}

export async function load(file: File, dialect: Dialect, mapping: Mapping, firstRow: number) {
  const inDatabase = database.value;
  progress.value = {
    state: "running",
    databaseName: currentName.value,
    firstRow,
    lastRow: firstRow - 1,
    nodes: 0,
    relationships: 0,
    unmatched: 0,
    share: 0,
  };
  try {
    for await (const { rows, bytesRead } of batchesOf(file, dialect, mapping, firstRow)) {
      if (progress.value.state === "stopping") return update({ state: "stopped" });
      await send(statementOf(mapping), rows, inDatabase);
      update({ share: bytesRead / file.size });
    }
    update({ state: "finished", share: 1 });
  } catch (cause) {
    update({ state: "failed", failure: messageOf(cause) });
  } finally {
    readNames().catch(() => {});
  }
}

async function* batchesOf(file: File, dialect: Dialect, mapping: Mapping, firstRow: number) {
  let rows: object[] = [];
  let characters = 0;
  // The header has the number 0.
  let number = 0;
  try {
    for await (const { fields, bytesRead } of recordsOf(file, dialect)) {
      if (number >= firstRow) {
        rows.push(rowOf(mapping, fields, number));
        characters += fields.reduce((sum, field) => sum + field.length, 0);
      }
      number++;
      if (rows.length < BATCH_ROWS && characters < BATCH_CHARACTERS) continue;
      yield { rows, bytesRead };
      rows = [];
      characters = 0;
    }
  } catch (cause) {
    throw new Error(`Row ${grouped(number)} cannot be read. ${messageOf(cause)}`);
  }
  if (rows.length > 0) yield { rows, bytesRead: file.size };
}

async function send(statement: string, rows: object[], inDatabase: string) {
  const before = progress.value!;
  const lastRow = before.lastRow + rows.length;
  await connect();
  const result = await run(statement, { rows }, { inDatabase }).catch((cause) => {
    const batch = `Rows ${grouped(before.lastRow + 1)} to ${grouped(lastRow)}`;
    if (codeOf(cause).startsWith("Neo.ClientError.")) throw new Error(`${batch} were refused: ${messageOf(cause)}`);
    const reason = codeOf(cause).startsWith("Neo.") ? messageOf(cause) : "the connection to the member was lost.";
    throw new Error(`${batch} may or may not have been committed, so look for them before you resume: ${reason}`);
  });
  const counters = result.summary!.counters.updates();
  update({
    lastRow,
    nodes: before.nodes + Number(counters.nodesCreated),
    relationships: before.relationships + Number(counters.relationshipsCreated),
    unmatched: before.unmatched + rows.length - Number(result.rows[0][0]),
  });
}

/** Says exactly what a load has committed. */
export function describe({ databaseName, firstRow, lastRow, nodes, relationships, unmatched }: Progress): string {
  if (lastRow < firstRow) return "No row is known to be loaded.";
  const loaded = `Rows ${grouped(firstRow)} to ${grouped(lastRow)} are loaded into ${databaseName}.`;
  const created = `They created ${counted(nodes, "node")} and ${counted(relationships, "relationship")}.`;
  const skipped = unmatched > 0 ? ` ${counted(unmatched, "row")} created nothing, because a node was not found.` : "";
  return `${loaded} ${created}${skipped}`;
}
