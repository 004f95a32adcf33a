#!/usr/bin/env bash
# Loads a large graph into a release build and deletes a tenth of it; fails where a count or a goal is missed. The figures are in
# target/soak/RESULTS.md. Arguments go to the generator, as those of bench.sh do.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/build-release.sh bin kotoba
# The generator sends little here, so a debug build will do.
exec cargo run --quiet --locked --bin kotoba-bench -- \
  --only bulk --rounds 1 --require-goals --results target/soak --plots target/soak "$@"
