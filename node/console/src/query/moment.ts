// The moment that statements read, if it is not the present.

import { signal } from "@preact/signals";
import { run } from "../database";

/** A time, a timestamp or a bookmark, as the user has typed it. It is empty for the present. */
export const asOf = signal("");

/** Returns the metadata of a transaction that reads the chosen moment. */
export function momentMetadata(moment = asOf.value): Record<string, string> | undefined {
  return moment === "" ? undefined : { "kotoba.asOf": moment };
}

/** A moment that the cluster refuses is not chosen. */
export async function chooseMoment(typed: string, cancel: AbortSignal) {
  const moment = typed.replace(/^(['"])(.*)\1$/, "$2").replace(/^now$/i, "");
  await run("MATCH (n) RETURN 1 LIMIT 1", {}, { cancel, metadata: momentMetadata(moment) });
  asOf.value = moment;
}
