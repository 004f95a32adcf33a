// The values of a result as Cypher, JSON and CSV. Integers are bigints, and keep all their digits.

import {
  Date,
  DateTime,
  Duration,
  isUUID,
  LocalDateTime,
  LocalTime,
  Node,
  Path,
  Point,
  Relationship,
  Time,
  Vector,
} from "neo4j-driver-lite";
import { printable, quoted } from "./text";

export type Rows = unknown[][];

const TEMPORAL = [Date, DateTime, Duration, LocalDateTime, LocalTime, Time];

/** Of a value that JSON has only a string for. */
function scalarText(value: object): string | undefined {
  if (value instanceof Int8Array)
    return Array.from(value, (byte) => (byte & 255).toString(16).padStart(2, "0")).join("");
  return isUUID(value) || TEMPORAL.some((kind) => value instanceof kind) ? String(value) : undefined;
}

function float(value: number): string {
  return /^-?\d+$/.test(String(value)) ? `${value}.0` : String(value);
}

/** A float of 32 bits gets only the digits that tell it from its neighbours. */
function coordinates(array: ArrayLike<number | bigint>): (number | bigint)[] {
  if (array instanceof Float64Array) return Array.from(array);
  if (!(array instanceof Float32Array)) return Array.from(array, BigInt);
  return Array.from(array, (exact) => {
    const rounded = [6, 7, 8, 9].map((digits) => Number(exact.toPrecision(digits)));
    return rounded.find((number) => Math.fround(number) === exact) ?? exact;
  });
}

/** A string by itself has no quotes. */
export function text(value: unknown): string {
  return typeof value === "string" ? value : literal(value);
}

export function literal(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "number") return float(value);
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(literal).join(", ")}]`;
  if (value instanceof Node) return `(${content(value.labels, value.properties)})`;
  if (value instanceof Relationship) return `[${content([value.type], value.properties)}]`;
  if (value instanceof Point) return `point(${literal(fields(value))})`;
  if (isUUID(value)) return `uuid("${value}")`;
  if (value instanceof Vector) {
    const all = coordinates(value.asTypedArray());
    return `vector(${literal(all)}, ${all.length}, ${value.getType().replace("INT", "INTEGER")})`;
  }
  if (value instanceof Path) {
    const hops = value.segments.map(({ relationship, end }) =>
      relationship.endNodeElementId === end.elementId
        ? `-${literal(relationship)}->${literal(end)}`
        : `<-${literal(relationship)}-${literal(end)}`,
    );
    return literal(value.start) + hops.join("");
  }
  const entries = () => Object.entries(value).map(([key, entry]) => `${quoted(key)}: ${literal(entry)}`);
  return scalarText(value) ?? `{${entries().join(", ")}}`;
}

function content(names: string[], properties: object): string {
  const map = Object.keys(properties).length > 0 ? literal(properties) : "";
  return `${names.map((name) => `:${quoted(name)}`).join("")} ${map}`.trim();
}

/** Entities have the fields that the Query API gives them. */
function fields(value: object): object {
  if (value instanceof Node) return { elementId: value.elementId, labels: value.labels, properties: value.properties };
  if (value instanceof Path)
    return [value.start, ...value.segments.flatMap(({ relationship, end }) => [relationship, end])];
  if (value instanceof Point)
    return { srid: value.srid, x: value.x, y: value.y, ...(value.z === undefined ? {} : { z: value.z }) };
  if (value instanceof Vector) return coordinates(value.asTypedArray());
  if (!(value instanceof Relationship)) return value;
  const { elementId, startNodeElementId, endNodeElementId, type, properties } = value;
  return { elementId, startNodeElementId, endNodeElementId, type, properties };
}

function json(value: unknown, indent: string): string {
  if (typeof value === "number") return Number.isFinite(value) ? float(value) : `"${value}"`;
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const scalar = scalarText(value);
  if (scalar !== undefined) return JSON.stringify(scalar);
  const [parts, inner] = [fields(value), `${indent}  `];
  const [open, lines, close] = Array.isArray(parts)
    ? ["[", parts.map((part) => json(part, inner)), "]"]
    : ["{", Object.entries(parts).map(([key, part]) => `${JSON.stringify(key)}: ${json(part, inner)}`), "}"];
  return lines.length === 0 ? open + close : `${open}\n${inner}${lines.join(`,\n${inner}`)}\n${indent}${close}`;
}

/** An object for each row. */
export function toJson(columns: string[], rows: Rows): string {
  const objects = rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, row[at]])));
  return `${printable(json(objects, ""))}\n`;
}

export function toCsv(columns: string[], rows: Rows): string {
  const field = (value: unknown) => {
    const written = value === null ? "" : text(value).split("\r\n").map(printable).join("\r\n");
    // A spreadsheet would take such a text for a formula.
    const inert = typeof value === "string" && /^\s*[=+\-@]/.test(written) ? `'${written}` : written;
    return /[",;\t\n]/.test(inert) ? `"${inert.replaceAll('"', '""')}"` : inert;
  };
  return [columns, ...rows].map((row) => `${row.map(field).join(",")}\r\n`).join("");
}
