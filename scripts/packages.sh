#!/usr/bin/env bash
# Builds and publishes the packages that start a local database. A build needs Rust, Python 3.10 with pip, and Node.js 20 with npm.
#
#   packages.sh platform PROGRAM FOLDER   writes the wheel and the npm package that hold this program for this machine's architecture
#   packages.sh npm FOLDER                writes kotobadb.tgz, which depends on the npm packages of all architectures in the folder
#   packages.sh publish-npm FOLDER        publishes the npm packages in the folder, except for those that the registry already has
#
# Only the architectures whose packages were built are offered.
set -euo pipefail
checkout=$(cd "$(dirname "$0")/.." && pwd)
version=$(sed -n 's/^version = "\(.*\)"$/\1/p' "$checkout/Cargo.toml" | head -n 1)
# npm accepts a package from the release workflow only if the package names the workflow's repository.
repository=git+$(sed -n 's/^repository = "\(.*\)"$/\1/p' "$checkout/Cargo.toml").git
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# copy_sources NAME: copies one folder of node/packages to the working folder, and adds the licence.
copy_sources() {
  cp -r "$checkout/node/packages/$1" "$work/$1"
  cp "$checkout/LICENSE" "$work/$1"
}

# pack_npm SOURCES ARCHIVE
pack_npm() {
  local packed
  packed=$(cd "$1" && npm pack --silent)
  mv "$1/$packed" "$2"
}

# build_wheel PROGRAM FOLDER
build_wheel() {
  copy_sources python
  install -D -m 755 "$1" "$work/python/kotobadb/bin/kotoba"
  cp "$work/NOTICES.txt" "$work/python"
  KOTOBA_VERSION=$version python3 -m pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir "$2" "$work/python"
}

# build_npm_platform PROGRAM FOLDER
build_npm_platform() {
  local cpu name
  cpu=$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')
  name=kotobadb-linux-$cpu
  install -D -m 755 "$1" "$work/$name/kotoba"
  cp "$checkout/LICENSE" "$work/NOTICES.txt" "$work/$name"
  cat >"$work/$name/package.json" <<JSON
{
  "name": "$name",
  "version": "$version",
  "description": "The program of the package kotobadb for Linux on $cpu",
  "license": "MIT",
  "repository": {"type": "git", "url": "$repository"},
  "os": ["linux"],
  "cpu": ["$cpu"],
  "preferUnplugged": true
}
JSON
  pack_npm "$work/$name" "$2/$name.tgz"
}

# build_npm FOLDER
build_npm() {
  local archive fields=("version=$version" repository.type=git "repository.url=$repository")
  for archive in "$1"/kotobadb-linux-*.tgz; do
    [[ -e $archive ]] || { echo "$1 has no package with the program: run packages.sh platform first" >&2 && exit 1; }
    fields+=("optionalDependencies.$(basename "$archive" .tgz)=$version")
  done
  copy_sources npm
  (
    cd "$work/npm"
    npm ci --loglevel=error --no-audit --no-fund
    node_modules/.bin/tsc
    npm pkg delete devDependencies
    npm pkg set "${fields[@]}"
  )
  pack_npm "$work/npm" "$1/kotobadb.tgz"
}

# publish_npm FOLDER: the packages with the programs come first, because kotobadb depends on them.
publish_npm() {
  local archive package
  for archive in "$1"/kotobadb-linux-*.tgz "$1/kotobadb.tgz"; do
    package=$(tar -xzOf "$archive" package/package.json |
      node --print 'const { name, version } = JSON.parse(fs.readFileSync(0)); `${name}@${version}`')
    if [[ $(npm view "$package" version 2>/dev/null) ]]; then
      echo "$package is already published"
    else
      npm publish "$(realpath "$archive")"
    fi
  done
}

case ${1:-},$# in
  platform,3)
    "$checkout/scripts/notices.py" kotoba >"$work/NOTICES.txt"
    build_wheel "$2" "$3"
    build_npm_platform "$2" "$3"
    ;;
  npm,2) build_npm "$2" ;;
  publish-npm,2) publish_npm "$2" ;;
  *) echo "usage: packages.sh platform PROGRAM FOLDER, or packages.sh npm|publish-npm FOLDER" >&2 && exit 2 ;;
esac
