#!/usr/bin/env bash
# sim.sh NAME: runs tests of the suite `simulation` in an optimised build. docs/design/simulation.md describes SEED and SEEDS.
# KOTOBA_PROFILE=dev reuses the build of `make test`, whose runs take about ten times as long.
set -euo pipefail
cd "$(dirname "$0")/.."

cargo test-all --profile "${KOTOBA_PROFILE:-tuning}" --test simulation -- --include-ignored --nocapture "$@"
