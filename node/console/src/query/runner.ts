// Runs a script: statement after statement, each its own transaction, up to the first that fails.
// One script runs at a time, and its frame shows the outcome of its last statement or command.

import { computed } from "@preact/signals";
import { codeOf, connect, run } from "../database";
import { Editor } from "../editor/editor";
import { type Piece, piecesOf } from "../editor/script";
import { remember } from "../preferences";
import { readNames } from "../schema/names";
import { counted, messageOf, printable } from "../text";
import { runCommand } from "./commands";
import { addFrame, closeFrame, finish, type Frame, frames, type Outcome } from "./frames";
import { momentMetadata } from "./moment";
import { MAX_NOTIFICATIONS, type Notification, notificationsOf } from "./notifications";
import { computeField, parameters, Refusal } from "./parameters";

export const MAX_ROWS = 50_000;
export const OVERVIEW = "MATCH (n) WITH n LIMIT 100\nOPTIONAL MATCH (n)-[r]->(m)\nRETURN n, r, m LIMIT 300";

export const editor = new Editor(() => runEditor());
/** Set while a script runs. */
export const running = computed(() =>
  frames.value.map(({ outcome }) => outcome.value).find((outcome) => outcome.kind === "running"),
);

/** How far a script has come. */
interface Progress {
  /** The statement that the member has been sent and has not answered. */
  sent?: Piece;
  committed: number;
  mayHaveWritten: boolean;
}

/** For the console's own statements, which stay out of the history. */
export function show(text: string) {
  editor.text = text;
  return runEditor(false);
}

/** Gives the new frame once it has its outcome, and none where nothing was run. */
export async function runEditor(isTyped = true): Promise<Frame | undefined> {
  const text = editor.text;
  if (running.value || piecesOf(text).length === 0) return;
  if (isTyped) remember(text);
  editor.reset();
  const frame = addFrame(text);
  await runFrame(frame);
  return frame;
}

/** Runs the script of a frame in its place, with the present parameters. */
export async function runFrame(frame: Frame) {
  if (running.value) return;
  const [controller, progress] = [new AbortController(), { committed: 0, mayHaveWritten: false } as Progress];
  frame.outcome.value = { kind: "running", cancel: () => controller.abort() };
  try {
    const outcome = await runScript(frame, progress, controller.signal);
    if (outcome) finish(frame, outcome);
    else closeFrame(frame);
  } catch (error) {
    if (error instanceof Error && progress.sent && editor.text === frame.text) locate(error, progress.sent);
    finish(frame, failure(error, controller.signal.aborted, progress));
  }
  if (progress.mayHaveWritten || progress.sent) readNames().catch(() => {});
}

async function runScript(frame: Frame, progress: Progress, cancel: AbortSignal): Promise<Outcome | undefined> {
  const pieces = piecesOf(frame.text);
  let [outcome, field] = [undefined as Outcome | undefined, undefined as object | undefined];
  let [milliseconds, notifications] = [0, [] as Notification[]];
  if (pieces.some(({ text }) => !text.startsWith(":") || /^:param/i.test(text))) await connect();
  for (const piece of pieces) {
    if (piece.text.startsWith(":")) {
      outcome = await runCommand(piece.text, frame, cancel);
      continue;
    }
    field ??= await computeField(cancel);
    const [given, began] = [{ ...Object.fromEntries(parameters.value), ...field }, performance.now()];
    progress.sent = piece;
    const result = await run(piece.text, given, { maxRows: MAX_ROWS, cancel, metadata: momentMetadata() });
    progress.sent = undefined;
    progress.committed++;
    progress.mayHaveWritten ||= result.summary?.queryType !== "r";
    milliseconds += performance.now() - began;
    if (notifications.length < MAX_NOTIFICATIONS)
      notifications = [...notifications, ...notificationsOf(result, frame.text, piece.start)].slice(
        0,
        MAX_NOTIFICATIONS,
      );
    const isEmpty = frame.text === OVERVIEW && result.rows.length === 0;
    outcome = isEmpty ? { kind: "welcome" } : { kind: "done", result, milliseconds, notifications };
  }
  return outcome;
}

/** Marks an error in the editor, and gives its message the line that it has there. */
function locate(error: Error, statement: Piece) {
  const place = error.message.match(/ \(line \d+, column \d+ \(offset: (\d+)\)\)(\n[^\n]*\n *\^)$/);
  if (!place) return;
  // The member counts characters, and JavaScript halves of some.
  const offset = statement.start + [...statement.text].slice(0, Number(place[1])).join("").length;
  const message = error.message.slice(0, place.index);
  editor.markError(offset, printable(message));
  error.message = `${message} (line ${editor.view.state.doc.lineAt(offset).number})${place[2]}`;
}

function failure(error: unknown, isCancelled: boolean, { sent, committed }: Progress): Outcome {
  const code = codeOf(error);
  const before = committed > 0 ? `\n\nCommitted before it: ${counted(committed, "statement")}.` : "";
  const failed = (title: string, message: string): Outcome => ({ kind: "failed", title, message: message + before });
  if (isCancelled)
    return failed(
      "Cancelled",
      "The statement was interrupted. It has changed nothing, unless it was committing already.",
    );
  if (error instanceof Refusal) return failed("Not run", messageOf(error));
  if (!sent && /Timed?Out|Forbidden|DatabaseNotFound/.test(code)) return failed(code, messageOf(error));
  if (!sent) return failed(code.startsWith("Neo.") ? "The parameters are wrong" : "Not connected", messageOf(error));
  if (code.startsWith("Neo.")) return failed(code, messageOf(error));
  return failed(
    "The member has gone away",
    "If the statement writes, it may have committed: look before you run it again.",
  );
}
