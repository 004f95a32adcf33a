// What the editor offers, by what stands before the cursor.

import type { Completion, CompletionContext, CompletionResult } from "@codemirror/autocomplete";
import { syntaxTree } from "@codemirror/language";
import { parameters } from "../query/parameters";
import { functions, labels, procedures, sampled, types } from "../schema/names";
import { printable, quoted } from "../text";
import { COMMANDS, KEYWORDS, SOFT_KEYWORDS } from "./language";

function names(detail: string, all: string[]): Completion[] {
  return [...new Set(all)].map((name) => ({ label: printable(name), apply: quoted(name), detail }));
}

function words(detail: string, all: string[]): Completion[] {
  return all.map((label) => ({ label, detail }));
}

function innermostBracket(text: string): string | undefined {
  const open = [];
  for (const [bracket] of text.matchAll(/[()[\]{}]/g)) "([{".includes(bracket) ? open.push(bracket) : open.pop();
  return open.pop();
}

export function complete(context: CompletionContext): CompletionResult | null {
  if (["string", "comment"].includes(syntaxTree(context.state).resolveInner(context.pos, -1).name)) return null;
  const [word, dotted] = [context.matchBefore(/[\p{L}\d_]*/u)!, context.matchBefore(/[\p{L}\d_.]*/u)!];
  const textBefore = (at: number) => context.state.sliceDoc(Math.max(0, at - 2_000), at);
  const before = textBefore(word.from);
  const bracket = innermostBracket(before);
  const properties = () =>
    names(
      "property",
      sampled.value.filter((row) => row.type !== "RELATIONSHIP").map((row) => row.property),
    );
  const offer = (options: Completion[], { from } = word) => ({ from, options });

  if (/(^|;|^:.*\n)\s*:$/.test(before)) return offer(words("command", COMMANDS), { ...word, from: word.from - 1 });
  if (before.endsWith("$")) return offer(names("parameter", [...parameters.value.keys()]));
  if (/[:|]$/.test(before) && bracket === "[")
    return offer(
      names(
        "type",
        types.value.map(({ name }) => name),
      ),
    );
  if (/[:|&]$/.test(before) && bracket !== "{")
    return offer(
      names(
        "label",
        labels.value.map(({ name }) => name),
      ),
    );
  if (/\bCALL\s+$/i.test(textBefore(dotted.from))) return offer(words("procedure", procedures.value), dotted);
  if (/[\p{L}_)]\d*\.$/u.test(before)) {
    const isFunction = functions.value.some((name) => name.startsWith(dotted.text));
    return isFunction ? offer(words("function", functions.value), dotted) : offer(properties());
  }
  if (word.text.length < 2 && !context.explicit) return null;
  if (bracket === "{" && /[{,]\s*$/.test(before)) return offer([...properties(), ...words("", KEYWORDS)]);
  return offer([...words("", [...KEYWORDS, ...SOFT_KEYWORDS]), ...words("function", functions.value)]);
}
