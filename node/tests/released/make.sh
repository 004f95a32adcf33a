#!/usr/bin/env bash
# make.sh RELEASE FOLDER: writes what is kept of a release, by its own programs, which are in the folder. README.md says what it is.
set -euo pipefail
[[ $# == 2 ]] || { sed -n 2p "$0" >&2; exit 2; }
KOTOBA_RELEASE=$1 KOTOBA_RELEASE_PROGRAMS=$(realpath "$2")
cd "$(dirname "$0")"
# shellcheck source=../../../scripts/profile.sh
source ../../../scripts/profile.sh
KOTOBA_BINARY=$KOTOBA_RELEASE_PROGRAMS/kotoba
export KOTOBA_RELEASE KOTOBA_RELEASE_PROGRAMS KOTOBA_BINARY

rm -rf "$1/members"
in_profile test-all --test released -- --test-threads=1 --include-ignored is_made is_still_there
in_profile test-all --test it -- released::

tar --create --sort=name --owner=0 --group=0 --directory "$1/members" . | zstd -19 --force -o "$1/members.tar.zst"
rm -r "$1/members"
