// Charts of the last hour, with a line for each member. Each member keeps its own samples.

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { poll, recordsOfMembers } from "../database";
import { categoryColour } from "../graph/style";
import { printable } from "../text";
import type { Status } from "./status";

const MINUTE_MS = 60_000;
/** A chart spans the least of these that holds all samples, so that the first minutes of a cluster can be read. */
const SPANS_IN_MINUTES = [4, 10, 30, 60];
const MIB = 2 ** 20;
/** The size of a chart's coordinate system, which is stretched to the space that it gets. */
const SIZE = 100;
const SAMPLES = `CALL kotoba.status() YIELD memberId, members
  RETURN memberId, [member IN members WHERE member.id = memberId | member.samples][0] AS samples`;

interface Sample {
  timeMs: number;
  statements: number;
  microseconds: number;
  memoryBytes: number;
  dataBytes: number;
}

interface Series {
  name: string;
  colour: string;
  samples: Sample[];
  /** Whether the member has answered the last request for its samples. */
  isCurrent: boolean;
}

/** Computes a value from a sample and the one before it. It is not finite if there is no value. */
type Measure = (now: Sample, before: Sample) => number;

const MEASURES: Record<string, Measure> = {
  "Statements per second": (now, before) =>
    (1_000 * (now.statements - before.statements)) / (now.timeMs - before.timeMs),
  "Mean latency, ms": (now, before) =>
    (now.microseconds - before.microseconds) / 1_000 / (now.statements - before.statements),
  "Memory, MiB": (now) => now.memoryBytes / MIB,
  "Data on disk, MiB": (now) => now.dataBytes / MIB,
};

function sampleOf(numbers: (bigint | null)[]): Sample {
  const [timeMs, statements, microseconds, memoryBytes, dataBytes] = numbers.map((number) => Number(number ?? NaN));
  return { timeMs, statements, microseconds, memoryBytes, dataBytes };
}

/** Returns the least of 1, 2, 5, 10, 20 and so on that is not below a value. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 1)));
  return power * ([1, 2, 5].find((factor) => factor * power >= value) ?? 10);
}

function Chart({ title, measure, series }: { title: string; measure: Measure; series: Series[] }) {
  const endMs = Math.max(...series.map(({ samples }) => samples.at(-1)?.timeMs ?? 0));
  const startMs = Math.min(...series.map(({ samples }) => samples[0].timeMs));
  const minutes = SPANS_IN_MINUTES.find((span) => endMs - startMs <= span * MINUTE_MS) ?? SPANS_IN_MINUTES.at(-1)!;
  const spanMs = minutes * MINUTE_MS;
  const lines = series.map(({ samples }) =>
    samples
      .map((sample, position) => ({
        timeMs: sample.timeMs,
        value: measure(sample, samples[position - 1] ?? sample),
      }))
      .filter(({ timeMs }) => endMs - timeMs <= spanMs),
  );
  const top = roundUp(
    Math.max(
      ...lines
        .flat()
        .map(({ value }) => value)
        .filter(Number.isFinite),
    ),
  );
  const pathOf = (points: (typeof lines)[number]) =>
    points
      .map(({ timeMs, value }, position) => {
        if (!Number.isFinite(value)) return "";
        const point = `${SIZE * (1 - (endMs - timeMs) / spanMs)} ${SIZE * (1 - value / top)}`;
        return Number.isFinite(points[position - 1]?.value) ? `L${point}` : `M${point}h0`;
      })
      .join("");
  const format = (value = NaN) =>
    Number.isFinite(value) ? value.toLocaleString("en", { maximumFractionDigits: 1 }) : "–";
  return (
    <figure aria-label={title}>
      <h3>{title}</h3>
      <small>{format(top)}</small>
      <svg viewBox={`0 0 ${SIZE} ${SIZE}`} preserveAspectRatio="none" aria-hidden="true">
        {lines.map((points, position) => (
          <path d={pathOf(points)} stroke={series[position].colour} />
        ))}
      </svg>
      <div class="axis">
        <small>{minutes} minutes ago</small>
        <small>{minutes / 2}</small>
        <small>now</small>
      </div>
      <figcaption class="key">
        {series.map(({ name, colour, isCurrent }, position) => (
          <span>
            <i class="dot" style={{ color: colour }} /> {name}{" "}
            <b>{format(isCurrent ? lines[position].at(-1)?.value : NaN)}</b>
          </span>
        ))}
      </figcaption>
    </figure>
  );
}

export function Charts({ now }: { now: Status }) {
  // The samples of a member that stops are kept, because they show what happened before.
  const byMember = useSignal(new Map<bigint, Sample[]>());
  const answered = useSignal<bigint[] | undefined>(undefined);
  const refresh = async () => {
    const answers = await recordsOfMembers<{ memberId: bigint; samples: (bigint | null)[][] | null }>(SAMPLES);
    const fresh = answers.map(({ memberId, samples }) => [memberId, (samples ?? []).map(sampleOf)] as const);
    byMember.value = new Map([...byMember.value, ...fresh]);
    answered.value = answers.map(({ memberId }) => memberId);
  };
  useEffect(() => poll(refresh, 5_000), []);
  const all = now.members.map(({ id, name }, position) => ({
    name: printable(name || `member ${id}`),
    colour: categoryColour(position),
    samples: byMember.value.get(id) ?? [],
    isCurrent: answered.value?.includes(id) ?? false,
  }));
  const series = all.filter(({ samples }) => samples.length > 0);
  const missing = all.filter(({ samples, isCurrent }) => samples.length === 0 || !isCurrent).map(({ name }) => name);
  return (
    <section aria-label="The last hour">
      <h2>The last hour</h2>
      <div class="charts">
        {Object.entries(MEASURES).map(([title, measure]) => (
          <Chart title={title} measure={measure} series={series} />
        ))}
      </div>
      {answered.value && missing.length > 0 && (
        <p class="quiet">
          This page gets no samples from {missing.join(", ")}. A member that has just joined appears after a reload.
        </p>
      )}
    </section>
  );
}
