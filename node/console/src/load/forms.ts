// The forms in which a field can be written, and the value that it has in each type. The rules are those of `kotoba load`.

import { Date as CypherDate, DateTime, LocalDateTime } from "neo4j-driver-lite";

export const TYPES = ["integer", "float", "boolean", "date", "localdatetime", "datetime", "text"] as const;
export type TypeName = (typeof TYPES)[number];

/** The character before the fraction of a number. */
export type Decimal = "point" | "comma" | "unknown";

/** How a field is written. Each field has exactly one form. */
export type Form =
  /** `12` */
  | "integer"
  /** An integer that a float cannot hold. */
  | "large integer"
  /** `007` or `+49`, which are usually codes. */
  | "padded integer"
  /** `7.0`, as pandas writes an integer. */
  | "whole float"
  /** `0.5` */
  | "point float"
  /** `0,5` */
  | "comma float"
  /** `1.250`, which is a fraction or a number with thousands. */
  | "point or thousands"
  /** `1,250` */
  | "comma or thousands"
  /** `1e-7` */
  | "power of ten"
  /** `12E3` or `.5`, which programs do not write for a float. */
  | "unusual float"
  /** `NaN` or `inf` */
  | "not finite"
  /** `NA` or `NULL`, which stay texts. */
  | "word for null"
  | "boolean"
  | "date"
  | "localdatetime"
  | "datetime"
  | "text";

const MAX_EXACT_INTEGER = 2n ** 53n;
const MAX_OFFSET_SECONDS = 18 * 3_600;
const FLOAT = /^-?(0|[1-9]\d{0,16})([.,]\d+([eE][-+]?\d{1,3})?|[eE][-+]\d{1,3})$/;
const UNUSUAL_FLOAT = /^[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i;
const NOT_FINITE = /^(NaN|nan|-?(inf|Inf|Infinity))$/;
const WORD_FOR_NULL = /^(null|\\N|na|#?n\/a|nan|none|nil|-)$/i;
const MOMENT =
  /^([1-9]\d{3})-(\d\d)-(\d\d)(?:[T ]([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)?(Z|[-+]\d\d(?::?[0-5]\d)?)?)?$/;

export function formOf(text: string): Form {
  if (/^[-+]?\d+$/.test(text)) return integerForm(text);
  if (FLOAT.test(text) && Number.isFinite(floatOf(text))) return floatForm(text);
  if (UNUSUAL_FLOAT.test(text) && Number.isFinite(floatOf(text))) return "unusual float";
  if (NOT_FINITE.test(text)) return "not finite";
  if (WORD_FOR_NULL.test(text)) return "word for null";
  if (/^(true|false)$/i.test(text)) return "boolean";
  const moment = momentOf(text);
  if (moment instanceof CypherDate) return "date";
  if (moment instanceof LocalDateTime) return "localdatetime";
  return moment ? "datetime" : "text";
}

function integerForm(text: string): Form {
  const value = BigInt(text);
  if (BigInt.asIntN(64, value) !== value) return "text";
  if (String(value) !== text) return "padded integer";
  return value > MAX_EXACT_INTEGER || value < -MAX_EXACT_INTEGER ? "large integer" : "integer";
}

function floatForm(text: string): Form {
  if (/^-?[1-9]\d{0,2}[.,]\d{3}$/.test(text)) return text.includes(",") ? "comma or thousands" : "point or thousands";
  if (text.includes(",")) return "comma float";
  if (text.endsWith(".0")) return "whole float";
  return text.includes(".") ? "point float" : "power of ten";
}

/** Returns the forms in which programs write the values of a type. Only these lead to a guess of that type. */
export function usualForms(type: Exclude<TypeName, "text">, decimal: Decimal): Form[] {
  if (type === "integer") return ["integer", "large integer"];
  if (type !== "float") return [type];
  const fractions: Record<Decimal, Form[]> = {
    point: ["whole float", "point float", "point or thousands"],
    comma: ["comma float", "comma or thousands"],
    unknown: ["whole float", "point float"],
  };
  return ["integer", "power of ten", "not finite", ...fractions[decimal]];
}

/** Returns the further forms that a type reads if the user chooses it. */
export function toleratedForms(type: TypeName, decimal: Decimal): Form[] {
  if (type === "integer") return ["padded integer", "whole float"];
  if (type === "float") return decimal === "comma" ? ["padded integer"] : ["padded integer", "unusual float"];
  return [];
}

/** Converts a text that has one of the usual or tolerated forms of the type. */
export function valueOf(text: string, type: TypeName): unknown {
  switch (type) {
    case "integer":
      return BigInt(text.replace(/\.0$/, ""));
    case "float":
      return floatOf(text);
    case "boolean":
      return text.toLowerCase() === "true";
    case "date":
    case "localdatetime":
    case "datetime":
      return momentOf(text);
    case "text":
      return text;
  }
}

function floatOf(text: string): number {
  return Number(text.replace(",", ".").replace(/inf$/i, "Infinity"));
}

function momentOf(text: string): CypherDate<number> | LocalDateTime<number> | DateTime<number> | undefined {
  const parts = text.match(MOMENT);
  if (!parts) return undefined;
  const [year, month, day, hour, minute, second] = parts.slice(1, 7).map((digits) => Number(digits ?? 0));
  const [fraction = "", zone] = parts.slice(7);
  if (new Date(Date.UTC(year, month - 1, day)).getUTCMonth() !== month - 1) return undefined;
  if (parts[4] === undefined) return new CypherDate(year, month, day);
  const nanosecond = Number(fraction.padEnd(9, "0"));
  if (zone === undefined) return new LocalDateTime(year, month, day, hour, minute, second, nanosecond);
  const offset = 3_600 * Number(zone.slice(1, 3)) + 60 * Number(zone.slice(3).replace(":", ""));
  if (offset > MAX_OFFSET_SECONDS) return undefined;
  return new DateTime(year, month, day, hour, minute, second, nanosecond, zone.startsWith("-") ? 0 - offset : offset);
}
