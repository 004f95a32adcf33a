// The worker that places nodes, by a simulation of forces. The page stays free to draw and to follow the mouse.

import {
  forceCollide,
  forceLink,
  forceManyBody,
  forceSimulation,
  forceX,
  forceY,
  type SimulationNodeDatum,
} from "d3-force";
import { FEW_NODES } from "./sizes";

export interface Place {
  x: number;
  y: number;
  isPinned: boolean;
}

/** Edges name their nodes by index. The aspect is the width of the canvas by its height. */
interface Start {
  nodes: Place[];
  edges: [number, number][];
  heat: number;
  aspect: number;
}

export type Request = Start | { pin: number; x: number; y: number };
/** The x and y of each node in turn. */
export type Progress = { places: Float32Array; isSettled: boolean };

const FRAME_MS = 16;
const TICKS_PER_FRAME = 6;
const SETTLED = 0.02;
/** Beyond it the forces are computed roughly, and for a shorter time. */
const MANY_NODES = 1_000;
/** The side of the square that each of a few nodes gets. */
const ROOM = 135;
/** How far a node keeps from the edges of others. In a dense graph there is no such place. */
const CLEARANCE = 55;
const CLEARED_EDGES = 200;

const simulation = forceSimulation<SimulationNodeDatum>().stop();
let timer: ReturnType<typeof setTimeout> | undefined;

onmessage = ({ data }: MessageEvent<Request>) => {
  if ("pin" in data) {
    Object.assign(simulation.nodes()[data.pin], { fx: data.x, fy: data.y });
    simulation.alpha(Math.max(simulation.alpha(), 0.05));
  } else start(data);
  timer ??= setTimeout(frame);
};

function start({ nodes, edges, heat, aspect }: Start) {
  const [isFew, isMany] = [nodes.length <= FEW_NODES, nodes.length > MANY_NODES];
  const length = isFew ? 125 : 60;
  if (heat === 1) spread(nodes, edges, length);
  const degrees = nodes.map(() => 0);
  for (const index of edges.flat()) degrees[index]++;
  // The neighbours of a hub need a wider circle.
  const links = edges.map(([source, target]) => ({
    source,
    target,
    length: length + 10 * Math.sqrt(Math.max(degrees[source], degrees[target])),
  }));
  simulation
    .force("link", null)
    .nodes(nodes.map(({ x, y, isPinned }) => (isPinned ? { x, y, fx: x, fy: y } : { x, y })))
    .force(
      "link",
      forceLink<SimulationNodeDatum, (typeof links)[0]>(links).distance((link) => link.length),
    )
    .force(
      "charge",
      forceManyBody()
        .strength(-(isFew ? 0.05 : 0.08) * length ** 2)
        .theta(isMany ? 1.5 : 0.9),
    )
    .force("room", isMany ? null : forceCollide(0.45 * length))
    .force("walls", isFew ? walls(aspect) : null)
    .force("clearance", isFew && edges.length <= CLEARED_EDGES ? clearance(edges) : null)
    .velocityDecay(isMany ? 0.4 : 0.2)
    .force("x", forceX().strength(isFew ? 0.02 / aspect : 0.035))
    .force("y", forceY().strength(isFew ? 0.02 * aspect : 0.09))
    .alphaDecay(isMany ? 0.04 : 0.012)
    .alpha(heat);
}

/**
 * Pulls the nodes into a rectangle of the canvas's shape. Otherwise a few long branches decide the scale, and most of
 * the canvas stays empty. The pull grows smoothly, because at a hard wall nodes line up and their edges coincide.
 */
function walls(aspect: number) {
  return (heat: number) => {
    const nodes = simulation.nodes();
    const side = (ROOM * Math.sqrt(nodes.length)) / 2;
    // The user may have pinned a node anywhere, and its neighbours must be able to follow.
    const right = Math.max(side * Math.sqrt(aspect), ...nodes.map(({ fx }) => Math.abs(fx ?? 0)));
    const bottom = Math.max(side / Math.sqrt(aspect), ...nodes.map(({ fy }) => Math.abs(fy ?? 0)));
    const pull = (share: number) => Math.max(-4, Math.min(4, share ** 3));
    // It begins weak, so that the graph can untangle first.
    const strength = 7 * Math.sqrt(nodes.length) * heat * (1 - heat);
    for (const node of nodes) {
      node.vx! -= strength * pull(node.x! / right);
      node.vy! -= strength * pull(node.y! / bottom);
    }
  };
}

/** Pushes nodes off the edges of others, where they would hide a type and seem to be connected. */
function clearance(edges: [number, number][]) {
  return (heat: number) => {
    const nodes = simulation.nodes();
    for (const [source, target] of edges.map((ends) => ends.map((index) => nodes[index]))) {
      const [dx, dy] = [target.x! - source.x!, target.y! - source.y!];
      const length = Math.hypot(dx, dy) || 1;
      for (const node of nodes) {
        const [x, y] = [node.x! - source.x!, node.y! - source.y!];
        const [along, aside] = [(x * dx + y * dy) / length, (y * dx - x * dy) / length];
        if (node === source || node === target || along < 0 || along > length || Math.abs(aside) > CLEARANCE) continue;
        // While the layout is hot, nodes must be able to cross edges.
        const push = (Math.min(heat, 0.1) * 2 * Math.sign(aside) * (CLEARANCE - Math.abs(aside))) / length;
        for (const [pushed, share] of [
          [node, 1],
          [source, -0.5],
          [target, -0.5],
        ] as const) {
          pushed.vx! -= share * push * dy;
          pushed.vy! += share * push * dx;
        }
      }
    }
  };
}

function frame() {
  const began = performance.now();
  for (let ticks = 0; ticks < TICKS_PER_FRAME && performance.now() - began < FRAME_MS; ticks++) simulation.tick();
  const places = Float32Array.from(simulation.nodes().flatMap(({ x, y }) => [x!, y!]));
  const isSettled = simulation.alpha() < SETTLED;
  postMessage({ places, isSettled } satisfies Progress);
  timer = isSettled ? undefined : setTimeout(frame, FRAME_MS);
}

/** First places: in the order of a depth-first walk along a Hilbert curve, so that neighbours begin near each other and stay untangled. */
function spread(nodes: Place[], edges: [number, number][], distance: number) {
  const neighbours = nodes.map((): number[] => []);
  for (const [source, target] of edges) (neighbours[source].push(target), neighbours[target].push(source));
  const [walk, pending] = [new Set<number>(), nodes.map((_, index) => index).reverse()];
  for (let next; (next = pending.pop()) !== undefined; walk.add(next)) {
    if (!walk.has(next)) pending.push(...neighbours[next]);
  }
  const side = 2 ** Math.ceil(Math.log2(nodes.length) / 2);
  [...walk].forEach((index, position) => {
    if (nodes[index].isPinned) return;
    const [x, y] = onCurve(Math.floor((position * side * side) / nodes.length), side);
    const scale = (distance * Math.sqrt(nodes.length)) / side;
    Object.assign(nodes[index], { x: (x - (side - 1) / 2) * scale, y: (y - (side - 1) / 2) * scale });
  });
}

function onCurve(position: number, side: number): [number, number] {
  if (side === 1) return [0, 0];
  const half = side / 2;
  const [x, y] = onCurve(position % half ** 2, half);
  const quarters: [number, number][] = [
    [y, x],
    [x, y + half],
    [x + half, y + half],
    [side - 1 - y, half - 1 - x],
  ];
  return quarters[Math.floor(position / half ** 2)];
}
