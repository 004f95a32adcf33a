#!/usr/bin/env bash
# Runs the checks that are too long for CI, and records the result of each part. CONTRIBUTING.md describes them.
#
#   soak.sh [PART...]             runs the named parts, or else the ordinary parts that do not hold for HEAD yet
#   soak.sh --release [PART...]   does the same with a release build, and with the parts that are reserved for a release
#   soak.sh --status              only prints which parts hold for HEAD
set -euo pipefail
cd "$(dirname "$0")/.."

# The stages run one after the other. A stage has one or two lanes, which `|` separates and which run at the same time.
# The parts of a lane run in order.
ordinary_stages=(
  "kubernetes | simulation model raft fuzz"
  "histories regions"
  "programs migration image | oracle conformance faults"
  "outages bombs large-transactions growth backups neighbours"
)
release_stages=(
  "readme static-packages oldest-kubernetes oldest-upgrades programs-neo4j-5 large-moves large-graph endurance planted-faults"
)
# These parts depend on no real clock, so they run at the lowest priority.
background_parts=(simulation model fuzz)

mode=ordinary
if [[ ${1:-} == --release || ${1:-} == --status || ${1:-} == --run ]]; then
  mode=${1#--}
  shift
fi
[[ $mode != release ]] || export KOTOBA_PROFILE=release
# shellcheck source=profile.sh
source scripts/profile.sh
# shellcheck source=soak-parts.sh
source scripts/soak-parts.sh
# shellcheck source=soak-results.sh
source scripts/soak-results.sh

# Each part runs in a process of its own, because `set -e` has no effect in a function whose result is tested.
if [[ $mode == run ]]; then
  folder=$soak_folder/$1
  mkdir -p "$folder"
  export KOTOBA_BINARY=$PWD/bin/kotoba
  "part_$1"
  exit
fi

read -ra ordinary_parts <<<"${ordinary_stages[*]//|/}"
read -ra release_parts <<<"${release_stages[*]//|/}"

# contains WORD WORD...: returns whether the first word is among the others.
contains() { [[ " ${*:2} " == *" $1 "* ]]; }

# show_output PART LOG: copies the input to the log and to the terminal. It outlives Ctrl-C, because a part still prints
# while it cleans up.
show_output() {
  trap '' INT
  tee "$2" | sed -u "s/^/$1: /"
}

run_part() {
  local part=$1 began=$SECONDS log=$soak_folder/$1.log skips=$soak_folder/$1.skips priority=0 code=0 result=passed
  contains "$part" "${background_parts[@]}" && priority=19
  # Without this trap, bash would go on to the next part after a program that handles Ctrl-C.
  trap 'exit 130' INT
  echo "==== $part has begun; its log is $log"
  record "$part" "$tested" unfinished 0
  : >"$skips"
  KOTOBA_SKIPS=$skips nice -n "$priority" scripts/soak.sh --run "$part" </dev/null 2>&1 8>&- | show_output "$part" "$log" || code=$?
  if [[ $code != 0 && $code != 77 ]]; then
    result=failed
  elif [[ $code == 77 || -s $skips ]]; then
    result=skipped
  fi
  # The result belongs to no commit if the checkout has changed, or if another command has replaced the database's binary.
  local commit=$tested
  if ! is_checkout_of "$tested" || [[ $(cksum <bin/kotoba) != "$binary_checksum" ]]; then
    commit=${tested%+changes}+changes
  fi
  record "$part" "$commit" "$result" $((SECONDS - began))
  echo "==== $part has $result after $((SECONDS - began)) s"
}

run_lane() {
  local part
  for part in "$@"; do
    if contains "$part" "${chosen[@]}"; then run_part "$part"; fi
  done
}

# The lanes form a pipeline that carries no data. Unlike background jobs, the commands of a pipeline end at Ctrl-C.
run_stage() {
  local first second
  trap 'exit 130' INT
  read -ra first <<<"${1%|*}"
  read -ra second <<<"$(cut -s -d '|' -f 2 <<<"$1")"
  { run_lane "${first[@]}" >&3 | run_lane "${second[@]}"; } 3>&1
}

build() {
  local programs=(kotoba)
  [[ ! " ${chosen[*]} " =~ kubernetes|oldest-upgrades ]] || programs+=(kotoba-operator kubectl-kotoba kind-test)
  [[ ! " ${chosen[*]} " =~ backups|neighbours|large-graph ]] || programs+=(kotoba-bench)
  scripts/build.sh "${programs[@]}" 8>&-
  binary_checksum=$(cksum <bin/kotoba)
}

if [[ $mode == status ]]; then
  print_results "make soak" "${ordinary_parts[@]}"
  print_results "make soak-release" "${release_parts[@]}"
  exit
fi

# The lanes inherit this lock, so it is held until the last part has ended.
exec 8>"$soak_folder/lock"
flock --nonblock 8 || { echo "another soak is running in $soak_folder; wait for it, or end it" >&2 && exit 1; }

chosen=("$@")
for part in "$@"; do
  if ! contains "$part" "${ordinary_parts[@]}" "${release_parts[@]}"; then
    echo "there is no part $part; the parts are: ${ordinary_parts[*]} ${release_parts[*]}" >&2
    exit 2
  fi
done
if [[ $# == 0 ]]; then
  candidates=("${ordinary_parts[@]}")
  [[ $mode != release ]] || candidates=("${release_parts[@]}")
  for part in "${candidates[@]}"; do
    holds "$part" || chosen+=("$part")
  done
fi

tested=$(git rev-parse --short=8 HEAD)
if ! is_checkout_of "$tested"; then
  echo "The checkout has uncommitted changes, so the results will hold for no commit." >&2
  tested+=+changes
fi
if [[ ${#chosen[@]} -gt 0 ]]; then
  build
  for stage in "${ordinary_stages[@]}" "${release_stages[@]}"; do
    run_stage "$stage"
  done
fi

print_results "make soak" "${ordinary_parts[@]}"
print_results "make soak-release" "${release_parts[@]}"
echo "This run took $((SECONDS / 60)) min."
for part in "${chosen[@]}"; do
  [[ $(result_of "$part") != failed ]] || exit 1
done
