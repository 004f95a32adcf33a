// Reads a whole file before anything is loaded, and notes the forms of the fields in each column.
// No later row can then contradict the type of a column.

import { grouped } from "../text";
import { trimmed } from "./csv";
import { type Dialect, dialectOf } from "./dialect";
import { type Form, formOf } from "./forms";
import { rowsOf } from "./rows";
import { type Encoding, FileError } from "./text";

const SHOWN_ROWS = 3;
const MAX_COLUMNS = 1_000;

/** A field, with the number of its row. */
export interface Example {
  text: string;
  row: number;
}

/** What the file has in one column. */
export interface Evidence {
  header: string;
  firstFields: string[];
  /** The first field of each form and the number of such fields, in the order of the rows. */
  forms: Map<Form, Example & { count: number }>;
  /** The first field such as `1.10`, whose last zero a float would lose. */
  zeroEnded?: Example;
}

export interface Survey {
  file: File;
  dialect: Dialect;
  columns: Evidence[];
  rowCount: number;
}

export async function surveyOf(
  file: File,
  encoding: Encoding,
  delimiter?: string,
  cancel?: AbortSignal,
): Promise<Survey> {
  const dialect = await dialectOf(file, encoding, delimiter);
  let columns: Evidence[] = [];
  let rowCount = 0;
  for await (const { fields, number } of rowsOf(file, dialect)) {
    cancel?.throwIfAborted();
    if (fields.length > MAX_COLUMNS) throw new FileError(`The file has more than ${grouped(MAX_COLUMNS)} columns.`);
    if (number === 0) columns = fields.map((name) => ({ header: trimmed(name), firstFields: [], forms: new Map() }));
    else fields.forEach((field, position) => note(columns[position], trimmed(field), number));
    rowCount = number;
  }
  if (rowCount === 0) throw new FileError("The file needs a header and at least one row.");
  return { file, dialect, columns, rowCount };
}

function note(column: Evidence, text: string, row: number) {
  if (row <= SHOWN_ROWS) column.firstFields.push(text);
  if (text === "") return;
  const form = formOf(text);
  const earlier = column.forms.get(form);
  if (earlier) earlier.count++;
  else column.forms.set(form, { text, row, count: 1 });
  if (/^-?\d+\.\d+0$/.test(text)) column.zeroEnded ??= { text, row };
}
