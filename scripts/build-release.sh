#!/usr/bin/env bash
# build-release.sh [FOLDER [GROUP...]]: builds the static programs of a release, and copies them to the folder. The groups are:
#   kotoba     the database
#   operator   kotoba-operator and the plugin kubectl-kotoba
# KOTOBA_PROFILE names another profile than `release`. Tests use scripts/build.sh instead.
#
# The programs are static because the images contain nothing else.
# The target is named even if it is the host's, so that crt-static does not apply to build scripts and macros.
set -euo pipefail
cd "$(dirname "$0")/.."

folder=${1:-}
groups=("${@:2}")
[[ $# -gt 1 ]] || groups=(kotoba operator)
profile=${KOTOBA_PROFILE:-release}
target=$(rustc --print host-tuple)
built=${CARGO_TARGET_DIR:-target}/$target/$profile

# macOS has neither static programs nor objcopy.
is_linux() { [[ $target == *-linux-* ]]; }
has_glibc() { [[ $target == *-linux-gnu* ]]; }

# resolver.c needs the services `files` and `dns` in the C library itself. Before 2.34, glibc had them in modules.
check_glibc() {
  local version
  version=$(getconf GNU_LIBC_VERSION)
  printf '%s\n' 'glibc 2.34' "$version" | sort --version-sort --check=quiet && return
  echo "a static build needs glibc 2.34 or later to resolve host names, and this system has $version; build with the Dockerfile instead" >&2
  exit 1
}

build() {
  local flags=${RUSTFLAGS:-}
  if is_linux; then flags+=" -C target-feature=+crt-static"; fi
  if has_glibc; then flags+=" -C link-arg=-fPIE -C link-arg=scripts/resolver.c"; fi
  RUSTFLAGS=$flags cargo build --profile "$profile" --locked --target "$target" --timings --bins "$@"
}

copy_to_folder() {
  [[ $folder ]] || return 0
  mkdir -p "$folder"
  local program
  for program in "$@"; do
    rm -f "$folder/$program"
    if ! is_linux; then
      cp "$built/$program" "$folder/$program"
      continue
    fi
    # Symbols are most of a binary. Debuggers, perf and backtraces find them in the file beside it.
    objcopy --only-keep-debug "$built/$program" "$folder/$program.debug"
    objcopy --strip-all --add-gnu-debuglink="$folder/$program.debug" "$built/$program" "$folder/$program"
    chmod 755 "$folder/$program"
  done
}

if has_glibc; then check_glibc; fi

# The groups are built separately, because the libraries for Kubernetes would add features to those of the database.
for group in "${groups[@]}"; do
  case $group in
    kotoba)
      build -p kotoba-node
      copy_to_folder kotoba
      ;;
    operator)
      build -p kotoba-operator -p kotoba-kubectl
      copy_to_folder kotoba-operator kubectl-kotoba
      ;;
    *) echo "there is no group $group; the groups are: kotoba operator" >&2 && exit 2 ;;
  esac
done
