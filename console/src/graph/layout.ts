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

export interface Place {
  x: number;
  y: number;
  isPinned: boolean;
}

/** Edges name their nodes by index. */
export type Request =
  { nodes: Place[]; edges: [number, number][]; heat: number; length: number } | { pin: number; x: number; y: number };
/** The x and y of each node in turn. */
export type Progress = { places: Float32Array; isSettled: boolean };

const FRAME_MS = 16;
const TICKS_PER_FRAME = 6;
const SETTLED = 0.02;

const simulation = forceSimulation<SimulationNodeDatum>().stop();
let timer: ReturnType<typeof setTimeout> | undefined;

onmessage = ({ data }: MessageEvent<Request>) => {
  if ("pin" in data) {
    Object.assign(simulation.nodes()[data.pin], { fx: data.x, fy: data.y });
    simulation.alpha(Math.max(simulation.alpha(), 0.05));
  } else {
    if (data.heat === 1) spread(data.nodes, data.edges, data.length);
    const degrees = data.nodes.map(() => 0);
    for (const index of data.edges.flat()) degrees[index]++;
    // The neighbours of a hub need a wider circle.
    const links = data.edges.map(([source, target]) => ({
      source,
      target,
      length: data.length + 10 * Math.sqrt(Math.max(degrees[source], degrees[target])),
    }));
    simulation
      .force("link", null)
      .nodes(data.nodes.map(({ x, y, isPinned }) => (isPinned ? { x, y, fx: x, fy: y } : { x, y })))
      .force(
        "link",
        forceLink<SimulationNodeDatum, (typeof links)[0]>(links).distance((link) => link.length),
      )
      .force(
        "charge",
        forceManyBody()
          .strength(-0.08 * data.length ** 2)
          .theta(data.nodes.length > 1_000 ? 1.5 : 0.9),
      )
      .force("room", data.nodes.length > 1_000 ? null : forceCollide(0.45 * data.length))
      .velocityDecay(data.nodes.length > 1_000 ? 0.4 : 0.2)
      // Windows are wider than high.
      .force("x", forceX().strength(0.035))
      .force("y", forceY().strength(0.09))
      .alphaDecay(data.nodes.length > 1_000 ? 0.04 : 0.012)
      .alpha(data.heat);
  }
  timer ??= setTimeout(frame);
};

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
