// The user's choices for a file, and the plan that follows from them.

import { shortened } from "../text";
import type { Decimal, TypeName } from "./forms";
import { checkType, declarationOf, guessKeyType, guessType, shownDecimal, type Verdict } from "./guess";
import type { Survey } from "./survey";

export interface Column {
  property: string;
  /** The type that the user or the header has given. Without one, the type is guessed. */
  type?: TypeName;
  isLoaded: boolean;
}

/** One end of the relationships: the node with the label whose property equals the field of the column. */
export interface End {
  column: number;
  label: string;
  property: string;
}

/** How the columns of a file become nodes or relationships. */
export interface Mapping {
  survey: Survey;
  kind: "nodes" | "relationships";
  /** The label of the nodes, or the type of the relationships. */
  name: string;
  columns: Column[];
  /** The decimal separator that the user has chosen. */
  decimal?: Decimal;
  /** The column that identifies a node, or -1 if each row creates a node. */
  key: number;
  from: End;
  to: End;
}

export interface Property {
  column: number;
  name: string;
  type: TypeName;
}

/** A mapping that has no choices left, and whose types fit all rows. */
export interface Plan extends Pick<Mapping, "survey" | "kind" | "name" | "from" | "to"> {
  properties: Property[];
  key?: Property;
}

/** Returns the choices with which the form begins. */
export function mappingOf(survey: Survey): Mapping {
  const columns = survey.columns.map(({ header, forms }, position) => ({
    ...declarationOf(header),
    // pandas and R write the numbers of the rows into a first column without a name.
    isLoaded: header !== "" || (position > 0 && forms.size > 0),
  }));
  const from = { column: 0, label: "", property: "" };
  const to = { ...from, column: Math.min(1, columns.length - 1) };
  return { survey, kind: "nodes", name: "", columns, key: -1, from, to };
}

/** Returns whether a column identifies an end of the relationships. Such a column is not stored as a property. */
export function isEnd({ kind, from, to }: Mapping, position: number): boolean {
  return kind === "relationships" && (position === from.column || position === to.column);
}

function isKey({ kind, key }: Mapping, position: number): boolean {
  return kind === "nodes" && position === key;
}

/** Returns whether a column becomes a property. */
export function isStored(mapping: Mapping, position: number): boolean {
  return mapping.columns[position].isLoaded && !isEnd(mapping, position);
}

export function decimalOf(mapping: Mapping): Decimal {
  const { columns, dialect } = mapping.survey;
  const values = columns.filter(
    ({ header }, position) =>
      !isKey(mapping, position) && !isEnd(mapping, position) && declarationOf(header).type !== "text",
  );
  return mapping.decimal ?? shownDecimal(values, dialect.delimiter);
}

/** Returns the verdict on each column. That of a column which is not stored is empty. */
export function verdictsOf(mapping: Mapping): Verdict[] {
  const decimal = decimalOf(mapping);
  return mapping.columns.map(({ type }, position) => {
    const evidence = mapping.survey.columns[position];
    if (!isStored(mapping, position)) return {};
    if (type) return checkType(evidence, type, decimal);
    if (/^~|:/.test(evidence.header))
      return { remark: "This header may give a role or a type that only kotoba load reads. Choose a type." };
    return isKey(mapping, position) ? guessKeyType(evidence, decimal) : guessType(evidence, decimal);
  });
}

/** Returns the plan of a mapping, or why there is none. */
export function planOf(mapping: Mapping): { plan: Plan; problem?: undefined } | { plan?: undefined; problem: string } {
  const { survey, kind, name, columns, key, from, to } = mapping;
  if (name === "") return { problem: kind === "nodes" ? "The nodes need a label." : "The relationships need a type." };
  if (kind === "nodes" && key >= 0 && !columns[key].isLoaded)
    return { problem: "The key must be one of the chosen columns." };
  if (kind === "relationships" && [from, to].some(({ label, property }) => label === "" || property === ""))
    return { problem: "Both ends need a label and a property." };

  const properties: Property[] = [];
  for (const [column, { type }] of verdictsOf(mapping).entries()) {
    if (!isStored(mapping, column)) continue;
    const { property } = columns[column];
    if (property === "") return { problem: "Each chosen column needs the name of a property." };
    if (properties.some(({ name }) => name === property)) return { problem: "Two columns have the same property." };
    if (!type)
      return { problem: `The column "${shortened(survey.columns[column].header, 40)}" needs a type that fits.` };
    properties.push({ column, name: property, type });
  }
  const keyProperty = properties.find(({ column }) => isKey(mapping, column));
  return { plan: { survey, kind, name, from, to, properties, key: keyProperty } };
}
