// Gives each column a type, by the rules of `kotoba load`. A column that has two plausible types gets a question instead.

import { grouped, shortened } from "../text";
import { type Decimal, type Form, toleratedForms, type TypeName, TYPES, usualForms, valueOf } from "./forms";
import type { Evidence, Example } from "./survey";

/** The types that a header such as `born:int` can declare. */
const DECLARED_TYPES = new Map<string, TypeName>([
  ["int", "integer"],
  ["long", "integer"],
  ["float", "float"],
  ["double", "float"],
  ["boolean", "boolean"],
  ["date", "date"],
  ["localdatetime", "localdatetime"],
  ["datetime", "datetime"],
  ["string", "text"],
]);
/** A key such as `7.0` stands for an integer if one occurs within this number of rows. */
const WHOLE_FLOAT_ROWS = 1_000;
const GUESSED_TYPES = TYPES.filter((type) => type !== "text");

/** The type of a column. Without a type, the column cannot be loaded, and the remark says why. */
export interface Verdict {
  type?: TypeName;
  remark?: string;
}

/** Divides a header into the name of its property and the type that it declares, if any. */
export function declarationOf(header: string): { property: string; type?: TypeName } {
  const parts = header.match(/^(.+):(\w+)$/);
  const type = parts && DECLARED_TYPES.get(parts[2].toLowerCase());
  return type ? { property: parts[1], type } : { property: header };
}

/** Returns the decimal separator that the columns of numbers show. Only a file with semicolons can have commas. */
export function shownDecimal(columns: Evidence[], delimiter: string): Decimal {
  if (delimiter !== ";") return "point";
  const shows = (decimal: Decimal, proofs: Form[]) =>
    columns.some(
      (column) =>
        proofs.some((form) => column.forms.has(form)) &&
        !firstOutside(column, [...usualForms("float", decimal), "word for null"]),
    );
  if (shows("comma", ["comma float"])) return "comma";
  return shows("point", ["point float", "whole float"]) ? "point" : "unknown";
}

/** Checks a type that the user or the header has given to a column. */
export function checkType(column: Evidence, type: TypeName, decimal: Decimal): Verdict {
  if (type === "text") return { type };
  const misfit = firstOutside(column, [...usualForms(type, decimal), ...toleratedForms(type, decimal)]);
  if (misfit) return { remark: `${cited(misfit)} is not of the type ${type}.${decimalAdvice(column, decimal)}` };
  const changed = firstOutside(column, usualForms(type, decimal));
  return { type, remark: changed && `${cited(changed)} becomes ${valueOf(changed.text, type)}.` };
}

/** Guesses the type of a column that identifies nodes. It is integer or text. */
export function guessKeyType(column: Evidence, decimal: Decimal): Verdict {
  const integers = usualForms("integer", decimal);
  const isFromPandas = (column.forms.get("whole float")?.row ?? Infinity) <= WHOLE_FLOAT_ROWS;
  const misfit = firstOutside(column, isFromPandas ? [...integers, "whole float"] : integers);
  return misfit ? asText(column, decimal) : checkType(column, "integer", decimal);
}

export function guessType(column: Evidence, decimal: Decimal): Verdict {
  if ([...column.forms.keys()].every((form) => form === "not finite")) return { type: "text" };
  const type = GUESSED_TYPES.find((type) => !firstOutside(column, usualForms(type, decimal)));
  if (type === undefined) return asText(column, decimal);
  if (type !== "float" || !column.zeroEnded) return { type };
  const number = valueOf(column.zeroEnded.text, type);
  return {
    remark: `${cited(column.zeroEnded)} may be the float ${number}, or a text such as a version. Choose a type.`,
  };
}

/** Makes a column text. If most of its fields have another type, the remark names the first that has not. */
function asText(column: Evidence, decimal: Decimal): Verdict {
  const countOf = (forms: Form[]) => forms.reduce((sum, form) => sum + (column.forms.get(form)?.count ?? 0), 0);
  const total = countOf([...column.forms.keys()]);
  const usual = GUESSED_TYPES.map((type) => usualForms(type, decimal)).find((forms) => 2 * countOf(forms) > total);
  const misfit = usual && firstOutside(column, usual);
  const remark = `${misfit ? `This is text because of ${cited(misfit)}.` : ""}${decimalAdvice(column, decimal)}`;
  return { type: "text", remark: remark.trim() || undefined };
}

function decimalAdvice({ forms }: Evidence, decimal: Decimal): string {
  const ambiguous = forms.get("comma or thousands") ?? forms.get("point or thousands");
  return decimal === "unknown" && ambiguous
    ? ` To read ${cited(ambiguous)} as a fraction, choose the decimal separator.`
    : "";
}

/** Returns the first field of a column that has none of some forms. */
function firstOutside({ forms }: Evidence, allowed: Form[]): Example | undefined {
  return [...forms].find(([form]) => !allowed.includes(form))?.[1];
}

function cited({ text, row }: Example): string {
  return `"${shortened(text, 60)}" in row ${grouped(row)}`;
}
