// The nodes and edges that are drawn, with their places. A node keeps its index until another is removed.

import { signal } from "@preact/signals";
import type { Scope } from "../database";

export const MAX_NODES = 10_000;
export const MAX_EDGES = 30_000;

interface Entity {
  id: string;
  properties: Record<string, unknown>;
  /** In the picture of the schema: how many it stands for. */
  count?: bigint;
}

interface NodeContent extends Entity {
  labels: string[];
  caption?: string;
}

export interface GraphNode extends NodeContent {
  database: string;
  index: number;
  x: number;
  y: number;
  /** It was dragged or opened, and the layout leaves it there. */
  isPinned: boolean;
}

export interface GraphEdge extends Entity {
  type: string;
  source: GraphNode;
  target: GraphNode;
  /** All edges between the same two nodes, and its place among them. */
  bundle: GraphEdge[];
  rank: number;
}

export class Graph {
  readonly nodes: GraphNode[] = [];
  readonly edges: GraphEdge[] = [];
  /** Counted up after each change. */
  readonly version = signal(0);
  /** The result had more than can be drawn. */
  isFull = false;
  private readonly nodesById = new Map<string, GraphNode>();
  private readonly edgeIds = new Set<string>();
  private readonly bundles = new Map<number, GraphEdge[]>();

  /** The ids of the nodes and edges have a meaning only in this scope. */
  constructor(readonly scope: Scope) {}

  /** New nodes begin on a spiral around the one that they were opened from. */
  addNode(content: NodeContent, near?: { node: GraphNode; since: number }) {
    if (this.nodesById.has(content.id)) return;
    const index = this.nodes.length;
    if (index === MAX_NODES) return void (this.isFull = true);
    const turn = near ? index - near.since + 1 : index;
    const [distance, angle] = [30 * Math.sqrt(turn), turn * 2.4];
    const [x, y] = [(near?.node.x ?? 0) + distance * Math.cos(angle), (near?.node.y ?? 0) + distance * Math.sin(angle)];
    const node = { ...content, database: this.scope.database, index, x, y, isPinned: false };
    this.nodes.push(node);
    this.nodesById.set(node.id, node);
  }

  /** An edge is drawn only between nodes that are. */
  addEdge(content: Entity & { type: string }, sourceId: string, targetId: string) {
    const [source, target] = [this.nodesById.get(sourceId), this.nodesById.get(targetId)];
    if (!source || !target || this.edgeIds.has(content.id)) return;
    if (this.edges.length === MAX_EDGES) return void (this.isFull = true);
    const pair = Math.min(source.index, target.index) * MAX_NODES + Math.max(source.index, target.index);
    const bundle = this.bundles.get(pair) ?? [];
    const edge = { ...content, source, target, bundle, rank: bundle.length };
    bundle.push(edge);
    this.bundles.set(pair, bundle);
    this.edges.push(edge);
    this.edgeIds.add(edge.id);
  }

  /** Removes a node and its edges from the picture. */
  removeNode(node: GraphNode) {
    if (this.nodes[node.index] !== node) return;
    this.nodes.splice(node.index, 1);
    this.nodes.forEach((other, index) => (other.index = index));
    this.nodesById.delete(node.id);
    // The keys of the bundles contain indexes, so the remaining edges are added again.
    this.edgeIds.clear();
    this.bundles.clear();
    for (const edge of this.edges.splice(0)) this.addEdge(edge, edge.source.id, edge.target.id);
    this.version.value++;
  }
}
