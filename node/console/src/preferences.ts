// What stays in this browser: theme, history, saved queries, colours and captions.

import { computed, effect, signal } from "@preact/signals";

const HISTORY_ENTRIES = 200;
/** A longer statement has its data inside, and would fill the browser's storage. */
const KEPT_CHARACTERS = 10_000;
/** As in `CREATE USER`, `ALTER CURRENT USER` and `:param`. It must not reach the disk. */
const PASSWORD = /\bpassword\s*(from\s*|=>\s*)?['"]/i;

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

export const history = stored<string[]>("history", []);
export const saved = stored<{ name: string; text: string }[]>("saved", []);
export const styles = stored<Style[]>("styles", []);
export const metLabels = stored<string[]>("labels", []);
/** The sample graph was created from this browser, and its examples have not been hidden. */
export const wantsExamples = stored("examples", false);
export const theme = stored<"light" | "dark" | "system">("theme", "system");

const system = matchMedia("(prefers-color-scheme: dark)");
const isSystemDark = signal(system.matches);
system.addEventListener("change", () => (isSystemDark.value = system.matches));
export const isDark = computed(() => (theme.value === "system" ? isSystemDark.value : theme.value === "dark"));
effect(() => void (document.documentElement.style.colorScheme = isDark.value ? "dark" : "light"));

export function remember(text: string) {
  if (text.length > KEPT_CHARACTERS || PASSWORD.test(text)) return;
  history.value = [text, ...history.value.filter((other) => other !== text)].slice(0, HISTORY_ENTRIES);
}
