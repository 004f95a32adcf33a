// The picture with its legend, its buttons and the properties of what is selected.

import { useSignal } from "@preact/signals";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { download } from "../download";
import { counted, grouped, messageOf, shortened } from "../text";
import { text } from "../values";
import type { Graph, GraphEdge, GraphNode } from "./model";
import { Stage } from "./stage";
import { choose, chosen, colourOf } from "./style";

const LEGEND_LABELS = 12;

interface Props {
  graph: Graph;
  /** Adds the neighbours of a node, and says what it has done. */
  open?: (graph: Graph, node: GraphNode) => Promise<string>;
}

function Legend({ graph }: { graph: Graph }) {
  const edited = useSignal<string | undefined>(undefined);
  const byLabel = useMemo(() => {
    const nodes = new Map<string, GraphNode[]>();
    for (const node of graph.nodes.filter(({ labels }) => labels.length > 0))
      nodes.get(node.labels[0])?.push(node) ?? nodes.set(node.labels[0], [node]);
    return nodes;
  }, [graph, graph.version.value]);
  const label = edited.value;
  const keys =
    label === undefined ? [] : [...new Set(byLabel.get(label)?.flatMap(({ properties }) => Object.keys(properties)))];
  return (
    <div class="legend chips" role="group" aria-label="Legend">
      {[...byLabel].slice(0, LEGEND_LABELS).map(([name, nodes]) => (
        <button
          aria-expanded={label === name}
          title="Colour and caption"
          onClick={() => (edited.value = label === name ? undefined : name)}
        >
          <i class="dot" style={{ color: colourOf(name) }} /> <bdi>{shortened(name, 30)}</bdi>{" "}
          <small>{grouped(nodes[0].count ?? nodes.length)}</small>
        </button>
      ))}
      {label !== undefined && (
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
      )}
    </div>
  );
}

function Inspector({ entity, open }: { entity: GraphNode | GraphEdge; open?: (node: GraphNode) => void }) {
  const isNode = "index" in entity;
  return (
    <div class="inspector card" role="region" aria-label="Selection" aria-live="polite" tabIndex={0}>
      <h3>{shortened(isNode ? entity.labels.join(", ") || "Node" : entity.type, 200)}</h3>
      <small>
        {entity.count === undefined ? `id ${entity.id}` : counted(entity.count, isNode ? "node" : "relationship")}
      </small>
      <dl>
        {Object.entries(entity.properties).map(([key, value]) => (
          <>
            <dt>{shortened(key, 100)}</dt>
            <dd>{shortened(text(value), 1_000)}</dd>
          </>
        ))}
      </dl>
      {isNode && open && <button onClick={() => open(entity)}>Open neighbours</button>}
    </div>
  );
}

export function GraphView({ graph, open }: Props) {
  const [canvas, stage, said] = [
    useRef<HTMLCanvasElement>(null),
    useSignal<Stage | undefined>(undefined),
    useSignal(""),
  ];
  const openNode = async (node: GraphNode) => {
    if (!open) return;
    said.value = "Opening…";
    said.value = await open(graph, node).catch(messageOf);
  };
  useEffect(() => {
    const own = (stage.value = new Stage(canvas.current!, graph, openNode));
    return () => own.close();
  }, [graph]);
  const size = useMemo(
    () => `${counted(graph.nodes.length, "node")}, ${counted(graph.edges.length, "relationship")}`,
    [graph, graph.version.value],
  );
  const selected = stage.value?.selected.value;
  return (
    <div class="graph">
      <canvas
        ref={canvas}
        tabIndex={0}
        role="application"
        aria-label="Graph. Arrow keys select a node, Enter opens its neighbours, plus and minus zoom, 0 shows all."
      />
      <Legend graph={graph} />
      {selected && <Inspector entity={selected} open={open && openNode} />}
      <div class="foot">
        <span role="status">
          {open && `${size}. ${said.value || "A double click opens the neighbours of a node."}`}
        </span>
        <button aria-label="Zoom in" onClick={() => stage.value?.scale(1.4)}>
          +
        </button>
        <button aria-label="Zoom out" onClick={() => stage.value?.scale(1 / 1.4)}>
          −
        </button>
        <button onClick={() => stage.value?.fit()}>Fit</button>
        <button onClick={() => canvas.current!.toBlob((image) => image && download("graph.png", image))}>
          Save PNG
        </button>
      </div>
    </div>
  );
}
