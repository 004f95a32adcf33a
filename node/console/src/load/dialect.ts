// Finds how the fields of a file are separated, by the rules of `kotoba load`.

import { type Encoding, FileError, piecesOf, wrongEncoding } from "./text";

export const DELIMITERS = { comma: ",", semicolon: ";", tab: "\t", bar: "|" };
/** The number of lines that are compared if the header has several delimiters. */
const COMPARED_LINES = 20;

export interface Dialect {
  encoding: Encoding;
  delimiter: string;
  /** Whether the file begins with Excel's line `sep=;`. */
  hasDelimiterLine: boolean;
  /** Whether a space follows each delimiter of the header. The blanks around all unquoted fields are then removed. */
  isPadded: boolean;
}

/** Returns the dialect of a file. A delimiter that the user has chosen wins over the one that the file shows. */
export async function dialectOf(file: Blob, encoding: Encoding, chosen?: string): Promise<Dialect> {
  const lines = await firstLines(file, encoding);
  if (lines[0]?.includes("\0")) throw wrongEncoding(encoding);
  const named = lines[0]?.match(/^sep=(.) *$/)?.[1];
  const rows = lines.slice(named === undefined ? 0 : 1).map((line) => line.replace(/"[^"]*"/g, '""'));
  const delimiter = chosen ?? named ?? shownDelimiter(rows);
  const laterNames = (rows[0] ?? "").split(delimiter).slice(1);
  const isPadded = laterNames.length > 0 && laterNames.every((name) => name.startsWith(" "));
  return { encoding, delimiter, hasDelimiterLine: named !== undefined, isPadded };
}

async function firstLines(file: Blob, encoding: Encoding): Promise<string[]> {
  for await (const { text, bytesRead } of piecesOf(file, encoding)) {
    const lines = text.split(/[\r\n]+/).filter((line) => line.trim() !== "");
    // The piece may end within a line.
    if (bytesRead < file.size && lines.length > 1) lines.pop();
    return lines.slice(0, COMPARED_LINES);
  }
  return [];
}

/** Returns the only delimiter in the header, or else the only one that all lines have equally often. */
function shownDelimiter([header = "", ...rows]: string[]): string {
  const found = Object.entries(DELIMITERS).filter(([, delimiter]) => header.includes(delimiter));
  if (found.length <= 1) return found[0]?.[1] ?? ",";
  const regular = found.filter(([, delimiter]) =>
    rows.every((row) => row.split(delimiter).length === header.split(delimiter).length),
  );
  if (regular.length === 1) return regular[0][1];
  throw new FileError(`The delimiter may be a ${found.map(([name]) => name).join(" or a ")}. Choose one.`);
}
