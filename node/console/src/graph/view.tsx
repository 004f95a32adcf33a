// The picture with its legend, its buttons and the properties of what is selected.

import { useSignal } from "@preact/signals";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { download } from "../download";
import { counted, messageOf, shortened } from "../text";
import { text } from "../values";
import { Legend } from "./legend";
import type { Graph, GraphEdge, GraphNode } from "./model";
import { Stage } from "./stage";

interface Props {
  graph: Graph;
  /** Adds the neighbours of a node, and says what it has done. */
  open?: (graph: Graph, node: GraphNode) => Promise<string>;
}

interface InspectorProps {
  entity: GraphNode | GraphEdge;
  open?: (node: GraphNode) => void;
  hide: () => void;
}

function Inspector({ entity, open, hide }: InspectorProps) {
  const isNode = "index" in entity;
  return (
    <div class="inspector" role="region" aria-label="Selection" aria-live="polite" tabIndex={0}>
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
      {isNode && open && <button onClick={() => open(entity)}>Open neighbours</button>}{" "}
      {isNode && (
        <button title="Remove from the picture, not from the database" onClick={hide}>
          Hide
        </button>
      )}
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
      <div class="stage">
        <div class="drawing">
          <canvas
            ref={canvas}
            tabIndex={0}
            role="application"
            aria-label="Graph. Arrow keys select a node, Enter opens its neighbours, Delete hides it, plus and minus zoom, 0 shows all."
          />
        </div>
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
      <div class="panel">
        {selected && <Inspector entity={selected} open={open && openNode} hide={() => stage.value?.hideSelected()} />}
        <Legend graph={graph} />
      </div>
    </div>
  );
}
