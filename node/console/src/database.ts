// Statements over Bolt, at the member that gave the page or, when that goes away, at another.
// A page serves one user in its lifetime. It is reloaded when a login ends, so that nothing of that user remains.

import { computed, signal } from "@preact/signals";
import neo4j, { type AuthToken, type Driver, type ResultSummary } from "neo4j-driver-lite";
import { canonicalName } from "./databases/target";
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

/** The state of the page's login. The user is empty where the cluster asks for none. */
type Login =
  | { state: "unknown" }
  | { state: "needed"; refusal: string }
  | { state: "accepted"; user: string }
  | { state: "ended" };

export const login = signal<Login>({ state: "unknown" });
export const user = computed(() => (login.value.state === "accepted" ? login.value.user : ""));
/** The database in which new scripts run. It is empty until the user's home database is known. */
export const database = signal(canonicalName(new URLSearchParams(location.search).get("database") ?? ""));

/** The graph that a statement reads. */
export interface Scope {
  database: string;
  /** A time, a timestamp or a bookmark. It is empty or absent for the present. */
  asOf?: string;
}

/** The scope of statements about the cluster, which must work whichever database has been dropped. */
export const SYSTEM: Scope = { database: "system" };

export interface Result {
  columns: string[];
  rows: Rows;
  /** None where the rows were cut off. */
  summary?: ResultSummary<bigint>;
}

interface Options extends Scope {
  maxRows?: number;
  timeoutMs?: number;
  cancel?: AbortSignal;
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
/** The reason for which the login before the last reload has ended. */
const earlierRefusal: string = history.state?.refusal ?? "";
history.replaceState(null, "");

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
  token = { scheme: "basic", principal: name, credentials: password };
  driver = open();
  await (checking = findMember().finally(() => (checking = undefined)));
}

/** Ends the login, and begins a new page without the earlier database and view. The login form shows the refusal. */
export function logOut(refusal = "") {
  login.value = { state: "ended" };
  history.replaceState({ refusal }, "", location.pathname);
  location.reload();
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
  if (login.value.state === "needed" || login.value.state === "ended")
    return Promise.reject(new Error("Log in first."));
  return (checking ??= findMember().finally(() => (checking = undefined)));
}

async function findMember() {
  let reason = "";
  for (let tries = Math.max(addresses.length, LEAST_TRIES); tries > 0; tries--) {
    const address = addresses[0];
    try {
      // The chosen database may have been dropped, and a user may have no right to the home database.
      await run(`${OWN_PREFIX}CALL db.ping()`, {}, { ...SYSTEM, cancel: AbortSignal.timeout(PING_WITHIN_MS) });
      if (gone)
        notice.value =
          gone === address
            ? `The connection to ${gone} was lost, and is back.`
            : `The member at ${gone} does not answer. This page now asks ${address}.`;
      if (!link.value.isUp) link.value = { address, isUp: true };
      gone = undefined;
      if (login.value.state === "unknown" || login.value.state === "needed")
        login.value = { state: "accepted", user: token.principal ?? "" };
      return;
    } catch (error) {
      if (refusesLogin(error)) {
        askForLogin(address, error);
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

/** Returns whether an error refuses the login. The wrong passwords of another client do not end an accepted one. */
function refusesLogin(error: unknown): boolean {
  const code = codeOf(error);
  if (code.endsWith(".AuthenticationRateLimit")) return login.value.state !== "accepted";
  return code.startsWith("Neo.ClientError.Security.");
}

function askForLogin(address: string, error: unknown) {
  if (login.value.state === "ended") return;
  if (login.value.state === "accepted") return logOut("The cluster no longer accepts the earlier login.");
  link.value = { address, isUp: true };
  notice.value = "";
  login.value = { state: "needed", refusal: token.scheme === "none" ? earlierRefusal : messageOf(error) };
}

/** Closing the session sends a RESET, which ends the statement at the member. */
export function run(
  text: string,
  parameters: object,
  { database, asOf, maxRows = Infinity, timeoutMs, cancel, through = driver }: Options,
): Promise<Result> {
  const session = through.session({ database });
  const metadata = asOf ? { "kotoba.asOf": asOf } : undefined;
  const result: Result = { columns: [], rows: [] };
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
export async function records<T>(text: string, parameters: object, options: Options): Promise<T[]> {
  await connect();
  const timeoutMs = options.timeoutMs ?? 10_000;
  const deadline = AbortSignal.timeout(2 * timeoutMs);
  const cancel = options.cancel ? AbortSignal.any([options.cancel, deadline]) : deadline;
  const { columns, rows } = await run(OWN_PREFIX + text, parameters, { ...options, timeoutMs, cancel });
  return rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, row[at]])) as T);
}

/** Runs a statement at each member that the page can reach, and returns the rows of those that answer. */
export async function recordsOfMembers<T>(text: string): Promise<T[]> {
  const reachable = addresses.filter((address, position) => position === 0 || firstAddresses?.includes(address));
  const answers = reachable.map((address, position) => {
    if (position > 0 && !otherDrivers.has(address)) otherDrivers.set(address, open(address));
    const through = position > 0 ? otherDrivers.get(address) : undefined;
    return records<T>(text, {}, { ...SYSTEM, timeoutMs: 3_000, through }).catch(() => []);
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
