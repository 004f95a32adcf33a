# shellcheck shell=bash
# Selects the build that programs and tests share. This file is sourced, not run. CONTRIBUTING.md describes the profiles.

# With KOTOBA_PROFILE=release, only the database is a release build. Tests and tools are still built with `tuning`.
profile=${KOTOBA_PROFILE:-tuning}
[[ $profile != release ]] || profile=tuning
# shellcheck disable=SC2034 # The scripts that source this file use it.
built=${CARGO_TARGET_DIR:-target}/${profile/#dev/debug}

# in_profile ALIAS ARGUMENT...: runs an alias of .cargo/config.toml in the shared build.
in_profile() {
  local options=(--profile "$profile")
  [[ $profile != tuning ]] || options+=(--features kotoba-node/jemalloc)
  cargo "$1" "${options[@]}" "${@:2}"
}
