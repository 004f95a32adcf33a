// Decodes a file piece by piece, so that the file need not fit into memory. The user names the encoding.

const PIECE_BYTES = 1 << 18;

export const ENCODINGS = ["UTF-8", "UTF-16LE", "UTF-16BE", "windows-1252"] as const;
export type Encoding = (typeof ENCODINGS)[number];

/** A fault of a whole file, which no row can be named for. */
export class FileError extends Error {}

export interface Piece {
  text: string;
  /** The number of bytes of the file that have been read. */
  bytesRead: number;
}

export function wrongEncoding(encoding: Encoding): FileError {
  return new FileError(
    `The file is not encoded in ${encoding}. Choose its encoding, or save it again as UTF-8: ` +
      'in Excel, choose Save As and the type "CSV UTF-8".',
  );
}

export async function* piecesOf(file: Blob, encoding: Encoding): AsyncGenerator<Piece> {
  const decoder = new TextDecoder(encoding, { fatal: true });
  for (let start = 0; start < file.size; start += PIECE_BYTES) {
    const bytesRead = Math.min(start + PIECE_BYTES, file.size);
    const bytes = await file
      .slice(start, bytesRead)
      .arrayBuffer()
      .catch(() => {
        throw new FileError("The file was changed or removed after it was chosen. Choose it again.");
      });
    let text: string;
    try {
      text = decoder.decode(bytes, { stream: bytesRead < file.size });
    } catch {
      throw wrongEncoding(encoding);
    }
    yield { text, bytesRead };
  }
}
