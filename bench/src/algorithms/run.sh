#!/usr/bin/env bash
# run.sh ARGUMENT...: installs NetworKit and Neo4j's driver into the cache, and runs measure.py with them.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
venv=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/bench-algorithms
[[ -e $venv/bin/python ]] || python3 -m venv "$venv"
"$venv/bin/pip" install --quiet --disable-pip-version-check networkit==11.3 'neo4j==6.*' >&2
exec "$venv/bin/python" -B "$here/measure.py" "$@"
