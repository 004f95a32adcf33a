// Draws a graph on a canvas. Arrows and words appear once few enough things are in sight, which keeps thousands smooth.

import type { ZoomTransform } from "d3-zoom";
import { appearancesOf } from "./appearance";
import { byDegree } from "./hubs";
import type { Graph, GraphEdge, GraphNode } from "./model";
import { FEW_NODES } from "./sizes";
import { Space } from "./space";
import { captionOf } from "./style";
import { type Measure, placeWords, type Point, type Words } from "./words";

export const RADIUS = 16;
const DETAILED_NODES = 400;
/** The number of nodes that get a caption if there is no room for all. */
const CAPTIONED_HUBS = 30;
const DETAILED_EDGES = 600;
/** A canvas strokes many short paths much faster than one long one. */
const EDGES_PER_PATH = 64;
const FONT = "system-ui, sans-serif";
const LIGHT = { paper: "#ffffff", line: "#a9b1bd", ink: "#1c2330", quiet: "#5d6778" };
const DARK = { paper: "#171b22", line: "#525c6c", ink: "#e4e8ef", quiet: "#9aa4b5" };

export type Selection = GraphNode | GraphEdge | undefined;
type Context = CanvasRenderingContext2D;

export interface Scene {
  graph: Graph;
  view: ZoomTransform;
  width: number;
  height: number;
  isDark: boolean;
  selected: Selection;
}

/** Where an edge is halfway. Edges between the same nodes bow apart, and loops lie above their node. */
export function middleOf({ source, target, bundle, rank }: GraphEdge): Point {
  if (source === target) return [source.x, source.y - RADIUS * (3 + 1.2 * rank)];
  const [dx, dy] = [target.x - source.x, target.y - source.y];
  const bow = ((rank - (bundle.length - 1) / 2) * (source.index < target.index ? 22 : -22)) / (Math.hypot(dx, dy) || 1);
  return [source.x + dx / 2 - dy * bow, source.y + dy / 2 + dx * bow];
}

export function paint(context: Context, scene: Scene) {
  const { graph, view, width, height, selected } = scene;
  const colours = scene.isDark ? DARK : LIGHT;
  const ratio = context.canvas.width / width;
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  context.fillStyle = colours.paper;
  context.fillRect(0, 0, width, height);

  const [[left, top], [right, bottom]] = [view.invert([-60, -60]), view.invert([width + 60, height + 60])];
  const isInSight = (a: GraphNode, b = a) =>
    Math.max(a.x, b.x) > left && Math.min(a.x, b.x) < right && Math.max(a.y, b.y) > top && Math.min(a.y, b.y) < bottom;
  const [nodes, edges] = [
    graph.nodes.filter((node) => isInSight(node)),
    graph.edges.filter((edge) => isInSight(edge.source, edge.target)),
  ];
  const radius = Math.max(1.5, RADIUS * view.k);
  const appearances = appearancesOf(graph);
  const scaleOf = (node: GraphNode) => appearances[node.index].scale;
  // A few nodes are laid out further apart, so their words have room while the discs are smaller.
  const isLegible = radius >= (graph.nodes.length <= FEW_NODES ? 3 : 5);
  const isDetailed = isLegible && edges.length <= DETAILED_EDGES;

  context.strokeStyle = context.fillStyle = colours.line;
  context.lineWidth = isDetailed ? 1.25 : 1 / ratio;
  if (isDetailed) edges.forEach((edge) => arrow(context, view, edge, scaleOf(edge.target)));
  else lines(context, view, edges);
  for (const node of nodes) {
    disc(context, view.apply([node.x, node.y]), radius * scaleOf(node), appearances[node.index].colour);
  }

  context.strokeStyle = context.fillStyle = colours.ink;
  context.lineWidth = 2;
  if (selected && "source" in selected) arrow(context, view, selected, scaleOf(selected.target));
  if (selected && "index" in selected) {
    context.beginPath();
    context.arc(view.applyX(selected.x), view.applyY(selected.y), radius * scaleOf(selected) + 3, 0, 2 * Math.PI);
    context.stroke();
  }

  const hasRoom = isLegible && nodes.length <= DETAILED_NODES;
  const captioned = byDegree(graph)
    .filter((node) => isInSight(node))
    .slice(0, hasRoom ? undefined : CAPTIONED_HUBS);
  const centreOf = ({ x, y }: GraphNode) => view.apply([x, y]);
  const { captions, types } = placeWords(
    new Space(width, height, view),
    measuring(context),
    radius,
    captioned.map((node) => ({ centre: centreOf(node), radius: radius * scaleOf(node), caption: captionOf(node) })),
    (isDetailed && hasRoom ? edges : []).map((edge) => ({
      from: centreOf(edge.source),
      middle: view.apply(middleOf(edge)),
      to: centreOf(edge.target),
      type: edge.type,
    })),
  );
  Object.assign(context, {
    textAlign: "center",
    textBaseline: "middle",
    lineJoin: "round",
    lineWidth: 3,
    strokeStyle: colours.paper,
  });
  // A line that shone through would make a dash of each underscore.
  context.fillStyle = colours.paper;
  for (const words of types) turned(context, words, () => context.fillRect(-words.width / 2, -2, words.width, 4));
  write(context, types, colours.quiet);
  write(context, captions, colours.ink);
}

function disc(context: Context, [x, y]: Point, radius: number, colour: string) {
  context.fillStyle = colour;
  if (radius <= 2) return context.fillRect(x - radius, y - radius, 2 * radius, 2 * radius);
  context.beginPath();
  context.arc(x, y, radius, 0, 2 * Math.PI);
  context.fill();
}

function lines(context: Context, view: ZoomTransform, edges: GraphEdge[]) {
  for (let first = 0; first < edges.length; first += EDGES_PER_PATH) {
    context.beginPath();
    for (const { source, target } of edges.slice(first, first + EDGES_PER_PATH)) {
      context.moveTo(view.applyX(source.x), view.applyY(source.y));
      context.lineTo(view.applyX(target.x), view.applyY(target.y));
    }
    context.stroke();
  }
}

function arrow(context: Context, view: ZoomTransform, edge: GraphEdge, targetScale: number) {
  const [[x0, y0], [x1, y1]] = [edge.source, edge.target].map(({ x, y }) => view.apply([x, y]));
  const [mx, my] = view.apply(middleOf(edge));
  const [reach, rise] = edge.source === edge.target ? [y0 - my, y0 + ((my - y0) * 4) / 3] : [0, 0];
  const [cx, cy] = reach ? [x0 + reach, rise] : [2 * mx - (x0 + x1) / 2, 2 * my - (y0 + y1) / 2];
  const angle = Math.atan2(cy - y1, cx - x1);
  const back = (distance: number, turn = 0): Point => [
    x1 + distance * Math.cos(angle + turn),
    y1 + distance * Math.sin(angle + turn),
  ];
  const [tip, length] = [RADIUS * targetScale * view.k + 1, Math.min(9, 9 * view.k)];
  const spread = (0.45 * length) / (tip + length);
  context.beginPath();
  context.moveTo(x0, y0);
  if (reach) context.bezierCurveTo(x0 - reach, rise, cx, cy, ...back(tip + length));
  else context.quadraticCurveTo(cx, cy, ...back(tip + length));
  context.stroke();
  context.beginPath();
  for (const corner of [back(tip), back(tip + length, spread), back(tip + length, -spread)]) context.lineTo(...corner);
  context.fill();
}

/** Measures each text once and in one size, because a change of the font is slow. */
function measuring(context: Context): Measure {
  const widths = new Map<string, number>();
  context.font = `10px ${FONT}`;
  return (text, size) => {
    if (!widths.has(text)) widths.set(text, context.measureText(text).width);
    return (widths.get(text)! * size) / 10;
  };
}

function write(context: Context, all: Words[], colour: string) {
  context.fillStyle = colour;
  for (const ownSize of new Set(all.map(({ size }) => size))) {
    context.font = `${ownSize}px ${FONT}`;
    for (const words of all.filter(({ size }) => size === ownSize)) {
      turned(context, words, () => {
        context.strokeText(words.text, 0, 0);
        context.fillText(words.text, 0, 0);
      });
    }
  }
}

/** Draws with the origin in the middle of the words, and along them. */
function turned(context: Context, { x, y, angle }: Words, draw: () => void) {
  context.save();
  context.translate(x, y);
  context.rotate(angle);
  draw();
  context.restore();
}
