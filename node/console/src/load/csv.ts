// Divides the text of a file into records and fields, as RFC 4180 and `kotoba load` do.
// The libraries for browsers do not tell whether a field was quoted, which decides about its blanks and about `""`.

import { grouped } from "../text";
import type { Dialect } from "./dialect";
import { piecesOf } from "./text";

/** Without this bound, a quotation mark that is never closed would pull the rest of the file into memory. */
const MAX_RECORD_CHARACTERS = 4_000_000;

export interface Field {
  text: string;
  isQuoted: boolean;
}

export interface CsvRecord {
  fields: Field[];
  /** The number of bytes of the file that have been read. */
  bytesRead: number;
}

/** Something that was read from a text, with the offset behind it. */
interface Parsed<T> {
  value: T;
  end: number;
}

/** Returns the text of a field without the blanks around it, unless it is quoted. */
export function trimmed({ text, isQuoted }: Field): string {
  if (isQuoted) return text;
  let start = 0;
  let end = text.length;
  while (start < end && isBlank(text[start])) start++;
  while (start < end && isBlank(text[end - 1])) end--;
  return text.slice(start, end);
}

/** Yields all records, including empty ones. A line ends with LF or CR, so an empty record follows each CRLF. */
export async function* recordsOf(file: Blob, dialect: Dialect): AsyncGenerator<CsvRecord> {
  let pending = "";
  for await (const { text, bytesRead } of piecesOf(file, dialect.encoding)) {
    const hasMore = bytesRead < file.size;
    pending += hasMore ? text : `${text}\n`;
    let start = 0;
    for (let record; (record = recordAt(pending, start, dialect)); start = record.end) {
      yield { fields: record.value, bytesRead };
    }
    pending = pending.slice(start);
    if (pending.length > MAX_RECORD_CHARACTERS)
      throw new Error(
        `A row has more than ${grouped(MAX_RECORD_CHARACTERS)} characters. A quotation mark may be missing.`,
      );
  }
  if (pending !== "") throw new Error("A quoted field is not closed.");
}

/** Reads a record with its line break. Returns undefined if the text ends before that. */
function recordAt(text: string, start: number, dialect: Dialect): Parsed<Field[]> | undefined {
  const fields: Field[] = [];
  for (let position = start; ;) {
    const opening = dialect.isPadded ? afterBlanks(text, position, dialect) : position;
    const field = text[opening] === '"' ? quotedAt(text, opening, dialect) : unquotedAt(text, opening, dialect);
    if (!field || field.end === text.length) return undefined;
    fields.push(field.value);
    position = field.end + 1;
    if (isLineBreak(text[field.end])) return { value: fields, end: position };
    if (text[field.end] !== dialect.delimiter) throw new Error("A quoted field has text after its closing quote.");
  }
}

function quotedAt(text: string, opening: number, dialect: Dialect): Parsed<Field> | undefined {
  let closing = text.indexOf('"', opening + 1);
  while (closing >= 0 && text[closing + 1] === '"') closing = text.indexOf('"', closing + 2);
  if (closing < 0) return undefined;
  const value = { text: text.slice(opening + 1, closing).replaceAll('""', '"'), isQuoted: true };
  return { value, end: afterBlanks(text, closing + 1, dialect) };
}

function unquotedAt(text: string, start: number, { delimiter, isPadded }: Dialect): Parsed<Field> {
  let end = start;
  while (end < text.length && text[end] !== delimiter && !isLineBreak(text[end])) end++;
  const value = { text: text.slice(start, end), isQuoted: false };
  return { value: isPadded ? { ...value, text: trimmed(value) } : value, end };
}

function afterBlanks(text: string, start: number, { delimiter }: Dialect): number {
  let end = start;
  while (isBlank(text[end]) && text[end] !== delimiter) end++;
  return end;
}

function isBlank(character: string): boolean {
  return character === " " || character === "\t";
}

function isLineBreak(character: string): boolean {
  return character === "\n" || character === "\r";
}
