// The form that says what the rows of a file become, and starts the load.

import { database } from "../database";
import { counted, grouped, printable, shortened } from "../text";
import { Columns } from "./columns";
import { Choice, TextField } from "./controls";
import { change, earlier, firstRow, obstacleTo, startLoad, typedFirstRow } from "./draft";
import type { Decimal } from "./forms";
import { MissingIndexes } from "./indexes";
import { KeyTypeWarning } from "./keys";
import { isLoading } from "./loader";
import { decimalOf, type End, type Mapping, planOf } from "./mapping";

const KINDS: [string, Mapping["kind"]][] = [
  ["a node", "nodes"],
  ["a relationship", "relationships"],
];
const DECIMALS: [string, Decimal][] = [
  ["point", "point"],
  ["comma", "comma"],
];

function columnOptions({ survey }: Mapping): [string, number][] {
  return survey.columns.map(({ header }, position) => [shortened(header || "(no name)", 40), position]);
}

function EndFields({ now, title, side }: { now: Mapping; title: string; side: "from" | "to" }) {
  const end = now[side];
  const edit = (part: Partial<End>) => change({ [side]: { ...end, ...part } });
  return (
    <div class="bar ends">
      <Choice
        title={`${title} column`}
        options={columnOptions(now)}
        value={end.column}
        set={(column) => edit({ column })}
      />
      <TextField title={`${title} label`} value={end.label} set={(label) => edit({ label })} />
      <TextField title={`${title} property`} value={end.property} set={(property) => edit({ property })} />
    </div>
  );
}

/** Says which rows a load repeats or leaves out. */
function RangeRemark() {
  const lastLoaded = earlier.value?.lastRow ?? 0;
  if (firstRow.value <= lastLoaded)
    return <span class="warn">The last load has reached row {grouped(lastLoaded)}, so rows may be loaded twice.</span>;
  return firstRow.value > 1 ? <span class="quiet">The load skips {counted(firstRow.value - 1, "row")}.</span> : null;
}

export function MappingForm({ now }: { now: Mapping }) {
  const { plan, problem } = planOf(now);
  const obstacle = plan ? obstacleTo(plan) : problem;
  const start = (event: Event) => {
    event.preventDefault();
    if (plan && !obstacle && !isLoading()) startLoad(plan);
  };
  return (
    <form onSubmit={start}>
      <div class="bar">
        <Choice title="Each row is" options={KINDS} value={now.kind} set={(kind) => change({ kind })} />
        <TextField
          title={now.kind === "nodes" ? "Label" : "Relationship type"}
          value={now.name}
          set={(name) => change({ name })}
        />
        {now.kind === "nodes" && (
          <Choice
            title="Key"
            options={[["none: always create", -1], ...columnOptions(now)]}
            value={now.key}
            set={(key) => change({ key })}
          />
        )}
        <Choice
          title="Decimal separator"
          options={DECIMALS}
          value={decimalOf(now)}
          set={(decimal) => change({ decimal })}
        />
      </div>
      {now.kind === "relationships" && (
        <>
          <EndFields now={now} title="Start" side="from" />
          <EndFields now={now} title="End" side="to" />
        </>
      )}
      <Columns now={now} />
      <MissingIndexes key={database.value} mapping={now} />
      {plan?.key && <KeyTypeWarning label={plan.name} property={plan.key} />}
      <div class="bar">
        <label>
          First row{" "}
          <input
            type="number"
            required
            min={1}
            value={firstRow.value || ""}
            onInput={(event) => (typedFirstRow.value = Number(event.currentTarget.value))}
          />
        </label>
        <button class="primary" disabled={obstacle !== undefined || database.value === ""}>
          Load into {printable(database.value)}
        </button>
        {obstacle ? <span class="quiet">{obstacle}</span> : <RangeRemark />}
      </div>
    </form>
  );
}
