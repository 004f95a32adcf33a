#!/usr/bin/env bash
# The gate before a commit. It never writes to the checkout. `check.sh PART` runs one part alone.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=needs.sh
source scripts/needs.sh

parts=(format licences compile lints tests generated chart)

check_format() {
  cargo fmt --all --check
  scripts/console.sh check || [[ $? == 77 ]]
}

# Advisories are not checked, because their database needs the internet.
check_licences() {
  local deny
  deny=$(conda_program cargo-deny cargo-deny-0.19 'cargo-deny=0.19') || {
    missing "cargo-deny could not be installed; put it or micromamba on the PATH"
    exit 77
  }
  "$deny" --locked check --hide-inclusion-graph licenses bans sources
}

# The harness prints times only with an unstable option. The runner's variable unlocks it for the harness, not for the compiler.
cargo_test() {
  cargo --config "target.'cfg(unix)'.runner = ['env', 'RUSTC_BOOTSTRAP=1']" test --workspace --locked --tests "$@"
}

# With --bins, every program is built too, so that later phases need no further build.
check_compile() {
  cargo build --workspace --locked --bins --tests
}

check_lints() {
  cargo clippy --workspace --all-targets --locked -- -D warnings
}

# Only two tests run at a time, because many of them start whole clusters.
check_tests() {
  command -v tmux >/dev/null || install_packages tmux || true
  # A test uses promtool. Its first build takes longer than a test may.
  kind-test/cluster/build-tool.sh promtool >/dev/null || [[ $? == 77 ]]
  log=$(mktemp)
  trap 'rm -f "$log"' EXIT
  cargo_test --no-fail-fast -- --test-threads=2 -Z unstable-options --report-time | tee "$log"
  printf '\nThe twenty slowest tests, in seconds:\n'
  sed -n 's/^test \([^ ]*\) .* <\([0-9]*\)\.[0-9]*s>$/\2\t\1/p' "$log" | sort -rn | sed -n 1,20p
}

check_generated() {
  KOTOBA_BUILT=${CARGO_TARGET_DIR:-target}/debug scripts/generate.sh --check
}

check_chart() {
  scripts/check-chart.sh
}

if [[ $# -gt 0 ]]; then
  [[ " ${parts[*]} " == *" $1 "* ]] || { echo "there is no part $1; the parts are: ${parts[*]}" >&2; exit 2; }
  "check_$1"
  exit
fi
# shellcheck source=phases.sh
source scripts/phases.sh
trap report EXIT
for part in "${parts[@]}"; do
  phase "$part" scripts/check.sh "$part"
done
