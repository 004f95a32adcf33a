#!/usr/bin/env bash
# Runs the checks, the tests of all crates, the console in a browser, and the end-to-end tests on a real Kubernetes. It installs
# what it needs, and ends with the time of each phase and the list of skipped tests.
#
# KOTOBA_KEEP=1 leaves the Kubernetes running. A Kubernetes from `make up` is used, and is left as it was.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=phases.sh
source scripts/phases.sh

# In CI the checkout is new each time, so the compiled libraries are kept in the cache. Nobody debugs there.
if [[ -n ${CI:-} && -z ${CARGO_TARGET_DIR:-} ]]; then
  export CARGO_TARGET_DIR=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/target CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=0
  uses_cache=1
fi
export KOTOBA_PROFILE=${KOTOBA_PROFILE:-quick}

# The next checkout has another path, so it could not use what was compiled of this one.
remove_own_crates() {
  cargo clean --quiet --workspace
  cargo clean --quiet --workspace --profile "$KOTOBA_PROFILE" --target "$(rustc -vV | sed -n 's/^host: //p')"
}
trap 'report; [[ -z ${uses_cache:-} ]] || remove_own_crates || true' EXIT

phase "format" scripts/check.sh format
phase "licences" scripts/check.sh licences

# One build alone leaves processors idle, so two run side by side. Tests start after both, because they depend on timeouts.
phase "binaries (parallel)" scripts/build-release.sh bin >"$records/binaries" 2>&1 &
binaries=$!
failed=0
phase "lints" scripts/check.sh lints && phase "compile" scripts/check.sh compile || failed=$?
wait "$binaries" || failed=$?
cat "$records/binaries"
[[ $failed == 0 ]] || exit "$failed"

phase "generated" scripts/check.sh generated
phase "tests" scripts/check.sh tests
phase "chart" scripts/check.sh chart
phase "console" scripts/console.sh test
phase "kubernetes" "${CARGO_TARGET_DIR:-target}/debug/kind-test" run --short
