// node build.mjs FOLDER: writes the files that a member serves.

import { copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";

const folder = process.argv[2];
const { metafile } = await build({
  entryPoints: [
    { in: "src/main.tsx", out: "console" },
    { in: "src/console.css", out: "console" },
    { in: "src/graph/layout.ts", out: "layout" },
  ],
  outdir: folder,
  bundle: true,
  minify: true,
  lineLimit: 500,
  target: "es2022",
  legalComments: "none",
  banner: { js: "/* The licences of the libraries in here are in licences.txt. */" },
  // node_modules is a link into the cache, whose path must not matter.
  preserveSymlinks: true,
  metafile: true,
});
for (const name of ["index.html", "icon.svg"]) copyFileSync(`src/${name}`, `${folder}/${name}`);

const inputs = Object.keys(metafile.inputs);
const libraries = new Set(inputs.map((path) => path.match(/^.*node_modules\/(@[^/]+\/)?[^/]+/)?.[0]).filter(Boolean));
const notices = [...libraries].sort().map((path) => {
  const { name, version, license } = JSON.parse(readFileSync(`${path}/package.json`));
  if (!["MIT", "ISC", "BSD-3-Clause", "Apache-2.0"].includes(license)) throw new Error(`${name} is under ${license}`);
  const files = readdirSync(path).filter((file) => /^(licen[cs]e|notice)/i.test(file));
  const texts = files.sort().map((file) => readFileSync(`${path}/${file}`, "utf8"));
  return [`== ${name} ${version} (${license})`, ...texts].join("\n\n");
});
writeFileSync(`${folder}/licences.txt`, notices.join("\n\n"));
