#!/usr/bin/env bash
# The console: `build` formats its sources and writes node/console/dist; `check` fails where that would change a file; `test` tries
# bin/kotoba (or KOTOBA_BINARY) in headless Chromium, and passes further arguments to Node.js.
# Without Node.js or Chromium, the exit code is 77.
set -euo pipefail
cd "$(dirname "$0")/../node/console"

# shellcheck source=needs.sh
source ../../scripts/needs.sh
skip() { missing "$*" && exit 77; }

command -v npm >/dev/null || skip "the console needs Node.js 20 or later"
cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/console/$(cksum <package-lock.json | cut -d' ' -f1)
if [[ ! -e $cache/installed ]]; then
  mkdir -p "$cache"
  cp package.json package-lock.json .npmrc "$cache"
  (cd "$cache" && npm ci --no-audit --no-fund --loglevel=error && touch installed)
fi
[[ -d node_modules && ! -L node_modules ]] || ln -sfn "$cache/node_modules" node_modules
PATH=$PWD/node_modules/.bin:$PATH

case ${1:-} in
  build)
    prettier --log-level warn --write src tests build.mjs
    tsc
    node build.mjs dist
    ;;
  check)
    prettier --log-level warn --check src tests build.mjs
    tsc
    built=$(mktemp -d)
    trap 'rm -rf "$built"' EXIT
    node build.mjs "$built"
    diff -rq "$built" dist || { echo "node/console/dist is stale: run make console" >&2 && exit 1; }
    ;;
  test)
    browser() { command -v "${KOTOBA_CHROMIUM:-chromium}" || command -v chromium-browser || command -v google-chrome; }
    browser >/dev/null || install_packages chromium fonts-dejavu-core || skip "no Chromium: name one in KOTOBA_CHROMIUM"
    KOTOBA_CHROMIUM=$(browser) KOTOBA_BINARY=${KOTOBA_BINARY:-$PWD/../../bin/kotoba} \
      node --test --test-concurrency=1 --test-reporter=spec "${@:2}" tests/*.test.mjs
    ;;
  *) echo "usage: console.sh build|check|test" >&2 && exit 2 ;;
esac
