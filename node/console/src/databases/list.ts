// The databases that the user may access, and the choice of one.

import { batch, computed, signal } from "@preact/signals";
import { database, poll, records, SYSTEM } from "../database";
import { isRefused } from "../reading";
import { forgetNames, namesReading, readNames } from "../schema/names";

export interface Database {
  name: string;
  status: string;
  access: string;
  home: boolean;
}

const DATABASES = `CALL kotoba.databases() YIELD name, status, access, home WHERE name <> 'system'
  RETURN name, status, access, home ORDER BY name`;

/** The latest list. It is undefined until the first answer. */
export const databases = signal<Database[] | undefined>(undefined);
/** Whether the current database is not in the list. The page never moves to another database by itself. */
export const isMissing = computed(() => databases.value?.every(({ name }) => name !== database.value) ?? false);

/** The numbers of the newest request for the list, and of the newest one that was answered. */
let asked = 0;
let answered = 0;

/** Reads the list. Without a choice, the page begins in the user's home database, or else in the first one. */
export async function readDatabases(): Promise<Database[]> {
  const request = ++asked;
  const list = await records<Database>(DATABASES, {}, SYSTEM);
  if (request < answered) return list;
  answered = request;
  batch(() => {
    databases.value = list;
    database.value ||= (list.find(({ home }) => home) ?? list.at(0))?.name ?? "";
  });
  if (isMissing.value) forgetNames();
  return list;
}

/** Returns the name of the current database, once it is known. */
export async function currentDatabase(): Promise<string> {
  if (database.value === "") await readDatabases();
  return database.value;
}

/** Keeps the list fresh, and reads the names of the current database while they are not known. */
export function watchDatabases(): () => void {
  return poll(async () => {
    await readDatabases();
    if (!isMissing.value && namesReading.value.state !== "known" && !isRefused(namesReading.value)) await readNames();
  }, 5_000);
}

/** Reads the list and the names again, after something may have changed them. */
export async function refreshDatabase() {
  // If the member does not answer, the names fail too, and the sidebar says why.
  await readDatabases().catch(() => {});
  if (!isMissing.value) await readNames();
}

/** Chooses the database of all later scripts. */
export function chooseDatabase(name: string) {
  const address = new URL(location.href);
  address.searchParams.set("database", name);
  history.replaceState(null, "", address);
  batch(() => {
    if (name !== database.value) forgetNames();
    database.value = name;
  });
  readNames();
}
