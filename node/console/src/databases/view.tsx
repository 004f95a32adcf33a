// The databases with their sizes, and the work in the background: index builds, moves and backups.

import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";
import { agreedStatus, type Status } from "../cluster/status";
import { Moves } from "../cluster/view";
import { records } from "../database";
import { attempt, isRefused, Known, type Reading, useReading, WAITING } from "../reading";
import { type Rule, State } from "../schema/view";
import { Table } from "../table";
import { grouped, printable } from "../text";
import { type Database, readDatabases } from "./list";

/** Each database that is shown costs three statements for each refresh. */
const SHOWN_DATABASES = 25;
const READ_WITHIN_MS = 3_000;

interface Contents {
  nodes: bigint;
  relationships: bigint;
  builds: Rule[];
}

/** A database of the list, with what the database itself has answered. */
interface Row extends Database {
  contents: Reading<Contents>;
}

async function readContents({ name, status }: Database): Promise<Contents> {
  if (status !== "online") throw new Error("The database serves no clients.");
  const read = <T,>(text: string) => records<T>(text, {}, { database: name, timeoutMs: READ_WITHIN_MS });
  const count = async (pattern: string) =>
    (await read<{ count: bigint }>(`MATCH ${pattern} RETURN count(*) AS count`))[0].count;
  return {
    builds: (await read<Rule>("SHOW INDEXES")).filter(({ state }) => state !== "ONLINE"),
    nodes: await count("()"),
    relationships: await count("()-[]->()"),
  };
}

/** A member lists a database as online even while it cannot read it, so that status needs the database's own answer. */
function statusOf({ status, contents }: Row): string {
  if (status !== "online" || contents.state === "known" || isRefused(contents)) return status;
  return contents.state === "waiting" ? "…" : "not known";
}

function remarkOf({ home, contents }: Row): string {
  if (contents.state === "failed") return contents.reason;
  return home ? "home database" : "";
}

function Sizes({ rows, total }: { rows: Row[]; total: number }) {
  const sizeOf = ({ contents }: Row, kind: "nodes" | "relationships") =>
    contents.state === "known" ? contents.value[kind] : "";
  return (
    <>
      <Table
        rows={rows}
        columns={[
          { name: "Database", value: (one) => one.name },
          { name: "Status", value: statusOf },
          { name: "Access", value: (one) => one.access },
          { name: "Nodes", value: (one) => sizeOf(one, "nodes") },
          { name: "Relationships", value: (one) => sizeOf(one, "relationships") },
          { name: "Remark", value: remarkOf },
        ]}
      />
      {total > rows.length && (
        <p class="quiet">
          These are the first {SHOWN_DATABASES} of {grouped(total)} databases. The filter finds the others.
        </p>
      )}
    </>
  );
}

function Builds({ rows }: { rows: Row[] }) {
  const builds = rows.flatMap(({ name, contents }) =>
    contents.state === "known" ? contents.value.builds.map((rule) => ({ database: name, rule })) : [],
  );
  const unknown = rows.filter(({ contents }) => contents.state !== "known").map(({ name }) => name);
  return (
    <>
      {builds.length > 0 && (
        <Table
          rows={builds}
          columns={[
            { name: "Database", value: (one) => one.database },
            { name: "Index", value: (one) => one.rule.name },
            {
              name: "Progress",
              value: (one) => one.rule.populationPercent ?? 0,
              cell: (one) => <State rule={one.rule} />,
            },
          ]}
        />
      )}
      {unknown.length > 0 && <p class="quiet">Not known for {printable(unknown.join(", "))}.</p>}
      {unknown.length === 0 && builds.length === 0 && <p class="quiet">No index is being built in these databases.</p>}
    </>
  );
}

function Backups({ now }: { now: Status }) {
  const backups = now.members.find(({ id }) => id === now.memberId)?.backups;
  if (!backups) return <p class="quiet">Not known: this member does not list backups.</p>;
  if (backups.length === 0) return <p class="quiet">No backup is running.</p>;
  return (
    <ul>
      {backups.map(({ id, heldUntilMs }) => (
        <li>
          The backup <code>{printable(id)}</code> is running or was interrupted. Its snapshot is held until it ends, or
          until {new Date(Number(heldUntilMs)).toLocaleTimeString()} if it makes no progress.
        </li>
      ))}
    </ul>
  );
}

export function DatabasesView() {
  const filter = useSignal("");
  const latest = useRef(new Map<string, Reading<Contents>>());
  const matching = (all: Database[]) => all.filter(({ name }) => name.includes(filter.value.trim().toLowerCase()));
  const shown = (all: Database[]) => matching(all).slice(0, SHOWN_DATABASES);
  const list = useReading(readDatabases, 2_000);
  const contents = useReading(async () => {
    const answers = shown(await readDatabases()).map(async (one) => {
      const earlier = latest.current.get(one.name) ?? WAITING;
      return [one.name, isRefused(earlier) ? earlier : await attempt(readContents(one))] as const;
    });
    latest.current = new Map(await Promise.all(answers));
    return latest.current;
  }, 2_000);
  const rowsOf = (all: Database[]): Row[] =>
    shown(all).map((one) => ({
      ...one,
      contents: contents.state === "known" ? (contents.value.get(one.name) ?? WAITING) : contents,
    }));
  return (
    <main class="page">
      <section aria-label="Databases">
        <h2>Databases</h2>
        <input
          type="search"
          aria-label="Filter"
          placeholder="Filter by name"
          onInput={(event) => (filter.value = event.currentTarget.value)}
        />
        <Known reading={list}>{(all) => <Sizes rows={rowsOf(all)} total={matching(all).length} />}</Known>
      </section>
      <section aria-label="Index builds">
        <h2>Index builds</h2>
        <Known reading={list}>{(all) => <Builds rows={rowsOf(all)} />}</Known>
      </section>
      <Moves />
      <section aria-label="Backups">
        <h2>Backups</h2>
        <Known reading={agreedStatus.value}>{(now) => <Backups now={now} />}</Known>
      </section>
    </main>
  );
}
