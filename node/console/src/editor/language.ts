// Cypher as far as the editor knows it: its tokens and their colours.

import { HighlightStyle, StreamLanguage, syntaxHighlighting } from "@codemirror/language";
import { tags } from "@lezer/highlight";

export const KEYWORDS =
  `ALL ALTER AND AS ASC ASCENDING BY CALL CASE CONCURRENT CONSTRAINT CONSTRAINTS CONTAINS CREATE CSV DATABASE DATABASES DELETE
  DESC DESCENDING DETACH DISTINCT DROP EACH ELSE END ENDS EXISTS EXPLAIN FALSE FIELDTERMINATOR FINISH FOR FOREACH FULLTEXT FUNCTIONS
  HEADERS IF IN INDEX INDEXES INSERT IS LIMIT LOAD MATCH MERGE NODETACH NORMALIZED NOT NULL OF OFFSET ON OPTIONAL OPTIONS OR ORDER
  PROCEDURES PROFILE REMOVE REQUIRE RETURN SET SHORTEST SHOW SKIP STARTS TERMINATE THEN TRANSACTIONS TRUE TYPED UNION UNIQUE UNWIND USE
  USING WHEN WHERE WITH XOR YIELD`.split(/\s+/);
/** People also name variables so, as in `AS user`. These words count as keywords only in capitals. */
export const SOFT_KEYWORDS =
  `ACYCLIC ANY BOOLEAN BREAK CHANGE CONTINUE CURRENT CYPHER DATE DATETIME DIFFERENT DISJOINT DURATION ELEMENTS ERROR FAIL FILTER FLOAT
  FROM GROUP GROUPS INTEGER KEY LABELED LET LIST LOCAL LOOKUP MAP NEXT NODE PASSWORD PATH PATHS POINT RANGE RELATIONSHIP RELATIONSHIPS
  REPEATABLE REPORT REQUIRED RETRY ROW ROWS SECONDS SETTINGS STATUS STRING TEXT TIME TRAIL USER USERS UUID VECTOR WALK ZONED`.split(
    /\s+/,
  );
export const COMMANDS = [":clear", ":help", ":param", ":params", ":play", ":schema", ":sysinfo", ":use"];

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
    if (stream.sol() && COMMANDS.includes(stream.string.match(/^:\w+/)?.[0] ?? ""))
      return (stream.match(/^:\w+/), "keyword");
    const before = stream.string[stream.pos - 1];
    if (!stream.match(WORD)) return (stream.next(), null);
    if (before === ":") return "typeName";
    const word = stream.current();
    if (before !== "." && (KEYWORDS.includes(word.toUpperCase()) || SOFT_KEYWORDS.includes(word))) return "keyword";
    return stream.peek() === "(" ? "macroName" : null;
  },
  languageData: { commentTokens: { line: "//" }, closeBrackets: { brackets: ["(", "[", "{", "'", '"'] } },
});

const kinds = ["keyword", "string", "comment", "number", "atom", "typeName", "macroName"] as const;
export const cypher = [
  tokens,
  syntaxHighlighting(HighlightStyle.define(kinds.map((kind) => ({ tag: tags[kind], class: `token-${kind}` })))),
];
