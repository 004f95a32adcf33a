#!/usr/bin/env bash
# container-files.sh PROGRAM FOLDER: writes the files of the image that replaces Neo4j's into a new folder.
#
# Compose files check the health of that image with a shell and wget, so it holds BusyBox beside the program. The static BusyBox of
# Debian crashes in wget, so this takes the dynamically linked one with its libraries. It needs Debian or Ubuntu, but not root.
set -euo pipefail
[[ $# == 2 ]] || { echo "usage: container-files.sh PROGRAM FOLDER" >&2 && exit 2; }
program=$1
root=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
umask 022

(cd "$work" && apt-get -qq -o APT::Sandbox::User="$(id -un)" download busybox) ||
  { echo "BusyBox could not be downloaded: this image needs Debian or Ubuntu, after apt-get update" >&2 && exit 1; }
dpkg-deb --extract "$work"/busybox_*.deb "$work/busybox"

mkdir "$root"
mkdir -p "$root"/{bin,etc,licenses}
# Any user that the container is given can write here.
mkdir -m 1777 "$root"/{data,tmp}
install -m 755 "$program" "$root/bin/kotoba"
# The program acts as a stand-in for Neo4j's shell when it is called by that name.
ln -s kotoba "$root/bin/cypher-shell"
install -m 755 "$(find "$work/busybox" -type f -path '*/bin/busybox')" "$root/bin/busybox"
for applet in $("$root/bin/busybox" --list); do
  [[ $applet == busybox ]] || ln -s busybox "$root/bin/$applet"
done
printf '%s\n' root:x:0:0:root:/:/bin/sh neo4j:x:7474:7474:neo4j:/data:/bin/sh >"$root/etc/passwd"
printf '127.0.0.1 localhost\n' >"$root/etc/hosts"

# The program of a release is static. That of the tests has libraries too.
libraries=$(ldd "$root/bin/busybox" "$root/bin/kotoba" 2>/dev/null || true)
for library in $(grep -oP '/\S+(?= \(0x)' <<<"$libraries" | sort -u); do
  install -D -m 755 "$library" "$root$library"
done

"$(dirname "$0")/notices.py" kotoba >"$root/licenses/NOTICES.txt"
cp "$work/busybox/usr/share/doc/busybox/copyright" "$root/licenses/busybox"
cp /usr/share/common-licenses/GPL-2 "$root/licenses"
{
  echo "These are unchanged programs of $(. /etc/os-release && echo "$PRETTY_NAME"), whose archive has their sources:"
  dpkg-deb --show "$work"/busybox_*.deb
  dpkg-query --show libc6
} >"$root/licenses/SOURCES"
