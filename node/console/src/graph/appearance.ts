// The colour and the size of each node in a picture. A label's style may derive both from properties.

import { computed, type ReadonlySignal } from "@preact/signals";
import { literal } from "../values";
import type { Graph, GraphNode } from "./model";
import { categoryColour, chosen, colourOf, mainLabel, NEUTRAL } from "./style";

/** The radii of the nodes with the least and the greatest value, as multiples of the usual one. */
const SCALES = { least: 0.45, greatest: 1.7 };
/** The red, green and blue of the least and the greatest value. Both can be seen on light and on dark paper. */
const GRADIENT = { least: [242, 201, 76], greatest: [176, 36, 92] };

export interface Appearance {
  colour: string;
  /** The radius, as a multiple of the usual one. */
  scale: number;
}

const ofGraphs = new WeakMap<Graph, ReadonlySignal<Appearance[]>>();

/** The list is in the order of the nodes. It is computed again only if the graph or a style has changed. */
export function appearancesOf(graph: Graph): Appearance[] {
  if (!ofGraphs.has(graph))
    ofGraphs.set(
      graph,
      computed(() => (graph.version.value, appearances(graph.nodes))),
    );
  return ofGraphs.get(graph)!.value;
}

function appearances(nodes: GraphNode[]): Appearance[] {
  const byLabel = new Map<string | undefined, GraphNode[]>();
  for (const node of nodes) {
    const label = mainLabel(node);
    if (!byLabel.has(label)) byLabel.set(label, []);
    byLabel.get(label)!.push(node);
  }
  const all = new Array<Appearance>(nodes.length);
  for (const [label, group] of byLabel) {
    const { colourBy, sizeBy } = chosen(label) ?? {};
    const colours = colourBy ? coloursOf(valuesOf(group, colourBy)) : undefined;
    const sizes = sizeBy ? sharesOf(valuesOf(group, sizeBy)) : undefined;
    group.forEach((node, position) => {
      all[node.index] = {
        colour: colours?.[position] ?? colourOf(label, node.database),
        scale: scaleOf(sizes?.[position]),
      };
    });
  }
  return all;
}

function valuesOf(nodes: GraphNode[], key: string): unknown[] {
  return nodes.map(({ properties }) => (Object.hasOwn(properties, key) ? properties[key] : undefined));
}

/** Places each number between the least one at 0 and the greatest one at 1. Equal numbers lie in the middle. */
function sharesOf(values: unknown[]): (number | undefined)[] {
  const numbers = values.map((value) => (typeof value === "number" || typeof value === "bigint" ? Number(value) : NaN));
  const finite = numbers.filter(Number.isFinite);
  const least = Math.min(...finite);
  const range = Math.max(...finite) - least;
  const shareOf = (number: number) => (range > 0 ? (number - least) / range : 0.5);
  return numbers.map((number) => (Number.isFinite(number) ? shareOf(number) : undefined));
}

/** The area of a disc grows evenly with the value. */
function scaleOf(share: number | undefined): number {
  if (share === undefined) return 1;
  return Math.sqrt(SCALES.least ** 2 + share * (SCALES.greatest ** 2 - SCALES.least ** 2));
}

/** Floats are scores, and get a gradient. Other values name groups, and the largest groups get the clearest colours. */
function coloursOf(values: unknown[]): string[] {
  if (values.some((value) => typeof value === "number")) return sharesOf(values).map(gradientColour);
  const names = values.map((value) => (value === undefined ? undefined : literal(value)));
  const counts = new Map<string, number>();
  for (const name of names) if (name !== undefined) counts.set(name, (counts.get(name) ?? 0) + 1);
  const bySize = [...counts].sort(([, left], [, right]) => right - left);
  const colours = new Map(bySize.map(([name], position) => [name, categoryColour(position)]));
  return names.map((name) => (name === undefined ? NEUTRAL : colours.get(name)!));
}

function gradientColour(share: number | undefined): string {
  if (share === undefined) return NEUTRAL;
  const parts = GRADIENT.least.map((least, part) => Math.round(least + share * (GRADIENT.greatest[part] - least)));
  return `rgb(${parts.join(" ")})`;
}
