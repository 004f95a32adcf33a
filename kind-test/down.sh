#!/usr/bin/env bash
# Removes the Kubernetes that up.sh left, with all that is in it. What was built stays in the cache.
set -euo pipefail
cd "$(dirname "$0")/.."
[[ -x bin/kind-test ]] || KOTOBA_PROFILE=quick scripts/build.sh kind-test
exec bin/kind-test down
