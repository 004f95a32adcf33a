#!/usr/bin/env bash
# Runs the checks that need no running database. It never writes to the checkout. `check.sh PART` runs one part alone.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=needs.sh
source scripts/needs.sh

parts=(format scripts licences lints generated manual chart)

check_format() {
  cargo fmt --all --check
  scripts/console.sh check || [[ $? == 77 ]]
}

check_scripts() {
  local shell_scripts
  mapfile -t shell_scripts < <(git ls-files '*.sh' .ci/run)
  run_tool shellcheck 0.11 --severity=warning --external-sources --source-path=SCRIPTDIR "${shell_scripts[@]}"
  run_tool actionlint 1.7
  run_tool ruff 0.16 check --no-cache --select E9,F .
  # Add new Python programs to this list, but not their tests.
  run_tool mypy 1 --strict --cache-dir=/dev/null bench/workload scripts/book.py scripts/notices.py scripts/reference
  run_tool mypy 1 --strict --cache-dir=/dev/null --ignore-missing-imports bench/src/algorithms bench/src/applications node/tests/drivers/writers
  run_tool mypy 1 --strict --cache-dir=/dev/null --ignore-missing-imports --allow-untyped-decorators node/packages/python
  MYPYPATH=bench/src/workload run_tool mypy 1 --strict --cache-dir=/dev/null --ignore-missing-imports bench/src/analytics
  MYPYPATH=node/tests/oracle run_tool mypy 1 --strict --cache-dir=/dev/null --ignore-missing-imports --follow-imports=silent node/tests/oracle/names.py
  MYPYPATH=node/tests/histories run_tool mypy 1 --strict --cache-dir=/dev/null --ignore-missing-imports node/tests/endurance/endurance.py
}

# Advisories are not checked, because their database needs the internet.
check_licences() {
  run_tool cargo-deny 0.19 --locked check --hide-inclusion-graph licenses bans sources
}

check_lints() {
  cargo clippy-all -- -D warnings
}

check_generated() {
  scripts/generate.sh --check
}

check_manual() {
  scripts/docs.sh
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
