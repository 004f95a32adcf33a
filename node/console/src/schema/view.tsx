// The schema: labels and the types between them as a picture; indexes and constraints, live.

import { useComputed } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { database, records } from "../database";
import { Graph } from "../graph/model";
import { GraphView } from "../graph/view";
import { Known, useReading } from "../reading";
import { grouped, printable } from "../text";
import { labels, namesReading, readNames, SAMPLE, sampled, sampleReading, types } from "./names";

export interface Rule {
  entityType: string;
  name: string;
  type: string;
  labelsOrTypes: string[];
  properties: string[];
  state?: string;
  populationPercent?: number;
  failureMessage?: string;
}

/** Each label is a node whose properties name the types of its own. */
function picture(): Graph {
  const propertiesOf = (name: string, kind: string) => {
    const own = sampled.value.filter(
      (row) => row.label === name && row.elementType === kind && row.type !== "RELATIONSHIP",
    );
    return Object.fromEntries(own.map((row) => [row.property, row.type]));
  };
  const graph = new Graph({ database: database.value });
  for (const { name, count } of labels.value) {
    graph.addNode({ id: name, labels: [name], properties: propertiesOf(name, "node"), caption: name, count });
  }
  for (const { label, property: type, other } of sampled.value.filter((row) => row.type === "RELATIONSHIP")) {
    const [properties, count] = [
      propertiesOf(type, "relationship"),
      types.value.find(({ name }) => name === type)?.count,
    ];
    for (const far of other)
      graph.addEdge({ id: JSON.stringify([label, type, far]), type, properties, count }, label, far);
  }
  return graph;
}

export function State({ rule }: { rule: Rule }) {
  if (rule.state === "FAILED") return <span class="bad">failed: {printable(rule.failureMessage ?? "")}</span>;
  if (rule.state === "ONLINE") return <span class="good">online</span>;
  if (rule.state !== "POPULATING") return <span>{rule.state?.toLowerCase()}</span>;
  return (
    <>
      <progress max={100} value={rule.populationPercent} aria-label="built" /> {Math.floor(rule.populationPercent ?? 0)}{" "}
      % built
    </>
  );
}

function RuleTable({ rules }: { rules: Rule[] }) {
  if (rules.length === 0) return <p class="quiet">None.</p>;
  return (
    <table>
      {rules.map((rule) => (
        <tr>
          <th scope="row">{printable(rule.name)}</th>
          <td>{rule.type.toLowerCase().replaceAll("_", " ")}</td>
          <td class="code">{printable(`${rule.labelsOrTypes.join()}(${rule.properties.join(", ")})`)}</td>
          <td>{rule.state && <State rule={rule} />}</td>
        </tr>
      ))}
    </table>
  );
}

function Rules({ title, statement }: { title: string; statement: string }) {
  const rules = useReading(() => records<Rule>(statement, {}, { database: database.value }), 1_000);
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      <Known reading={rules}>{(rules) => <RuleTable rules={rules} />}</Known>
    </section>
  );
}

function Picture() {
  const graph = useComputed(picture);
  if (labels.value.length === 0) return <p class="quiet">No node has a label yet.</p>;
  return (
    <>
      <p class="quiet">
        Counts are exact. Relationships and properties are those of {grouped(SAMPLE)} nodes of each label.
      </p>
      <Known reading={sampleReading.value}>{() => null}</Known>
      <div class="picture">
        <GraphView graph={graph.value} />
      </div>
    </>
  );
}

export function SchemaView() {
  useEffect(() => void readNames(), []);
  return (
    <main class="page">
      <section aria-label="Labels and types">
        <h2>Labels and types</h2>
        <Known reading={namesReading.value}>{() => <Picture />}</Known>
      </section>
      <Rules title="Indexes" statement="SHOW INDEXES" />
      <Rules title="Constraints" statement="SHOW CONSTRAINTS" />
    </main>
  );
}
