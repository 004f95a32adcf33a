// Starts a local KotobaDB as a child process, to which Neo4j's driver connects.

import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";

import { program } from "./program";

/** The process stops when its standard input closes, which also happens if this process is killed. */
const FLAGS = ["--address=127.0.0.1:0", "--generate-password", "--ready-json", "--stop-with-stdin"];
const READY_WITHIN_MS = 120_000;
const STOPS_WITHIN_MS = 60_000;
/** Only the end of the database's log is kept, to explain a failed start. */
const MAX_LOG_CHARACTERS = 16_384;
const MAX_OUTPUT_BYTES = 256 << 20;
/** These variables would direct a command to another cluster, or give it another login. */
const CLIENT_VARIABLES = [
  "KOTOBA_BOLT",
  "KOTOBA_CA",
  "KOTOBA_CERT",
  "KOTOBA_KEY",
  "KOTOBA_PASSWORD_FILE",
  "KOTOBA_TLS_DIR",
  "KOTOBA_TOKEN_FILE",
];

export interface StartOptions {
  /** The number of members, which is 1 by default. */
  members?: number;
  /** Further flags of `kotoba dev`. */
  flags?: string[];
}

/** A running database. It stops with `stop`, or when this process ends. */
export interface Database {
  /** The address for Neo4j's driver. */
  readonly uri: string;
  /** The login for Neo4j's driver. */
  readonly auth: { scheme: "basic"; principal: string; credentials: string };
  /** The address of the console, for a browser. */
  readonly console: string;
  /** The address for the command `kotoba`. */
  readonly cluster: string;
  readonly pid: number;
  /** Runs a command of `kotoba`, such as `load`, against this database, and returns its output. */
  run(...commandLine: string[]): Promise<string>;
  /** Stops the database, and waits until it has ended. A second call does nothing. */
  stop(): Promise<void>;
}

/** The line that `kotoba dev --ready-json` prints. */
type Ready = Record<"uri" | "user" | "password" | "console" | "cluster", string>;

/** Starts a database, and resolves when it answers. The data is kept in `folder`, or is temporary without one. */
export async function start(folder?: string, { members = 1, flags = [] }: StartOptions = {}): Promise<Database> {
  const location = folder === undefined ? [] : [`--data-dir=${folder}`];
  // A session of its own keeps Ctrl-C in an interactive interpreter from stopping the database.
  const child = spawn(program(), ["dev", `--members=${members}`, ...FLAGS, ...flags, ...location], { detached: true });
  const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
  const stop = async (): Promise<void> => {
    // The timer also keeps this process alive until the database has ended.
    const timer = setTimeout(() => child.kill("SIGKILL"), STOPS_WITHIN_MS);
    child.stdin.destroy();
    await ended;
    clearTimeout(timer);
  };
  let ready: Ready;
  try {
    ready = JSON.parse(await firstLine(child));
  } catch (error) {
    await stop();
    throw error;
  }
  // A running database does not keep this process alive.
  child.unref();
  for (const pipe of [child.stdin, child.stdout, child.stderr]) {
    (pipe as Socket).unref();
  }
  return {
    uri: ready.uri,
    auth: { scheme: "basic", principal: ready.user, credentials: ready.password },
    console: ready.console,
    cluster: ready.cluster,
    pid: child.pid!,
    run: (...commandLine) => runCommand(ready, commandLine),
    stop,
  };
}

function firstLine(child: ChildProcessWithoutNullStreams): Promise<string> {
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    log = (log + text).slice(-MAX_LOG_CHARACTERS);
  });
  let timer: NodeJS.Timeout;
  const line = new Promise<string>((resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`the database is not ready after ${READY_WITHIN_MS} ms`)), READY_WITHIN_MS);
    createInterface({ input: child.stdout }).once("line", resolve);
    child.once("error", reject);
    child.once("close", () => reject(new Error(log.trim() || "the database has ended before it was ready")));
  });
  return line.finally(() => clearTimeout(timer));
}

function runCommand(ready: Ready, commandLine: string[]): Promise<string> {
  const inherited = Object.entries(process.env).filter(([name]) => !CLIENT_VARIABLES.includes(name));
  const env = {
    ...Object.fromEntries(inherited),
    KOTOBA_CLUSTER: ready.cluster,
    KOTOBA_USER: ready.user,
    KOTOBA_PASSWORD: ready.password,
  };
  return new Promise((resolve, reject) => {
    // The standard error has the warnings of a command that succeeds, and the cause of a failure.
    const command = execFile(program(), commandLine, { env, maxBuffer: MAX_OUTPUT_BYTES }, (error, stdout, stderr) => {
      if (error) {
        reject(new Error(stderr.trim() || error.message));
        return;
      }
      process.stderr.write(stderr);
      resolve(stdout);
    });
    command.stdin?.end();
  });
}
