// A plan as a tree that flows downwards, to the result. The line below an operator is the wider the more rows it gave.

import type { Plan } from "neo4j-driver-lite";
import { counted, shortened } from "../text";

function work(operator: Plan) {
  const { Rows, DbHits, Messages } = operator.arguments;
  return Rows === undefined ? undefined : { rows: Number(Rows), reads: Number(DbHits), messages: Number(Messages) };
}

function mostReads(operator: Plan): number {
  return Math.max(work(operator)?.reads ?? 0, ...operator.children.map(mostReads));
}

function Operator({ operator, most }: { operator: Plan; most: number }) {
  const done = work(operator);
  const { EstimatedRows } = operator.arguments;
  const estimate = EstimatedRows === undefined ? undefined : Number(EstimatedRows);
  return (
    <li>
      {operator.children.length > 0 && (
        <ul>
          {operator.children.map((child) => (
            <Operator operator={child} most={most} />
          ))}
        </ul>
      )}
      <div class="operator">
        <b>{operator.operatorType}</b>
        <code>{shortened(operator.arguments.Details ?? "", 200)}</code>
        {estimate !== undefined && <small>about {counted(estimate, "row")} expected</small>}
        {done && (
          <>
            <small>
              {counted(done.rows, "row")} · {counted(done.reads, "read")} · {counted(done.messages, "message")}
            </small>
            <i class="share" style={{ width: `${(100 * done.reads) / most}%` }} />
          </>
        )}
      </div>
      <i class="flow" style={{ width: `${2 + 3 * Math.log10(1 + (done?.rows ?? estimate ?? 0))}px` }} />
    </li>
  );
}

export function PlanView({ root }: { root: Plan }) {
  return (
    <div class="scrolls plan" tabIndex={0}>
      <ul>
        <Operator operator={root} most={Math.max(1, mostReads(root))} />
      </ul>
    </div>
  );
}
