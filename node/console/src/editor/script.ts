// Divides a script into statements, which end with `;`, and commands, which begin with `:` and end with their line.

const TOKEN = /(\/\/.*|\/\*[^]*?\*\/)|'(?:[^'\\]|\\[^])*'?|"(?:[^"\\]|\\[^])*"?|`[^`]*`?|\w+|\S/g;

export interface Piece {
  /** The offset in the script. */
  start: number;
  text: string;
}

/** Leaves out comments. A string or a quoted name is one token. */
export function tokensOf(script: string): Piece[] {
  return [...script.matchAll(TOKEN)].flatMap(({ 0: text, 1: comment, index }) =>
    comment ? [] : { start: index, text },
  );
}

/** A command goes on in the next line while a bracket is open, so that a map may have several lines. */
export function piecesOf(script: string): Piece[] {
  const pieces: Piece[] = [];
  let [start, end, depth] = [undefined as number | undefined, 0, 0];
  const close = () => {
    if (start !== undefined) pieces.push({ start, text: script.slice(start, end) });
    [start, depth] = [undefined, 0];
  };
  for (const { 0: text, 1: comment, index } of script.matchAll(TOKEN)) {
    if (comment) continue;
    if (start !== undefined && script[start] === ":" && depth <= 0 && script.slice(end, index).includes("\n")) close();
    if (text === ";") {
      close();
      continue;
    }
    start ??= index;
    end = index + text.length;
    if ("([{".includes(text)) depth++;
    if (")]}".includes(text)) depth--;
    // Neo4j Browser needs `:auto` before a statement that commits by itself. Here each statement may do so.
    if (start === index - 1 && script[start] === ":" && text.toLowerCase() === "auto") start = undefined;
  }
  close();
  return pieces;
}
