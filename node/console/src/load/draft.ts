// The state of the form Load: the chosen file, the user's choices, and the rows that are already loaded.

import { batch, computed, signal } from "@preact/signals";
import { database } from "../database";
import { attempt, type Reading, WAITING } from "../reading";
import { grouped, shortened } from "../text";
import { load, progress } from "./loader";
import { type Mapping, mappingOf, type Plan } from "./mapping";
import { type Survey, surveyOf } from "./survey";
import type { Encoding } from "./text";

/** A file, with what the user has said about its text. */
export interface Source {
  file: File;
  encoding: Encoding;
  delimiter?: string;
}

/** The rows of a file that an earlier load has committed. */
interface Committed {
  database: string;
  plan: Plan;
  lastRow: number;
}

export const source = signal<Source | undefined>(undefined);
export const survey = signal<Reading<Survey>>(WAITING);
/** The choices for the last file that could be read. They outlast a file that cannot, which the user may correct. */
export const mapping = signal<Mapping | undefined>(undefined);
/** The first row, if the user has typed one since the last load. */
export const typedFirstRow = signal<number | undefined>(undefined);
const committed = signal<Committed[]>([]);
let surveying = new AbortController();

/** The earlier load of this file into the current database, with the present label or type. */
export const earlier = computed(() =>
  committed.value.findLast(
    (one) =>
      one.database === database.value && one.plan.kind === mapping.value?.kind && one.plan.name === mapping.value.name,
  ),
);
/** By default a load continues behind the earlier one, so that another click repeats no row. */
export const firstRow = computed(() => typedFirstRow.value ?? (earlier.value?.lastRow ?? 0) + 1);

export function change(part: Partial<Mapping>) {
  mapping.value = { ...mapping.value!, ...part };
}

/** Reads a file, and shows the form for it. */
export async function chooseSource(chosen: Source) {
  surveying.abort();
  const { signal } = (surveying = new AbortController());
  source.value = chosen;
  survey.value = WAITING;
  const read = await attempt(surveyOf(chosen.file, chosen.encoding, chosen.delimiter, signal));
  if (signal.aborted) return;
  batch(() => {
    survey.value = read;
    if (read.state !== "known") return;
    if (keepsChoices(read.value)) return change({ survey: read.value });
    mapping.value = mappingOf(read.value);
    progress.value = typedFirstRow.value = undefined;
    committed.value = [];
  });
}

/** Returns whether a survey is of the same file as before, or of a corrected file whose load has ended early. */
function keepsChoices({ file, columns }: Survey): boolean {
  const before = mapping.value?.survey;
  const headersOf = (all: Survey["columns"]) => JSON.stringify(all.map(({ header }) => header));
  if (!before || headersOf(before.columns) !== headersOf(columns)) return false;
  const hasEndedEarly = progress.value?.state === "failed" || progress.value?.state === "stopped";
  return before.file === file || (hasEndedEarly && before.file.name === file.name);
}

/** Returns why a plan cannot begin at the first row, if it cannot. */
export function obstacleTo(plan: Plan): string | undefined {
  const { rowCount } = plan.survey;
  if (firstRow.value > rowCount)
    return earlier.value && earlier.value.lastRow >= rowCount
      ? "The last load has reached the end of the file. To load it again, set First row to 1."
      : `The last row of the file is ${grouped(rowCount)}.`;
  if (firstRow.value === 1) return undefined;
  const retyped = earlier.value?.plan.properties.find((before) =>
    plan.properties.some(({ name, type }) => name === before.name && type !== before.type),
  );
  return (
    retyped &&
    `The loaded rows have the type ${retyped.type} in "${shortened(retyped.name, 40)}". ` +
      "Choose that type, or delete what they have created and begin at row 1."
  );
}

export async function startLoad(plan: Plan) {
  const end = await load(plan, database.value, firstRow.value);
  if (end.lastRow < end.firstRow) return;
  batch(() => {
    committed.value = [...committed.value, { database: end.database, plan, lastRow: end.lastRow }];
    typedFirstRow.value = undefined;
  });
}
