# shellcheck shell=bash
# Runs the phases of a test run, and ends it with their times and the list of skipped tests. This file is sourced, not run.

records=$(mktemp -d)
export KOTOBA_SKIPS=$records/skips
touch "$records/phases" "$KOTOBA_SKIPS"

# phase NAME COMMAND...: runs the command and records its time. Exit code 77 means that the command has reported a skip.
phase() {
  local name=$1 began=$SECONDS code=0 result
  shift
  printf '\n==== %s\n' "$name"
  "$@" || code=$?
  case $code in
    0) result=ok ;;
    77) result=skipped code=0 ;;
    *) result="FAILED with exit code $code" ;;
  esac
  printf '  %-20s %5d s  %s\n' "$name" $((SECONDS - began)) "$result" >>"$records/phases"
  return "$code"
}

report() {
  printf '\n==== time\n'
  cat "$records/phases"
  printf '  %-20s %5d s\n' total "$SECONDS"
  printf '\n==== skipped\n'
  if [[ -s $KOTOBA_SKIPS ]]; then
    sort -u "$KOTOBA_SKIPS" | sed 's/^/  /'
  else
    echo "  nothing"
  fi
  rm -rf "$records"
}
