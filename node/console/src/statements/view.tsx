// The open transactions of the cluster, and the statements that have taken the most time.

import { useSignal } from "@preact/signals";
import { singleClick } from "../click";
import { agreedStatus } from "../cluster/status";
import { OWN_PREFIX, records, SYSTEM } from "../database";
import { Known, useReading } from "../reading";
import { type Column, Table } from "../table";
import { grouped, messageOf, printable } from "../text";

const SHOWN = 50;
/** The number of rows that are read for sorting and filtering. */
const MAX_ROWS = 1_000;
/** A statement of the console is listed after this time, so that a slow one can be seen and terminated. */
const OWN_LISTED_AFTER_MS = 5_000;
const TRANSACTIONS = `SHOW TRANSACTIONS
  YIELD database, transactionId, username, status, elapsedTime, idleTime,
    currentQuery, currentQueryStatus, currentQueryElapsedTime
  WHERE NOT currentQuery STARTS WITH $own OR elapsedTime.milliseconds >= ${OWN_LISTED_AFTER_MS}
  RETURN database, transactionId, username, status, currentQuery, currentQueryStatus = 'idle' AS isIdle,
    elapsedTime.milliseconds AS openMs, idleTime.seconds AS idleSeconds, currentQueryElapsedTime.milliseconds AS statementMs
  ORDER BY openMs DESC LIMIT ${MAX_ROWS}`;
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
  /** Whether the transaction waits for its client. Its status is "Running" even then. */
  isIdle: boolean;
  openMs: bigint;
  idleSeconds: bigint;
  statementMs: bigint | null;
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

function Transactions({ transactions }: { transactions: Transaction[] }) {
  const answer = useSignal("");
  const terminate = async (id: string) => {
    try {
      const [{ message }] = await records<{ message: string }>("TERMINATE TRANSACTIONS $id", { id }, SYSTEM);
      answer.value = printable(`${id}: ${message}`);
    } catch (cause) {
      answer.value = messageOf(cause);
    }
  };
  const columns: Column<Transaction>[] = [
    statementColumn((one) => one.currentQuery),
    { name: "Database", value: (one) => one.database },
    { name: "Open, ms", value: (one) => one.openMs },
    { name: "Statement, ms", value: (one) => one.statementMs ?? "" },
    { name: "Status", value: (one) => (one.isIdle ? `Idle for ${grouped(one.idleSeconds)} s` : one.status) },
    { name: "User", value: (one) => one.username },
    {
      name: "Transaction",
      value: (one) => one.transactionId,
      cell: ({ transactionId }) => (
        <>
          {printable(transactionId)} <button onClick={singleClick(() => terminate(transactionId))}>Terminate</button>
        </>
      ),
    },
  ];
  const cluster = agreedStatus.value;
  const hasSilentMember =
    cluster.state === "known"
      ? cluster.value.members.some(({ health }) => health !== "alive")
      : cluster.state === "failed";
  return (
    <>
      {hasSilentMember && <p class="warn">A member does not answer, so its transactions may be missing.</p>}
      {transactions.length === 0 ? (
        <p class="quiet">No open transaction matches.</p>
      ) : (
        <Table columns={columns} rows={transactions} keyOf={(one) => one.transactionId} limit={SHOWN} />
      )}
      {answer.value && <p role="status">{answer.value}</p>}
    </>
  );
}

function statementColumn<Row>(textOf: (row: Row) => string): Column<Row> {
  return { name: "Statement", value: textOf, cell: (row) => <pre class="statement">{printable(textOf(row))}</pre> };
}

function Statistics({ totals }: { totals: Totals[] }) {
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
    <>
      {totals.some((one) => !one.isComplete) && (
        <p class="warn">A member has not answered, so its calls are missing.</p>
      )}
      <Table columns={columns} rows={totals} limit={SHOWN} />
    </>
  );
}

export function StatementsView() {
  const transactions = useReading(() => records<Transaction>(TRANSACTIONS, { own: OWN_PREFIX }, SYSTEM), 2_000);
  const totals = useReading(() => records<Totals>(TOTALS, { own: OWN_PREFIX }, SYSTEM), 2_000);
  const filter = useSignal("");
  const matches = (...texts: string[]) =>
    texts.some((text) => text.toLowerCase().includes(filter.value.trim().toLowerCase()));
  return (
    <main class="page">
      <input
        type="search"
        aria-label="Filter"
        placeholder="Filter by text, database or user"
        onInput={(event) => (filter.value = event.currentTarget.value)}
      />
      <section aria-label="Open transactions" tabIndex={0}>
        <h2>Open transactions</h2>
        <Known reading={transactions}>
          {(all) => (
            <Transactions transactions={all.filter((one) => matches(one.currentQuery, one.database, one.username))} />
          )}
        </Known>
      </section>
      <section aria-label="Statistics" tabIndex={0}>
        <h2>Statistics</h2>
        <Known reading={totals}>
          {(all) => <Statistics totals={all.filter((one) => matches(one.statement, one.database ?? ""))} />}
        </Known>
      </section>
    </main>
  );
}
