// The databases that the user may access, and the choice of one.

import { computed, signal } from "@preact/signals";
import { database, records } from "../database";
import { forgetNames, readNames } from "../schema/names";

export interface Database {
  name: string;
  status: string;
  access: string;
  home: boolean;
}

export const databases = signal<Database[]>([]);
/** The name of the database in which statements run. It is empty until the home database is known. */
export const currentName = computed(() => database.value || (databases.value.find(({ home }) => home)?.name ?? ""));

export async function readDatabases() {
  const statement = `CALL kotoba.databases() YIELD name, status, access, home WHERE name <> 'system'
    RETURN name, status, access, home ORDER BY name`;
  databases.value = await records<Database>(statement, {}, { inDatabase: "system" });
}

/** Chooses the database of all later statements. An empty name chooses the user's home database. */
export function chooseDatabase(name: string) {
  const address = new URL(location.href);
  if (name === "") address.searchParams.delete("database");
  else address.searchParams.set("database", name);
  history.replaceState(null, "", address);
  if (name !== database.value) forgetNames();
  database.value = name;
  readNames().catch(() => {});
  readDatabases().catch(() => {});
}
