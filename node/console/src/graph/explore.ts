// Fills a graph from the database: with a result, the edges between its nodes, and the neighbours of a node.

import { Node, Path, Relationship } from "neo4j-driver-lite";
import { records } from "../database";
import { counted } from "../text";
import { type Graph, type GraphNode, MAX_EDGES, MAX_NODES } from "./model";

/** Relationships that one double click opens. */
const PORTION = 100;
/** Between more nodes only the edges of the result are drawn. */
const CONNECTED_NODES = 500;
const CONNECTING_EDGES = 3_000;
const CONNECT_WITHIN_MS = 3_000;

/** Finds entities however deep they lie in lists, maps and paths. */
export function addResult(graph: Graph, result: unknown, near?: GraphNode): Graph {
  const [edges, origin] = [[] as Relationship[], near && { node: near, since: graph.nodes.length }];
  const visit = (value: unknown) => {
    if (value instanceof Node)
      graph.addNode({ id: value.elementId, labels: value.labels, properties: value.properties }, origin);
    else if (value instanceof Relationship) edges.push(value);
    else if (value instanceof Path) visit([value.start, value.segments]);
    else if (typeof value === "object" && value && !ArrayBuffer.isView(value)) Object.values(value).forEach(visit);
  };
  visit(result);
  for (const { elementId, type, properties, startNodeElementId, endNodeElementId } of edges) {
    graph.addEdge({ id: elementId, type, properties }, startNodeElementId, endNodeElementId);
  }
  return graph;
}

export async function connectNodes(graph: Graph) {
  if (graph.nodes.length === 0 || graph.nodes.length > CONNECTED_NODES) return;
  const [ids, before] = [graph.nodes.map(({ id }) => BigInt(id)), graph.edges.length];
  // Without the WITH every pair of nodes would be looked up.
  const statement = `UNWIND $ids AS id MATCH (a)-[r]->(b) WHERE id(a) = id WITH r, b WHERE id(b) IN $ids RETURN r LIMIT ${CONNECTING_EDGES}`;
  addResult(graph, await records(statement, { ids }, { ...graph.scope, timeoutMs: CONNECT_WITHIN_MS }));
  if (graph.edges.length > before) graph.version.value++;
}

/** Says what it has opened. */
export async function openNeighbours(graph: Graph, node: GraphNode): Promise<string> {
  if (graph.nodes.length + PORTION > MAX_NODES || graph.edges.length + PORTION > MAX_EDGES)
    return "The picture is full: ask for less.";
  const known = graph.edges
    .filter(({ source, target }) => source === node || target === node)
    .map(({ id }) => BigInt(id));
  const statement = `MATCH (n)-[r]-(m) WHERE id(n) = $id AND NOT id(r) IN $known RETURN r, m LIMIT ${PORTION + 1}`;
  const id = BigInt(node.id);
  const found = await records(statement, { id, known }, { ...graph.scope, timeoutMs: 30_000 });
  if (found.length === 0) {
    const stored = await records("MATCH (n) WHERE id(n) = $id RETURN 1 AS one", { id }, graph.scope);
    if (stored.length === 0) return `This node is not in the database ${graph.scope.database}.`;
  }
  node.isPinned = true;
  addResult(graph, found.slice(0, PORTION), node).version.value++;
  if (found.length > PORTION) return `Opened ${PORTION} relationships. There are more: open the node again.`;
  return found.length > 0
    ? `Opened ${counted(found.length, "relationship")}; that is all of them.`
    : "All its relationships are shown.";
}
