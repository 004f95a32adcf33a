# shellcheck shell=bash disable=SC2034
# Selects the build that programs and tests share. This file is sourced, not run. CONTRIBUTING.md describes the profiles.

# With KOTOBA_PROFILE=release, only the database is a release build. Tests and tools are still built with `tuning`.
profile=${KOTOBA_PROFILE:-tuning}
[[ $profile != release ]] || profile=tuning
built=${CARGO_TARGET_DIR:-target}/${profile/#dev/debug}

# These options leave out the crates that `make dev` and `make test` do not need. Libraries get other features without
# those crates, so a profile that other commands share must keep them.
without_tools=()
if [[ $profile == quick ]]; then
  without_tools=(--exclude={kotoba-kubectl,kind-test,kotoba-bench,kotoba-conformance,kotoba-harness,kotoba-simulator})
fi

# in_profile ALIAS ARGUMENT...: runs an alias of .cargo/config.toml in the shared build.
in_profile() {
  local options=(--profile "$profile")
  [[ $profile != tuning ]] || options+=(--features kotoba-node/jemalloc)
  cargo "$1" "${options[@]}" "${@:2}"
}
