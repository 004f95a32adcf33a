// Colours and captions, by label.

import { metLabels, type Style, styles } from "../preferences";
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
const UNLABELLED = "#8b94a3";
const LIKELY_CAPTIONS = [/^name$/i, /^title$/i, /name$/i, /^(label|id)$/i];
const KEPT_LABELS = 500;

/** Labels take the colours in the order in which this browser has met them. */
const met = new Map(metLabels.peek().map((label, position) => [label, position]));

export function colourOf(label: string | undefined): string {
  if (label === undefined) return UNLABELLED;
  if (!met.has(label)) {
    met.set(label, met.size);
    if (met.size <= KEPT_LABELS) queueMicrotask(() => (metLabels.value = [...met.keys()]));
  }
  return chosen(label)?.colour ?? PALETTE[met.get(label)! % PALETTE.length];
}

export function chosen(label: string | undefined): Style | undefined {
  return styles.value.find((style) => style.label === label);
}

export function choose(label: string, change: Partial<Style>) {
  const style = { label, colour: colourOf(label), ...chosen(label), ...change };
  styles.value = [...styles.value.filter((other) => other.label !== label), style];
}

export function captionOf({ caption, labels, properties }: GraphNode): string {
  const keys = Object.keys(properties);
  const likely = LIKELY_CAPTIONS.flatMap((pattern) => keys.filter((key) => pattern.test(key)));
  const key = [chosen(labels[0])?.caption ?? "", ...likely, ...keys].find((key) => Object.hasOwn(properties, key));
  return shortened(caption ?? (key === undefined ? (labels[0] ?? "") : text(properties[key])), 28);
}
