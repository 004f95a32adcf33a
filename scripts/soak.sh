#!/usr/bin/env bash
# What is too long for `make test`: the tests that are marked so; and on a release build the openCypher TCK over Bolt; all steps on
# Kubernetes, and some on its oldest version with IPv6 alone; a backup and its restore; a large graph that is loaded, and a tenth
# of it deleted; greedy clients.
# Fails where a count is wrong, a request fails, a leader changes, a member exceeds its memory or the space does not come back.
# The figures are in target/soak/RESULTS.md. Arguments go to the generator.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/build-release.sh bin
conformance() { KOTOBA_BINARY=$PWD/bin/kotoba cargo test --workspace --locked --tests -- --ignored --nocapture "$@"; }
# This one is timed, so no other runs beside it.
conformance conformance::bombs
conformance conformance:: --skip conformance::bombs
cargo test --workspace --locked --tests -- --ignored --test-threads=2 --skip conformance:: --skip the_data_of_a_release_is_made
# 77: this machine can have no Kubernetes, and the run has said so.
cargo run --quiet --locked --bin kind-test -- run || [[ $? == 77 ]]
# Both ends at once: the oldest Kubernetes that is supported, without IPv4.
KOTOBA_OLDEST=1 KOTOBA_IPV6=1 cargo run --quiet --locked --bin kind-test -- run \
  --only install,helm-test,create,connect,refused,placed,dependency,uninstall || [[ $? == 77 ]]
exec cargo run --quiet --locked --release -p kotoba-bench -- \
  --only backups,bulk,neighbours --rounds 1 --results target/soak --plots target/soak "$@"
