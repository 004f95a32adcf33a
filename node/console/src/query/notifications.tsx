// What the member has to say about a statement that ran, such as a label that no node has.

import type { Result } from "../database";
import { shortened } from "../text";

/** A long script may repeat one mistake in each of its statements. */
export const MAX_NOTIFICATIONS = 20;

export interface Notification {
  code: string;
  title: string;
  description: string;
  isWarning: boolean;
  /** In the whole script. */
  line?: number;
}

/** The statement begins at the offset `start` of the script. */
export function notificationsOf({ summary }: Result, script: string, start: number): Notification[] {
  // The driver fills `notifications` from the statuses of GQL too. Its own objects for those have no title.
  return (summary?.notifications ?? []).map(({ code, title, description, severityLevel, position }) => {
    const line = "line" in position ? position.line : undefined;
    return {
      code,
      title: title ?? code,
      description: description ?? "",
      isWarning: severityLevel === "WARNING",
      line: line ? line + script.slice(0, start).split("\n").length - 1 : undefined,
    };
  });
}

export function Notifications({ all }: { all: Notification[] }) {
  if (all.length === 0) return null;
  return (
    <ul class="notifications" aria-label="Notifications" tabIndex={0}>
      {all.map(({ code, title, description, isWarning, line }) => (
        <li title={shortened(code, 200)}>
          <b class={isWarning ? "warn" : ""}>
            {isWarning ? "Warning" : "Information"}: {shortened(title, 200)}
          </b>{" "}
          {line !== undefined && <small>line {line}</small>}
          <p>{shortened(description, 2_000)}</p>
        </li>
      ))}
    </ul>
  );
}
