// Colours and captions, by label.

import { computed } from "@preact/signals";
import { metLabels, type Style, styles } from "../preferences";
import { labels as knownLabels } from "../schema/names";
import { shortened } from "../text";
import { text } from "../values";
import type { GraphNode } from "./model";

const PALETTE = [
  "#3b74d9",
  "#e8913a",
  "#35a37c",
  "#c957a6",
  "#8a6ad9",
  "#d9534f",
  "#2fa8c2",
  "#b5a02e",
  "#96705b",
  "#7aa83b",
];
/** For a node without a label, or without the property that gives the colours. */
export const NEUTRAL = "#8b94a3";
/** Hues that are so many degrees apart never repeat. */
const GOLDEN_ANGLE = 137.508;
const LIKELY_CAPTIONS = [/^name$/i, /^title$/i, /name$/i, /^(label|id)$/i];
const KEPT_LABELS = 500;

/** Labels take the colours in the order in which this browser has met them. */
const met = new Map(metLabels.peek().map((label, position) => [label, position]));

/** The number of nodes in the database that have each label. */
export const labelSizes = computed(() => new Map(knownLabels.value.map(({ name, count }) => [name, count])));

/** Returns the label that styles a node. It is the rarest, because a label that most nodes have tells them apart least. */
export function mainLabel({ labels }: GraphNode): string | undefined {
  if (labels.length < 2) return labels[0];
  const sizeOf = (label: string) => labelSizes.value.get(label) ?? 0n;
  return labels.reduce((rarest, label) => (sizeOf(label) < sizeOf(rarest) ? label : rarest));
}

export function colourOf(label: string | undefined): string {
  if (label === undefined) return NEUTRAL;
  if (!met.has(label)) {
    met.set(label, met.size);
    if (met.size <= KEPT_LABELS) queueMicrotask(() => (metLabels.value = [...met.keys()]));
  }
  return chosen(label)?.colour ?? PALETTE[met.get(label)! % PALETTE.length];
}

export function categoryColour(position: number): string {
  return PALETTE[position] ?? `hsl(${(position * GOLDEN_ANGLE) % 360} 55% 55%)`;
}

export function chosen(label: string | undefined): Style | undefined {
  return styles.value.find((style) => style.label === label);
}

export function choose(label: string, change: Partial<Style>) {
  const style = { label, colour: colourOf(label), ...chosen(label), ...change };
  styles.value = [...styles.value.filter((other) => other.label !== label), style];
}

export function captionOf(node: GraphNode): string {
  const { caption, properties } = node;
  const label = mainLabel(node);
  const keys = Object.keys(properties);
  const likely = LIKELY_CAPTIONS.flatMap((pattern) => keys.filter((key) => pattern.test(key)));
  const key = [chosen(label)?.caption ?? "", ...likely, ...keys].find((key) => Object.hasOwn(properties, key));
  return shortened(caption ?? (key === undefined ? (label ?? "") : text(properties[key])), 28);
}
