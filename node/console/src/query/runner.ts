// Runs a script: statement after statement, each its own transaction, up to the first that fails.
// Its frame shows the outcome of its last statement or command. One typed script runs at a time, but the sidebar's
// searches and examples may run beside it.

import { computed } from "@preact/signals";
import { codeOf, connect, run } from "../database";
import { currentDatabase, refreshDatabase } from "../databases/list";
import { targetOf } from "../databases/target";
import { Editor } from "../editor/editor";
import { type Piece, piecesOf } from "../editor/script";
import { remember } from "../preferences";
import { counted, grouped, messageOf, printable } from "../text";
import { runCommand } from "./commands";
import { addFrame, closeFrame, enter, type Execution, finish, type Frame, frames, type Outcome } from "./frames";
import { asOf } from "./moment";
import { MAX_NOTIFICATIONS, type Notification, notificationsOf } from "./notifications";
import { computeField, ERROR_PLACE, ParameterError, parameters, Refusal } from "./parameters";

export const MAX_ROWS = 50_000;
export const OVERVIEW = "MATCH (n) WITH n LIMIT 100\nOPTIONAL MATCH (n)-[r]->(m)\nRETURN n, r, m LIMIT 300";

const UNKNOWN_OUTCOME =
  "What it had committed by then remains, such as the finished batches of IN TRANSACTIONS. " +
  "If it writes, look at the data before you run it again.";
const CUT_OFF: Notification = {
  code: "",
  title: `A statement was stopped after ${grouped(MAX_ROWS)} rows`,
  description: "If it writes, its changes may not have been committed.",
  isWarning: true,
};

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

/** Runs one of the console's own scripts, which stay out of the history. Returns its frame once it has an outcome. */
export async function show(text: string, inDatabase?: string): Promise<Frame> {
  editor.text = text;
  editor.reset();
  const frame = addFrame(text, inDatabase);
  await runFrame(frame);
  return frame;
}

export function runEditor() {
  const text = editor.text;
  if (running.value || piecesOf(text).length === 0) return;
  remember(text);
  editor.reset();
  runFrame(addFrame(text));
}

/** Runs the script of a frame in its place and in its database, with the present parameters. */
export async function runFrame(frame: Frame) {
  const controller = new AbortController();
  const progress: Progress = { committed: 0, mayHaveWritten: false };
  frame.outcome.value = { kind: "running", cancel: () => controller.abort() };
  frame.scopes.value = [];
  try {
    frame.database ||= await currentDatabase();
    const outcome = await runScript({ frame, database: frame.database, cancel: controller.signal }, progress);
    if (outcome) finish(frame, outcome);
    else closeFrame(frame);
  } catch (error) {
    if (error instanceof Error && progress.sent && editor.text === frame.text) locate(error, progress.sent);
    finish(frame, failure(error, controller.signal.aborted, progress));
  }
  if (progress.mayHaveWritten || progress.sent) refreshDatabase();
}

async function runScript(execution: Execution, progress: Progress): Promise<Outcome | undefined> {
  const { frame, cancel } = execution;
  const pieces = piecesOf(frame.text);
  let outcome: Outcome | undefined;
  let field: object | undefined;
  let milliseconds = 0;
  let notifications: Notification[] = [];
  if (pieces.some(({ text }) => !text.startsWith(":") || /^:(param|asof)/i.test(text))) await connect();
  for (const piece of pieces) {
    if (piece.text.startsWith(":")) {
      outcome = await runCommand(piece.text, execution);
      continue;
    }
    field ??= await computeField(execution);
    const given = { ...Object.fromEntries(parameters.value), ...field };
    cancel.throwIfAborted();
    const scope = enter(frame, { database: targetOf(piece.text) ?? execution.database, asOf: asOf.value });
    const began = performance.now();
    progress.sent = piece;
    const result = await run(piece.text, given, { ...scope, maxRows: MAX_ROWS, cancel });
    progress.sent = undefined;
    if (result.summary) progress.committed++;
    progress.mayHaveWritten ||= result.summary?.queryType !== "r";
    milliseconds += performance.now() - began;
    const added = result.summary ? notificationsOf(result, frame.text, piece.start) : [CUT_OFF];
    notifications = [...notifications, ...added].slice(0, MAX_NOTIFICATIONS);
    const isEmpty = frame.text === OVERVIEW && result.rows.length === 0 && !scope.asOf;
    outcome = isEmpty
      ? { kind: "welcome", database: scope.database }
      : { kind: "done", result, scope, milliseconds, notifications };
  }
  return outcome;
}

/** Marks an error in the editor, and gives its message the line that it has there. */
function locate(error: Error, statement: Piece) {
  const place = error.message.match(ERROR_PLACE);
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
  if (isCancelled && !sent) return failed("Cancelled", "The script was stopped.");
  if (isCancelled) return failed("Cancelled", `The member was asked to stop the statement. ${UNKNOWN_OUTCOME}`);
  if (error instanceof Refusal) return failed("Not run", messageOf(error));
  if (error instanceof ParameterError) return failed("The parameters are wrong", messageOf(error));
  if (code.startsWith("Neo.")) return failed(code, messageOf(error));
  if (!sent) return failed("No answer", messageOf(error));
  return failed("The member has gone away", `The outcome of the statement is not known. ${UNKNOWN_OUTCOME}`);
}
