// Reads the records of a CSV file piece by piece, so that the file need not fit into memory.

import Papa from "papaparse";
import { grouped } from "../text";

/** Without this bound, a quotation mark that is never closed would pull the rest of the file into memory. */
const MAX_RECORD_CHARACTERS = 4_000_000;
const PIECE_BYTES = 1 << 18;

export interface Dialect {
  delimiter: string;
  newline: "\n" | "\r\n" | "\r";
}

export interface CsvRecord {
  fields: string[];
  /** The number of bytes of the file that have been read. */
  bytesRead: number;
}

export async function guessDialect(file: File): Promise<Dialect> {
  const { meta } = Papa.parse(await file.slice(0, PIECE_BYTES).text(), { preview: 20, skipEmptyLines: true });
  return { delimiter: meta.delimiter, newline: meta.linebreak as Dialect["newline"] };
}

/** Yields all records but empty lines. The library's own reader is not used, because its pieces can split a character. */
export async function* recordsOf(file: File, dialect: Dialect): AsyncGenerator<CsvRecord> {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let pending = "";
  for (let start = 0; start < file.size; start += PIECE_BYTES) {
    const bytesRead = Math.min(start + PIECE_BYTES, file.size);
    const hasMore = bytesRead < file.size;
    const bytes = await file
      .slice(start, bytesRead)
      .arrayBuffer()
      .catch(() => {
        throw new Error("The file was changed or removed after it was chosen. Choose it again.");
      });
    try {
      pending += decoder.decode(bytes, { stream: hasMore });
    } catch {
      throw new Error("The file is not encoded in UTF-8.");
    }
    const { data, errors, meta }: Papa.ParseResult<string[]> = new Papa.Parser(dialect).parse(pending, 0, hasMore);
    for (const [position, fields] of data.entries()) {
      if (errors.some(({ row }) => row === position)) throw new Error("A quoted field is not closed properly.");
      if (fields.length > 1 || fields[0] !== "") yield { fields, bytesRead };
    }
    pending = pending.slice(meta.cursor);
    if (pending.length > MAX_RECORD_CHARACTERS)
      throw new Error(
        `A row has more than ${grouped(MAX_RECORD_CHARACTERS)} characters. A quotation mark may be missing.`,
      );
  }
}
