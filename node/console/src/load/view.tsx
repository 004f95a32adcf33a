// The view that loads a CSV file: a preview, the choice of columns, and the progress.

import { signal } from "@preact/signals";
import { currentName } from "../databases/list";
import { counted, grouped, messageOf, printable, shortened } from "../text";
import { type Dialect, guessDialect, recordsOf } from "./csv";
import { MissingIndexes } from "./indexes";
import { describe, isLoading, load, progress, stopLoad } from "./loader";
import { type Column, guessType, isEnd, isStored, type Mapping, problemOf, type TypeName, TYPES } from "./mapping";

/** The number of rows from which the types are guessed. */
const SAMPLED_ROWS = 1_000;
const SHOWN_ROWS = 3;
const MAX_COLUMNS = 1_000;
const DELIMITERS = { comma: ",", semicolon: ";", tab: "\t", bar: "|" };
const TITLES = { running: "Loading", stopping: "Stopping", stopped: "Stopped", failed: "Failed", finished: "Finished" };

interface Draft extends Mapping {
  file: File;
  dialect: Dialect;
  examples: string[][];
  firstRow: number;
}

const draft = signal<Draft | undefined>(undefined);
const refusal = signal<{ file: File; reason: string } | undefined>(undefined);

function change(part: Partial<Draft>) {
  draft.value = { ...draft.value!, ...part };
}

/** Reads the header and the first rows, and guesses a mapping from them. */
async function draftOf(file: File, delimiter?: string): Promise<Draft> {
  const dialect = await guessDialect(file);
  dialect.delimiter = delimiter ?? dialect.delimiter;
  const records: string[][] = [];
  try {
    for await (const { fields } of recordsOf(file, dialect)) if (records.push(fields) > SAMPLED_ROWS) break;
  } catch (cause) {
    if (records.length === 0) throw cause;
    throw new Error(`${messageOf(cause)} Reading has stopped at row ${grouped(records.length)}.`);
  }
  const [headers, ...rows] = records;
  if (rows.length === 0) throw new Error("The file needs a header and at least one row.");
  if (headers.length > MAX_COLUMNS) throw new Error(`The file has more than ${grouped(MAX_COLUMNS)} columns.`);
  const columns = headers.map((header, position) => ({
    header,
    property: header,
    type: guessType(rows.map((row) => row[position] ?? "")),
    isLoaded: true,
  }));
  return {
    file,
    dialect,
    examples: rows.slice(0, SHOWN_ROWS),
    firstRow: 1,
    kind: "nodes",
    name: "",
    columns,
    key: -1,
    from: { column: 0, label: "", property: "" },
    to: { column: Math.min(1, columns.length - 1), label: "", property: "" },
  };
}

/** Returns whether a draft is of the file whose load has ended early. The user may have corrected that file. */
function resumes({ file, columns }: Draft): boolean {
  const headersOf = (columns: Column[]) => JSON.stringify(columns.map(({ header }) => header));
  return (
    (progress.value?.state === "failed" || progress.value?.state === "stopped") &&
    draft.value?.file.name === file.name &&
    headersOf(draft.value.columns) === headersOf(columns)
  );
}

/** Shows the form for a file. If the file cannot be read, the earlier choices are kept for the next attempt. */
async function preview(file: File, delimiter?: string) {
  try {
    const guessed = await draftOf(file, delimiter);
    if (resumes(guessed)) {
      change({ file, dialect: guessed.dialect, examples: guessed.examples });
    } else {
      draft.value = guessed;
      progress.value = undefined;
    }
    refusal.value = undefined;
  } catch (cause) {
    refusal.value = { file, reason: messageOf(cause) };
  }
}

function TextField({ title, value, set }: { title: string; value: string; set: (value: string) => void }) {
  return (
    <label>
      {title} <input value={value} onInput={(event) => set(event.currentTarget.value)} />
    </label>
  );
}

function ColumnChoice({
  title,
  value,
  set,
  none,
}: {
  title: string;
  value: number;
  set: (column: number) => void;
  none?: string;
}) {
  return (
    <label>
      {title}{" "}
      <select value={value} onChange={(event) => set(Number(event.currentTarget.value))}>
        {none && <option value={-1}>{none}</option>}
        {draft.value!.columns.map(({ header }, position) => (
          <option value={position}>{shortened(header, 40)}</option>
        ))}
      </select>
    </label>
  );
}

function EndFields({ title, side }: { title: string; side: "from" | "to" }) {
  const end = draft.value![side];
  return (
    <div class="bar ends">
      <ColumnChoice
        title={`${title} column`}
        value={end.column}
        set={(column) => change({ [side]: { ...end, column } })}
      />
      <TextField title={`${title} label`} value={end.label} set={(label) => change({ [side]: { ...end, label } })} />
      <TextField
        title={`${title} property`}
        value={end.property}
        set={(property) => change({ [side]: { ...end, property } })}
      />
    </div>
  );
}

function Columns({ now }: { now: Draft }) {
  const { columns, examples } = now;
  const edit = (position: number, part: Partial<Column>) =>
    change({ columns: columns.with(position, { ...columns[position], ...part }) });
  return (
    <table>
      <tr>
        {["Column", "Property", "Type", "First rows"].map((name) => (
          <th>{name}</th>
        ))}
      </tr>
      {columns.map(({ header, property, type, isLoaded }, position) => (
        <tr>
          <td>
            <label>
              <input
                type="checkbox"
                checked={isStored(now, position)}
                disabled={isEnd(now, position)}
                onChange={() => edit(position, { isLoaded: !isLoaded })}
              />{" "}
              {shortened(header, 40)}
            </label>
          </td>
          <td>
            <input
              aria-label={`Property of column ${position + 1}`}
              value={isEnd(now, position) ? "" : property}
              placeholder={isEnd(now, position) ? "identifies a node" : undefined}
              disabled={!isStored(now, position)}
              onInput={(event) => edit(position, { property: event.currentTarget.value })}
            />
          </td>
          <td>
            <select
              aria-label={`Type of column ${position + 1}`}
              value={type}
              onChange={(event) => edit(position, { type: event.currentTarget.value as TypeName })}
            >
              {Object.keys(TYPES).map((name) => (
                <option>{name}</option>
              ))}
            </select>
          </td>
          <td class="code quiet">{examples.map((row) => shortened(row[position] ?? "", 30)).join(" · ")}</td>
        </tr>
      ))}
    </table>
  );
}

function MappingForm({ now }: { now: Draft }) {
  const problem = problemOf(now);
  const skipped = now.firstRow > 1 && `The load skips ${counted(now.firstRow - 1, "row")}.`;
  const start = async (event: Event) => {
    event.preventDefault();
    refusal.value = undefined;
    await load(now.file, now.dialect, now, now.firstRow);
    // Another click then resumes the load, and does not repeat its committed rows.
    if (progress.value!.state !== "finished") change({ firstRow: progress.value!.lastRow + 1 });
  };
  return (
    <form onSubmit={start}>
      <fieldset disabled={isLoading()}>
        <div class="bar">
          <b>{shortened(now.file.name, 60)}</b>
          <label>
            Delimiter{" "}
            <select value={now.dialect.delimiter} onChange={(event) => preview(now.file, event.currentTarget.value)}>
              {Object.entries(DELIMITERS).map(([name, delimiter]) => (
                <option value={delimiter}>{name}</option>
              ))}
            </select>
          </label>
          <label>
            Each row is{" "}
            <select
              value={now.kind}
              onChange={(event) => change({ kind: event.currentTarget.value as Mapping["kind"] })}
            >
              <option value="nodes">a node</option>
              <option value="relationships">a relationship</option>
            </select>
          </label>
          <TextField
            title={now.kind === "nodes" ? "Label" : "Relationship type"}
            value={now.name}
            set={(name) => change({ name })}
          />
          {now.kind === "nodes" && (
            <ColumnChoice title="Key" none="none: always create" value={now.key} set={(key) => change({ key })} />
          )}
        </div>
        {now.kind === "relationships" && (
          <>
            <EndFields title="Start" side="from" />
            <EndFields title="End" side="to" />
          </>
        )}
        <Columns now={now} />
        <MissingIndexes mapping={now} />
        <div class="bar">
          <label>
            First row{" "}
            <input
              type="number"
              required
              min={1}
              value={now.firstRow}
              onInput={(event) => change({ firstRow: Number(event.currentTarget.value) })}
            />
          </label>
          <button class="primary" disabled={problem !== undefined}>
            Load into {printable(currentName.value)}
          </button>
          <span class="quiet">{problem ?? skipped}</span>
        </div>
      </fieldset>
    </form>
  );
}

export function LoadView() {
  const now = progress.value;
  const isOtherFileRefused = refusal.value && refusal.value.file !== draft.value?.file;
  const choose = (input: HTMLInputElement) => {
    if (input.files?.[0]) preview(input.files[0]);
    // The same file can then be chosen again after it was corrected.
    input.value = "";
  };
  return (
    <main class="page load">
      {now && (
        <section aria-label="Progress" ref={now.share === 0 ? (section) => section?.scrollIntoView() : undefined}>
          <h2 class={now.state === "failed" ? "bad" : ""}>{TITLES[now.state]}</h2>
          {isLoading() && (
            <>
              <progress value={now.share} aria-label="read" /> <button onClick={stopLoad}>Stop</button>
            </>
          )}
          <p role="status">{printable(describe(now))}</p>
          {now.failure && (
            <pre class="error" role="alert">
              {now.failure}
            </pre>
          )}
        </section>
      )}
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
        {refusal.value && (
          <p class="error" role="alert">
            {printable(refusal.value.file.name)} cannot be read. {refusal.value.reason}
          </p>
        )}
        {draft.value && !isOtherFileRefused && <MappingForm now={draft.value} />}
      </section>
    </main>
  );
}
