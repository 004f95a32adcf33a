// The view that loads a CSV file: the choice of the file, its form, and the progress.

import { singleClick } from "../click";
import { counted, printable, shortened } from "../text";
import { Choice } from "./controls";
import { DELIMITERS } from "./dialect";
import { chooseSource, mapping, type Source, source, survey } from "./draft";
import { MappingForm } from "./form";
import { describe, isLoading, type Progress, progress, stopLoad } from "./loader";
import { ENCODINGS, type Encoding } from "./text";

const TITLES = { running: "Loading", stopping: "Stopping", stopped: "Stopped", failed: "Failed", finished: "Finished" };

function ProgressView({ now }: { now: Progress }) {
  return (
    <section aria-label="Progress" ref={now.share === 0 ? (section) => section?.scrollIntoView() : undefined}>
      <h2 class={now.state === "failed" ? "bad" : ""}>{TITLES[now.state]}</h2>
      {isLoading() && (
        <>
          <progress value={now.share} aria-label="read" /> <button onClick={singleClick(stopLoad)}>Stop</button>
        </>
      )}
      <p role="status">{printable(describe(now))}</p>
      {now.failure && (
        <pre class="error" role="alert">
          {now.failure}
        </pre>
      )}
      {now.reasons.length > 0 && (
        <ul class="skipped warn" aria-label="Skipped rows" tabIndex={0}>
          {now.reasons.map((reason) => (
            <li>{reason}</li>
          ))}
        </ul>
      )}
    </section>
  );
}

function SourceView({ now }: { now: Source }) {
  const read = survey.value.state === "known" ? survey.value.value : undefined;
  return (
    <fieldset disabled={isLoading()}>
      <div class="bar">
        <span>
          <b>{shortened(now.file.name, 60)}</b> {read && <small>{counted(read.rowCount, "row")}</small>}
        </span>
        <Choice
          title="Encoding"
          options={ENCODINGS.map((name): [string, Encoding] => [name, name])}
          value={now.encoding}
          set={(encoding) => chooseSource({ ...now, encoding })}
        />
        <Choice
          title="Delimiter"
          options={Object.entries(DELIMITERS)}
          value={now.delimiter ?? read?.dialect.delimiter}
          set={(delimiter) => chooseSource({ ...now, delimiter })}
        />
      </div>
      {survey.value.state === "waiting" && <p class="quiet">Reading the file…</p>}
      {survey.value.state === "failed" && (
        <p class="error" role="alert">
          The file cannot be read. {survey.value.reason}
        </p>
      )}
      {read && mapping.value && <MappingForm now={mapping.value} />}
    </fieldset>
  );
}

export function LoadView() {
  const choose = (input: HTMLInputElement) => {
    if (input.files?.[0]) chooseSource({ file: input.files[0], encoding: "UTF-8" });
    // The same file can then be chosen again after it was corrected.
    input.value = "";
  };
  return (
    <main class="page load">
      {progress.value && <ProgressView now={progress.value} />}
      <section aria-label="File">
        <h2>Load a CSV file</h2>
        <p class="quiet">
          The first line must name the columns. Load the nodes first, and then the relationships between them.
        </p>
        <input
          type="file"
          aria-label="CSV file"
          disabled={isLoading()}
          onChange={(event) => choose(event.currentTarget)}
        />
        {source.value && <SourceView now={source.value} />}
      </section>
    </main>
  );
}
