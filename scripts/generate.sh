#!/usr/bin/env bash
# Writes the generated files (the CRD, the table of settings), or with --check says which differ from what the code gives.
set -euo pipefail
cd "$(dirname "$0")/.."

crd=crds/kotobaclusters.yaml
settings=docs/settings.md
fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
# run PROGRAM ARGUMENTS...: as it lies in KOTOBA_BUILT, where it was just built, else as cargo builds it. Features are not the
# same there and with tests, so that all dependencies would be compiled twice.
run() {
  case ${KOTOBA_BUILT:-} in
    "") cargo run --quiet --locked --bin "$1" -- "${@:2}" ;;
    *) "$KOTOBA_BUILT/$1" "${@:2}" ;;
  esac
}
run kotoba-operator crd > "$fresh/crd"
run kotoba config --table > "$fresh/settings"

# same FILE FRESH
same() { diff -u "$1" "$fresh/$2" || { echo "$1 is not what the code gives: run 'make fix'" >&2; exit 1; }; }

if [[ "${1:-}" == --check ]]; then
  same "$crd" crd
  same charts/kotoba-operator/crds-source/kotobaclusters.yaml crd
  same "$settings" settings
else
  mkdir -p charts/kotoba-operator/crds-source
  cp "$fresh/crd" "$crd"
  cp "$fresh/crd" charts/kotoba-operator/crds-source/kotobaclusters.yaml
  cp "$fresh/settings" "$settings"
fi
