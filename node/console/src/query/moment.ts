// The moment that statements read, if it is not the present.

import { signal } from "@preact/signals";
import { run } from "../database";

/** A time, a timestamp or a bookmark, as the user has typed it. It is empty for the present. */
export const asOf = signal("");

/** Chooses a moment, unless the cluster refuses it. */
export async function chooseMoment(typed: string, database: string, cancel: AbortSignal) {
  const moment = typed.replace(/^(['"])(.*)\1$/, "$2").replace(/^now$/i, "");
  if (moment !== "") await run("MATCH (n) RETURN 1 LIMIT 1", {}, { database, asOf: moment, cancel });
  asOf.value = moment;
}
