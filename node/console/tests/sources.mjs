// Imports modules of the console into Node.js, so that their rules can be tested without a browser.

import { createRequire } from "node:module";
import { buildSync } from "esbuild";

/** Returns the exports of some modules below `src`. They share their libraries with the test. */
export function importSource(...paths) {
  const contents = paths.map((path) => `export * from "./${path}";`).join("\n");
  const options = { bundle: true, format: "cjs", packages: "external", write: false };
  const { outputFiles } = buildSync({ stdin: { contents, resolveDir: "src" }, ...options });
  const module = {};
  new Function("module", "require", outputFiles[0].text)(module, createRequire(import.meta.url));
  return module.exports;
}
