#!/usr/bin/env bash
# Writes the generated files (the CRDs, the table of settings), or with --check says which differ from what the code gives.
set -euo pipefail
cd "$(dirname "$0")/.."

crds=(kotobaclusters kotobabackups kotobabackupschedules)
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
for crd in "${crds[@]}"; do run kotoba-operator crd "$crd" > "$fresh/$crd"; done
run kotoba config --table > "$fresh/settings"

# same FILE FRESH
same() { diff -u "$1" "$fresh/$2" || { echo "$1 is not what the code gives: run 'make fix'" >&2; exit 1; }; }

if [[ "${1:-}" == --check ]]; then
  for crd in "${crds[@]}"; do
    same "crds/$crd.yaml" "$crd"
    same "charts/kotoba-operator/crds-source/$crd.yaml" "$crd"
  done
  same "$settings" settings
else
  mkdir -p charts/kotoba-operator/crds-source
  for crd in "${crds[@]}"; do
    cp "$fresh/$crd" "crds/$crd.yaml"
    cp "$fresh/$crd" "charts/kotoba-operator/crds-source/$crd.yaml"
  done
  cp "$fresh/settings" "$settings"
fi
