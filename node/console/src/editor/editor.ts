// The editor. Enter is always a new line; Tab takes a completion, and else leaves the editor.

import {
  acceptCompletion,
  autocompletion,
  closeBrackets,
  closeCompletion,
  completionKeymap,
} from "@codemirror/autocomplete";
import { defaultKeymap, history as undo, historyKeymap } from "@codemirror/commands";
import { bracketMatching } from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { EditorView, highlightSpecialChars, keymap, lineNumbers, placeholder } from "@codemirror/view";
import { history } from "../preferences";
import { complete } from "./completion";
import { cypher } from "./language";

/** Left to itself Chromium keeps the colour of replaced text in an inline style, which the page's policy reports. */
function typeOverSelection({ inputType, data }: InputEvent, view: EditorView): boolean {
  if (inputType !== "insertText" || data === null || view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(data), { userEvent: "input.type" });
  return true;
}

export class Editor {
  readonly view: EditorView;
  /** In the history; -1 is the text that was typed. */
  private position = -1;
  private draft = "";

  constructor(run: () => void) {
    const keys = [
      { key: "Mod-Enter", run: () => (run(), true) },
      { key: "Mod-ArrowUp", run: () => this.recall(1) },
      { key: "Mod-ArrowDown", run: () => this.recall(-1) },
      { key: "Tab", run: acceptCompletion },
      ...completionKeymap.filter(({ key }) => key !== "Enter"),
    ];
    this.view = new EditorView({
      extensions: [
        EditorView.cspNonce.of(document.querySelector("script")?.nonce ?? ""),
        EditorView.contentAttributes.of({ "aria-label": "Cypher" }),
        EditorView.lineWrapping,
        EditorView.domEventHandlers({ beforeinput: typeOverSelection }),
        keymap.of([...keys, ...defaultKeymap, ...historyKeymap]),
        autocompletion({
          override: [complete],
          icons: false,
          filterStrict: true,
          defaultKeymap: false,
          interactionDelay: 0,
        }),
        placeholder("Ctrl+Enter runs; Tab completes; Ctrl+Up goes back in the history; :help lists the commands"),
        [cypher, lineNumbers(), undo(), bracketMatching(), closeBrackets(), highlightSpecialChars()],
      ],
    });
  }

  get text(): string {
    return this.view.state.doc.toString();
  }

  set text(text: string) {
    const insert = this.view.state.toText(text);
    this.view.dispatch({
      changes: { from: 0, to: this.view.state.doc.length, insert },
      selection: { anchor: insert.length },
    });
  }

  /** Shows a text that may write, and so waits to be run. */
  offer(text: string) {
    this.text = text;
    this.view.focus();
  }

  /** Before a run. */
  reset() {
    this.position = -1;
    closeCompletion(this.view);
    this.view.dispatch(setDiagnostics(this.view.state, []));
  }

  /** Underlines the word at an offset, and puts the cursor there. */
  markError(offset: number, message: string) {
    const text = this.text;
    const from = Math.max(0, Math.min(offset, text.trimEnd().length - 1));
    const to = Math.min(text.length, from + (text.slice(from).match(/^[\p{L}\d_]+|^[^]/u)?.[0].length ?? 0));
    const mark = setDiagnostics(this.view.state, [{ from, to, severity: "error", message }]);
    this.view.dispatch(mark, { selection: { anchor: from }, scrollIntoView: true });
  }

  private recall(step: number): boolean {
    if (this.position === -1) this.draft = this.text;
    const earlier = history.value.filter((text) => text !== this.draft);
    this.position = Math.max(-1, Math.min(earlier.length - 1, this.position + step));
    this.text = earlier[this.position] ?? this.draft;
    return true;
  }
}
