// Reads the records of a file as a header and rows that fit it, by the rules of `kotoba load`.

import { counted, grouped, messageOf } from "../text";
import { type CsvRecord, type Field, recordsOf, trimmed } from "./csv";
import type { Dialect } from "./dialect";
import { FileError } from "./text";

/** The header or a row. It has one field for each column. */
export interface Row extends CsvRecord {
  /** The header has the number 0. Empty rows are not counted. */
  number: number;
}

const MISSING: Field = { text: "", isQuoted: false };

/** Yields the header, and then each row that is not empty. */
export async function* rowsOf(file: Blob, dialect: Dialect): AsyncGenerator<Row> {
  let header: Field[] | undefined;
  let number = 0;
  let expectsDelimiterLine = dialect.hasDelimiterLine;
  try {
    for await (const { fields, bytesRead } of recordsOf(file, dialect)) {
      if (fields.every((field) => trimmed(field) === "")) continue;
      if (expectsDelimiterLine) {
        expectsDelimiterLine = false;
        continue;
      }
      yield { fields: header ? fitted(fields, header) : fields, bytesRead, number };
      header ??= fields;
      number++;
    }
  } catch (cause) {
    if (cause instanceof FileError) throw cause;
    throw new Error(`${header ? `Row ${grouped(number)}` : "The header"}: ${messageOf(cause)}`);
  }
}

function fitted(fields: Field[], header: Field[]): Field[] {
  if (fields.length < header.length || fields.slice(header.length).some((field) => trimmed(field) !== ""))
    throw new Error(`It has ${counted(fields.length, "field")}, but the header has ${grouped(header.length)}.`);
  if (header.every((name, position) => trimmed(name) === trimmed(fields[position])))
    throw new Error("It repeats the header.");
  // A program that quotes every field cannot tell an empty text from a missing value.
  const quotesAll = header.every(isQuoted) && fields.every(isQuoted);
  return fields.slice(0, header.length).map((field) => (quotesAll && field.text === "" ? MISSING : field));
}

function isQuoted(field: Field): boolean {
  return field.isQuoted;
}
