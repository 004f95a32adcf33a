#!/usr/bin/env bash
# Measures KotobaDB and other databases on this machine, and writes bench/RESULTS.md and the plots in docs/figures.
# Arguments go to the generator, and `scripts/bench.sh --help` lists them. bench/README.md explains the method.
#
# etcd is built from its Go module if it is missing; without Go it is left out. PostgreSQL is measured if it is
# installed (on Debian, the package postgresql).
set -euo pipefail
cd "$(dirname "$0")/.."

# Writing the page from the stored results needs no release build and no database.
for argument in "$@"; do
  if [[ $argument == --page-only ]]; then
    exec cargo run --quiet --locked -p kotoba-bench -- "$@"
  fi
done

scripts/build-release.sh bin kotoba
profile=${KOTOBA_PROFILE:-release}
cargo build --profile "$profile" --locked -p kotoba-bench
code=0
etcd=$(kind-test/cluster/build-tool.sh etcd) || code=$?
[[ $code == 0 || $code == 77 ]]
postgres=$(command -v postgres || find /usr/lib/postgresql -name postgres -path '*/bin/*' 2>/dev/null | sort -V | tail -n 1 || true)
neo4j=
if [[ $* != *--neo4j* ]] && command -v java >/dev/null && command -v mvn >/dev/null; then
  neo4j=bench/peers/neo4j.sh
fi
# The results name the last commit that changed the database, so that all sections of one build show the same one.
sources=(node proto Cargo.toml Cargo.lock ':!*/tests/*')
commit=
if [[ $* != *--kotoba* && $* != *--commit* ]] && git diff --quiet HEAD -- "${sources[@]}" 2>/dev/null; then
  commit=$(git log -1 --format=%h -- "${sources[@]}")
fi
exec "${CARGO_TARGET_DIR:-target}/$profile/kotoba-bench" ${commit:+--commit "$commit"} ${etcd:+--etcd "$etcd"} ${neo4j:+--neo4j "$neo4j"} \
  ${postgres:+--postgres "$(dirname "$(readlink -f "$postgres")")"} "$@"
