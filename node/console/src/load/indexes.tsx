// Warns of each property that identifies nodes and has no index, and offers to create that index.
// Without it, the time of a load grows with the square of the number of rows.

import { useSignal } from "@preact/signals";
import { connect, database, records, run } from "../database";
import { useReading } from "../reading";
import { type Rule, State } from "../schema/view";
import { messageOf, quoted, shortened } from "../text";
import type { Mapping } from "./mapping";

interface Lookup {
  label: string;
  property: string;
}

/** Returns the different labels and properties by which a load looks for nodes. */
function lookupsOf({ kind, name, columns, key, from, to }: Mapping): Lookup[] {
  let lookups: Lookup[] = from.label === to.label && from.property === to.property ? [from] : [from, to];
  if (kind === "nodes") lookups = key >= 0 ? [{ label: name, property: columns[key].property }] : [];
  return lookups.filter(({ label, property }) => label !== "" && property !== "");
}

function serves({ entityType, type, labelsOrTypes, properties }: Rule, { label, property }: Lookup): boolean {
  const isSingle = entityType === "NODE" && type === "RANGE" && properties.length === 1;
  return isSingle && labelsOrTypes[0] === label && properties[0] === property;
}

export function MissingIndexes({ mapping }: { mapping: Mapping }) {
  const scope = { database: database.value };
  const indexes = useReading(() => records<Rule>("SHOW INDEXES", {}, scope), 1_000);
  const error = useSignal("");
  const create = async ({ label, property }: Lookup) => {
    try {
      await connect();
      await run(`CREATE INDEX IF NOT EXISTS FOR (n:${quoted(label)}) ON (n.${quoted(property)})`, {}, scope);
      error.value = "";
    } catch (cause) {
      error.value = messageOf(cause);
    }
  };
  const warnings = lookupsOf(mapping).map((lookup) => {
    if (indexes.state !== "known") return null;
    const index = indexes.value.find((rule) => serves(rule, lookup));
    if (index?.state === "ONLINE") return null;
    const name = <code>{`${shortened(lookup.label, 40)}(${shortened(lookup.property, 40)})`}</code>;
    return index ? (
      <p>
        The index on {name} is not ready: <State rule={index} />
      </p>
    ) : (
      <p class="warn">
        There is no index on {name}, so a large file loads slowly.{" "}
        <button type="button" onClick={() => create(lookup)}>
          Create the index
        </button>
      </p>
    );
  });
  return (
    <>
      {warnings}
      {error.value && warnings.some(Boolean) && <p class="error">{error.value}</p>}
    </>
  );
}
