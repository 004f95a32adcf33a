// What the page knows of something that it asks a member for. A view states a fact only while it is known.

import { type Signal, useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { isForbidden, poll } from "./database";
import { messageOf } from "./text";

/** The earlier answer no longer counts if the next one takes longer than this. */
const OVERDUE_MS = 8_000;

/** The latest answer to a question, or the reason why there is none. */
export type Reading<T> =
  { state: "waiting" } | { state: "known"; value: T } | { state: "failed"; reason: string; isForbidden: boolean };

export const WAITING: Reading<never> = { state: "waiting" };

export function failedBy(cause: unknown): Reading<never> {
  return { state: "failed", reason: messageOf(cause), isForbidden: isForbidden(cause) };
}

export function attempt<T>(answer: Promise<T>): Promise<Reading<T>> {
  return answer.then((value) => ({ state: "known", value }), failedBy);
}

/** Returns whether a question was refused for lack of a right, and so must not be repeated. */
export function isRefused(reading: Reading<unknown>): boolean {
  return reading.state === "failed" && reading.isForbidden;
}

/** Repeats a question until the function that it returns is called. */
export function keepFresh<T>(reading: Signal<Reading<T>>, read: () => Promise<T>, everyMs: number): () => void {
  return poll(async () => {
    if (isRefused(reading.peek())) return;
    const overdue = setTimeout(() => (reading.value = failedBy("The member has not answered in time.")), OVERDUE_MS);
    reading.value = await attempt(read());
    clearTimeout(overdue);
  }, everyMs);
}

/** Repeats a question while the component is shown. */
export function useReading<T>(read: () => Promise<T>, everyMs: number): Reading<T> {
  const reading = useSignal<Reading<T>>(WAITING);
  useEffect(() => keepFresh(reading, read, everyMs), []);
  return reading.value;
}

/** Shows what is known, or else why it is not. */
export function Known<T>({ reading, children }: { reading: Reading<T>; children: (value: T) => ComponentChildren }) {
  switch (reading.state) {
    case "waiting":
      return <p class="quiet">Waiting for an answer…</p>;
    case "failed":
      return <p class="warn">Not known: {reading.reason}</p>;
    case "known":
      return <>{children(reading.value)}</>;
  }
}
