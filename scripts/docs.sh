#!/usr/bin/env bash
# Builds the manual as a searchable book. It fails if a link is broken, or if a page is missing from docs/SUMMARY.md.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=needs.sh
source scripts/needs.sh

book=$(realpath --canonicalize-missing "${CARGO_TARGET_DIR:-target}/book")
run_tool mdbook 0.5 build docs --dest-dir "$book"
echo "Open in a browser: file://$book/index.html"
