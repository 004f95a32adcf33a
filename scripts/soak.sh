#!/usr/bin/env bash
# Loads a large graph into a release build and deletes a tenth of it; fails where a count is wrong, a request fails, a leader
# changes or the space does not come back. The figures are in target/soak/RESULTS.md. Arguments go to the generator.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/build-release.sh bin kotoba
# The generator sends little here, so a debug build will do.
exec cargo run --quiet --locked --bin kotoba-bench -- \
  --only bulk --rounds 1 --results target/soak --plots target/soak "$@"
