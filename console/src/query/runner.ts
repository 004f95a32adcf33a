// Runs what the editor holds: statement after statement, each its own transaction, up to the first that fails.

import { signal } from "@preact/signals";
import { codeOf, connect, type Result, run } from "../database";
import { Editor } from "../editor/editor";
import { statements } from "../editor/language";
import { remember } from "../preferences";
import { readNames } from "../schema/names";
import { counted, messageOf, printable } from "../text";

export const MAX_ROWS = 50_000;
export const OVERVIEW = "MATCH (n) WITH n LIMIT 100\nOPTIONAL MATCH (n)-[r]->(m)\nRETURN n, r, m LIMIT 300";

export type Outcome =
  | { kind: "running"; cancel: () => void }
  | { kind: "done"; text: string; result: Result; milliseconds: number }
  | { kind: "failed"; title: string; message: string };

export const outcome = signal<Outcome | undefined>(undefined);
/** A map in Cypher, which the member computes. */
export const parameters = signal("");
export const editor = new Editor(() => runEditor());

/** For the console's own statements, which stay out of the history. */
export function show(text: string) {
  editor.text = text;
  return runEditor(false);
}

export async function runEditor(isTyped = true) {
  const [text, controller] = [editor.text, new AbortController()];
  const all = statements(text);
  if (all.length === 0 || outcome.value?.kind === "running") return;
  if (isTyped) remember(text);
  editor.reset();
  outcome.value = { kind: "running", cancel: () => controller.abort() };
  const limits = { maxRows: MAX_ROWS, cancel: controller.signal };
  let current = -1;
  try {
    await connect();
    const given = parameters.value.trim()
      ? (await run(`RETURN properties(${parameters.value})`, {}, limits)).rows[0][0]
      : {};
    const began = performance.now();
    let result!: Result;
    for (current = 0; current < all.length; current++) result = await run(all[current].text, given as object, limits);
    outcome.value = { kind: "done", text, result, milliseconds: performance.now() - began };
  } catch (error) {
    if (error instanceof Error && current >= 0 && editor.text === text) locate(error, all[current]);
    outcome.value = failure(error, controller.signal.aborted, current);
  }
  const hasOnlyRead =
    all.length === 1 && outcome.value.kind === "done" && outcome.value.result.summary?.queryType === "r";
  if (!hasOnlyRead) readNames().catch(() => {});
}

/** Marks an error in the editor, and gives its message the line that it has there. */
function locate(error: Error, statement: { start: number; text: string }) {
  const place = error.message.match(/ \(line \d+, column \d+ \(offset: (\d+)\)\)(\n[^\n]*\n *\^)$/);
  if (!place) return;
  // The member counts characters, and JavaScript halves of some.
  const offset = statement.start + [...statement.text].slice(0, Number(place[1])).join("").length;
  const message = error.message.slice(0, place.index);
  editor.markError(offset, printable(message));
  error.message = `${message} (line ${editor.view.state.doc.lineAt(offset).number})${place[2]}`;
}

/** `position` is that of the statement that failed; -1 where none was sent. */
function failure(error: unknown, isCancelled: boolean, position: number): Outcome {
  const code = codeOf(error);
  const before = position > 0 ? `\n\nCommitted before it: ${counted(position, "statement")}.` : "";
  const failed = (title: string, message: string): Outcome => ({ kind: "failed", title, message: message + before });
  if (isCancelled)
    return failed(
      "Cancelled",
      "The statement was interrupted. It has changed nothing, unless it was committing already.",
    );
  if (position < 0)
    return failed(code.startsWith("Neo.") ? "The parameters are wrong" : "Not connected", messageOf(error));
  if (code.startsWith("Neo.")) return failed(code, messageOf(error));
  return failed(
    "The member has gone away",
    "If the statement writes, it may have committed: look before you run it again.",
  );
}
