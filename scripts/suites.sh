# shellcheck shell=bash disable=SC2154
# Runs test programs side by side. Cargo runs one at a time, which leaves a processor idle while a cluster waits for its timers.
# This file is sourced after profile.sh and phases.sh, not run.

# Many tests start whole clusters, so only this many programs run at a time, each with this many tests.
parallel_programs=2
parallel_tests=2
# The longest programs start first.
longest_programs='^(node:cluster|operator:it) '

# compile_suites TARGET...: compiles test programs, and lists them in $records/programs. A line has the program's name, such as
# node/cypher:it, and its path.
compile_suites() {
  # Cargo prints paths without symbolic links.
  local checkout
  checkout=$(pwd -P)
  local folder='"manifest_path":"'$checkout'/\([^"]*\)/Cargo.toml"'
  local target='"target":{[^}]*"name":"\([^"]*\)"'
  local executable='"profile":{[^}]*"test":true}.*"executable":"\([^"]*\)"'
  in_profile test-all --no-run --timings --message-format=json-render-diagnostics "$@" |
    sed -n "s|.*$folder.*$target.*$executable.*|\1:\2 \3|p" | sort >"$records/programs"
}

# run_suite NAME PATH: runs one test program in the folder of its crate, as Cargo does.
run_suite() {
  local name=$1 began=$SECONDS log=$records/logs/${1//\//-}
  cd "${name%:*}" || return
  # The harness prints times only with an unstable option, which RUSTC_BOOTSTRAP unlocks.
  if ! CARGO_MANIFEST_DIR=$(pwd -P) RUSTC_BOOTSTRAP=1 "$2" --test-threads="$parallel_tests" -Z unstable-options --report-time \
    </dev/null 2>&1 | tee "$log" | sed -u "s|^test \([^ ]* \.\.\. \)|test $name \1|"; then
    echo "$name" >>"$records/failed"
  fi
  printf '%s\t%s\n' $((SECONDS - began)) "$name" >>"$records/program-times"
}

# run_suites [--invert-match] PATTERN: runs the compiled test programs whose name matches.
run_suites() {
  local name path running=0
  mkdir -p "$records/logs"
  if ! cut -d ' ' -f 1 "$records/programs" | grep -E "$@" >"$records/chosen"; then
    echo "Cargo has listed no test program to run." >&2
    return 1
  fi
  while read -r name path; do
    grep -qxF "$name" "$records/chosen" || continue
    if ((running == parallel_programs)); then wait -n; else running=$((running + 1)); fi
    run_suite "$name" "$path" &
  done < <(grep -E "$longest_programs" "$records/programs"; grep -Ev "$longest_programs" "$records/programs")
  wait
  summarize_suites
}

# The output of a failed test is repeated here, because other tests push it out of the end of a CI log.
summarize_suites() {
  printf '\nThe slowest test programs, in seconds:\n'
  sort -rn "$records/program-times" | sed -n 1,5p
  printf '\nThe slowest tests, in seconds:\n'
  sed -n 's/^test \([^ ]*\) .* <\([0-9]*\)\.[0-9]*s>$/\2\t\1/p' "$records"/logs/* | sort -rn | sed -n 1,10p
  if [[ -e $records/failed ]]; then
    printf '\nThese test programs have failed: %s\n' "$(xargs <"$records/failed")"
    grep -h -A 4 "^thread '.*panicked at" "$records"/logs/* | cut -c 1-500 | sed -n 1,40p || true
  fi
  echo
  awk '/^test result:/ { passed += $4; failed += $6; ignored += $8 }
    END { printf "%d passed, %d failed, %d skipped\n", passed, failed, ignored }' "$records"/logs/*
  [[ ! -e $records/failed ]]
}
