#!/usr/bin/env bash
# Cargo calls this script as the compiler of our own crates; .cargo/config.toml names it.
# It leaves test programs unoptimised, because they are large and spend their time in the libraries that they call.
# The suite `simulation` is the exception: its own clients and checks do much of its work.
# This must be bash, because dash drops variables such as CARGO_BIN_EXE_kotoba-operator.
if [[ ${CARGO_CRATE_NAME:-} != simulation ]]; then
  for argument in "$@"; do
    if [[ $argument == --test ]]; then
      exec "$@" -C opt-level=0 -C debug-assertions=off -C overflow-checks=on
    fi
  done
fi
exec "$@"
