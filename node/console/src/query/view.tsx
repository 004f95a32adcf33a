// The view that asks: the editor above its results, beside the sidebar.

import { useLayoutEffect, useRef } from "preact/hooks";
import { singleClick } from "../click";
import { printable } from "../text";
import { asOf } from "./moment";
import { parameterField } from "./parameters";
import { editor, OVERVIEW, runEditor, running, show } from "./runner";
import { SaveForm } from "./saved";
import { Sidebar } from "./sidebar";
import { Stream } from "./stream";

/** Hidden, it keeps its results. */
export function QueryView({ isHidden }: { isHidden: boolean }) {
  const [place, now] = [useRef<HTMLDivElement>(null), running.value];
  // The overview begins before the first paint, so that it never replaces a text that the user has typed.
  useLayoutEffect(() => {
    place.current!.append(editor.view.dom);
    editor.view.focus();
    show(OVERVIEW);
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
          <button
            class="primary"
            title={now ? "Escape" : "Ctrl+Enter"}
            onClick={singleClick(() => (now ? cancel() : runEditor()))}
          >
            {now ? "Cancel" : "Run"}
          </button>
          <SaveForm />
          {asOf.value && (
            <button title="Read the present again" onClick={() => (asOf.value = "")}>
              As of {printable(asOf.value)} ×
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
