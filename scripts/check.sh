#!/usr/bin/env bash
# The gate before a commit: format, lints, unit tests, generated files. It never writes to the checkout.
set -euo pipefail
cd "$(dirname "$0")/.."

step() { printf '\n== %s\n' "$*" >&2; }

log=$(mktemp)
trap 'rm -f "$log"' EXIT

# The test harness prints times only with an unstable option, which the variable unlocks for it and not for the compiler.
timed() {
  cargo --config "target.'cfg(unix)'.runner = ['env', 'RUSTC_BOOTSTRAP=1']" test --workspace --locked "$@" \
    -Z unstable-options --report-time | tee -a "$log"
}

step "format"
cargo fmt --all --check
step "lints"
cargo clippy --workspace --all-targets --locked -- -D warnings
step "tests"
timed --lib --bins --test it --
step "tests of whole clusters"
timed --test cluster --test process --test released -- --test-threads=2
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
