// Warns if the existing nodes of a label have keys of another type than the file's. No row would find its node.

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { database, records } from "../database";
import { quoted, shortened } from "../text";
import { literal } from "../values";
import type { Property } from "./mapping";

const SAMPLED_NODES = 100;

export function KeyTypeWarning({ label, property }: { label: string; property: Property }) {
  const keys = useSignal<unknown[]>([]);
  useEffect(() => {
    const controller = new AbortController();
    const statement = `MATCH (n:${quoted(label)}) WITH n[$name] AS key LIMIT ${SAMPLED_NODES} RETURN key`;
    keys.value = [];
    // A user who may write but not read gets no warning.
    records<{ key: unknown }>(
      statement,
      { name: property.name },
      { database: database.value, cancel: controller.signal },
    ).then(
      (rows) => (keys.value = rows.map(({ key }) => key)),
      () => {},
    );
    return () => controller.abort();
  }, [database.value, label, property.name]);
  const other = keys.value.find((key) => key !== null && (typeof key === "string") !== (property.type === "text"));
  if (other === undefined) return null;
  return (
    <p class="warn">
      An existing node has the key <code>{shortened(literal(other), 40)}</code>, which is not of the type{" "}
      {property.type}. A row updates a node only if their keys have the same type.
    </p>
  );
}
