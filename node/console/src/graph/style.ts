// Colours and captions, by label.

import { computed } from "@preact/signals";
import { database } from "../database";
import { databases } from "../databases/list";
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
const LIKELY_CAPTIONS = [/^name$/i, /^title$/i, /name$/i, /^(label|caption)$/i, /^id$/i, /^(type|kind|category)$/i];
/** A hash or a UUID, which tells a reader nothing. */
const OPAQUE = /^(?=.*[a-f])[\da-f-]{16,}$/i;
const KEPT_LABELS = 500;
const KEPT_DATABASES = 50;

/** The labels of each database take the colours in the order in which this browser has met them. */
const met = new Map(
  metLabels.peek().map(([name, labels]) => [name, new Map(labels.map((label, position) => [label, position]))]),
);
/** The key of the current database in `met`. It is empty for the home database, however that was chosen. */
const paletteKey = computed(() =>
  databases.value.some(({ name, home }) => home && name === database.value) ? "" : database.value,
);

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
  const positions = met.get(paletteKey.value) ?? new Map<string, number>();
  if (!positions.has(label)) {
    met.set(paletteKey.value, positions.set(label, positions.size));
    if (positions.size <= KEPT_LABELS) queueMicrotask(storeLabels);
  }
  return chosen(label)?.colour ?? categoryColour(positions.get(label)!);
}

function storeLabels() {
  metLabels.value = [...met]
    .slice(-KEPT_DATABASES)
    .map(([name, positions]) => [name, [...positions.keys()].slice(0, KEPT_LABELS)]);
}

/** Returns a colour as `#rrggbb`. Those beyond the palette are darker or lighter than it, so that they differ from it. */
export function categoryColour(position: number): string {
  if (position < PALETTE.length) return PALETTE[position];
  const brightness = position % 2 === 0 ? 100 : 190;
  const channel = (shift: number) =>
    Math.round(brightness + 60 * Math.cos(((position * GOLDEN_ANGLE - shift) * Math.PI) / 180));
  return `#${[0, 120, 240].map((shift) => channel(shift).toString(16).padStart(2, "0")).join("")}`;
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
  const readable = [...likely, ...keys].find((key) => !OPAQUE.test(text(properties[key])));
  const key = [chosen(label)?.caption, readable, ...likely, ...keys].find(
    (key) => key !== undefined && Object.hasOwn(properties, key),
  );
  return shortened(caption ?? (key === undefined ? (label ?? "") : text(properties[key])), 28);
}
