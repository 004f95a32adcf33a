// Statements over Bolt, at the member that gave the page or, when that goes away, at another.

import { signal } from "@preact/signals";
import neo4j, { type AuthToken, type Driver, type ResultSummary } from "neo4j-driver-lite";
import { messageOf } from "./text";
import type { Rows } from "./values";

const PING_WITHIN_MS = 8_000;
/** Each member is tried once. Behind a port-forward each try leads to another one. */
const LEAST_TRIES = 3;

/**
 * The beginning of the console's own statements, by which the view Statements leaves them out.
 * It names the default planner in an unusual spelling, because the statistics keep no comments.
 */
export const OWN_PREFIX = "CYPHER planner=Cost ";

export const link = signal({ address: location.host, isUp: false });
/** Tells of a member that has gone away. */
export const notice = signal("");

/** Set while the cluster asks for a login; the text says why the last one was refused. */
export const asksForLogin = signal<{ refusal: string } | undefined>(undefined);
export const user = signal("");
/** The database of all statements. It is empty for the user's home database. */
export const database = signal(new URLSearchParams(location.search).get("database")?.toLowerCase() ?? "");

export interface Result {
  columns: string[];
  rows: Rows;
  /** None where the rows were cut off. */
  summary?: ResultSummary<bigint>;
}

interface Limits {
  maxRows?: number;
  timeoutMs?: number;
  cancel?: AbortSignal;
  metadata?: Record<string, string>;
  inDatabase?: string;
  /** The driver of another member than the one in use. */
  through?: Driver;
}

/** The first is in use. */
let addresses = [location.host];
/** The members at the time of the first status. The policy of the page forbids connections to those that join later. */
let firstAddresses: string[] | undefined;
/** Kept in this page alone: a reload asks again. */
let token: AuthToken = { scheme: "none", credentials: "" };
let driver = open();
let checking: Promise<void> | undefined;
let gone: string | undefined;

/** The drivers that ask the other members for their samples, by address. */
const otherDrivers = new Map<string, Driver>();

/** The functions that fail the statements under way, each with the driver of its statement. */
const underWay = new Map<(error: Error) => void, Driver>();

/** Closes the driver in use, and fails its statements. The driver itself may leave them without an answer for ever. */
function abandonDriver() {
  for (const [fail, through] of underWay) if (through === driver) fail(new Error("The member does not answer."));
  driver.close().catch(() => {});
}

function open(address = addresses[0]): Driver {
  const isSecure = location.protocol === "https:";
  const port = /:\d+$/.test(address) ? "" : isSecure ? ":443" : ":80";
  const options = { useBigInt: true, connectionTimeout: 3_000, fetchSize: 2_000, telemetryDisabled: true };
  return neo4j.driver(`${isSecure ? "bolt+s" : "bolt"}://${address}${port}`, token, options);
}

export async function logIn(name: string, password: string) {
  await checking?.catch(() => {});
  abandonDriver();
  otherDrivers.forEach((other) => other.close().catch(() => {}));
  otherDrivers.clear();
  token = { scheme: "basic", principal: name, credentials: password };
  driver = open();
  await (checking = findMember().finally(() => (checking = undefined)));
  user.value = name;
}

/** A page that is not at a member's own address came through a proxy or a port-forward, and keeps to it. */
export function learnMembers(members: string[]) {
  const plain = (address: string) => address.replace(/^localhost:/, "127.0.0.1:");
  if (!members.includes(plain(location.host))) return;
  addresses.push(...members.filter((member) => !addresses.map(plain).includes(member)));
  firstAddresses ??= [...addresses];
}

/** Makes sure that a member answers. A statement is never sent twice, so this comes before it. */
export function connect(): Promise<void> {
  if (asksForLogin.value) return Promise.reject(new Error("Log in first."));
  return (checking ??= findMember().finally(() => (checking = undefined)));
}

async function findMember() {
  let reason = "";
  for (let tries = Math.max(addresses.length, LEAST_TRIES); tries > 0; tries--) {
    const address = addresses[0];
    try {
      // The chosen database may have been dropped, and a user may have no right to the home database.
      await run(
        `${OWN_PREFIX}CALL db.ping()`,
        {},
        { cancel: AbortSignal.timeout(PING_WITHIN_MS), inDatabase: "system" },
      );
      if (gone)
        notice.value =
          gone === address
            ? `The connection to ${gone} was lost, and is back.`
            : `The member at ${gone} does not answer. This page now asks ${address}.`;
      if (!link.value.isUp) link.value = { address, isUp: true };
      asksForLogin.value = gone = undefined;
      return;
    } catch (error) {
      if (codeOf(error).startsWith("Neo.ClientError.Security.")) {
        asksForLogin.value = { refusal: token.scheme === "none" ? "" : messageOf(error) };
        throw error;
      }
      if (codeOf(error).startsWith("Neo.")) reason = ` One has said: ${messageOf(error)}.`;
      gone ??= address;
      abandonDriver();
      addresses = [...addresses.slice(1), address];
      link.value = { address: addresses[0], isUp: false };
      driver = open();
    }
  }
  notice.value = `No member answers at ${addresses.join(", ")}. This page keeps trying.${reason}`;
  throw new Error("No member answers, and nothing was sent.");
}

/** Closing the session sends a RESET, which ends the statement at the member. */
export function run(
  text: string,
  parameters: object = {},
  { maxRows = Infinity, timeoutMs, cancel, metadata, inDatabase = database.value, through = driver }: Limits = {},
): Promise<Result> {
  const [session, result] = [through.session({ database: inDatabase }), { columns: [], rows: [] } as Result];
  let fail: (error: Error) => void;
  const onCancel = () => fail(cancel?.reason);
  const ran = new Promise<Result>((resolve, reject) => {
    cancel?.throwIfAborted();
    fail = reject;
    underWay.set(fail, through);
    cancel?.addEventListener("abort", onCancel);
    session.run(text, parameters, { timeout: timeoutMs, metadata }).subscribe({
      onKeys: (keys) => (result.columns = keys),
      onNext: (record) =>
        result.rows.length < maxRows ? result.rows.push([...record.values()]) : resolve({ ...result }),
      onCompleted: (summary) => resolve({ ...result, summary: summary as unknown as ResultSummary<bigint> }),
      onError: reject,
    });
  });
  return ran.finally(() => {
    underWay.delete(fail);
    cancel?.removeEventListener("abort", onCancel);
    session.close().catch(() => {});
  });
}

/** Those that a member gave begin with `Neo.`. */
export function codeOf(error: unknown): string {
  return String((error as { code?: unknown }).code ?? "");
}

/** Returns whether the user lacks a right. A view does not repeat such a statement, because each refusal is audited. */
export function isForbidden(error: unknown): boolean {
  return codeOf(error) === "Neo.ClientError.Security.Forbidden";
}

/** For the console's own statements: an object for each row. */
export async function records<T>(text: string, parameters: object = {}, limits: Limits = {}): Promise<T[]> {
  await connect();
  const timeoutMs = limits.timeoutMs ?? 10_000;
  const deadline = AbortSignal.timeout(2 * timeoutMs);
  const cancel = limits.cancel ? AbortSignal.any([limits.cancel, deadline]) : deadline;
  const { columns, rows } = await run(OWN_PREFIX + text, parameters, { ...limits, timeoutMs, cancel });
  return rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, row[at]])) as T);
}

/** Runs a statement at each member that the page can reach, and returns the rows of those that answer. */
export async function recordsOfMembers<T>(text: string): Promise<T[]> {
  const reachable = addresses.filter((address, position) => position === 0 || firstAddresses?.includes(address));
  const answers = reachable.map((address, position) => {
    if (position > 0 && !otherDrivers.has(address)) otherDrivers.set(address, open(address));
    const through = position > 0 ? otherDrivers.get(address) : undefined;
    return records<T>(text, {}, { inDatabase: "system", timeoutMs: 3_000, through }).catch(() => []);
  });
  return (await Promise.all(answers)).flat();
}

/** Repeats work while the page is visible, until the function that it returns is called. */
export function poll(work: () => Promise<unknown>, everyMs: number): () => void {
  let isOver = false;
  const turn = async () => {
    if (isOver) return;
    // The header tells of a member that does not answer.
    if (!document.hidden) await work().catch(() => {});
    setTimeout(turn, everyMs);
  };
  turn();
  return () => (isOver = true);
}
