#!/usr/bin/env bash
# build.sh PROGRAM...: builds programs in the build that the tests share, and copies them to bin/.
# The programs are kotoba, kotoba-operator, kubectl-kotoba, kind-test and kotoba-bench. KOTOBA_PROFILE selects the profile.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=profile.sh
source scripts/profile.sh

copy_to_bin() {
  local program
  mkdir -p bin
  for program in "$@"; do
    cmp -s "$built/$program" "bin/$program" && continue
    # The rename lets the previous program continue if it is running.
    cp "$built/$program" "bin/$program.$$"
    mv "bin/$program.$$" "bin/$program"
    rm -f "bin/$program.debug"
  done
}

[[ $# -gt 0 ]] || { echo "usage: build.sh PROGRAM..." >&2 && exit 2; }
together=()
for program in "$@"; do
  case $program,${KOTOBA_PROFILE:-} in
    kotoba,release) scripts/build-release.sh bin kotoba ;;
    kotoba,quick)
      in_profile build-all --timings "${without_tools[@]}" --bin kotoba
      copy_to_bin kotoba
      ;;
    *) together+=("$program") ;;
  esac
done
if [[ ${#together[@]} -gt 0 ]]; then
  in_profile build-all --timings "${together[@]/#/--bin=}"
  copy_to_bin "${together[@]}"
fi
