#!/usr/bin/env bash
# Prints the path of SeaweedFS, the S3 server of the tests: the one on the PATH, else conda-forge's, installed into the cache.
# Ends with 77 where it cannot be had, and says so.
set -euo pipefail
command -v openssl >/dev/null || { echo "SKIPPED: the certificate of SeaweedFS needs openssl" >&2; exit 77; }
command -v weed && exit
cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}
folder=$cache/seaweedfs-4
mkdir -p "$cache"
exec 9>"$folder.lock"
flock -w 900 9
if [[ ! -e $folder/installed ]]; then
  rm -rf "$folder"
  if ! timeout 600 micromamba create --yes --quiet --prefix "$folder" --channel conda-forge 'seaweedfs>=4.18,<5' >&2; then
    echo "SKIPPED: SeaweedFS cannot be had: put weed or micromamba on the PATH" >&2
    exit 77
  fi
  touch "$folder/installed"
fi
echo "$folder/bin/weed"
