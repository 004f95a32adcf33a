# shellcheck shell=bash disable=SC2154
# The parts of the soak. Each function `part_NAME` is one part, and CONTRIBUTING.md describes them. scripts/soak.sh sources
# this file, builds bin/kotoba, and sets `folder` to the place for a part's files.

ignored_tests() {
  in_profile test-all --test '*' --no-fail-fast -- --ignored "$@"
}

part_model() {
  model() {
    cargo run --quiet --locked --release --manifest-path node/transaction/model/Cargo.toml \
      --target-dir "${CARGO_TARGET_DIR:-target}" -- "$@"
  }
  model check lastopt
  model mutate
  model split
  model merge
  model remote-cache
  model walk lastopt 10
}

part_simulation() {
  scripts/sim.sh twenty_runs_repeat_exactly
  SEEDS=100 scripts/sim.sh writes_resume_soon
  MINUTES=15 scripts/sim.sh new_seeds_pass
}

# openraft checks its own state only if the library validit has debug assertions.
part_raft() {
  local command=(cargo test --locked --profile "$profile" --config "profile.$profile.package.validit.debug-assertions=true")
  nice -n 19 "${command[@]}" -p kotoba-raft --tests --no-run
  "${command[@]}" -p kotoba-raft --tests
}

part_fuzz() {
  scripts/fuzz.sh 60
}

part_kubernetes() {
  bin/kind-test run
}

part_histories() {
  node/tests/histories/run.sh bin/kotoba --folder "$folder"
}

part_regions() {
  node/tests/histories/run.sh bin/kotoba --folder "$folder" --only regions --clusters 2 --clients 20
}

part_image() {
  node/packages/tests/image.sh bin/kotoba
}

part_programs() {
  node/tests/programs/run.sh bin/kotoba
}

# Verifying the recorded answers tests Neo4j, so it is repeated only if the cases or the versions of Neo4j have changed.
part_oracle() {
  local verified=node/tests/oracle/verified.txt digest
  digest=$(git ls-files -z node/tests/oracle/{cases,cases-2026,import,neo4j.sh} node/cypher/src/builtin/neo4j.tsv bench/peers/neo4j.sh |
    xargs -0 cat | git hash-object --stdin)
  if [[ $digest != "$(<"$verified")" ]]; then
    ignored_tests --nocapture cypher::oracle::a_running_neo4j_gives
    if [[ ! -s $KOTOBA_SKIPS ]]; then
      echo "$digest" >"$verified"
      echo "The recorded answers are verified. Commit $verified."
    fi
  fi
  ignored_tests --nocapture --test-threads=1 cypher::oracle::random_statements
}

part_migration() {
  ignored_tests --test-threads=1 real_neo4j
  node/packages/tests/run.sh bin/kotoba real_neo4j.py
}

part_conformance() {
  ignored_tests --nocapture --test-threads=2 conformance:: --skip conformance::bombs
}

# These are the ignored tests that no other part runs.
part_faults() {
  ignored_tests --test-threads=2 --skip conformance:: --skip cypher::oracle:: --skip real_neo4j --skip large_move:: \
    --skip scale_out:: --skip the_data_of_a_release_is_made --skip large_transactions_ --skip seeds:: --skip outages::
}

# These tests are timed, but spend most of their time waiting.
part_outages() {
  ignored_tests --show-output --test-threads=3 outages::
}

part_bombs() {
  ignored_tests --nocapture conformance::bombs
}

part_large-transactions() {
  ignored_tests large_transactions_
}

part_growth() {
  ignored_tests --nocapture scale_out::three_members_with_a_gib
}

measure() {
  bin/kotoba-bench --profile "${KOTOBA_PROFILE:-tuning}" --rounds 1 --results "$folder" --plots "$folder" --only "$@"
}

part_backups() {
  measure backups
}

part_neighbours() {
  measure neighbours
}

part_readme() {
  scripts/first-commands.sh
}

part_static-packages() {
  node/packages/tests/run.sh bin/kotoba test_static_program.py real_neo4j.py
}

part_endurance() {
  node/tests/endurance/run.sh bin/kotoba
}

# This changes the checkout until it ends. The faults act only if a variable names them.
part_planted-faults() {
  git apply node/tests/simulation/planted-faults.patch
  trap 'git apply --reverse node/tests/simulation/planted-faults.patch' EXIT
  scripts/sim.sh planted_faults_are_found
  # The simulation rarely lets an invalidation overtake an extract, so a test that holds the extract back must find this fault.
  local test=remote_cache::an_extract_that_arrives_after_its_invalidation_is_not_kept
  in_profile test-all --test it "$test"
  if KOTOBA_PLANTED_FAULT=late-extract in_profile test-all --test it "$test"; then
    echo "the fault late-extract was not found" >&2
    return 1
  fi
}

# This covers two extremes at once: the oldest supported Kubernetes, and a network without IPv4.
part_oldest-kubernetes() {
  KOTOBA_OLDEST=1 KOTOBA_IPV6=1 bin/kind-test run --only install,helm-test,create,connect,refused,placed,dependency,uninstall
}

part_oldest-upgrades() {
  bin/kind-test run --oldest-upgrades
}

# These tests are timed, so they run one after the other.
part_large-moves() {
  ignored_tests --nocapture --test-threads=1 large_move:: scale_out:: --skip scale_out::three_members_with_a_gib
}

part_large-graph() {
  measure bulk --bulk-nodes 800000
}

part_programs-neo4j-5() {
  KOTOBA_NEO4J_VERSION=5.26.0 node/tests/programs/run.sh bin/kotoba
}
