// The frames, one below the other: each with its script, its buttons and its outcome.

import { signal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { singleClick } from "../click";
import { database } from "../database";
import { wantsExamples } from "../preferences";
import { labels } from "../schema/names";
import { printable, shortened } from "../text";
import { closeFrame, type Frame, frames } from "./frames";
import { Notifications } from "./notifications";
import { ResultView } from "./result";
import { editor, OVERVIEW, runFrame, running, show } from "./runner";
import { SAMPLE } from "./sample";

const fullScreenElement = signal<Element | null>(null);
document.addEventListener("fullscreenchange", () => (fullScreenElement.value = document.fullscreenElement));

function Welcome({ frame, inDatabase }: { frame: Frame; inDatabase: string }) {
  const create = async () => {
    const created = await show(SAMPLE, inDatabase);
    if (created.outcome.value.kind !== "done") return;
    wantsExamples.value = true;
    [frame, created].forEach(closeFrame);
    await show(OVERVIEW, inDatabase);
  };
  if (inDatabase === database.value && labels.value.some(({ count }) => count > 0))
    return <p class="empty">This graph was empty. Click Run again to see what it holds now.</p>;
  return (
    <div class="empty">
      <h2>This graph is empty</h2>
      <p>
        Write a CREATE above, load files with <code>kotoba load</code>, or begin with a few people and their boats.
      </p>
      <button class="primary" disabled={running.value !== undefined} onClick={singleClick(create)}>
        Create a sample graph
      </button>
    </div>
  );
}

function Outcome({ frame }: { frame: Frame }) {
  const now = frame.outcome.value;
  switch (now.kind) {
    case "running":
      return <p class="empty">Running…</p>;
    case "released":
      return <p class="empty">These rows were dropped to save memory.</p>;
    case "welcome":
      return <Welcome frame={frame} inDatabase={now.database} />;
    case "done":
      return (
        <>
          <ResultView
            key={now}
            result={now.result}
            scope={now.scope}
            milliseconds={now.milliseconds}
            remark={now.remark}
          />
          <Notifications all={now.notifications} />
        </>
      );
    case "note":
      return (
        <div class="note">
          <p role="status">{now.message}</p>
          <dl>
            {now.entries?.map(([code, meaning]) => (
              <>
                <dt class="code">{code}</dt>
                <dd>{meaning}</dd>
              </>
            ))}
          </dl>
        </div>
      );
    case "failed":
      return (
        <div class="failure" role="alert">
          <h2>{now.title}</h2>
          <pre>{now.message}</pre>
        </div>
      );
  }
}

function FrameView({ frame }: { frame: Frame }) {
  const now = frame.outcome.value;
  const article = useRef<HTMLElement>(null);
  const isFullSize = fullScreenElement.value !== null && fullScreenElement.value === article.current;
  const close = () => {
    if (now.kind === "running") now.cancel();
    closeFrame(frame);
    editor.view.focus();
  };
  return (
    <article ref={article} class="frame card" aria-busy={now.kind === "running"}>
      <div class="script">
        <button class="code" title="Edit" onClick={() => editor.offer(frame.text)}>
          {shortened(frame.text, 300)}
        </button>
        {frame.scopes.value.length > 0 && (
          <span class="scopes" title="Where the statements ran">
            {printable(frame.scopes.value.join(", "))}
          </span>
        )}
        <button
          aria-disabled={running.value !== undefined}
          title={`Run again in ${printable(frame.database)}`}
          onClick={singleClick(() => running.value || runFrame(frame))}
        >
          Run again
        </button>
        {document.fullscreenEnabled && (
          <button onClick={() => (isFullSize ? document.exitFullscreen() : article.current!.requestFullscreen())}>
            {isFullSize ? "Normal size" : "Full size"}
          </button>
        )}
        <button aria-label="Close" title="Close" onClick={singleClick(close)}>
          ✕
        </button>
      </div>
      <div class="result" role="region" aria-label="Result">
        <Outcome frame={frame} />
      </div>
    </article>
  );
}

export function Stream() {
  const [stream, seen] = [useRef<HTMLDivElement>(null), useRef(-1)];
  const newest = frames.value[0]?.id ?? -1;
  useEffect(() => {
    if (newest > seen.current) stream.current!.scrollTop = 0;
    seen.current = Math.max(seen.current, newest);
  }, [newest]);
  return (
    <div class="stream" ref={stream}>
      {frames.value.map((frame) => (
        <FrameView key={frame.id} frame={frame} />
      ))}
      {frames.value.length === 0 && <p class="empty">Results appear here. :help lists the commands.</p>}
    </div>
  );
}
