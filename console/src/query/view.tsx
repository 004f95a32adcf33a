// The view that asks: the editor above its result, beside the sidebar.

import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { saved } from "../preferences";
import { readNames } from "../schema/names";
import { ResultView } from "./result";
import { editor, outcome, OVERVIEW, parameters, runEditor, show } from "./runner";
import { SAMPLE } from "./sample";
import { Sidebar } from "./sidebar";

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

function Welcome() {
  const create = async () => {
    await show(SAMPLE);
    if (outcome.value?.kind === "done") await show(OVERVIEW);
  };
  return (
    <div class="empty">
      <h2>This graph is empty</h2>
      <p>
        Write a CREATE above, load files with <code>kotoba load</code>, or begin with a few people and their machines.
      </p>
      <button class="primary" onClick={create}>
        Create a sample graph
      </button>
    </div>
  );
}

function Outcome() {
  const now = outcome.value;
  if (!now || now.kind === "running") return <p class="empty">Running…</p>;
  if (now.kind === "done")
    return now.text === OVERVIEW && now.result.rows.length === 0 ? <Welcome /> : <ResultView key={now} {...now} />;
  return (
    <div class="failure" role="alert">
      <h2>{now.title}</h2>
      <pre>{now.message}</pre>
    </div>
  );
}

/** Hidden, it keeps its result. */
export function QueryView({ isHidden }: { isHidden: boolean }) {
  const [place, now] = [useRef<HTMLDivElement>(null), outcome.value];
  useEffect(() => {
    place.current!.append(editor.view.dom);
    editor.view.focus();
    show(OVERVIEW)
      .then(readNames)
      .catch(() => {});
  }, []);
  const cancel = () => now?.kind === "running" && now.cancel();
  return (
    <main
      class="query"
      hidden={isHidden}
      onKeyDown={(event) => event.key === "Escape" && !event.defaultPrevented && cancel()}
    >
      <section class="asking" aria-label="Statement">
        <div ref={place} />
        <div class="bar">
          <button
            class="primary"
            title={now?.kind === "running" ? "Escape" : "Ctrl+Enter"}
            onClick={() => (now?.kind === "running" ? cancel() : runEditor())}
          >
            {now?.kind === "running" ? "Cancel" : "Run"}
          </button>
          <Save />
          <input
            class="parameters code"
            aria-label="Parameters"
            placeholder="Parameters, as {name: 'Ada'}"
            onInput={(event) => (parameters.value = event.currentTarget.value)}
          />
        </div>
      </section>
      <section class="result" aria-label="Result">
        <Outcome />
      </section>
      <Sidebar />
    </main>
  );
}
