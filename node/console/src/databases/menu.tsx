// The name of the current database in the header, as a menu of all databases.

import { database } from "../database";
import { addFrame, frames } from "../query/frames";
import { OVERVIEW, runFrame, running } from "../query/runner";
import { printable } from "../text";
import { chooseDatabase, databases, isMissing } from "./list";

/** Chooses a database, and replaces the earlier results by its overview. */
function openDatabase(name: string) {
  chooseDatabase(name);
  frames.value = [];
  runFrame(addFrame(OVERVIEW));
}

export function DatabaseMenu() {
  const names = new Set([...(databases.value ?? []).map(({ name }) => name), database.value]);
  return (
    <select
      aria-label="Database"
      title="The database in which statements run"
      value={database.value}
      disabled={running.value !== undefined}
      onChange={(event) => openDatabase(event.currentTarget.value)}
    >
      {[...names].map((name) => (
        <option key={name} value={name}>
          {printable(name)}
          {name === database.value && isMissing.value && " (not available)"}
        </option>
      ))}
    </select>
  );
}
