// The user's saved queries: the form that saves one, and their list in the sidebar.
// A query without an owner may be another user's, so it is shown only to someone who enters its name.

import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { singleClick } from "../click";
import { user } from "../database";
import { history, mayHoldCredential, saved, type SavedQuery, savedWithoutOwner } from "../preferences";
import { counted, shortened } from "../text";
import { editor } from "./runner";

export function SaveForm() {
  const isNaming = useSignal(false);
  const refusal = useSignal("");
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), [isNaming.value]);
  const close = () => {
    isNaming.value = false;
    refusal.value = "";
    editor.view.focus();
  };
  const save = (event: Event) => {
    event.preventDefault();
    if (mayHoldCredential(editor.text)) {
      refusal.value = "Not saved: the script may hold a password, a token or a signed URL. Use a parameter for it.";
      return;
    }
    const name = field.current!.value.trim();
    saved.value = [...saved.value.filter((other) => other.name !== name), { name, text: editor.text }];
    close();
  };
  if (!isNaming.value) return <button onClick={() => (isNaming.value = true)}>Save…</button>;
  return (
    <form onSubmit={save} onKeyDown={(event) => event.key === "Escape" && close()}>
      <input ref={field} required aria-label="Name" placeholder="Name" /> <button>Save</button>{" "}
      {refusal.value && (
        <span class="warn" role="alert">
          {refusal.value}
        </span>
      )}
    </form>
  );
}

/** Makes queries without an owner the user's own. */
function adopt(queries: SavedQuery[]) {
  saved.value = [...saved.value, ...queries];
  savedWithoutOwner.value = savedWithoutOwner.value.filter((query) => !queries.includes(query));
}

function WithoutOwner() {
  const answer = useSignal("");
  const restore = (event: Event) => {
    event.preventDefault();
    const name = String(new FormData(event.currentTarget as HTMLFormElement).get("name")).trim();
    const named = savedWithoutOwner.value.filter((query) => query.name === name);
    answer.value = named.length === 0 ? "No hidden query has this name." : "";
    adopt(named);
  };
  const count = savedWithoutOwner.value.length;
  if (count === 0) return null;
  return (
    <details class="quiet">
      <summary>{counted(count, "older query is", "older queries are")} hidden</summary>
      <p>An earlier release did not record who saved a query. Enter the name of one of yours to restore it.</p>
      <form onSubmit={restore}>
        <input name="name" required aria-label="Query to restore" placeholder="Name, then Enter" />
      </form>
      {answer.value && <p role="alert">{answer.value}</p>}
    </details>
  );
}

export function SavedQueries() {
  useEffect(() => {
    // If nobody has worked with a login in this browser, there is no other user.
    if (!user.value && !history.hasUsers) adopt(savedWithoutOwner.value);
  }, []);
  return (
    <>
      <h2>Saved</h2>
      <ul aria-label="Saved">
        {saved.value.map((query) => (
          <li>
            <button onClick={() => editor.offer(query.text)}>{shortened(query.name, 80)}</button>
            <button
              aria-label={`Delete ${shortened(query.name, 80)}`}
              onClick={singleClick(() => (saved.value = saved.value.filter((other) => other !== query)))}
            >
              ✕
            </button>
          </li>
        ))}
      </ul>
      <WithoutOwner />
    </>
  );
}
