#!/usr/bin/env bash
# build.sh PROGRAM...: builds programs in the build that the tests share, and copies them to bin/.
# The programs are kotoba, kotoba-operator, kubectl-kotoba, kind-test and kotoba-bench. KOTOBA_PROFILE selects the profile.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=profile.sh
source scripts/profile.sh

[[ $# -gt 0 ]] || { echo "usage: build.sh PROGRAM..." >&2 && exit 2; }
programs=()
for program in "$@"; do
  if [[ $program == kotoba && ${KOTOBA_PROFILE:-} == release ]]; then
    scripts/build-release.sh bin kotoba
  else
    programs+=("$program")
  fi
done
[[ ${#programs[@]} -gt 0 ]] || exit 0

in_profile build-all --timings "${programs[@]/#/--bin=}"
mkdir -p bin
for program in "${programs[@]}"; do
  cmp -s "$built/$program" "bin/$program" && continue
  # The rename lets the previous program continue if it is running.
  cp "$built/$program" "bin/$program.$$"
  mv "bin/$program.$$" "bin/$program"
  rm -f "bin/$program.debug"
done
