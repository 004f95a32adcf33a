#!/usr/bin/env bash
# Leaves a real three-node Kubernetes running, with the operator and a sample cluster, for a person to play with.
# The same Kubernetes and the same images as in the tests; running it again updates both. `make down` removes it.
set -euo pipefail
cd "$(dirname "$0")/.."
# The database is built as for `make dev`, so that it is not compiled again.
KOTOBA_PROFILE=${KOTOBA_PROFILE:-quick} scripts/build.sh kotoba kotoba-operator kubectl-kotoba kind-test
exec bin/kind-test up
