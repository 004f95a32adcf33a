#!/usr/bin/env bash
# sim.sh NAME: runs tests of the suite `simulation`. docs/design/simulation.md describes SEED, SEEDS and MINUTES.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=profile.sh
source scripts/profile.sh

in_profile test-all --test simulation -- --include-ignored --nocapture "$@"
