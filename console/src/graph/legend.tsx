// The labels and types in a picture, with their counts. A label's button sets its colour and its caption.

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

function StyleEditor({ label, nodes }: { label: string; nodes: GraphNode[] }) {
  const keys = [...new Set(nodes.flatMap(({ properties }) => Object.keys(properties)))];
  return (
    <div class="card">
      <label>
        Colour{" "}
        <input
          type="color"
          value={colourOf(label)}
          onInput={(event) => choose(label, { colour: event.currentTarget.value })}
        />
      </label>
      <label>
        Caption{" "}
        <select
          value={chosen(label)?.caption ?? ""}
          onChange={(event) => choose(label, { caption: event.currentTarget.value })}
        >
          <option value="">automatic</option>
          {keys.map((key) => (
            <option value={key}>{shortened(key, 40)}</option>
          ))}
        </select>
      </label>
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
          title="Colour and caption"
          onClick={() => (edited.value = label === name ? undefined : name)}
        >
          <i class="dot" style={{ color: colourOf(name) }} /> <bdi>{shortened(name, 30)}</bdi>{" "}
          <small>{grouped(nodes[0].count ?? nodes.length)}</small>
        </button>
      ))}
      {label !== undefined && <StyleEditor label={label} nodes={byLabel.get(label) ?? []} />}
      {[...byType].slice(0, SHOWN_NAMES).map(([name, edges]) => (
        <span>
          → <bdi>{shortened(name, 30)}</bdi> <small>{grouped(edges[0].count ?? edges.length)}</small>
        </span>
      ))}
    </div>
  );
}
