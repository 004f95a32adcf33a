// Labels, types and property keys, each with a statement that shows it; examples for the sample; saved queries; the history.

import { database } from "../database";
import { isMissing } from "../databases/list";
import { colourOf } from "../graph/style";
import { history, wantsExamples } from "../preferences";
import { Known } from "../reading";
import { type Names, namesReading } from "../schema/names";
import { grouped, quoted, shortened } from "../text";
import { addFrame } from "./frames";
import { editor, runFrame, show } from "./runner";
import { examples } from "./sample";
import { SavedQueries } from "./saved";

const SHOWN_NAMES = 200;

/** Returns a statement that shows some values of a property, from nodes and from relationships. */
function valuesOf(key: string): string {
  const part = (pattern: string, kind: string) =>
    `MATCH ${pattern} WHERE x.${quoted(key)} IS NOT NULL RETURN '${kind}' AS entity, x.${quoted(key)} AS value LIMIT 25`;
  return `${part("(x)", "node")}\nUNION ALL\n${part("()-[x]->()", "relationship")}`;
}

function Examples() {
  if (examples.value.length === 0) return null;
  return (
    <>
      <h2>
        Try <button onClick={() => (wantsExamples.value = false)}>Hide</button>
      </h2>
      <ul aria-label="Try">
        {examples.value.map(({ name, text }) => (
          <li>
            <button onClick={() => show(text)}>{name}</button>
          </li>
        ))}
      </ul>
    </>
  );
}

function Find() {
  const find = (event: Event) => {
    event.preventDefault();
    const text = new FormData(event.currentTarget as HTMLFormElement).get("text");
    runFrame(addFrame(`:find ${JSON.stringify(text)}`));
  };
  return (
    <form role="search" onSubmit={find}>
      <input type="search" name="text" required aria-label="Find a node" placeholder="Find a node by text" />
    </form>
  );
}

function NameLists({ labels, types, propertyKeys }: Names) {
  return (
    <>
      <h2>Labels</h2>
      <div class="chips">
        {labels.slice(0, SHOWN_NAMES).map(({ name, count }) => (
          <button onClick={() => show(`MATCH (n:${quoted(name)}) RETURN n LIMIT 100`)}>
            <i class="dot" style={{ color: colourOf(name, database.value) }} /> <bdi>{shortened(name, 40)}</bdi>{" "}
            <small>{grouped(count)}</small>
          </button>
        ))}
      </div>
      <h2>Types</h2>
      <div class="chips">
        {types.slice(0, SHOWN_NAMES).map(({ name, count }) => (
          <button onClick={() => show(`MATCH p = ()-[:${quoted(name)}]->() RETURN p LIMIT 100`)}>
            <bdi>{shortened(name, 40)}</bdi> <small>{grouped(count)}</small>
          </button>
        ))}
      </div>
      <h2>Property keys</h2>
      <div class="chips" role="group" aria-label="Property keys">
        {propertyKeys.slice(0, SHOWN_NAMES).map((key) => (
          <button onClick={() => show(valuesOf(key))}>
            <bdi>{shortened(key, 40)}</bdi>
          </button>
        ))}
      </div>
    </>
  );
}

function MissingDatabase() {
  if (database.value === "") return <p class="warn">You may not access any database.</p>;
  return (
    <p class="warn">
      The database {shortened(database.value, 63)} does not exist, or you may not access it. Choose another in the
      header.
    </p>
  );
}

export function Sidebar() {
  return (
    <aside>
      <Find />
      {isMissing.value ? (
        <MissingDatabase />
      ) : (
        <Known reading={namesReading.value}>{(names) => <NameLists {...names} />}</Known>
      )}
      <Examples />
      <SavedQueries />
      <h2>History {history.value.length > 0 && <button onClick={() => (history.value = [])}>Clear</button>}</h2>
      <ul aria-label="History" class="code">
        {history.value.slice(0, 30).map((text) => (
          <li>
            <button onClick={() => editor.offer(text)}>{shortened(text, 80)}</button>
          </li>
        ))}
      </ul>
    </aside>
  );
}
