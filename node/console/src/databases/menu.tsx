// The name of the current database in the header, as a menu of all databases.

import { useEffect } from "preact/hooks";
import { poll } from "../database";
import { addFrame, frames } from "../query/frames";
import { OVERVIEW, runFrame, running } from "../query/runner";
import { printable } from "../text";
import { chooseDatabase, currentName, databases, readDatabases } from "./list";

/** Closes the earlier results, because their nodes do not exist in the other database. */
function openDatabase(name: string) {
  chooseDatabase(name);
  frames.value = [];
  runFrame(addFrame(OVERVIEW));
}

/** Keeps the list fresh. A user who may not access the home database begins in the first database of the list. */
function watchDatabases() {
  let isFirst = true;
  return poll(async () => {
    await readDatabases();
    if (isFirst && currentName.value === "" && databases.value.length > 0) openDatabase(databases.value[0].name);
    isFirst = false;
  }, 5_000);
}

export function DatabaseMenu() {
  useEffect(watchDatabases, []);
  const names = new Set([...databases.value.map(({ name }) => name), currentName.value]);
  return (
    <select
      aria-label="Database"
      title="The database in which statements run"
      value={currentName.value}
      disabled={running.value !== undefined}
      onChange={(event) => openDatabase(event.currentTarget.value)}
    >
      {[...names].map((name) => (
        <option key={name} value={name}>
          {printable(name)}
        </option>
      ))}
    </select>
  );
}
