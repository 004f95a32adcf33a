// The stream of results, newest first. It is bounded in their number, and in the memory that their rows take.

import { type Signal, signal } from "@preact/signals";
import { database, type Result, type Scope } from "../database";
import type { Notification } from "./notifications";

const MAX_FRAMES = 20;
/** For the rows of all results but the one that was run last, which is always kept. */
const KEPT_BYTES = 50_000_000;

export type Outcome =
  | { kind: "running"; cancel: () => void }
  | { kind: "done"; result: Result; scope: Scope; milliseconds: number; notifications: Notification[]; remark?: string }
  | { kind: "failed"; title: string; message: string }
  /** The answer of a command. Each entry is a piece of code and what it stands for. */
  | { kind: "note"; message: string; entries?: [string, string][] }
  /** The database is empty, and the sample is offered. */
  | { kind: "welcome"; database: string }
  /** The rows were dropped to save memory. */
  | { kind: "released" };

export interface Frame {
  readonly id: number;
  /** The statements and commands, as they were typed. */
  readonly text: string;
  /** The database in which each run of the script begins. It is empty until the user's home database is known. */
  database: string;
  /** The names of the databases and moments in which the last run has sent statements. */
  readonly scopes: Signal<string[]>;
  readonly outcome: Signal<Outcome>;
  /** An estimate of what its rows take. */
  bytes: number;
}

export const frames = signal<Frame[]>([]);
let nextId = 0;

/** Adds a frame, which has no rows until it is run. A frame that is running is never closed to make room. */
export function addFrame(text: string, inDatabase = database.value): Frame {
  const outcome = signal<Outcome>({ kind: "released" });
  const frame = { id: nextId++, text, database: inDatabase, scopes: signal<string[]>([]), outcome, bytes: 0 };
  frames.value = [frame, ...frames.value].filter((one, position) => position < MAX_FRAMES || isRunning(one));
  return frame;
}

export function isRunning(frame: Frame): boolean {
  return frame.outcome.value.kind === "running";
}

/** Notes that a frame sends a statement in a scope, and returns that scope. */
export function enter(frame: Frame, scope: Scope): Scope {
  const name = scope.asOf ? `${scope.database} as of ${scope.asOf}` : scope.database;
  if (!frame.scopes.value.includes(name)) frame.scopes.value = [...frame.scopes.value, name];
  return scope;
}

/** One run of a frame's script. */
export interface Execution {
  readonly frame: Frame;
  readonly cancel: AbortSignal;
  /** The database of the next statement. `:use` changes it. */
  database: string;
}

export function closeFrame(frame: Frame) {
  frames.value = frames.value.filter((other) => other !== frame);
}

/** Gives a frame its outcome, and releases the rows of the others that no longer fit. */
export function finish(frame: Frame, outcome: Outcome) {
  frame.outcome.value = outcome;
  frame.bytes = outcome.kind === "done" ? bytesOf(outcome.result.rows) : 0;
  let left = KEPT_BYTES;
  for (const other of frames.value.filter((other) => other !== frame && !isRunning(other))) {
    if (other.bytes <= left) left -= other.bytes;
    else [other.outcome.value, other.bytes] = [{ kind: "released" }, 0];
  }
}

function bytesOf(value: unknown): number {
  if (typeof value === "string") return 16 + 2 * value.length;
  if (typeof value !== "object" || value === null) return 16;
  if (ArrayBuffer.isView(value)) return 64 + value.byteLength;
  return (Array.isArray(value) ? value : Object.values(value)).reduce((sum: number, part) => sum + bytesOf(part), 64);
}
