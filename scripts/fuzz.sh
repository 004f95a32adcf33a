#!/usr/bin/env bash
# Fuzzes the parsers with libFuzzer: `fuzz.sh SECONDS [TARGET...]` runs each target for that long. It needs a C++ compiler.
# An input that fails is left in target/fuzz. Add it to node/tests/fuzz/inputs/TARGET, where `make integration` runs it.
set -euo pipefail

# Cargo calls this script as the compiler of our own crates, so the libraries of the shared build are not compiled again.
# Only the crates with parsers are instrumented. No crate is optimised, which would take longer than the fuzzing.
if [[ -n ${RUSTC_WORKSPACE_WRAPPER:-} ]]; then
  options=(-C opt-level=0 -C debug-assertions=off -C overflow-checks=on)
  case ${CARGO_CRATE_NAME:-} in
    kotoba_cypher | kotoba_bolt | kotoba_graph | kotoba_temporal | kotoba_proto | kotoba_backup | kotoba_import | \
      kotoba_search | kotoba_transfer | kotoba_server | fuzz)
      options+=(-Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-{level=3,inline-8bit-counters,pc-table,trace-compares})
      ;;
  esac
  exec "$@" "${options[@]}"
fi

cd "$(dirname "$0")/.."
# shellcheck source=profile.sh
source scripts/profile.sh
seconds=${1:?usage: fuzz.sh SECONDS [TARGET...]}
shift
inputs=node/tests/fuzz/inputs
[[ $# -gt 0 ]] || set -- "$inputs"/*
RUSTC_WORKSPACE_WRAPPER=$PWD/scripts/fuzz.sh in_profile build-all --example fuzz --features kotoba-node/fuzz

failed=0
for target in "${@##*/}"; do
  corpus=${CARGO_TARGET_DIR:-target}/fuzz/$target
  mkdir -p "$corpus"
  # The statements that are compared with Neo4j use the whole language.
  [[ $target != cypher ]] || grep -h '^[A-Z]' node/tests/oracle/cases*/* | split -l 1 -a 4 - "$corpus/oracle-"
  echo "fuzzing $target for $seconds s; the log is $corpus.log"
  if KOTOBA_FUZZ_TARGET=$target "$built/examples/fuzz" -max_total_time="$seconds" -max_len=2048 -timeout=20 \
    -rss_limit_mb=1024 -artifact_prefix="$corpus-" "$corpus" "$inputs/$target" >"$corpus.log" 2>&1; then
    grep -a DONE "$corpus.log"
  else
    tail -n 25 "$corpus.log"
    failed=1
  fi
done
exit "$failed"
