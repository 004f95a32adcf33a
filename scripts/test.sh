#!/usr/bin/env bash
# Everything, on a fresh machine too: the checks, the static binaries, the console in a browser, and the end-to-end tests on a real Kubernetes.
#
# Where a Kubernetes can be had neither by Docker and kind nor by root, that part alone is skipped, and said so at the end.
# KOTOBA_KEEP=1 leaves the Kubernetes running. What `make up` has left is used, and left as it was.
# Where CI is set the checkout is a new one each time: what was compiled of others' crates is kept beside those programs.
set -euo pipefail
cd "$(dirname "$0")/.."
if [[ -n ${CI:-} && -z ${CARGO_TARGET_DIR:-} ]]; then
  export CARGO_TARGET_DIR=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/target CARGO_INCREMENTAL=0
  forgets=1
fi
export KOTOBA_PROFILE=${KOTOBA_PROFILE:-quick}

skip_code=77
phases=()

# phase NAME COMMAND... : runs it, notes how long it took; its exit code is the phase's.
phase() {
  local name=$1 began=$SECONDS code=0
  shift
  printf '\n==== %s\n' "$name"
  "$@" || code=$?
  phases+=("$(printf '%-12s %4d s  %s' "$name" $((SECONDS - began)) "$(result "$code")")")
  return "$code"
}

result() {
  case $1 in
    0) echo ok ;;
    "$skip_code") echo "SKIPPED: this machine cannot have what it needs" ;;
    *) echo "FAILED ($1)" ;;
  esac
}

report() {
  printf '\n==== time\n'
  printf '  %s\n' "${phases[@]}"
  printf '  %-12s %4d s\n' "all together" "$SECONDS"
}

# Of this checkout nothing is kept: the next one has another path, and would be compiled beside it.
forget() {
  cargo clean --quiet --workspace
  cargo clean --quiet --workspace --profile "$KOTOBA_PROFILE" --target "$(rustc -vV | sed -n 's/^host: //p')"
}
trap 'report; [[ -z ${forgets:-} ]] || forget || true' EXIT

phase "checks" scripts/check.sh
phase "build" scripts/build-release.sh bin
phase "console" scripts/console.sh test || [[ $? == "$skip_code" ]]
kubernetes=0
phase "kubernetes" cargo run --quiet --locked --bin kind-test -- run --short || kubernetes=$?
if [[ $kubernetes == "$skip_code" ]]; then
  printf '\n!!!! The end-to-end tests on Kubernetes were SKIPPED on this machine; everything else passed.\n'
  exit 0
fi
exit "$kubernetes"
