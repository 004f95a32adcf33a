// The statements that are running in the cluster, and those that have taken the most time.

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { isForbidden, OWN_PREFIX, poll, records } from "../database";
import { type Column, Table } from "../table";
import { messageOf, printable } from "../text";

const SHOWN = 50;
/** The number of rows that are read for sorting and filtering. */
const MAX_ROWS = 1_000;
/** A statement of the console is listed after this time, so that a slow one can be seen and terminated. */
const OWN_LISTED_AFTER_MS = 5_000;
const RUNNING = `SHOW TRANSACTIONS YIELD database, transactionId, username, status, currentQuery, currentQueryElapsedTime
  WHERE NOT currentQuery STARTS WITH $own OR currentQueryElapsedTime.milliseconds >= ${OWN_LISTED_AFTER_MS}
  RETURN database, transactionId, username, status, currentQuery, currentQueryElapsedTime.milliseconds AS elapsedMs
  ORDER BY elapsedMs DESC LIMIT ${MAX_ROWS}`;
const TOTALS = `CALL kotoba.statementStatistics(false, true)
  YIELD statement, database, calls, totalMs, longestMs, rows, reads, retries, isComplete
  WHERE NOT statement STARTS WITH $own
  RETURN * ORDER BY totalMs DESC LIMIT ${MAX_ROWS}`;

interface Transaction {
  database: string;
  transactionId: string;
  username: string;
  status: string;
  currentQuery: string;
  elapsedMs: bigint | null;
}

interface Totals {
  statement: string;
  /** A member of an earlier release does not name the database. */
  database: string | null;
  calls: bigint;
  totalMs: number;
  longestMs: number;
  rows: bigint;
  reads: bigint;
  retries: bigint;
  isComplete: boolean;
}

function Running({ running }: { running: Transaction[] }) {
  const answer = useSignal("");
  const terminate = async (id: string) => {
    try {
      const [{ message }] = await records<{ message: string }>(
        "TERMINATE TRANSACTIONS $id",
        { id },
        { inDatabase: "system" },
      );
      answer.value = printable(`${id}: ${message}`);
    } catch (cause) {
      answer.value = messageOf(cause);
    }
  };
  const columns: Column<Transaction>[] = [
    statementColumn((one) => one.currentQuery),
    { name: "Database", value: (one) => one.database },
    { name: "Time, ms", value: (one) => one.elapsedMs ?? 0 },
    { name: "Status", value: (one) => one.status },
    { name: "User", value: (one) => one.username },
    {
      name: "Transaction",
      value: (one) => one.transactionId,
      cell: ({ transactionId }) => (
        <>
          {printable(transactionId)} <button onClick={() => terminate(transactionId)}>Terminate</button>
        </>
      ),
    },
  ];
  return (
    <section aria-label="Running" tabIndex={0}>
      <h2>Running</h2>
      {running.length === 0 ? (
        <p class="quiet">No open transaction matches.</p>
      ) : (
        <Table columns={columns} rows={running} keyOf={(one) => one.transactionId} limit={SHOWN} />
      )}
      {answer.value && <p role="status">{answer.value}</p>}
    </section>
  );
}

function statementColumn<Row>(textOf: (row: Row) => string): Column<Row> {
  return { name: "Statement", value: textOf, cell: (row) => <pre>{printable(textOf(row))}</pre> };
}

function Statistics({ totals, error }: { totals: Totals[]; error: string }) {
  const columns: Column<Totals>[] = [
    statementColumn((one) => one.statement),
    { name: "Database", value: (one) => one.database ?? "" },
    { name: "Calls", value: (one) => one.calls },
    { name: "Total, ms", value: (one) => one.totalMs },
    { name: "Mean, ms", value: (one) => one.totalMs / Math.max(Number(one.calls), 1) },
    { name: "Longest, ms", value: (one) => one.longestMs },
    { name: "Rows", value: (one) => one.rows },
    { name: "Reads", value: (one) => one.reads },
    { name: "Retries", value: (one) => one.retries },
  ];
  return (
    <section aria-label="Statistics" tabIndex={0}>
      <h2>Statistics</h2>
      {totals.some((one) => !one.isComplete) && (
        <p class="warn">A member has not answered, so its calls are missing.</p>
      )}
      {error ? <pre class="error">{error}</pre> : <Table columns={columns} rows={totals} limit={SHOWN} />}
    </section>
  );
}

export function StatementsView() {
  const running = useSignal<Transaction[]>([]);
  const totals = useSignal<Totals[]>([]);
  const error = useSignal("");
  const maySeeTotals = useSignal(true);
  const filter = useSignal("");
  const refresh = async () => {
    const parameters = { own: OWN_PREFIX };
    try {
      running.value = await records<Transaction>(RUNNING, parameters, { inDatabase: "system" });
      if (!maySeeTotals.value) return;
      totals.value = await records<Totals>(TOTALS, parameters, { inDatabase: "system" });
      error.value = "";
    } catch (cause) {
      error.value = messageOf(cause);
      if (isForbidden(cause)) maySeeTotals.value = false;
    }
  };
  useEffect(() => poll(refresh, 2_000), []);
  const matches = (...texts: string[]) => texts.some((text) => text.toLowerCase().includes(filter.value.toLowerCase()));
  return (
    <main class="page">
      <input
        type="search"
        aria-label="Filter"
        placeholder="Filter by text, database or user"
        onInput={(event) => (filter.value = event.currentTarget.value)}
      />
      <Running running={running.value.filter((one) => matches(one.currentQuery, one.database, one.username))} />
      <Statistics
        totals={totals.value.filter((one) => matches(one.statement, one.database ?? ""))}
        error={error.value}
      />
    </main>
  );
}
