#!/usr/bin/env bash
# run.sh ARGUMENT...: installs Ladybug into the cache, and runs compare.py with it.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
venv=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/bench-analytics
[[ -e $venv/bin/python ]] || python3 -m venv "$venv"
"$venv/bin/pip" install --quiet --disable-pip-version-check ladybug==0.22.0 >&2
PYTHONPATH=$here/../workload exec "$venv/bin/python" -B "$here/compare.py" "$@"
