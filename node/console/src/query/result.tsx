// One result: as a graph, a table, JSON or a plan; its counters; its copies and files.

import { useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import type { Result, Scope } from "../database";
import { download } from "../download";
import { addResult, connectNodes, openNeighbours } from "../graph/explore";
import { Graph, MAX_EDGES, MAX_NODES } from "../graph/model";
import { GraphView } from "../graph/view";
import { counted, grouped, messageOf, shortened } from "../text";
import { text, toCsv, toJson } from "../values";
import { PlanView } from "./plan";
import { MAX_ROWS } from "./runner";

const PAGE_ROWS = 200;
/** Files and copies have all of it. */
const CELL_CHARACTERS = 2_000;
const JSON_CHARACTERS = 500_000;

function Rows({ result, asJson }: { result: Result; asJson: boolean }) {
  const first = useSignal(0);
  const { columns, rows } = result;
  const page = rows.slice(first.value, first.value + PAGE_ROWS);
  return (
    <>
      <div class="scrolls" tabIndex={0}>
        {asJson ? (
          <pre>{shortened(toJson(columns, page), JSON_CHARACTERS)}</pre>
        ) : (
          <table class="rows code">
            <tr>
              {columns.map((name) => (
                <th>{shortened(name, CELL_CHARACTERS)}</th>
              ))}
            </tr>
            {page.map((row) => (
              <tr>
                {row.map((value) => (
                  <td class={value === null ? "quiet" : ""}>{shortened(text(value), CELL_CHARACTERS)}</td>
                ))}
              </tr>
            ))}
          </table>
        )}
      </div>
      {rows.length > PAGE_ROWS && (
        <div class="bar">
          <button disabled={first.value === 0} onClick={() => (first.value -= PAGE_ROWS)}>
            Previous
          </button>
          {grouped(first.value + 1)} to {grouped(first.value + page.length)}
          <button disabled={first.value + PAGE_ROWS >= rows.length} onClick={() => (first.value += PAGE_ROWS)}>
            Next
          </button>
        </div>
      )}
    </>
  );
}

function summaryOf({ columns, rows, summary }: Result, milliseconds: number, isCutOff: boolean): string {
  const parts =
    columns.length === 0
      ? []
      : [!isCutOff ? counted(rows.length, "row") : `the first ${grouped(MAX_ROWS)} rows; there are more`];
  for (const [name, count] of Object.entries(summary?.counters.updates() ?? {})) {
    const [things, verb] = name.split(/(?=[A-Z])/);
    const one = things.replace(/ies$/, "y").replace(/(?<=x)es$|s$/, "");
    if (count > 0) parts.push(`${counted(count, one, things)} ${verb.toLowerCase()}`);
  }
  return [...parts, `${grouped(Math.ceil(milliseconds))} ms`].join(", ");
}

interface Props {
  result: Result;
  scope: Scope;
  milliseconds: number;
  /** Says how complete the result of a search is. */
  remark?: string;
}

export function ResultView({ result, scope, milliseconds, remark }: Props) {
  const { columns, rows } = result;
  const plan = result.summary?.profile || result.summary?.plan;
  const graph = useMemo(() => addResult(new Graph(scope), rows), [result]);
  const connectionFailure = useSignal("");
  useEffect(() => void connectNodes(graph).catch((cause) => (connectionFailure.value = messageOf(cause))), [graph]);
  const tabs = [plan && "Plan", graph.nodes.length > 0 && "Graph", columns.length > 0 && ["Table", "JSON"]]
    .flat()
    .filter((tab) => typeof tab === "string");
  const [tab, copied] = [useSignal(tabs[0]), useSignal("")];
  const copy = async () => {
    const [name, write] = tab.value === "JSON" ? ["JSON", toJson] : ["CSV", toCsv];
    try {
      await navigator.clipboard.writeText(write(columns, rows));
      copied.value = `Copied as ${name}.`;
    } catch {
      copied.value = "The browser allows no copy here: save a file.";
    }
  };
  return (
    <>
      <div class="bar">
        <div class="tabs">
          {tabs.map((name) => (
            <button aria-pressed={tab.value === name} onClick={() => (tab.value = name)}>
              {name}
            </button>
          ))}
        </div>
        <span class="summary" role="status">
          {summaryOf(result, milliseconds, !result.summary && !remark)} {copied.value}
        </span>
        {columns.length > 0 && (
          <span>
            <button onClick={copy}>Copy</button> {/* Excel knows UTF-8 by the byte order mark. */}
            <button onClick={() => download("result.csv", new Blob(["\ufeff", toCsv(columns, rows)]))}>
              Save CSV
            </button>{" "}
            <button onClick={() => download("result.json", new Blob([toJson(columns, rows)]))}>Save JSON</button>
          </span>
        )}
      </div>
      {remark && <p class="remark quiet">{remark}</p>}
      {tab.value === "Graph" && connectionFailure.value && (
        <p class="remark warn">Only the relationships in the result are drawn: {connectionFailure.value}</p>
      )}
      {tab.value === "Graph" && !graph.isFull && <GraphView graph={graph} open={openNeighbours} />}
      {tab.value === "Graph" && graph.isFull && (
        <div class="empty">
          <p>
            This result is too large to draw: it has more than {grouped(MAX_NODES)} nodes or {grouped(MAX_EDGES)}{" "}
            relationships.
          </p>
          <button class="primary" onClick={() => (tab.value = "Table")}>
            Show the table
          </button>
        </div>
      )}
      {(tab.value === "Table" || tab.value === "JSON") && <Rows result={result} asJson={tab.value === "JSON"} />}
      {tab.value === "Plan" && plan && <PlanView root={plan} />}
    </>
  );
}
