// The databases with their sizes, and the work in the background: index builds, moves and backups.

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { status } from "../cluster/status";
import { Moves } from "../cluster/view";
import { isForbidden, poll, records } from "../database";
import { type Rule, State } from "../schema/view";
import { Table } from "../table";
import { grouped, messageOf, printable } from "../text";
import { type Database, databases, readDatabases } from "./list";

/** Each database that is shown costs three statements for each refresh. */
const SHOWN_DATABASES = 25;
const READ_WITHIN_MS = 3_000;

interface Contents {
  nodes?: bigint;
  relationships?: bigint;
  builds: Rule[];
  error?: string;
  isForbidden?: boolean;
}

async function readContents({ name, status }: Database): Promise<Contents> {
  const contents: Contents = { builds: [] };
  if (status !== "online") return contents;
  const read = <T,>(text: string) => records<T>(text, {}, { inDatabase: name, timeoutMs: READ_WITHIN_MS });
  const count = async (pattern: string) =>
    (await read<{ count: bigint }>(`MATCH ${pattern} RETURN count(*) AS count`))[0].count;
  try {
    contents.builds = (await read<Rule>("SHOW INDEXES")).filter(({ state }) => state !== "ONLINE");
    contents.nodes = await count("()");
    contents.relationships = await count("()-[]->()");
  } catch (cause) {
    contents.error = messageOf(cause);
    contents.isForbidden = isForbidden(cause);
  }
  return contents;
}

function Backups() {
  const backups = status.value?.members.flatMap((member) => member.backups ?? []) ?? [];
  return (
    <section aria-label="Backups">
      <h2>Backups</h2>
      {backups.length === 0 && <p class="quiet">No backup is running.</p>}
      <ul>
        {backups.map(({ id, heldUntilMs }) => (
          <li>
            The backup <code>{printable(id)}</code> is running or was interrupted. Its snapshot is held until it ends,
            or until {new Date(Number(heldUntilMs)).toLocaleTimeString()} if it makes no progress.
          </li>
        ))}
      </ul>
    </section>
  );
}

export function DatabasesView() {
  const filter = useSignal("");
  const contents = useSignal(new Map<string, Contents>());
  const matching = () => databases.value.filter(({ name }) => name.includes(filter.value.toLowerCase()));
  const refresh = async () => {
    await readDatabases();
    for (const one of matching().slice(0, SHOWN_DATABASES)) {
      if (contents.value.get(one.name)?.isForbidden) continue;
      const read = await readContents(one);
      contents.value = new Map(contents.value).set(one.name, read);
    }
  };
  useEffect(() => poll(refresh, 2_000), []);
  const shown = matching()
    .slice(0, SHOWN_DATABASES)
    .map((one) => ({ ...one, ...contents.value.get(one.name) }));
  const builds = shown.flatMap(({ name, builds }) => (builds ?? []).map((rule) => ({ database: name, rule })));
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
        <Table
          rows={shown}
          columns={[
            { name: "Database", value: (one) => one.name },
            { name: "Status", value: (one) => one.status },
            { name: "Access", value: (one) => one.access },
            { name: "Nodes", value: (one) => one.nodes ?? "" },
            { name: "Relationships", value: (one) => one.relationships ?? "" },
            { name: "Remark", value: (one) => one.error ?? (one.home ? "home database" : "") },
          ]}
        />
        {matching().length > shown.length && (
          <p class="quiet">
            These are the first {SHOWN_DATABASES} of {grouped(matching().length)} databases. The filter finds the
            others.
          </p>
        )}
      </section>
      <section aria-label="Index builds">
        <h2>Index builds</h2>
        {builds.length === 0 ? (
          <p class="quiet">No index is being built in these databases.</p>
        ) : (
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
      </section>
      {status.value && <Moves now={status.value} />}
      <Backups />
    </main>
  );
}
