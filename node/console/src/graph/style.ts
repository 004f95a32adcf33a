// Colours and captions, by label.

import { effect, signal, untracked } from "@preact/signals";
import { database } from "../database";
import { metLabels, type Style, styles } from "../preferences";
import { namesReading } from "../schema/names";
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

/** The position of each label in the palette, by database. */
const met = new Map<string, Map<string, number>>();

/** The number of nodes that have each label, for each database whose names this page has read. */
export const labelSizes = signal(new Map<string, Map<string, bigint>>());
effect(() => {
  if (namesReading.value.state !== "known") return;
  const sizes = new Map(namesReading.value.value.labels.map(({ name, count }) => [name, count]));
  labelSizes.value = new Map(labelSizes.peek()).set(database.peek(), sizes);
});

/** Returns the label that styles a node. It is the rarest, because a label that most nodes have tells them apart least. */
export function mainLabel({ labels, database }: GraphNode): string | undefined {
  if (labels.length < 2) return labels[0];
  const sizeOf = (label: string) => labelSizes.value.get(database)?.get(label) ?? 0n;
  return labels.reduce((rarest, label) => (sizeOf(label) < sizeOf(rarest) ? label : rarest));
}

/** Returns the colour of a label. The labels of a database take the colours in the order in which the user has met them. */
export function colourOf(label: string | undefined, database: string): string {
  if (label === undefined) return NEUTRAL;
  const positions = met.get(database) ?? storedPositions(database);
  met.set(database, positions);
  if (!positions.has(label)) {
    positions.set(label, positions.size);
    if (positions.size <= KEPT_LABELS) queueMicrotask(() => storeLabels(database, [...positions.keys()]));
  }
  return chosen(label)?.colour ?? categoryColour(positions.get(label)!);
}

function storedPositions(database: string): Map<string, number> {
  const labels = untracked(() => metLabels.value).find(([name]) => name === database)?.[1] ?? [];
  return new Map(labels.map((label, position) => [label, position]));
}

function storeLabels(database: string, labels: string[]) {
  const others = metLabels.value.filter(([name]) => name !== database).slice(1 - KEPT_DATABASES);
  metLabels.value = [...others, [database, labels.slice(0, KEPT_LABELS)]];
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

export function choose(label: string, database: string, change: Partial<Style>) {
  const style = { label, colour: colourOf(label, database), ...chosen(label), ...change };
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
