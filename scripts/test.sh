#!/usr/bin/env bash
# Runs the tests of one command: `test.sh test`, `test.sh integration` or `test.sh e2e`. CONTRIBUTING.md describes them.
# The run ends with the time of each phase and the list of skipped tests.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=needs.sh
source scripts/needs.sh
# shellcheck source=phases.sh
source scripts/phases.sh
trap report EXIT
export KOTOBA_PROFILE=${KOTOBA_PROFILE:-quick}

# run_tests TARGET...: runs only two tests at a time, because many of them start whole clusters.
# The harness prints times only with an unstable option. The runner's variable unlocks it for the harness, not for the compiler.
run_tests() {
  local code=0
  cargo test-all --config "target.'cfg(unix)'.runner = ['env', 'RUSTC_BOOTSTRAP=1']" --no-fail-fast "$@" -- \
    --test-threads=2 -Z unstable-options --report-time | tee "$records/log" || code=$?
  printf '\nThe ten slowest tests, in seconds:\n'
  sed -n 's/^test \([^ ]*\) .* <\([0-9]*\)\.[0-9]*s>$/\2\t\1/p' "$records/log" | sort -rn | sed -n 1,10p
  # The output of a failed test is repeated here, because later suites push it out of the end of a CI log.
  if [[ $code != 0 ]]; then
    printf '\nThe failures:\n'
    grep -A 4 "^thread '.*panicked at" "$records/log" | cut -c 1-500 | sed -n 1,40p || true
  fi
  return "$code"
}

# The tests that use these programs report it if they are missing. An installation takes longer than a test may.
install_programs() {
  command -v tmux >/dev/null || install_packages tmux || true
  kind-test/cluster/build-tool.sh promtool >/dev/null || [[ $? == 77 ]]
}

case ${1:-} in
  test)
    targets=(--lib --test it --test simulation)
    phase compile cargo test-all --no-run "${targets[@]}"
    phase tests run_tests "${targets[@]}"
    ;;
  integration)
    targets=(--test cluster --test process --test released --bin kotoba-bench)
    phase install install_programs
    phase binary scripts/build-release.sh bin kotoba
    phase compile cargo test-all --no-run "${targets[@]}"
    export KOTOBA_BINARY=$PWD/bin/kotoba
    phase tests run_tests "${targets[@]}"
    phase console scripts/console.sh test
    ;;
  e2e)
    phase binaries scripts/build-release.sh bin kotoba kind-test
    phase kubernetes bin/kind-test run --short
    ;;
  *) echo "usage: test.sh test|integration|e2e" >&2 && exit 2 ;;
esac
