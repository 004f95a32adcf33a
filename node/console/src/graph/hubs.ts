// The order in which nodes get their captions: those with the most relationships come first.

import type { Graph, GraphNode } from "./model";

const orders = new WeakMap<Graph, { version: number; nodes: GraphNode[] }>();

/** Returns the nodes in descending order of their relationships in the picture. */
export function byDegree(graph: Graph): GraphNode[] {
  const version = graph.version.peek();
  if (orders.get(graph)?.version !== version) {
    const degrees = new Uint32Array(graph.nodes.length);
    for (const { source, target } of graph.edges) {
      degrees[source.index]++;
      degrees[target.index]++;
    }
    orders.set(graph, {
      version,
      nodes: graph.nodes.toSorted((left, right) => degrees[right.index] - degrees[left.index]),
    });
  }
  return orders.get(graph)!.nodes;
}
