#!/usr/bin/env bash
# cloud-emulator.sh azure|google: prints the path of Azurite or of fake-gcs-server, which is installed into the cache first.
# The exit code is 77 if it cannot be installed.
set -euo pipefail
cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}

case ${1:-} in
  azure)
    # This is the last version that runs on Node.js 20.
    folder=$cache/azurite-3.35.0
    program=node_modules/.bin/azurite-blob
    install=(npm install --prefix "$folder" --ignore-scripts --no-audit --no-fund --loglevel error azurite@3.35.0)
    ;;
  google)
    folder=$cache/fake-gcs-server-1.56.1
    program=fake-gcs-server
    install=(env GOBIN="$folder" CGO_ENABLED=0 go install github.com/fsouza/fake-gcs-server@v1.56.1)
    ;;
  *) echo "usage: cloud-emulator.sh azure|google" >&2 && exit 2 ;;
esac
if [[ ! -e $folder/installed ]]; then
  mkdir -p "$folder"
  timeout 900 "${install[@]}" >&2 || exit 77
  touch "$folder/installed"
fi
echo "$folder/$program"
