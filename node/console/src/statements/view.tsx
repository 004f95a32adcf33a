// The statements that are running in the cluster, and those that have taken the most time.

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { poll, records } from "../database";
import { grouped, messageOf, printable } from "../text";

const SHOWN = 50;
/** The page leaves out its own statements by this comment and by the name of the procedure. */
const OWN = "/* console */";
const RUNNING = `${OWN} SHOW TRANSACTIONS YIELD transactionId, username, status, currentQuery, currentQueryElapsedTime
  WHERE NOT currentQuery STARTS WITH $own
  RETURN transactionId, username, status, currentQuery, currentQueryElapsedTime.milliseconds AS elapsedMs
  ORDER BY elapsedMs DESC LIMIT ${SHOWN}`;
const TOTALS = `${OWN} CALL kotoba.statementStatistics()
  YIELD statement, calls, totalMs, longestMs, rows, reads, retries, isComplete
  WHERE NOT statement STARTS WITH 'CALL kotoba.stat' AND NOT statement STARTS WITH 'SHOW TRANSACTIONS'
  RETURN * ORDER BY totalMs DESC LIMIT ${SHOWN}`;

interface Running {
  transactionId: string;
  username: string;
  status: string;
  currentQuery: string;
  elapsedMs: bigint;
}

interface Totals {
  statement: string;
  calls: bigint;
  totalMs: number;
  longestMs: number;
  rows: bigint;
  reads: bigint;
  retries: bigint;
  isComplete: boolean;
}

function milliseconds(time: number): string {
  return time.toLocaleString("en", { maximumFractionDigits: time < 100 ? 2 : 0 });
}

function Table({ columns, rows }: { columns: string[]; rows: string[][] }) {
  return (
    <table>
      <tr>
        {columns.map((name) => (
          <th>{name}</th>
        ))}
      </tr>
      {rows.map(([statement, ...cells]) => (
        <tr>
          <td>
            <pre>{printable(statement)}</pre>
          </td>
          {cells.map((cell) => (
            <td>{printable(cell)}</td>
          ))}
        </tr>
      ))}
    </table>
  );
}

function RunningStatements({ running }: { running: Running[] }) {
  const rows = running.map((one) => [
    one.currentQuery,
    grouped(one.elapsedMs),
    one.status,
    one.username,
    one.transactionId,
  ]);
  return (
    <section aria-label="Running" tabIndex={0}>
      <h2>Running</h2>
      {rows.length === 0 ? (
        <p class="quiet">No transaction is open.</p>
      ) : (
        <Table columns={["Statement", "Time, ms", "Status", "User", "Transaction"]} rows={rows} />
      )}
    </section>
  );
}

function Statistics({ totals, error }: { totals: Totals[]; error: string }) {
  const rows = totals.map((one) => [
    one.statement,
    grouped(one.calls),
    milliseconds(one.totalMs),
    milliseconds(one.totalMs / Math.max(Number(one.calls), 1)),
    milliseconds(one.longestMs),
    ...[one.rows, one.reads, one.retries].map(grouped),
  ]);
  const columns = ["Statement", "Calls", "Total, ms", "Mean, ms", "Longest, ms", "Rows", "Reads", "Retries"];
  return (
    <section aria-label="Statistics" tabIndex={0}>
      <h2>Statistics</h2>
      {totals.some((one) => !one.isComplete) && (
        <p class="warn">A member has not answered, so its calls are missing.</p>
      )}
      {error ? <pre class="error">{error}</pre> : <Table columns={columns} rows={rows} />}
    </section>
  );
}

export function StatementsView() {
  const [running, totals, error] = [useSignal<Running[]>([]), useSignal<Totals[]>([]), useSignal("")];
  const refresh = async () => {
    running.value = await records<Running>(RUNNING, { own: OWN });
    try {
      totals.value = await records<Totals>(TOTALS);
      error.value = "";
    } catch (cause) {
      error.value = messageOf(cause);
    }
  };
  useEffect(() => poll(refresh, 2_000), []);
  return (
    <main class="page">
      <RunningStatements running={running.value} />
      <Statistics totals={totals.value} error={error.value} />
    </main>
  );
}
