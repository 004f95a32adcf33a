// Hands a file to the browser.

const KEPT_MS = 60_000;

export function download(name: string, content: Blob) {
  const link = Object.assign(document.createElement("a"), { download: name, href: URL.createObjectURL(content) });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), KEPT_MS);
}
