#!/usr/bin/env bash
# Writes what people install into dist/: static binaries, image archives, a wheel, npm packages, the chart, the CRD, a sample,
# a manifest for krew, and checksums. Only the name of a wheel has a version, so that the address of the latest release stays the same.
#
# It works in two stages, and `release.sh STAGE` runs one alone:
#   build     writes the programs and images for the architecture of this machine into an empty dist/
#   combine   writes the other files, for all architectures whose programs and images are in dist/
#
# KOTOBA_REGISTRY=HOST/PATH also pushes the images and the chart there. The chart then names the images by their digests.
set -euo pipefail
cd "$(dirname "$0")/.."
for part in say images; do
  # shellcheck source=/dev/null
  . "kind-test/cluster/$part.sh"
done

# field NAME FILE: the first `NAME = "VALUE"` or `NAME: VALUE`.
field() { sed -n "s/^$1 *[=:] \"\{0,1\}\([^\"]*\)\"\{0,1\}\$/\1/p" "$2" | head -n 1; }

version=$(field version Cargo.toml)
downloads=$(field repository Cargo.toml)/releases/download/v$version
registry=${KOTOBA_REGISTRY:-}
prefix=${registry:-localhost}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

check_versions() {
  local name
  for name in version appVersion; do
    [[ $(field $name charts/kotoba-operator/Chart.yaml) == "$version" ]] || die "$name in Chart.yaml is not $version, as in Cargo.toml"
  done
  [[ ${KOTOBA_TAG:-v$version} == "v$version" ]] || die "the tag is $KOTOBA_TAG, and Cargo.toml says $version"
  # npm would refuse the packages only after everything else has been published.
  [[ -z ${GITHUB_REPOSITORY:-} || $(field repository Cargo.toml) == */"$GITHUB_REPOSITORY" ]] ||
    die "repository in Cargo.toml is not the address of $GITHUB_REPOSITORY"
}

# pack_programs ARCHITECTURE
pack_programs() {
  mkdir "$work/programs"
  cp bin/kotoba bin/kubectl-kotoba LICENSE "$work/programs"
  scripts/notices.py kotoba kubectl-kotoba >"$work/programs/NOTICES.txt"
  ln -s kubectl-kotoba "$work/programs/kubectl_complete-kotoba"
  tar -C "$work/programs" --owner=0 --group=0 -czf "dist/kotoba-linux-$1.tar.gz" \
    kotoba kubectl-kotoba kubectl_complete-kotoba LICENSE NOTICES.txt
}

# pack_image TARGET NAME ARCHITECTURE
pack_image() {
  archive_image "$prefix/$2:$version" Dockerfile . "dist/$2-image-$3.tar" --build-context "build=$PWD/bin" --target "$1"
}

has_package_tools() {
  command -v npm >/dev/null && python3 -m pip --version >/dev/null 2>&1 && return
  say "the wheel and the npm packages are left out, because they need Python with pip, and Node.js with npm"
  return 1
}

architectures() {
  find dist -name 'kotoba-linux-*.tar.gz' | sed 's/.*-linux-//; s/\.tar\.gz$//' | sort
}

# push_images NAME: pushes the images of all architectures under one name, and writes its digest to $work/NAME.digest.
push_images() {
  local buildah=(buildah --storage-driver vfs --root "$work/root" --runroot "$work/runroot") architecture
  "${buildah[@]}" manifest create "$1" >/dev/null
  for architecture in $(architectures); do
    "${buildah[@]}" manifest add "$1" "docker-archive:dist/$1-image-$architecture.tar" >/dev/null
  done
  "${buildah[@]}" manifest push --quiet --all --format v2s2 --digestfile "$work/$1.digest" "$1" "docker://$registry/$1:$version"
}

pack_chart() {
  local chart=$work/kotoba-operator node_digest='' digest=''
  [[ -z $registry ]] || node_digest=@$(<"$work/kotoba.digest") digest=$(<"$work/kotoba-operator.digest")
  cp -r charts/kotoba-operator "$chart"
  cp LICENSE "$chart"
  sed -i -e "s|^  repository: .*|  repository: $prefix/kotoba-operator|" -e "s|^  digest: .*|  digest: \"$digest\"|" \
    -e "s|^clusterImage: .*|clusterImage: $prefix/kotoba:$version$node_digest|" "$chart/values.yaml"
  "$helm" package "$chart" --destination "$work" >/dev/null
  mv "$work/kotoba-operator-$version.tgz" dist/kotoba-operator.tgz
}

krew_manifest() {
  cat <<YAML
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: kotoba
spec:
  version: v$version
  homepage: $(field repository Cargo.toml)
  shortDescription: Look at a KotobaDB cluster, and act on it
  platforms:
YAML
  local architecture programs
  for architecture in $(architectures); do
    programs=kotoba-linux-$architecture.tar.gz
    cat <<YAML
    - selector:
        matchLabels: {os: linux, arch: $architecture}
      uri: $downloads/$programs
      sha256: $(sha256sum "dist/$programs" | cut -d ' ' -f 1)
      bin: kubectl-kotoba
YAML
  done
}

build() {
  local architecture
  architecture=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
  scripts/build-release.sh bin
  rm -rf dist
  mkdir dist
  pack_programs "$architecture"
  write_notices kotoba bin
  write_notices kotoba-operator bin
  pack_image node kotoba "$architecture"
  pack_image operator kotoba-operator "$architecture"
  rm -rf bin/standalone
  if command -v apt-get >/dev/null; then
    scripts/container-files.sh bin/kotoba bin/standalone
    pack_image standalone kotoba-standalone "$architecture"
  else
    say "the image kotoba-standalone is left out, because it is built from the packages of Debian or Ubuntu"
  fi
  if has_package_tools; then scripts/packages.sh platform bin/kotoba dist; fi
}

combine() {
  [[ $(architectures) ]] || die "dist/ has no programs: run the stage build first"
  if [[ $registry ]]; then
    push_images kotoba
    push_images kotoba-operator
    if compgen -G 'dist/kotoba-standalone-image-*.tar' >/dev/null; then push_images kotoba-standalone; fi
  fi
  if has_package_tools; then scripts/packages.sh npm dist; fi
  pack_chart
  # The chart has the name of the operator's image, so it needs a path of its own.
  [[ -z $registry ]] || "$helm" push dist/kotoba-operator.tgz "oci://$registry/charts"
  cp crds/*.yaml kind-test/sample.yaml dist
  krew_manifest >dist/krew.yaml
  rm -f dist/SHA256SUMS
  (cd dist && sha256sum -- * >"$work/SHA256SUMS" && mv "$work/SHA256SUMS" . && ls -l)
}

stage=${1:-}
[[ $stage =~ ^(build|combine)?$ ]] || die "there is no stage $stage; the stages are: build combine"
check_versions
command -v buildah >/dev/null || die "the images need buildah: install it"
command -v python3 >/dev/null || die "the notices need Python 3.10 or later: install it"
if [[ $stage != build ]]; then helm=$(command -v helm || kind-test/cluster/build-tool.sh helm); fi
if [[ $stage != combine ]]; then build; fi
if [[ $stage != build ]]; then combine; fi
