# shellcheck shell=bash disable=SC2154
# Records the results of the soak's parts, and decides which of them hold for HEAD. scripts/soak.sh sources this file.
# The last result of a part is the file NAME.result. Its one line has the commit, the profile, the result and the seconds.

soak_folder=${CARGO_TARGET_DIR:-target}/soak
mkdir -p "$soak_folder"

# No part but `readme` depends on the excluded files, so a result still holds after they have changed.
tested_files=(. ':!*.md' ':!docs/figures' ':!bench/results' ':!node/tests/oracle/verified.txt')

# record PART COMMIT RESULT SECONDS
record() {
  echo "$2 ${KOTOBA_PROFILE:-tuning} $3 $4" >"$soak_folder/$1.new"
  mv "$soak_folder/$1.new" "$soak_folder/$1.result"
}

result_of() {
  cut -d ' ' -f 3 "$soak_folder/$1.result"
}

# is_checkout_of COMMIT: returns whether the tested files of the checkout are those of that commit.
is_checkout_of() {
  git diff --quiet "$1" -- "${tested_files[@]}" 2>/dev/null &&
    [[ -z $(git ls-files --others --exclude-standard -- "${tested_files[@]}") ]]
}

# holds PART: returns whether the part has passed with the tested files of HEAD, on an optimised build. A part for a release
# needs a release build.
holds() {
  local commit build result
  [[ -e $soak_folder/$1.result ]] || return 1
  read -r commit build result _ <"$soak_folder/$1.result"
  [[ $result == passed ]] || return 1
  [[ $build == release || ($build == tuning && " ${release_parts[*]} " != *" $1 "*) ]] || return 1
  # `make test` runs the commands of the manual.
  [[ $1 != readme ]] || git diff --quiet "$commit" HEAD -- README.md docs 2>/dev/null || return 1
  git diff --quiet "$commit" HEAD -- "${tested_files[@]}" 2>/dev/null
}

# print_results TITLE PART...
print_results() {
  local part commit build result seconds verdict held=0
  printf '\n==== %s\n' "$1"
  for part in "${@:2}"; do
    if [[ ! -e $soak_folder/$part.result ]]; then
      printf '  %-19s never run\n' "$part"
      continue
    fi
    read -r commit build result seconds <"$soak_folder/$part.result"
    verdict="does not hold"
    if holds "$part"; then
      verdict=holds
      held=$((held + 1))
    fi
    printf '  %-19s %-14s %-10s %5d s  %-8s %s\n' "$part" "$verdict" "$result" "$seconds" "$build" "$commit"
    sort -u "$soak_folder/$part.skips" | sed 's/^/    skipped: /'
  done
  echo "$held of $(($# - 1)) parts hold for HEAD."
}
