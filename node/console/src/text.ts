// Stored text on the page and in statements: it must not reorder a line, hide in it, or end a name.

/** Control characters but tabs and line breaks; marks of direction; spaces without width. */
const CONTROLS = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;

/** Spells them out as JSON and Cypher do. */
export function printable(text: string): string {
  return text.replace(CONTROLS, (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

export function shortened(text: string, length: number): string {
  return printable(text.length > length ? `${text.slice(0, length - 1).replace(/[\ud800-\udbff]$/, "")}…` : text);
}

/**
 * A label, a type or a property as a statement names it.
 * Cypher replaces `\uXXXX` even between backticks, so backslashes are escaped in a name that could contain such an escape.
 */
export function quoted(name: string): string {
  if (/^[\p{L}_][\p{L}\d_]*$/u.test(name)) return name;
  const escaped = name.includes("\\u") ? name.replaceAll("\\", "\\u005C") : name;
  return `\`${escaped.replaceAll("`", "``")}\``;
}

export function grouped(count: number | bigint): string {
  return count.toLocaleString("en");
}

export function counted(count: number | bigint, one: string, many = `${one}s`): string {
  return `${grouped(count)} ${count == 1 ? one : many}`;
}

export function messageOf(error: unknown): string {
  if (error instanceof DOMException && error.name === "TimeoutError") return "The member has not answered in time.";
  return printable(error instanceof Error ? error.message : String(error));
}
