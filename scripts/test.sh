#!/usr/bin/env bash
# Runs the tests of one command: `test.sh test`, `test.sh integration` or `test.sh e2e`. CONTRIBUTING.md describes them.
# `test.sh compile` only compiles all test programs. A run ends with the time of each phase and the list of skipped tests.
set -euo pipefail
cd "$(dirname "$0")/.."
[[ ${1:-} != test ]] || export KOTOBA_PROFILE=${KOTOBA_PROFILE:-quick}
# shellcheck source=profile.sh
source scripts/profile.sh
# shellcheck source=needs.sh
source scripts/needs.sh
# shellcheck source=phases.sh
source scripts/phases.sh
# shellcheck source=suites.sh
source scripts/suites.sh
trap report EXIT

# `make integration` runs the test programs whose name matches this pattern, and `make test` runs all others.
of_integration='^(operator/plugin|kind-test|bench|testing/[a-z]+):|^node:(cluster|process|released|simulation)$'
all_targets=(--lib --test '*' --bin kotoba-bench)

# The tests that use these programs report it if they are missing. An installation takes longer than a test may.
install_programs() {
  command -v tmux >/dev/null || install_packages tmux || true
  kind-test/cluster/build-tool.sh promtool >/dev/null || [[ $? == 77 ]]
}

case ${1:-} in
  test)
    phase compile compile_suites "${without_tools[@]}" --lib --test it
    phase tests run_suites --invert-match "$of_integration"
    ;;
  integration)
    phase install install_programs
    phase binary scripts/build.sh kotoba
    phase compile compile_suites "${all_targets[@]}"
    export KOTOBA_BINARY=$PWD/bin/kotoba
    # These clusters mostly wait.
    parallel_tests=3
    phase tests run_suites "$of_integration"
    # The tests of the console run one at a time and often wait, so the other two phases run beside them.
    phase console scripts/console.sh test &
    console=$!
    code=0
    phase examples in_profile test-all --quiet --doc || code=$?
    phase packages node/packages/tests/run.sh "$KOTOBA_BINARY" || code=$?
    wait "$console" && exit "$code"
    ;;
  e2e)
    phase binaries scripts/build.sh kotoba kotoba-operator kubectl-kotoba kind-test
    phase kubernetes bin/kind-test run --short
    ;;
  compile) phase compile compile_suites "${all_targets[@]}" ;;
  *) echo "usage: test.sh test|integration|e2e|compile" >&2 && exit 2 ;;
esac
