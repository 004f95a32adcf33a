# shellcheck shell=bash
# What a script does if this machine lacks something that it needs. This file is sourced, not run.
# A skipped check is appended to the file that KOTOBA_SKIPS names, as testing/src/lib.rs does for the Rust tests.

# missing REASON: reports a check that is skipped because a program could not be installed. In CI, this ends the script.
missing() {
  if [[ -n ${CI:-} ]]; then
    echo "${0##*/}: this check cannot be skipped in CI: $*" >&2
    exit 1
  fi
  echo "SKIPPED ${0##*/}: $*" >&2
  echo "${0##*/}: $*" >>"${KOTOBA_SKIPS:-/dev/null}"
}

# install_packages NAME...: installs Debian packages. It fails unless the user is root and apt-get exists.
install_packages() {
  [[ $EUID == 0 ]] && command -v apt-get >/dev/null || return 1
  local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300)
  "${apt[@]}" update >&2 && "${apt[@]}" install -y --no-install-recommends "$@" >/dev/null
}

# conda_program PROGRAM FOLDER PACKAGE: prints the path of a program. If it is not on the PATH, conda-forge's package is
# installed into that folder of the cache first.
conda_program() {
  command -v "$1" && return
  local cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}
  local folder=$cache/$2
  mkdir -p "$cache"
  (
    flock -w 900 9 || exit 1
    [[ -e $folder/installed ]] && exit
    rm -rf "$folder"
    timeout 600 micromamba create --yes --quiet --prefix "$folder" --channel conda-forge "$3" >&2 && touch "$folder/installed"
  ) 9>"$folder.lock" || return 1
  echo "$folder/bin/$1"
}

# run_tool NAME VERSION ARGUMENT...: runs a program from the PATH, or from conda-forge's package of the same name.
# If neither is available, it reports the check as skipped and returns 77.
run_tool() {
  local program
  program=$(conda_program "$1" "$1-$2" "$1=$2") || {
    missing "$1 could not be installed; put it or micromamba on the PATH"
    return 77
  }
  "$program" "${@:3}"
}
