#!/usr/bin/env bash
# run.sh KOTOBA [OPTION...]: tests the checkers, installs Neo4j's Python driver into the cache, and checks histories of
# transactions against that `kotoba` binary. README.md describes the checks, and `run.sh --help` lists the options.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=../../../scripts/needs.sh
source "$here/../../../scripts/needs.sh"

if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))'; then
  missing "the histories over Bolt need Python 3.11 or later"
  exit 0
fi
python3 -m unittest discover --quiet --start-directory "$here/tests" --top-level-directory "$here"

# The version is pinned to one that can turn off the retries of auto-commit statements.
cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/drivers/python64
if [[ ! -e $cache/installed ]]; then
  mkdir -p "$cache"
  if ! PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --upgrade --target "$cache" 'neo4j==6.4.*' >&2; then
    missing "the histories over Bolt need Neo4j's Python driver, which pip could not install"
    exit 0
  fi
  touch "$cache/installed"
fi
status=0
PYTHONPATH=$cache:$here/../../../bench/wan python3 -B -u "$here/main.py" "$@" || status=$?
if [[ $status == 77 ]]; then
  missing "the histories across regions need root and network namespaces"
  exit 0
fi
exit "$status"
