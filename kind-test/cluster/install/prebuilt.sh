# shellcheck shell=bash
# Takes ready-made programs from packages, which needs seconds where a Go build needs minutes. This file is sourced, not run.

# from_conda OUT_DIR PACKAGE PROGRAM...: copies programs out of a package and the packages that it depends on.
# It fails if micromamba or the package is not available. The caller then builds the programs.
from_conda() {
  local out=$1 package=$2 folder code=0
  shift 2
  if ! command -v micromamba >/dev/null; then
    say "$package is built from source, because micromamba is not on the PATH"
    return 1
  fi
  folder=$(mktemp -d "$PROGRAMS/package.XXXXXX")
  timeout 600 micromamba create --yes --quiet --prefix "$folder/env" --override-channels --channel conda-forge "$package" </dev/null &&
    cp "${@/#/$folder/env/bin/}" "$out" || code=$?
  rm -rf "$folder"
  [[ $code == 0 ]] || say "$package is built from source, because it could not be installed from conda-forge"
  return "$code"
}

# from_debian OUT_DIR PACKAGE PROGRAM: copies a program out of a Debian package, and fails if that is not possible.
# The package is not installed, because that would start its server.
from_debian() {
  local folder code=0
  command -v apt-get >/dev/null || return 1
  [[ $EUID != 0 ]] || apt-get -qq update || return 1
  folder=$(mktemp -d "$PROGRAMS/package.XXXXXX")
  (cd "$folder" && apt-get -qq download "$2" && dpkg-deb --extract ./*.deb files && cp "files/usr/bin/$3" "$1") || code=$?
  rm -rf "$folder"
  return "$code"
}
