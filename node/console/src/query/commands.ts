// The commands that begin with a colon. Those of Neo4j Browser and of the shell that the console lacks say what to do
// instead. They end a script, because what follows may rely on them, as on `:begin`.

import { records } from "../database";
import { chooseDatabase, readDatabases } from "../databases/list";
import { canonicalName } from "../databases/target";
import { quoted, shortened } from "../text";
import { literal } from "../values";
import { findNodes } from "./find";
import { enter, type Execution, frames, isRunning, type Outcome } from "./frames";
import { asOf, chooseMoment } from "./moment";
import { assign, parameters, Refusal } from "./parameters";

const HELP: [string, string][] = [
  [":param NAME => VALUE", "sets $NAME to any expression, for all later statements"],
  [":param {a: 1, b: 2}", "sets several parameters"],
  [":params", "lists the parameters"],
  [":params clear", "forgets them"],
  [":asof TIME", "reads the graph as of a time or a bookmark, in all later statements"],
  [":asof now", "reads the present again"],
  [":use NAME", "runs all later statements in that database"],
  [":find TEXT", "finds nodes that have the text in a property"],
  [":clear", "closes all results"],
  [":schema, :sysinfo", "opens the schema, or the cluster"],
  [":play", "offers a sample graph, if the database is empty"],
];
const NO_TRANSACTIONS = "In the console each statement is its own transaction. For longer ones use kotoba shell.";
const HINTS = new Map([
  [":begin", NO_TRANSACTIONS],
  [":commit", NO_TRANSACTIONS],
  [":rollback", NO_TRANSACTIONS],
  [":source", "The console reads no files. Paste the statements here, or use :source in kotoba shell."],
  [":history", "The history is in the sidebar. Ctrl+Up and Ctrl+Down go through it."],
  [":style", "A label's button in the legend of a graph sets its colour and its caption."],
  [
    ":server",
    "The header names the member that this page asks, and has the button to log out. :sysinfo shows the cluster.",
  ],
  [":dbs", "SHOW DATABASES lists the databases."],
]);

/** Gives no outcome where the command has nothing to show. */
export async function runCommand(line: string, execution: Execution): Promise<Outcome | undefined> {
  const { frame, database, cancel } = execution;
  const typed = line.match(/^:[^\s{]*/)![0];
  const [name, argument] = [typed.toLowerCase(), line.slice(typed.length).trim()];
  switch (name) {
    case ":param":
    case ":params":
      // Neo4j Browser clears them with an empty map.
      if (/^(clear|\{\s*\})$/i.test(argument)) parameters.value = new Map();
      else if (argument !== "" && argument !== "list") await assign(argument, execution);
      return listParameters();
    case ":asof":
      if (argument !== "") await chooseMoment(argument, database, cancel);
      return {
        kind: "note",
        message: `Statements read ${asOf.value ? `the graph as of ${asOf.value}` : "the present"}.`,
      };
    case ":find":
      return findNodes(argument, enter(frame, { database, asOf: asOf.value }), cancel);
    case ":help":
    case ":?":
      return { kind: "note", message: "Statements end with a semicolon, and commands with their line.", entries: HELP };
    case ":clear":
      frames.value = frames.value.filter(isRunning);
      return undefined;
    case ":schema":
    case ":sysinfo":
      location.hash = name === ":schema" ? "schema" : "cluster";
      return undefined;
    case ":play":
    case ":guide":
      return play(execution);
    case ":use":
      return use(canonicalName(argument.replaceAll("`", "")), execution);
    default:
      throw new Refusal(HINTS.get(name) ?? `${shortened(typed, 40)} is no command of the console. :help lists them.`);
  }
}

function listParameters(): Outcome {
  const entries = [...parameters.value].map(([name, value]): [string, string] => [
    shortened(`$${quoted(name)}`, 100),
    shortened(literal(value), 1_000),
  ]);
  const message = entries.length > 0 ? "These parameters are sent with each statement." : "No parameter is set.";
  return { kind: "note", message, entries };
}

async function play({ frame, database, cancel }: Execution): Promise<Outcome> {
  const nodes = await records("MATCH (n) RETURN 1 AS one LIMIT 1", {}, { ...enter(frame, { database }), cancel });
  if (nodes.length === 0) return { kind: "welcome", database };
  return {
    kind: "note",
    message:
      "The console has no guides, and offers its sample graph only in an empty database. " +
      "Click a label or a type in the sidebar to see what this one holds. :help lists the commands.",
  };
}

/** An empty name chooses the user's home database. */
async function use(name: string, execution: Execution): Promise<Outcome> {
  if (name === "system")
    throw new Refusal("The database system has no graph. Commands about users, roles and databases run in any other.");
  const options = { database: name, cancel: execution.cancel };
  const [info] = await records<{ name: string }>("CALL db.info() YIELD name", {}, options);
  // The script may just have created the database.
  await readDatabases();
  chooseDatabase(info.name);
  execution.database = info.name;
  return { kind: "note", message: `Statements run in the database ${info.name}.` };
}
