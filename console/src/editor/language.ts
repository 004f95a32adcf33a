// Cypher as far as the editor knows it: its tokens, and where statements end.

import { HighlightStyle, StreamLanguage, syntaxHighlighting } from "@codemirror/language";
import { tags } from "@lezer/highlight";

export const KEYWORDS =
  `ALL AND AS ASC BY CALL CASE CONSTRAINT CONSTRAINTS CONTAINS CREATE DELETE DESC DETACH DISTINCT DROP ELSE END ENDS EXISTS
  EXPLAIN FALSE FOR FOREACH IF IN INDEX INDEXES IS LIMIT MATCH MERGE NOT NULL ON OPTIONAL OR ORDER PROFILE REMOVE REQUIRE RETURN SET
  SHOW SKIP STARTS THEN TRANSACTIONS TRUE UNION UNIQUE UNWIND WHEN WHERE WITH XOR YIELD`.split(/\s+/);

const WORD = /^[\p{L}_][\p{L}\d_]*/u;
/** What opens a token that may span lines: the pattern of its rest up to its end, and its kind. */
const SPANS: Record<string, [RegExp, string]> = {
  "'": [/^(?:[^'\\]|\\.)*'/, "string"],
  '"': [/^(?:[^"\\]|\\.)*"/, "string"],
  "`": [/^[^`]*`/, "typeName"],
  "/*": [/^.*?\*\//, "comment"],
};

const tokens = StreamLanguage.define<{ open: string }>({
  startState: () => ({ open: "" }),
  token(stream, state) {
    if (!state.open && stream.match(/^(['"`]|\/\*)/)) state.open = stream.current();
    if (state.open) {
      const [rest, kind] = SPANS[state.open];
      if (stream.match(rest)) state.open = "";
      else stream.skipToEnd();
      return kind;
    }
    if (stream.match(/^\/\/.*/)) return "comment";
    if (stream.match(/^\$[\p{L}\d_]+/u)) return "atom";
    if (stream.match(/^\d+(\.\d+)?(e-?\d+)?/i)) return "number";
    const before = stream.string[stream.pos - 1];
    if (!stream.match(WORD)) return (stream.next(), null);
    if (before === ":") return "typeName";
    if (before !== "." && KEYWORDS.includes(stream.current().toUpperCase())) return "keyword";
    return stream.peek() === "(" ? "macroName" : null;
  },
  languageData: { commentTokens: { line: "//" }, closeBrackets: { brackets: ["(", "[", "{", "'", '"'] } },
});

const kinds = ["keyword", "string", "comment", "number", "atom", "typeName", "macroName"] as const;
export const cypher = [
  tokens,
  syntaxHighlighting(HighlightStyle.define(kinds.map((kind) => ({ tag: tags[kind], class: `token-${kind}` })))),
];

/** Each with the offset where it begins. A statement ends at a `;` that is in no string, no name and no comment. */
export function statements(script: string): { start: number; text: string }[] {
  const token = /(\/\/.*|\/\*[^]*?\*\/)|'(?:[^'\\]|\\[^])*'?|"(?:[^"\\]|\\[^])*"?|`[^`]*`?|\w+|\S/g;
  const found = [];
  let start: number | undefined;
  for (const { 0: text, 1: comment, index } of script.matchAll(token)) {
    if (text !== ";" && !comment) start ??= index;
    if (text !== ";" || start === undefined) continue;
    found.push({ start, text: script.slice(start, index) });
    start = undefined;
  }
  return start === undefined ? found : [...found, { start, text: script.slice(start) }];
}
