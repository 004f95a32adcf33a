// Sends the rows of a file in batches, each in its own transaction. A batch is never sent twice.

import { signal } from "@preact/signals";
import { codeOf, connect, login, run } from "../database";
import { refreshDatabase } from "../databases/list";
import { counted, grouped, messageOf, shortened } from "../text";
import { batchesOf, checkKeys, type SentRow, statementOf } from "./batches";
import type { End, Plan } from "./mapping";

/** The number of skipped rows that the page names. */
const NAMED_ROWS = 100;

/** The state of a load. Rows are counted from 1, without the header and empty rows. */
export interface Progress {
  state: "running" | "stopping" | "stopped" | "failed" | "finished";
  database: string;
  firstRow: number;
  /** The last row of the last committed batch. */
  lastRow: number;
  nodes: number;
  relationships: number;
  /** The number of rows that have created no relationship, because an end does not identify one node. */
  skipped: number;
  /** A sentence for each of the first skipped rows. */
  reasons: string[];
  /** The part of the file that has been read, from 0 to 1. */
  share: number;
  failure?: string;
}

/** The newest load. It continues while another view is shown. */
export const progress = signal<Progress | undefined>(undefined);

export function isLoading(): boolean {
  return progress.value?.state === "running" || progress.value?.state === "stopping";
}

addEventListener("beforeunload", (event) => {
  if (isLoading() && login.value.state === "accepted") event.preventDefault();
});

function update(change: Partial<Progress>) {
  progress.value = { ...progress.value!, ...change };
}

/** Ends the load after the batch that is under way, so that the outcome of each batch is known. */
export function stopLoad() {
  update({ state: "stopping" });
}

/** Loads the rows from `firstRow` on, and returns the last state. */
export async function load(plan: Plan, database: string, firstRow: number): Promise<Progress> {
  progress.value = {
    state: "running",
    database,
    firstRow,
    lastRow: firstRow - 1,
    nodes: 0,
    relationships: 0,
    skipped: 0,
    reasons: [],
    share: 0,
  };
  try {
    await checkKeys(plan);
    update({ state: await sendAll(plan, firstRow) });
  } catch (cause) {
    update({ state: "failed", failure: messageOf(cause) });
  }
  refreshDatabase();
  return progress.value;
}

async function sendAll(plan: Plan, firstRow: number): Promise<"stopped" | "finished"> {
  for await (const { rows, bytesRead } of batchesOf(plan, firstRow)) {
    if (progress.value!.state === "stopping") return "stopped";
    await send(plan, rows);
    update({ share: bytesRead / plan.survey.file.size });
  }
  return "finished";
}

async function send(plan: Plan, rows: SentRow[]) {
  const before = progress.value!;
  const lastRow = before.lastRow + rows.length;
  await connect();
  const result = await run(statementOf(plan), { rows }, { database: before.database }).catch((cause) => {
    const batch = `Rows ${grouped(before.lastRow + 1)} to ${grouped(lastRow)}`;
    if (codeOf(cause).startsWith("Neo.ClientError.")) throw new Error(`${batch} were refused: ${messageOf(cause)}`);
    const reason = codeOf(cause).startsWith("Neo.") ? messageOf(cause) : "the connection to the member was lost.";
    throw new Error(`${batch} may or may not have been committed, so look for them before you resume: ${reason}`);
  });
  const counters = result.summary!.counters.updates();
  const reasons = (result.rows as bigint[][]).map(([number, sources, targets]) => {
    const { source = [], target = [] } = rows[Number(number - rows[0].number)];
    const faults = [faultOf("start", plan.from, source, sources), faultOf("end", plan.to, target, targets)];
    return `Row ${grouped(number)}: ${faults.filter((fault) => fault !== undefined).join(", and ")}.`;
  });
  update({
    lastRow,
    nodes: before.nodes + Number(counters.nodesCreated),
    relationships: before.relationships + Number(counters.relationshipsCreated),
    skipped: before.skipped + reasons.length,
    reasons: [...before.reasons, ...reasons].slice(0, NAMED_ROWS),
  });
}

/** Says why an end does not identify one node, if it does not. */
function faultOf(side: string, { label, property }: End, ids: unknown[], found: bigint): string | undefined {
  if (found === 1n) return undefined;
  if (ids.length === 0) return `the ${side} is empty`;
  const nodes = found === 0n ? "no node" : `${grouped(found)} nodes`;
  return `the ${side} "${shortened(String(ids[0]), 60)}" matches ${nodes} in ${shortened(`${label}(${property})`, 80)}`;
}

/** Says exactly what a load has committed. */
export function describe({ database, firstRow, lastRow, nodes, relationships, skipped, reasons }: Progress): string {
  if (lastRow < firstRow) return "No row is known to be loaded.";
  const loaded = `Rows ${grouped(firstRow)} to ${grouped(lastRow)} are loaded into ${database}`;
  const exception = skipped > 0 ? `, except for ${counted(skipped, "row")}` : "";
  const created = `They created ${counted(nodes, "node")} and ${counted(relationships, "relationship")}.`;
  const limit = skipped > reasons.length ? ` The first ${reasons.length} skipped rows are listed.` : "";
  return `${loaded}${exception}. ${created}${limit}`;
}
