// Finds places for the captions of nodes and the types of edges. Each tries several places and then shorter forms,
// and is left out only where all of them would cover a node or other words, or reach beyond the canvas.

import { shortened } from "../text";
import { type Box, COST, type Space } from "./space";

const CAPTION_SIZE = 12;
const TYPE_SIZE = 10;
const SMALL_TYPE_SIZE = 8.5;
const TYPE_CHARACTERS = 24;
/** Where along its edge a type may stand. */
const SHARES = [0.5, 0.43, 0.57, 0.35, 0.65, 0.27, 0.73];
/** Below, above, right, left, and then the corners. */
const SIDES = [
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
];
/** Makes an earlier place win over a later one that is only a little better. */
const COST_PER_CHOICE = 4;
/** A line is marked this far from its middle, in pixels. At a high zoom it may be much longer than the canvas. */
const MARKED_LINE = 400;

export type Point = [x: number, y: number];
/** Gives the width of a text in a font of a size. */
export type Measure = (text: string, size: number) => number;

export interface Disc {
  centre: Point;
  radius: number;
  caption: string;
}

export interface Line {
  from: Point;
  middle: Point;
  to: Point;
  type: string;
}

export interface Words extends Box {
  text: string;
  size: number;
}

/** All is in pixels. Captions choose first, and keep clear of the middles and heads of edges where they can. Lines assume the usual radius. */
export function placeWords(space: Space, measure: Measure, radius: number, discs: Disc[], lines: Line[]) {
  for (const { centre, radius } of discs) {
    const [x, y] = centre;
    for (const angle of [0, Math.PI / 4])
      space.mark({ x, y, width: 1.6 * radius, height: 1.6 * radius, angle }, COST.taken);
  }
  for (const line of lines) {
    const box = along(line, 0.5, 0);
    space.mark({ ...box, width: Math.min(lengthOf(line), 2 * MARKED_LINE), height: 3 }, COST.line);
    space.mark({ ...box, width: measure(shortened(line.type, TYPE_CHARACTERS), TYPE_SIZE), height: 12 }, COST.wanted);
    const head = along(line, Math.max(0.5, 1 - (radius + 5) / lengthOf(line)), 0);
    space.mark({ ...head, width: 9, height: 8 }, COST.arrowhead);
  }
  const take = (forms: Iterable<Words[]>, choose: (places: Words[]) => Words | undefined) => {
    for (const places of forms) {
      const chosen = choose(places);
      if (!chosen) continue;
      space.mark({ ...chosen, width: chosen.width + 6 }, COST.taken);
      return [chosen];
    }
    return [];
  };
  const firstFree = (places: Words[]) => places.find((place) => space.costOf(place) < Infinity);
  return {
    captions: discs.flatMap((disc) => take(captionForms(disc, measure), (places) => cheapest(space, places))),
    types: lines.flatMap((line) => take(typeForms(line, radius, measure), firstFree)),
  };
}

function cheapest(space: Space, places: Words[]): Words | undefined {
  let [best, least] = [undefined as Words | undefined, Infinity];
  for (let at = 0; at < places.length && at * COST_PER_CHOICE < least; at++) {
    const cost = space.costOf(places[at]) + at * COST_PER_CHOICE;
    if (cost < least) [best, least] = [places[at], cost];
  }
  return best;
}

function* captionForms({ centre: [x, y], radius, caption }: Disc, measure: Measure): Iterable<Words[]> {
  if (caption === "") return;
  for (const text of new Set([caption, shortened(caption, 14), shortened(caption, 8)])) {
    const [size, width, height] = [CAPTION_SIZE, measure(text, CAPTION_SIZE), CAPTION_SIZE];
    yield SIDES.map(([right, down]) => {
      const gap = (right && down ? 0.7 : 1) * radius + 3;
      return {
        text,
        size,
        width,
        height,
        angle: 0,
        x: x + right * (gap + width / 2),
        y: y + down * (gap + height / 2),
      };
    });
  }
}

function* typeForms(line: Line, radius: number, measure: Measure): Iterable<Words[]> {
  const [length, whole] = [lengthOf(line), shortened(line.type, TYPE_CHARACTERS)];
  const forms: [string, number][] = [
    [whole, TYPE_SIZE],
    [whole, SMALL_TYPE_SIZE],
    ...[12, 9, 6]
      .filter((characters) => characters < whole.length)
      .map((characters): [string, number] => [shortened(whole, characters), SMALL_TYPE_SIZE]),
  ];
  for (const [text, size] of forms) {
    const width = measure(text, size);
    const at = (share: number, aside: number) => ({
      ...along(line, share, aside),
      text,
      size,
      width,
      height: size - 1,
    });
    if (length === 0) {
      const top = at(0.5, 0);
      yield [top, at(0.5, -size), ...[1, -1].map((side) => ({ ...top, x: top.x + side * (width / 2 + size) }))];
      continue;
    }
    // On the line a type must leave the head of the arrow free. Beside it, it may reach up to the nodes.
    const fitting = (before: number, after: number) =>
      SHARES.filter((share) => share * length - width / 2 >= before && (1 - share) * length - width / 2 >= after);
    yield [
      ...fitting(radius + 2, radius + 9).map((share) => at(share, 0)),
      ...fitting(radius, radius).flatMap((share) => [at(share, -0.75 * size), at(share, 0.75 * size)]),
    ];
  }
}

function lengthOf({ from, to }: Line): number {
  return Math.hypot(to[0] - from[0], to[1] - from[1]);
}

/** Gives the point at a share of a line that may bow, moved aside by some pixels, and the upright angle of words there. */
function along({ from, middle, to }: Line, share: number, aside: number) {
  const [dx, dy, bow] = [to[0] - from[0], to[1] - from[1], 4 * share * (1 - share)];
  const angle = dx === 0 && dy === 0 ? 0 : Math.atan(dy / dx);
  return {
    x: from[0] + share * dx + bow * (middle[0] - from[0] - dx / 2) - aside * Math.sin(angle),
    y: from[1] + share * dy + bow * (middle[1] - from[1] - dy / 2) + aside * Math.cos(angle),
    angle,
  };
}
