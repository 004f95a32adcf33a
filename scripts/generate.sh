#!/usr/bin/env bash
# Writes the generated files: the CRDs, docs/settings.md and docs/reference. With --check it writes nothing, and fails if one
# of them is stale.
set -euo pipefail
cd "$(dirname "$0")/.."

# The text of these files does not depend on the profile, so the default is the one that compiles most quickly.
KOTOBA_PROFILE=${KOTOBA_PROFILE:-dev}
# shellcheck source=profile.sh
source scripts/profile.sh
in_profile build-all --quiet --bin kotoba --bin kotoba-operator --bin kubectl-kotoba

# The files are first written to this folder, under the paths that they have in the checkout.
fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
mkdir -p "$fresh"/{crds,charts/kotoba-operator/crds-source,docs}

for crd in kotobaclusters kotobabackups kotobabackupschedules kotobadatabases kotobausers; do
  "$built/kotoba-operator" crd "$crd" > "$fresh/crds/$crd.yaml"
done
cp "$fresh"/crds/* "$fresh/charts/kotoba-operator/crds-source"
"$built/kotoba" config --table > "$fresh/docs/settings.md"
python3 -B scripts/reference/main.py "$built" "$fresh/docs/reference"

stale=0
for file in $(cd "$fresh" && find -- * -type f | sort); do
  if [[ ${1:-} != --check ]]; then
    mkdir -p "$(dirname "$file")"
    cp "$fresh/$file" "$file"
  elif ! diff -u "$file" "$fresh/$file"; then
    echo "$file is stale: run 'make generate'" >&2
    stale=1
  fi
done
exit "$stale"
