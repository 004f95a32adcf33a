// What stays in this browser: theme, history, saved queries, colours and captions.
// Everything but the theme belongs to one user.

import { computed, effect, signal } from "@preact/signals";
import { login, user } from "./database";

const HISTORY_ENTRIES = 200;
/** A longer statement has its data inside, and would fill the browser's storage. */
const KEPT_CHARACTERS = 10_000;
/** A statement or a command that may hold a credential. It must not reach the disk. */
const CREDENTIALS = [
  /(password|passwd|secret|token|authorization)\w*[`'"]?\s*(from\s*|=>\s*|:\s*)?['"]/i,
  /^\s*(create|alter)\b[^]*\bpassword\b[^]*['"]/i,
  /https?:\/\/[^\s'"]*[@?]/i,
  /apoc\.load\.jsonParams/i,
];

/** Follows other tabs. Where the browser refuses storage, it lasts as long as the page. */
function stored<T>(name: string, fallback: T) {
  const key = `kotoba.${name}`;
  const read = (): T => {
    try {
      return JSON.parse(localStorage.getItem(key) ?? "null") ?? fallback;
    } catch {
      return fallback;
    }
  };
  const value = signal(read());
  addEventListener("storage", (event) => event.key === key && (value.value = read()));
  effect(() => {
    const text = JSON.stringify(value.value);
    try {
      localStorage.setItem(key, text);
    } catch {}
  });
  return value;
}

/** A value that each user of this browser has for themselves. */
function ofUser<T>(name: string, fallback: T) {
  const withoutLogin = stored(name, fallback);
  const byUser = stored<[string, T][]>(`${name}.users`, []);
  return {
    get value(): T {
      if (login.value.state !== "accepted") return fallback;
      if (!user.value) return withoutLogin.value;
      return byUser.value.find(([owner]) => owner === user.value)?.[1] ?? fallback;
    },
    set value(value: T) {
      if (login.value.state !== "accepted") return;
      if (!user.value) withoutLogin.value = value;
      else byUser.value = [...byUser.value.filter(([owner]) => owner !== user.value), [user.value, value]];
    },
    /** Whether any user with a login has such a value. */
    get hasUsers(): boolean {
      return byUser.value.length > 0;
    },
  };
}

export interface SavedQuery {
  name: string;
  text: string;
}

export interface Style {
  label: string;
  colour: string;
  /** A property; without one the likeliest is shown. */
  caption?: string;
  /** The property whose values give the colours of the nodes, in place of the label's colour. */
  colourBy?: string;
  /** The property whose numbers give the sizes of the nodes. */
  sizeBy?: string;
}

export const history = ofUser<string[]>("history", []);
export const saved = ofUser<SavedQuery[]>("queries", []);
/** The queries that releases up to 0.5 have saved for all users of this browser together. */
export const savedWithoutOwner = stored<SavedQuery[]>("saved", []);
export const styles = ofUser<Style[]>("styles", []);
/** The labels of each database, in the order in which this browser has met them. */
export const metLabels = ofUser<[database: string, labels: string[]][]>("labels.databases", []);
/** The sample graph was created from this browser, and its examples have not been hidden. */
export const wantsExamples = ofUser("examples", false);
export const theme = stored<"light" | "dark" | "system">("theme", "system");

const system = matchMedia("(prefers-color-scheme: dark)");
const isSystemDark = signal(system.matches);
system.addEventListener("change", () => (isSystemDark.value = system.matches));
export const isDark = computed(() => (theme.value === "system" ? isSystemDark.value : theme.value === "dark"));
effect(() => void (document.documentElement.style.colorScheme = isDark.value ? "dark" : "light"));

export function mayHoldCredential(text: string): boolean {
  return CREDENTIALS.some((pattern) => pattern.test(text));
}

export function remember(text: string) {
  if (text.length > KEPT_CHARACTERS || mayHoldCredential(text)) return;
  history.value = [text, ...history.value.filter((other) => other !== text)].slice(0, HISTORY_ENTRIES);
}
