// A graph on a canvas, with its layout, the mouse and the keyboard.
// Out of sight it has no worker and no pixels, so that earlier results cost nothing but their rows.

import { effect, signal } from "@preact/signals";
import { drag } from "d3-drag";
import { pointer, select } from "d3-selection";
import { zoom, zoomIdentity } from "d3-zoom";
import { isDark, styles } from "../preferences";
import { appearancesOf } from "./appearance";
import type { Progress, Request } from "./layout";
import type { Graph, GraphNode } from "./model";
import { middleOf, paint, RADIUS, type Selection } from "./paint";
import { captionOf, labelSizes } from "./style";

const DIRECTIONS: Record<string, [number, number]> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
};
/** How far beside a small thing a click still hits it, in pixels. */
const TOLERANCE = 7;
/** What captions need around the nodes, in pixels. */
const MARGINS = { width: 120, height: 90 };
/** The usual width of a character of a caption, in pixels. */
const CHARACTER_WIDTH = 7;
/** How far a layout moves nodes: from nothing, after an addition, and hardly at all. */
const HEAT = { first: 1, grown: 0.5, resumed: 0.05 };

declare const trustedTypes:
  { createPolicy(name: string, rules: object): { createScriptURL(url: string): string } } | undefined;
const layoutUrl = { createScriptURL: () => "/console/layout.js" };
const LAYOUT = (
  typeof trustedTypes === "undefined" ? layoutUrl : trustedTypes.createPolicy("layout", layoutUrl)
).createScriptURL("");

export class Stage {
  readonly selected = signal<Selection>(undefined);
  private readonly zoom = zoom<HTMLCanvasElement, unknown>().scaleExtent([0.01, 4]);
  private readonly resizes = new ResizeObserver(() => this.resize());
  private readonly sight = new IntersectionObserver((entries) => this.see(entries.at(-1)!.isIntersecting));
  private readonly effects: (() => void)[];
  private worker: Worker | undefined;
  private isInSight = false;
  /** The heat of a layout that has not settled yet. */
  private heat: number | undefined;
  private view = zoomIdentity;
  /** The view keeps all nodes in sight, until the user moves it. */
  private follows = true;
  private frame = 0;
  private width = 1;
  private height = 1;

  constructor(
    private readonly canvas: HTMLCanvasElement,
    private readonly graph: Graph,
    private readonly open: (node: GraphNode) => void,
  ) {
    // The wheel scrolls the page until the user has clicked the graph. A pinch comes as the wheel with Ctrl.
    this.zoom.filter((event: MouseEvent) =>
      event.type === "wheel" ? event.ctrlKey || document.activeElement === canvas : !event.ctrlKey && !event.button,
    );
    this.zoom.on("zoom", ({ transform, sourceEvent }) => {
      this.view = transform;
      this.follows &&= !sourceEvent;
      this.repaint();
    });
    select(canvas)
      .call(this.dragging())
      .call(this.zoom)
      .on("dblclick.zoom", null)
      .on("click", (event) => (this.selected.value = this.nodeAt(event) ?? this.edgeAt(event)))
      .on("dblclick", (event) => this.openNode(this.nodeAt(event)))
      .on(
        "keydown",
        (event: KeyboardEvent) =>
          !event.ctrlKey && !event.metaKey && !event.altKey && this.press(event.key) && event.preventDefault(),
      );
    this.resizes.observe(canvas);
    this.sight.observe(canvas);
    this.effects = [
      effect(() => this.lay(graph.version.value === 0 ? HEAT.first : HEAT.grown)),
      effect(() => this.repaint(isDark.value, styles.value, labelSizes.value, this.selected.value)),
    ];
  }

  close() {
    this.effects.forEach((end) => end());
    this.endLayout();
    this.sight.disconnect();
    this.resizes.disconnect();
    cancelAnimationFrame(this.frame);
    select(this.canvas).on(".drag .zoom click dblclick keydown", null);
  }

  fit() {
    if (this.graph.nodes.length === 0) return;
    const { nodes, edges } = this.graph;
    // Loops and edges that bow reach beyond their nodes.
    const bends = edges.filter(({ source, target, bundle }) => source === target || bundle.length > 1).map(middleOf);
    const xs = [...nodes.map(({ x }) => x), ...bends.map(([x]) => x)];
    const ys = [...nodes.map(({ y }) => y), ...bends.map(([, y]) => y)];
    const [left, right, top, bottom] = [Math.min(...xs), Math.max(...xs), Math.min(...ys), Math.max(...ys)];
    const outermost = [left, right].flatMap((side) => nodes.find(({ x }) => x === side) ?? []);
    const captionWidth = CHARACTER_WIDTH * Math.max(0, ...outermost.map((node) => captionOf(node).length));
    const width = Math.min(this.room.width, Math.max(this.width / 2, this.width - captionWidth));
    const scale = Math.min(1.4, width / (right - left + 1), this.room.height / (bottom - top + 1));
    const view = zoomIdentity
      .translate(this.width / 2, this.height / 2)
      .scale(scale)
      .translate(-(left + right) / 2, -(top + bottom) / 2);
    this.follows = true;
    select(this.canvas).call(this.zoom.transform, view);
  }

  scale(factor: number) {
    this.follows = false;
    select(this.canvas).call(this.zoom.scaleBy, factor);
  }

  /** Removes the selected node from the picture, and not from the database. */
  hideSelected() {
    const node = this.selected.value;
    if (!node || !("index" in node)) return;
    this.selected.value = undefined;
    // A running layout still reports places by the old indexes.
    this.endLayout();
    this.graph.removeNode(node);
    this.canvas.focus();
  }

  private endLayout() {
    if (this.worker) this.worker.onmessage = null;
    this.worker?.terminate();
    this.worker = undefined;
  }

  private get room() {
    return { width: Math.max(40, this.width - MARGINS.width), height: Math.max(40, this.height - MARGINS.height) };
  }

  private see(isInSight: boolean) {
    this.isInSight = isInSight;
    if (isInSight) {
      this.resize();
      if (this.heat !== undefined) this.lay(this.heat);
    } else {
      this.endLayout();
      this.canvas.width = this.canvas.height = 0;
    }
  }

  private ask(request: Request) {
    this.canvas.ariaBusy = "true";
    this.worker ??= Object.assign(new Worker(LAYOUT), {
      onmessage: ({ data }: MessageEvent<Progress>) => this.place(data),
    });
    this.worker.postMessage(request);
  }

  private lay(heat: number) {
    this.heat = this.worker ? heat : Math.max(heat, this.heat ?? 0);
    if (!this.isInSight) return;
    const distinct = this.graph.edges.filter(({ source, target, rank }) => source !== target && rank === 0);
    this.ask({
      nodes: this.graph.nodes.map(({ x, y, isPinned }) => ({ x, y, isPinned })),
      edges: distinct.map(({ source, target }) => [source.index, target.index]),
      heat: this.heat,
      aspect: Math.max(0.5, Math.min(3, this.room.width / this.room.height)),
    });
  }

  private place({ places, isSettled }: Progress) {
    for (const node of this.graph.nodes.slice(0, places.length / 2)) {
      if (!node.isPinned) [node.x, node.y] = [places[2 * node.index], places[2 * node.index + 1]];
    }
    if (isSettled) this.heat = undefined;
    this.canvas.ariaBusy = String(!isSettled);
    if (this.follows) this.fit();
    this.repaint();
  }

  private resize() {
    // A view that is hidden has no size.
    if (!this.isInSight || this.canvas.clientWidth === 0 || this.canvas.clientHeight === 0) return;
    [this.width, this.height] = [this.canvas.clientWidth, this.canvas.clientHeight];
    [this.canvas.width, this.canvas.height] = [this.width * devicePixelRatio, this.height * devicePixelRatio];
    if (this.follows) this.fit();
    this.repaint();
  }

  /** The arguments are what an effect watches. */
  private repaint(..._causes: unknown[]) {
    if (!this.isInSight) return;
    this.frame ||= requestAnimationFrame(() => {
      const { graph, view, width, height } = this;
      this.frame = 0;
      paint(this.canvas.getContext("2d")!, {
        graph,
        view,
        width,
        height,
        isDark: isDark.value,
        selected: this.selected.value,
      });
    });
  }

  private dragging() {
    return drag<HTMLCanvasElement, unknown>()
      .container(this.canvas)
      .clickDistance(3)
      .subject(({ x, y }) => {
        const node = this.nodeUnder([x, y]);
        return node && { node, x: this.view.applyX(node.x), y: this.view.applyY(node.y) };
      })
      .on("start", ({ subject }) => (this.selected.value = subject.node))
      .on("drag", ({ subject: { node }, x, y }) => {
        [node.x, node.y] = this.view.invert([x, y]);
        [node.isPinned, this.follows] = [true, false];
        if (!this.worker) this.lay(HEAT.resumed);
        this.ask({ pin: node.index, x: node.x, y: node.y });
        this.repaint();
      });
  }

  private nodeAt(event: Event) {
    return this.nodeUnder(pointer(event, this.canvas));
  }

  private nodeUnder(point: [number, number]) {
    const appearances = appearancesOf(this.graph);
    const covers = (node: GraphNode) => {
      const radius = Math.max(RADIUS * appearances[node.index].scale * this.view.k, TOLERANCE);
      return Math.hypot(this.view.applyX(node.x) - point[0], this.view.applyY(node.y) - point[1]) < radius;
    };
    return this.nearest(this.graph.nodes.filter(covers), point, ({ x, y }) => [x, y], Infinity);
  }

  private edgeAt(event: Event) {
    return this.nearest(this.graph.edges, pointer(event, this.canvas), middleOf, 3 * TOLERANCE);
  }

  /** The point and the reach are in pixels. */
  private nearest<T>(
    things: T[],
    point: [number, number],
    placeOf: (thing: T) => number[],
    reach: number,
  ): T | undefined {
    const [x, y] = this.view.invert(point);
    let [best, least] = [undefined as T | undefined, Math.max(reach, TOLERANCE) / this.view.k];
    for (const thing of things) {
      const [ownX, ownY] = placeOf(thing);
      const distance = Math.hypot(ownX - x, ownY - y);
      if (distance < least) [best, least] = [thing, distance];
    }
    return best;
  }

  private openNode(node: Selection) {
    if (node && "index" in node) this.open(node);
  }

  private press(key: string): boolean {
    if (key in DIRECTIONS) this.step(DIRECTIONS[key]);
    else if (key === "Enter") this.openNode(this.selected.value);
    else if (key === "+" || key === "=") this.scale(1.4);
    else if (key === "-") this.scale(1 / 1.4);
    else if (key === "0") this.fit();
    else if (key === "Delete" || key === "Backspace") this.hideSelected();
    else if (key === "Escape") this.selected.value = undefined;
    else return false;
    return true;
  }

  /** Selects the nearest node in a direction, and brings it to the middle. */
  private step([dx, dy]: [number, number]) {
    const from = this.selected.value && "index" in this.selected.value ? this.selected.value : undefined;
    const isAhead = ({ x, y }: GraphNode) =>
      !from || (x - from.x) * dx + (y - from.y) * dy > Math.abs((x - from.x) * dy + (y - from.y) * dx) / 2;
    const origin = from ? this.view.apply([from.x, from.y]) : ([this.width / 2, this.height / 2] as [number, number]);
    const next = this.nearest(this.graph.nodes.filter(isAhead), origin, ({ x, y }) => [x, y], Infinity);
    if (!next) return;
    [this.selected.value, this.follows] = [next, false];
    select(this.canvas).call(this.zoom.translateTo, next.x, next.y);
  }
}
