#!/usr/bin/env bash
# Measures KotobaDB and other databases on this machine, and writes bench/RESULTS.md and the plots in docs/figures.
# Arguments go to kotoba-bench, and `scripts/bench.sh --help` lists them. bench/README.md explains the method.
#
# The database has the profile `tuning` by default. With KOTOBA_PROFILE=release, it is the static release build.
# etcd is built from its Go module if it is missing; without Go it is left out.
set -euo pipefail
cd "$(dirname "$0")/.."

arguments=("$@")
is_given() {
  local argument
  for argument in "${arguments[@]}"; do
    [[ ${argument%%=*} != "$1" ]] || return 0
  done
  return 1
}

# These options measure nothing, so they need no database.
if is_given --page-only || is_given --help || is_given -h; then
  scripts/build.sh kotoba-bench
  exec bin/kotoba-bench "$@"
fi

options=()
if is_given --kotoba; then
  # Only the caller knows the profile and the commit of another binary.
  scripts/build.sh kotoba-bench
else
  scripts/build.sh kotoba kotoba-bench
  is_given --profile || options+=(--profile "${KOTOBA_PROFILE:-tuning}")
  # The results name the last commit that changed the database, so that all sections of one build show the same one.
  sources=(node proto Cargo.toml Cargo.lock ':!*/tests/*')
  if ! is_given --commit && git diff --quiet HEAD -- "${sources[@]}" 2>/dev/null; then
    options+=(--commit "$(git log -1 --format=%h -- "${sources[@]}")")
  fi
fi

if ! is_given --etcd; then
  code=0
  etcd=$(kind-test/cluster/build-tool.sh etcd) || code=$?
  # The code 77 says that Go is not installed.
  [[ $code == 0 || $code == 77 ]] || exit "$code"
  [[ ! $etcd ]] || options+=(--etcd "$etcd")
fi
if ! is_given --neo4j && command -v java >/dev/null && command -v mvn >/dev/null; then
  options+=(--neo4j bench/peers/neo4j.sh)
fi
exec bin/kotoba-bench "${options[@]}" "$@"
