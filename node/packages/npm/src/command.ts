#!/usr/bin/env node
// The command `kotoba` that the package installs. It runs the program, and passes signals on to it.

import { spawn } from "node:child_process";
import { constants } from "node:os";

import { program } from "./program";

const child = spawn(program(), process.argv.slice(2), { stdio: "inherit" });
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => child.kill(signal));
}
child.on("exit", (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : (code ?? 1)));
