// Draws a graph on a canvas. Arrows and words appear once few enough things are in sight, which keeps thousands smooth.

import type { ZoomTransform } from "d3-zoom";
import { shortened } from "../text";
import type { Graph, GraphEdge, GraphNode } from "./model";
import { captionOf, colourOf } from "./style";

export const RADIUS = 16;
const DETAILED_NODES = 400;
const DETAILED_EDGES = 600;
/** A canvas strokes many short paths much faster than one long one. */
const EDGES_PER_PATH = 64;
const LIGHT = { paper: "#ffffff", line: "#a9b1bd", ink: "#1c2330", quiet: "#5d6778" };
const DARK = { paper: "#171b22", line: "#525c6c", ink: "#e4e8ef", quiet: "#9aa4b5" };

export type Selection = GraphNode | GraphEdge | undefined;
type Point = [x: number, y: number];
/** What words cover: one line high, around its middle. */
type Box = { x: number; y: number; width: number };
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
  const isDetailed = radius >= 5 && edges.length <= DETAILED_EDGES;

  context.strokeStyle = context.fillStyle = colours.line;
  context.lineWidth = isDetailed ? 1.25 : 1 / ratio;
  if (isDetailed) edges.forEach((edge) => arrow(context, view, edge));
  else lines(context, view, edges);
  for (const node of nodes) disc(context, view.apply([node.x, node.y]), radius, colourOf(node.labels[0]));

  context.strokeStyle = context.fillStyle = colours.ink;
  context.lineWidth = 2;
  if (selected && "source" in selected) arrow(context, view, selected);
  if (selected && "index" in selected) {
    context.beginPath();
    context.arc(view.applyX(selected.x), view.applyY(selected.y), radius + 3, 0, 2 * Math.PI);
    context.stroke();
  }

  Object.assign(context, {
    textAlign: "center",
    textBaseline: "middle",
    lineJoin: "round",
    lineWidth: 4,
    strokeStyle: colours.paper,
  });
  const taken: Box[] = [];
  Object.assign(context, { font: "12px system-ui, sans-serif", fillStyle: colours.ink });
  if (radius >= 5 && nodes.length <= DETAILED_NODES) {
    for (const node of nodes)
      write(context, taken, captionOf(node), [view.applyX(node.x), view.applyY(node.y) + radius + 10], 0);
  }
  Object.assign(context, { font: "10px system-ui, sans-serif", fillStyle: colours.quiet });
  if (isDetailed && edges.length <= DETAILED_EDGES / 4) edges.forEach((edge) => typeOn(context, taken, view, edge));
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

function arrow(context: Context, view: ZoomTransform, edge: GraphEdge) {
  const [[x0, y0], [x1, y1]] = [edge.source, edge.target].map(({ x, y }) => view.apply([x, y]));
  const [mx, my] = view.apply(middleOf(edge));
  const [reach, rise] = edge.source === edge.target ? [y0 - my, y0 + ((my - y0) * 4) / 3] : [0, 0];
  const [cx, cy] = reach ? [x0 + reach, rise] : [2 * mx - (x0 + x1) / 2, 2 * my - (y0 + y1) / 2];
  const angle = Math.atan2(cy - y1, cx - x1);
  const back = (distance: number, turn = 0): Point => [
    x1 + distance * Math.cos(angle + turn),
    y1 + distance * Math.sin(angle + turn),
  ];
  const [tip, length] = [RADIUS * view.k + 1, Math.min(9, 9 * view.k)];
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

/** Along the edge, upright, and only where it fits. */
function typeOn(context: Context, taken: Box[], view: ZoomTransform, edge: GraphEdge) {
  const [dx, dy, words] = [edge.target.x - edge.source.x, edge.target.y - edge.source.y, shortened(edge.type, 24)];
  const isLoop = edge.source === edge.target;
  if (!isLoop && context.measureText(words).width > (Math.hypot(dx, dy) - 2.5 * RADIUS) * view.k) return;
  write(context, taken, words, view.apply(middleOf(edge)), isLoop ? 0 : Math.atan(dy / dx));
}

/** Words that would cover others are left out, until the user zooms in. */
function write(context: Context, taken: Box[], words: string, [x, y]: Point, angle: number) {
  const width = context.measureText(words).width;
  // Slanted words are a row of small boxes.
  const count = angle === 0 ? 1 : Math.ceil(width / 10);
  const boxes = Array.from({ length: count }, (_, at) => {
    const along = ((at + 0.5) / count - 0.5) * width;
    return { x: x + along * Math.cos(angle), y: y + along * Math.sin(angle), width: width / count };
  });
  const overlap = (a: Box, b: Box) => Math.abs(a.y - b.y) < 11 && Math.abs(a.x - b.x) < (a.width + b.width) / 2;
  if (boxes.some((box) => taken.some((other) => overlap(box, other)))) return;
  taken.push(...boxes);
  context.save();
  context.translate(x, y);
  context.rotate(angle);
  context.strokeText(words, 0, 0);
  context.fillText(words, 0, 0);
  context.restore();
}
