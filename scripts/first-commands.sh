#!/usr/bin/env bash
# Runs the README's `make dev` and `make test` in a new clone of HEAD, with nothing compiled, and prints their times.
# The default ports of `kotoba dev` must be free.
set -euo pipefail
cd "$(dirname "$0")/.."

build_timeout_s=3600
export KOTOBA_SHARED=${KOTOBA_SHARED:-$PWD/../shared}
unset CARGO_TARGET_DIR CARGO_INCREMENTAL KOTOBA_PROFILE KOTOBA_BINARY

work=$(mktemp -d)
dev=
stop_dev() {
  [[ -n $dev ]] || return 0
  kill -- "-$dev" 2>/dev/null || true
  wait "$dev" || true
  dev=
}
trap 'stop_dev; rm -rf "$work"' EXIT
git clone --quiet . "$work/kotoba"
cd "$work/kotoba"

# The command gets a process group of its own, so that one signal ends make and the members.
setsid make dev > >(tee "$work/dev.log") 2>&1 &
dev=$!
until grep -qs 'is ready' "$work/dev.log"; do
  kill -0 "$dev" 2>/dev/null || { echo "make dev has ended before the cluster was ready" >&2 && exit 1; }
  ((SECONDS < build_timeout_s)) || { echo "make dev is not ready after $build_timeout_s s" >&2 && exit 1; }
  sleep 1
done
dev_s=$SECONDS
bin/kotoba query "CREATE (:Person {name: 'Ada'})-[:KNOWS]->(:Person {name: 'Bob'})"
bin/kotoba query "MATCH (a)-[:KNOWS]->(b) RETURN a.name, b.name" | grep 'Ada.*Bob'
stop_dev

make test
echo "make dev was ready after $dev_s s, and make test took another $((SECONDS - dev_s)) s."
