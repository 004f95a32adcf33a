#!/usr/bin/env bash
# Cargo calls this script as the compiler of our own crates; .cargo/config.toml names it.
# It leaves test programs unoptimised, because they are large and spend their time in the libraries that they call.
# There are two exceptions. The clients and checks of the suite `simulation` do much of its work, and the property tests
# of `kotoba-state` are compiled together with the code that they test.
# This must be bash, because dash drops variables such as CARGO_BIN_EXE_kotoba-operator.
if [[ ${CARGO_CRATE_NAME:-} != simulation && ${CARGO_CRATE_NAME:-} != kotoba_state ]]; then
  for argument in "$@"; do
    if [[ $argument == --test ]]; then
      exec "$@" -C opt-level=0 -C debug-assertions=off -C overflow-checks=on
    fi
  done
fi
exec "$@"
