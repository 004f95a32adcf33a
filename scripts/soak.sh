#!/usr/bin/env bash
# Runs the checks that are too long for CI. `soak.sh PART...` runs only those parts. CONTRIBUTING.md describes them.
set -euo pipefail
cd "$(dirname "$0")/.."

parts=(model simulation planted-faults faults fuzz conformance oracle migration programs histories regions large-moves large-transactions kubernetes oldest-kubernetes backups large-graph neighbours endurance)

soak_model() {
  model() {
    cargo run --quiet --locked --release --manifest-path node/transaction/model/Cargo.toml \
      --target-dir "${CARGO_TARGET_DIR:-target}" -- "$@"
  }
  model check lastopt
  model mutate
  model split
  model remote-cache
  model walk lastopt 10
}

soak_simulation() {
  scripts/sim.sh twenty_runs_repeat_exactly
  SEEDS=100 scripts/sim.sh writes_resume_soon
  SEEDS=1000 scripts/sim.sh new_seeds_pass
}

# This changes the checkout until it ends. The faults act only if a variable names them.
soak_planted-faults() {
  git apply node/tests/simulation/planted-faults.patch
  trap 'git apply --reverse node/tests/simulation/planted-faults.patch' EXIT
  scripts/sim.sh planted_faults_are_found
  # The simulation rarely lets an invalidation overtake an extract, so a test that holds the extract back must find this fault.
  local test=remote_cache::an_extract_that_arrives_after_its_invalidation_is_not_kept
  cargo test-all --test it "$test"
  if KOTOBA_PLANTED_FAULT=late-extract cargo test-all --test it "$test"; then
    echo "the fault late-extract was not found" >&2
    return 1
  fi
}

# These tests run with openraft's checks of its own state.
ignored_tests() {
  cargo test-all --config profile.dev.package.validit.debug-assertions=true --tests --no-fail-fast -- --ignored "$@"
}

soak_faults() {
  scripts/build-release.sh bin kotoba
  KOTOBA_BINARY=$PWD/bin/kotoba ignored_tests --test-threads=2 --skip conformance:: --skip cypher::oracle:: --skip real_neo4j --skip large_move:: \
    --skip scale_out:: --skip the_data_of_a_release_is_made --skip large_transactions_ --skip seeds::
}

soak_fuzz() {
  scripts/fuzz.sh 60
}

soak_conformance() {
  scripts/build-release.sh bin kotoba
  export KOTOBA_BINARY=$PWD/bin/kotoba
  # This test is timed, so no other runs beside it.
  ignored_tests --nocapture conformance::bombs
  ignored_tests --nocapture conformance:: --skip conformance::bombs
}

soak_oracle() {
  ignored_tests --nocapture cypher::oracle::
}

soak_migration() {
  ignored_tests --test-threads=1 real_neo4j
}

soak_programs() {
  scripts/build-release.sh bin kotoba
  node/tests/programs/run.sh bin/kotoba
  KOTOBA_NEO4J_VERSION=5.26.0 node/tests/programs/run.sh bin/kotoba
}

soak_histories() {
  scripts/build-release.sh bin kotoba
  node/tests/histories/run.sh bin/kotoba --folder target/soak
}

soak_regions() {
  scripts/build-release.sh bin kotoba
  node/tests/histories/run.sh bin/kotoba --folder target/soak --only regions --clusters 2 --transactions 10000 --clients 20
}

# These tests are timed, so they run one after the other.
soak_large-moves() {
  scripts/build-release.sh bin kotoba
  KOTOBA_BINARY=$PWD/bin/kotoba ignored_tests --nocapture --test-threads=1 large_move:: scale_out::
}

soak_large-transactions() {
  scripts/build-release.sh bin kotoba
  KOTOBA_BINARY=$PWD/bin/kotoba ignored_tests large_transactions_
}

kind_test() {
  scripts/build-release.sh bin kotoba
  KOTOBA_PROFILE=${KOTOBA_PROFILE:-quick} scripts/build-release.sh bin kind-test
  bin/kind-test run "$@"
}

soak_kubernetes() {
  kind_test
}

# This covers two extremes at once: the oldest supported Kubernetes, and a network without IPv4.
soak_oldest-kubernetes() {
  export KOTOBA_OLDEST=1 KOTOBA_IPV6=1
  kind_test --only install,helm-test,create,connect,refused,placed,dependency,uninstall
}

# The figures are written to target/soak/RESULTS.md.
measure() {
  scripts/build-release.sh bin kotoba
  cargo run --quiet --locked --profile "${KOTOBA_PROFILE:-release}" -p kotoba-bench -- \
    --rounds 1 --results target/soak --plots target/soak --only "$@"
}

soak_backups() {
  measure backups
}

soak_large-graph() {
  measure bulk --bulk-nodes 800000
}

soak_neighbours() {
  measure neighbours
}

soak_endurance() {
  scripts/build-release.sh bin kotoba
  node/tests/endurance/run.sh bin/kotoba
}

# Each part runs in a process of its own, because `set -e` has no effect in a function whose result is tested.
if [[ ${1:-} == --run ]]; then
  "soak_$2"
  exit
fi
chosen=("$@")
[[ $# -gt 0 ]] || chosen=("${parts[@]}")
for part in "${chosen[@]}"; do
  [[ " ${parts[*]} " == *" $part "* ]] || { echo "there is no part $part; the parts are: ${parts[*]}" >&2; exit 2; }
done
# shellcheck source=phases.sh
source scripts/phases.sh
trap report EXIT
failed=0
for part in "${chosen[@]}"; do
  phase "$part" scripts/soak.sh --run "$part" || failed=1
done
exit "$failed"
