// The table of a file's columns, with the property and the type of each.

import { shortened } from "../text";
import { change } from "./draft";
import { type TypeName, TYPES } from "./forms";
import type { Verdict } from "./guess";
import { type Column, isEnd, isStored, type Mapping, verdictsOf } from "./mapping";

function ColumnRow({ now, position, verdict }: { now: Mapping; position: number; verdict: Verdict }) {
  const column = now.columns[position];
  const { header, firstFields } = now.survey.columns[position];
  const edit = (part: Partial<Column>) => change({ columns: now.columns.with(position, { ...column, ...part }) });
  return (
    <tr>
      <td>
        <label>
          <input
            type="checkbox"
            checked={isStored(now, position)}
            disabled={isEnd(now, position)}
            onChange={() => edit({ isLoaded: !column.isLoaded })}
          />{" "}
          {shortened(header || "(no name)", 40)}
        </label>
      </td>
      <td>
        <input
          aria-label={`Property of column ${position + 1}`}
          value={isEnd(now, position) ? "" : column.property}
          placeholder={isEnd(now, position) ? "identifies a node" : undefined}
          disabled={!isStored(now, position)}
          onInput={(event) => edit({ property: event.currentTarget.value })}
        />
      </td>
      <td>
        {isStored(now, position) && (
          <select
            aria-label={`Type of column ${position + 1}`}
            value={column.type ?? verdict.type ?? ""}
            onChange={(event) => edit({ type: event.currentTarget.value as TypeName })}
          >
            <option value="" disabled hidden>
              choose
            </option>
            {TYPES.map((name) => (
              <option value={name}>{name}</option>
            ))}
          </select>
        )}
      </td>
      <td>
        <span class="code quiet">{firstFields.map((text) => shortened(text, 30)).join(" · ")}</span>
        {verdict.remark && <p class={verdict.type ? "" : "warn"}>{verdict.remark}</p>}
      </td>
    </tr>
  );
}

export function Columns({ now }: { now: Mapping }) {
  return (
    <table>
      <tr>
        {["Column", "Property", "Type", "First rows"].map((name) => (
          <th>{name}</th>
        ))}
      </tr>
      {verdictsOf(now).map((verdict, position) => (
        <ColumnRow now={now} position={position} verdict={verdict} />
      ))}
    </table>
  );
}
