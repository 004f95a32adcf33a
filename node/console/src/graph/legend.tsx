// The labels and types in a picture, with their counts. A label's button sets its colour, size and caption.

import { useSignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { grouped, shortened } from "../text";
import type { Graph, GraphNode } from "./model";
import { choose, chosen, colourOf } from "./style";

const SHOWN_NAMES = 200;

function byName<T>(things: T[], namesOf: (thing: T) => string[]): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const thing of things) {
    for (const name of namesOf(thing)) {
      if (!groups.has(name)) groups.set(name, []);
      groups.get(name)!.push(thing);
    }
  }
  return groups;
}

function StyleEditor({ label, database, nodes }: { label: string; database: string; nodes: GraphNode[] }) {
  const keys = [...new Set(nodes.flatMap(({ properties }) => Object.keys(properties)))];
  const choice = (title: string, field: "colourBy" | "sizeBy" | "caption", withoutProperty: string) => {
    const key = chosen(label)?.[field] ?? "";
    // A property that was chosen for another result stays in the list, so that the choice can be seen and undone.
    const offered = key === "" || keys.includes(key) ? keys : [key, ...keys];
    return (
      <label>
        {title}{" "}
        <select value={key} onChange={(event) => choose(label, database, { [field]: event.currentTarget.value })}>
          <option value="">{withoutProperty}</option>
          {offered.map((key) => (
            <option value={key}>{shortened(key, 40)}</option>
          ))}
        </select>
      </label>
    );
  };
  return (
    <div class="card">
      <label>
        Colour{" "}
        <input
          type="color"
          value={colourOf(label, database)}
          onInput={(event) => choose(label, database, { colour: event.currentTarget.value })}
        />
      </label>
      {choice("Colour by", "colourBy", "label")}
      {choice("Size by", "sizeBy", "nothing")}
      {choice("Caption", "caption", "automatic")}
    </div>
  );
}

export function Legend({ graph }: { graph: Graph }) {
  const edited = useSignal<string | undefined>(undefined);
  const [byLabel, byType] = useMemo(
    () => [byName(graph.nodes, ({ labels }) => labels), byName(graph.edges, ({ type }) => [type])] as const,
    [graph, graph.version.value],
  );
  const label = edited.value;
  return (
    <div class="legend chips" role="group" aria-label="Legend">
      {[...byLabel].slice(0, SHOWN_NAMES).map(([name, nodes]) => (
        <button
          aria-expanded={label === name}
          title="Colour, size and caption"
          onClick={() => (edited.value = label === name ? undefined : name)}
        >
          <i class="dot" style={{ color: colourOf(name, graph.scope.database) }} /> <bdi>{shortened(name, 30)}</bdi>{" "}
          <small>{grouped(nodes[0].count ?? nodes.length)}</small>
        </button>
      ))}
      {label !== undefined && (
        <StyleEditor label={label} database={graph.scope.database} nodes={byLabel.get(label) ?? []} />
      )}
      {[...byType].slice(0, SHOWN_NAMES).map(([name, edges]) => (
        <span>
          → <bdi>{shortened(name, 30)}</bdi> <small>{grouped(edges[0].count ?? edges.length)}</small>
        </span>
      ))}
    </div>
  );
}
