// The view that asks: the editor above its results, beside the sidebar.

import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { saved } from "../preferences";
import { readNames } from "../schema/names";
import { frames } from "./frames";
import { asOf } from "./moment";
import { parameterField } from "./parameters";
import { editor, OVERVIEW, runEditor, running, show } from "./runner";
import { Sidebar } from "./sidebar";
import { Stream } from "./stream";

function Save() {
  const [isNaming, field] = [useSignal(false), useRef<HTMLInputElement>(null)];
  useEffect(() => field.current?.focus(), [isNaming.value]);
  const keep = (event: Event) => {
    event.preventDefault();
    const name = field.current!.value.trim();
    saved.value = [...saved.value.filter((other) => other.name !== name), { name, text: editor.text }];
    isNaming.value = false;
    editor.view.focus();
  };
  if (!isNaming.value) return <button onClick={() => (isNaming.value = true)}>Save…</button>;
  return (
    <form onSubmit={keep} onKeyDown={(event) => event.key === "Escape" && (isNaming.value = false)}>
      <input ref={field} required aria-label="Name" placeholder="Name" /> <button>Save</button>
    </form>
  );
}

/** Hidden, it keeps its results. */
export function QueryView({ isHidden }: { isHidden: boolean }) {
  const [place, now] = [useRef<HTMLDivElement>(null), running.value];
  useEffect(() => {
    place.current!.append(editor.view.dom);
    editor.view.focus();
    // What was asked before a login has failed, or was the result of another user.
    frames.value = [];
    show(OVERVIEW)
      .then(readNames)
      .catch(() => {});
  }, []);
  const cancel = () => now?.cancel();
  return (
    <main
      class="query"
      hidden={isHidden}
      onKeyDown={(event) => event.key === "Escape" && !event.defaultPrevented && cancel()}
    >
      <section class="asking" aria-label="Statement">
        <div ref={place} />
        <div class="bar">
          <button class="primary" title={now ? "Escape" : "Ctrl+Enter"} onClick={() => (now ? cancel() : runEditor())}>
            {now ? "Cancel" : "Run"}
          </button>
          <Save />
          {asOf.value && (
            <button title="Read the present again" onClick={() => (asOf.value = "")}>
              As of {asOf.value} ×
            </button>
          )}
          <input
            class="parameters code"
            aria-label="Parameters"
            placeholder="Parameters, as {name: 'Ada'}"
            onInput={(event) => (parameterField.value = event.currentTarget.value)}
          />
        </div>
      </section>
      <Stream />
      <Sidebar />
    </main>
  );
}
