#!/usr/bin/env bash
# run.sh KOTOBA [OPTION...]: runs three members of that binary under a steady load. README.md describes the check.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=../../../scripts/needs.sh
source "$here/../../../scripts/needs.sh"

if [[ $(uname) != Linux ]] || ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))'; then
  missing "the endurance test needs Linux, and Python 3.11 or later"
  exit 0
fi
cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/endurance
if ! cmp --silent "$here/requirements.txt" "$cache/installed"; then
  if ! PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --upgrade --target "$cache" \
    -r "$here/requirements.txt" >&2; then
    missing "pip could not install the libraries of the endurance test"
    exit 0
  fi
  cp "$here/requirements.txt" "$cache/installed"
fi
export PYTHONPATH=$cache:$here/../histories
python3 -B -m unittest discover --quiet --start-directory "$here"
exec python3 -B -u "$here/endurance.py" "$@"
