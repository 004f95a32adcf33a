#!/usr/bin/env bash
# run.sh PROGRAM [FILE...]: builds the wheel and the npm packages around a program, installs them outside the checkout, and tests them.
# The files are those of this folder whose tests are run. By default, they are all whose names begin with test_.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
checkout=$here/../../..
# shellcheck source=../../../scripts/needs.sh
source "$checkout/scripts/needs.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if ! command -v npm >/dev/null || ! python3 -m venv "$work/venv"; then
  missing "the packages need Python with venv, and Node.js with npm"
  exit 77
fi
mkdir "$work/dist"
"$checkout/scripts/packages.sh" platform "$1" "$work/dist"
"$checkout/scripts/packages.sh" npm "$work/dist"

cd "$work"
export PATH=$work/venv/bin:$PATH PYTHONDONTWRITEBYTECODE=1
pip install --quiet --disable-pip-version-check dist/kotobadb-*.whl 'pytest==9.*'
npm install --loglevel=error --no-audit --no-fund --prefix . ./dist/kotobadb.tgz ./dist/kotobadb-linux-*.tgz neo4j-driver@6
files=("${@:2}")
[[ $# -gt 1 ]] || files=(.)
# Node.js finds its packages above the folders of the tests.
timeout 600 pytest --quiet -p no:cacheprovider --basetemp "$work/tests" "${files[@]/#/$here/}"
