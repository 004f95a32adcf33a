// Real members and a real browser. KOTOBA_SCREENSHOTS names a folder for pictures of what the tests see.
// KOTOBA_CONSOLE_DIST names a build of the console whose scripts and styles replace those in the binary.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { after } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { chromium } from "playwright-core";

const BINARY = process.env.KOTOBA_BINARY;
const PATIENCE_MS = 45_000;

/** A loopback address of its own, on which the usual ports are free. */
export const host = `127.${randomInt(100, 200)}.${randomInt(256)}.${randomInt(1, 255)}`;
const QUERY_API = `http://${host}:7680/db/neo4j/query/v2`;
/** A folder that is deleted after the tests. */
export const folder = mkdtempSync(join(tmpdir(), "kotoba-console-"));
export const PHONE = { width: 390, height: 800 };
const children = [];
const browser = await chromium.launch({
  executablePath: process.env.KOTOBA_CHROMIUM,
  args: ["--disable-gpu", "--disable-quic"],
});

after(async () => {
  await browser.close();
  await Promise.all(children.map(kill));
  rmSync(folder, { recursive: true });
});

function start(...words) {
  const child = spawn(BINARY, words, { env: { KOTOBA_LOG: "off" }, stdio: ["ignore", "pipe", "inherit"] });
  children.push(child);
  return child;
}

export async function kill(child) {
  if (child.kill("SIGKILL")) await once(child, "exit");
}

/** Gives the address that its last line names. */
export async function dev(...words) {
  const child = start("dev", "--address", `${host}:7600`, "--data-dir", folder, ...words);
  for await (const line of createInterface(child.stdout))
    if (line.startsWith("Open in a browser: ")) return line.split(" ").pop();
  throw new Error("kotoba dev has ended");
}

/** A process of its own; the first is number 0. */
export function member(number, ...words) {
  return start(
    "serve",
    "--address",
    `${host}:${7600 + number}`,
    "--node-id",
    `m${number + 1}`,
    "--data-dir",
    join(folder, `m${number}`),
    ...words,
  );
}

/** Starts a backup that reads slowly enough to be seen. */
export function slowBackup() {
  return start(
    "--cluster",
    `${host}:7700`,
    "backup",
    "create",
    join(folder, "backups"),
    "--mib-per-s",
    "1",
    "--parallel",
    "1",
  );
}

export function kotoba(...words) {
  return execFileSync(BINARY, ["--cluster", `${host}:7700`, ...words], { encoding: "utf8", stdio: "pipe" });
}

/** By the Query API. */
export async function query(statement, parameters = {}) {
  return (await answerTo(statement, parameters)).data.values;
}

/** Runs a statement in a transaction that stays open, and returns the function that rolls it back. */
export async function openTransaction(statement) {
  const { transaction } = await answerTo(statement, {}, "/tx");
  return () => fetch(`${QUERY_API}/tx/${transaction.id}`, { method: "DELETE" });
}

/** Runs a statement that writes, and returns its bookmark. */
export async function bookmarkOf(statement) {
  return (await answerTo(statement, {})).bookmarks[0];
}

async function answerTo(statement, parameters, path = "") {
  const [headers, body] = [{ "content-type": "application/json" }, JSON.stringify({ statement, parameters })];
  const answer = await (await fetch(QUERY_API + path, { method: "POST", headers, body })).json();
  assert.equal(answer.errors, undefined);
  return answer;
}

/** Repeats a check until it throws no more. */
export async function until(check) {
  for (const deadline = Date.now() + PATIENCE_MS; ; await pause(50)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

/** A tab with storage of its own. Its test fails on an exception in it, a dialog, or a breach of its policy. */
export async function open(test, address, options = {}) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 760 }, ...options });
  const dist = process.env.KOTOBA_CONSOLE_DIST;
  if (dist)
    await context.route("**/console/*.{js,css}", (route) =>
      route.fulfill({ path: join(dist, basename(route.request().url())) }),
    );
  const [page, faults] = [await context.newPage(), []];
  page.setDefaultTimeout(PATIENCE_MS);
  page.on("pageerror", (error) => faults.push(error.stack));
  page.on("dialog", (dialog) => (faults.push(dialog.message()), dialog.dismiss()));
  page.on(
    "console",
    (message) => /Content Security Policy|Trusted/.test(message.text()) && faults.push(message.text()),
  );
  test.after(async () => {
    await context.close();
    assert.deepEqual(faults, []);
  });
  await page.goto(address);
  return page;
}

/** Reloads a page, and holds back its statements that match a pattern until the function that it returns is called. */
export async function reloadHolding(page, pattern) {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.routeWebSocket(/./, (socket) => {
    const member = socket.connectToServer();
    let sent = Promise.resolve();
    socket.onMessage((message) => {
      sent = sent.then(() => pattern.test(message.toString()) && released).then(() => member.send(message));
    });
  });
  await page.reload();
  return release;
}

export function region(page, name) {
  return page.getByRole("region", { name, exact: true });
}

export function field(page, name) {
  return page.getByLabel(name, { exact: true });
}

export function openView(page, name) {
  return page.getByRole("link", { name, exact: true }).click();
}

export function shows(locator, pattern) {
  return until(async () => assert.match(await locator.innerText(), pattern));
}

/** The newest result. */
export function result(page) {
  return page.getByRole("region", { name: "Result" }).first();
}

/** The first of that name, which is in the newest result if each has one. */
export function button(page, name) {
  return page.getByRole("button", { name, exact: true }).first();
}

/** Replaces the text of the editor, once no script is running. */
export async function write(page, text) {
  await page.locator(".stream:has(*):not(:has(.frame[aria-busy=true]))").waitFor();
  await page.getByRole("textbox", { name: "Cypher" }).focus();
  await page.keyboard.press("Control+a");
  await page.keyboard.insertText(text);
}

/** Replaces the text of the editor, and runs it. */
export async function run(page, text) {
  await write(page, text);
  await page.keyboard.press("Control+Enter");
}

/** The first that is shown, which is the newest. */
export function canvas(page) {
  return page.locator("canvas:visible").first();
}

export function settled(page) {
  return canvas(page).and(page.locator("[aria-busy=false]")).waitFor();
}

export async function picture(page, name) {
  if (process.env.KOTOBA_SCREENSHOTS)
    await page.screenshot({ path: join(process.env.KOTOBA_SCREENSHOTS, `${name}.png`) });
}
