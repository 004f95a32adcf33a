#!/usr/bin/env bash
# The gate before a commit: format, lints, unit tests, generated files. It never writes to the checkout.
set -euo pipefail
cd "$(dirname "$0")/.."

step() { printf '\n== %s\n' "$*" >&2; }

log=$(mktemp)
trap 'rm -f "$log"' EXIT

step "format"
cargo fmt --all --check
step "console"
# 77: there is no Node.js, and the script has said so.
scripts/console.sh check || [[ $? == 77 ]]
step "lints"
cargo clippy --workspace --all-targets --locked -- -D warnings
step "tests"
# Two at a time, as many start whole clusters. The harness prints times only with an unstable option, which the runner's
# variable unlocks for it and not for the compiler.
cargo --config "target.'cfg(unix)'.runner = ['env', 'RUSTC_BOOTSTRAP=1']" test --workspace --locked --tests -- \
  --test-threads=2 -Z unstable-options --report-time | tee "$log"
step "the slowest twenty, in seconds"
sed -n 's/^test \([^ ]*\) .* <\([0-9]*\)\.[0-9]*s>$/\2\t\1/p' "$log" | sort -rn | sed -n 1,20p
step "generated files"
# By the programs that the tests have just run.
KOTOBA_BUILT=${CARGO_TARGET_DIR:-target}/debug scripts/generate.sh --check
if cargo deny --version >/dev/null 2>&1; then
  step "licences and advisories"
  cargo deny check licenses bans sources
else
  echo "cargo-deny is not installed: licences are not checked here" >&2
fi
step "chart"
scripts/check-chart.sh
