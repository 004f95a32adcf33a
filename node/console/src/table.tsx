// A table that a click on a heading sorts.

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { printable } from "./text";

type Value = string | number | bigint;

export interface Column<Row> {
  name: string;
  value: (row: Row) => Value;
  /** Draws the cell, if that is more than its value. */
  cell?: (row: Row) => ComponentChildren;
}

interface Props<Row> {
  columns: Column<Row>[];
  rows: Row[];
  /** Identifies a row, so that its button keeps its meaning while the rows change. */
  keyOf?: (row: Row) => string;
  /** The number of rows that are shown after sorting. */
  limit?: number;
}

function formatted(value: Value): string {
  if (typeof value === "string") return printable(value);
  return value.toLocaleString("en", { maximumFractionDigits: value < 100 ? 2 : 0 });
}

export function Table<Row>({ columns, rows, keyOf, limit }: Props<Row>) {
  const order = useSignal<{ name: string; direction: "ascending" | "descending" } | undefined>(undefined);
  const sortedBy = columns.find(({ name }) => name === order.value?.name);
  const sign = order.value?.direction === "descending" ? -1 : 1;
  const compare = (left: Value, right: Value) => sign * (Number(left > right) - Number(left < right));
  const sorted = sortedBy ? rows.toSorted((left, right) => compare(sortedBy.value(left), sortedBy.value(right))) : rows;
  const sortBy = (column: Column<Row>) => {
    const isNumeric = rows.some((row) => typeof column.value(row) !== "string");
    const descends = column === sortedBy ? sign > 0 : isNumeric;
    order.value = { name: column.name, direction: descends ? "descending" : "ascending" };
  };
  return (
    <table class="sortable">
      <tr>
        {columns.map((column) => (
          <th aria-sort={column === sortedBy ? order.value?.direction : undefined}>
            <button onClick={() => sortBy(column)}>{column.name}</button>
          </th>
        ))}
      </tr>
      {sorted.slice(0, limit).map((row) => (
        <tr key={keyOf?.(row)}>
          {columns.map(({ value, cell }) => (
            <td>{cell ? cell(row) : formatted(value(row))}</td>
          ))}
        </tr>
      ))}
    </table>
  );
}
