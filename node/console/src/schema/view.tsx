// The schema: labels and the types between them as a picture; indexes and constraints, live.

import { useComputed, useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { poll, records } from "../database";
import { Graph } from "../graph/model";
import { GraphView } from "../graph/view";
import { grouped, messageOf, printable } from "../text";
import { labels, readNames, SAMPLE, sampled, types } from "./names";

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
  const graph = new Graph();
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
  if (rule.state !== "POPULATING") return <span class="good">online</span>;
  return (
    <>
      <progress max={100} value={rule.populationPercent} aria-label="built" /> {Math.floor(rule.populationPercent ?? 0)}{" "}
      % built
    </>
  );
}

function Rules({ title, rules }: { title: string; rules: Rule[] }) {
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      {rules.length === 0 && <p class="quiet">None.</p>}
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
    </section>
  );
}

export function SchemaView() {
  const [indexes, constraints, error] = [useSignal<Rule[]>([]), useSignal<Rule[]>([]), useSignal("")];
  const graph = useComputed(picture);
  useEffect(() => {
    readNames().catch((cause) => (error.value = messageOf(cause)));
    return poll(async () => {
      indexes.value = await records("SHOW INDEXES");
      constraints.value = await records("SHOW CONSTRAINTS");
    }, 1_000);
  }, []);
  return (
    <main class="page">
      <section aria-label="Labels and types">
        <h2>Labels and types</h2>
        <p class="quiet">
          Counts are exact. Relationships and properties are those of {grouped(SAMPLE)} nodes of each label.
        </p>
        {error.value && <pre class="error">{error.value}</pre>}
        <div class="picture">
          {labels.value.length > 0 ? <GraphView graph={graph.value} /> : <p class="empty">No node has a label yet.</p>}
        </div>
      </section>
      <Rules title="Indexes" rules={indexes.value} />
      <Rules title="Constraints" rules={constraints.value} />
    </main>
  );
}
