#!/usr/bin/env bash
# Builds the static release binaries `kotoba`, `kotoba-operator` and the plugin `kubectl-kotoba`, and copies them to a folder if
# one is named. KOTOBA_PROFILE=quick builds them sooner, and less optimised.
# `build-release.sh FOLDER kotoba` builds the database alone, without the libraries for Kubernetes.
#
# Static, because the images are made from scratch; one build serves the laptop, the images and the tests.
# The target is named even where it is the host's: only then does crt-static spare the build scripts and macros.
set -euo pipefail
cd "$(dirname "$0")/.."

profile=${KOTOBA_PROFILE:-release}
target=$(rustc -vV | sed -n 's/^host: //p')
build() {
  RUSTFLAGS="${RUSTFLAGS:-} -C target-feature=+crt-static" cargo build --profile "$profile" --locked --target "$target" --bins "$@"
}
# Apart from the operator, whose libraries would add features: the database is the same binary with it and without.
build -p kotoba-node
programs=(kotoba)
if [[ ${2:-} != kotoba ]]; then
  build -p kotoba-operator -p kotoba-kubectl
  programs+=(kotoba-operator kubectl-kotoba)
fi
built="${CARGO_TARGET_DIR:-target}/$target/$profile"
if [[ $# -gt 0 ]]; then
  mkdir -p "$1"
  for program in "${programs[@]}"; do
    # Symbols are most of a binary. Debuggers, perf and backtraces find them in the file beside it.
    objcopy --only-keep-debug "$built/$program" "$1/$program.debug"
    rm -f "$1/$program"
    objcopy --strip-all --add-gnu-debuglink="$1/$program.debug" "$built/$program" "$1/$program"
    chmod 755 "$1/$program"
  done
fi
