#!/usr/bin/env bash
# Writes what people install into dist/: static binaries, image archives, the chart, the CRD, a sample, a manifest for krew, and checksums.
# The names have no version, so that the address of the latest release stays the same.
#
# KOTOBA_REGISTRY=HOST/PATH also pushes the images there, and the chart then names them by their digests. Needs buildah.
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
architecture=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
programs=kotoba-linux-$architecture.tar.gz
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

check_versions() {
  local name
  for name in version appVersion; do
    [[ $(field $name charts/kotoba-operator/Chart.yaml) == "$version" ]] || die "$name in Chart.yaml is not $version, as in Cargo.toml"
  done
  [[ ${KOTOBA_TAG:-v$version} == "v$version" ]] || die "the tag is $KOTOBA_TAG, and Cargo.toml says $version"
}

pack_programs() {
  mkdir "$work/programs"
  cp bin/kotoba bin/kubectl-kotoba LICENSE "$work/programs"
  ln -s kubectl-kotoba "$work/programs/kubectl_complete-kotoba"
  tar -C "$work/programs" --owner=0 --group=0 -czf "dist/$programs" kotoba kubectl-kotoba kubectl_complete-kotoba LICENSE
}

# pack_image TARGET NAME: with a registry, the digest is then in $work/NAME.digest.
pack_image() {
  local image=${registry:-localhost}/$2:$version archive=dist/$2-image-$architecture.tar
  archive_image "$image" Dockerfile . "$archive" --build-context "build=$PWD/bin" --target "$1"
  [[ $registry ]] || return 0
  local buildah=(buildah --storage-driver vfs --root "$work/root" --runroot "$work/runroot") id
  id=$("${buildah[@]}" pull --quiet "docker-archive:$archive")
  "${buildah[@]}" push --quiet --digestfile "$work/$2.digest" "$id" "docker://$image"
}

pack_chart() {
  local chart=$work/kotoba-operator prefix=${registry:-localhost} node_digest='' digest=''
  [[ -z $registry ]] || node_digest=@$(<"$work/kotoba.digest") digest=$(<"$work/kotoba-operator.digest")
  cp -r charts/kotoba-operator "$chart"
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
    - selector:
        matchLabels: {os: linux, arch: $architecture}
      uri: $downloads/$programs
      sha256: $(sha256sum "dist/$programs" | cut -d ' ' -f 1)
      bin: kubectl-kotoba
YAML
}

check_versions
command -v buildah >/dev/null || die "the images need buildah: install it"
helm=$(command -v helm || kind-test/cluster/build-tool.sh helm)
scripts/build-release.sh bin
rm -rf dist
mkdir dist
pack_programs
pack_image node kotoba
pack_image operator kotoba-operator
pack_chart
cp crds/*.yaml kind-test/sample.yaml dist
krew_manifest >dist/krew.yaml
(cd dist && sha256sum -- * >"$work/SHA256SUMS" && mv "$work/SHA256SUMS" . && ls -l)
