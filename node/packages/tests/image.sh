#!/usr/bin/env bash
# image.sh PROGRAM: builds the image that replaces Neo4j's around a program, and runs it with containerd, as the tests on Kubernetes
# run theirs. The container has a network namespace of its own, so its clients do not come from loopback. It needs root.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
checkout=$here/../../..
# shellcheck source=../../../scripts/needs.sh
source "$checkout/scripts/needs.sh"
# shellcheck source=../../../kind-test/cluster/say.sh
source "$checkout/kind-test/cluster/say.sh"

need_linux_root
hash ctr runc buildah ip 2>/dev/null || RUNLEVEL=1 install_packages containerd runc buildah iproute2 || skip "containerd could not be installed"

image=localhost/kotoba-standalone:test
work=$(mktemp -d)
name=kotoba-image-$$
# The addresses are from the range that is reserved for tests of networks.
outside=198.18.213.1 inside=198.18.213.2
containerd_pid='' container_pid=''

ctr() { command ctr --address "$work/containerd.sock" "$@"; }

clean_up() {
  [[ ! $container_pid ]] || stop KILL || true
  [[ ! $containerd_pid ]] || { kill "$containerd_pid" && wait "$containerd_pid"; } || true
  ip netns delete "$name" || true
  rm -rf "$work"
}
trap clean_up EXIT

# wait_for DESCRIPTION COMMAND...
wait_for() {
  local deadline=$((SECONDS + 60))
  until "${@:2}" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || die "$1 is not ready after a minute: $(cat "$work"/*.log)"
    sleep 0.1
  done
}

# run OPTION...: runs the container in the foreground, with its data in $work/data.
run() {
  ctr run --rm --snapshotter native --runc-root "$work/runc" --with-ns "network:/run/netns/$name" \
    --mount "type=bind,src=$work/data,dst=/data,options=rbind" "$@" "$image" "$name"
}

start() {
  : >"$work/container.log"
  run "$@" >"$work/container.log" 2>&1 &
  container_pid=$!
  wait_for "the container" grep -q ' Started\.$' "$work/container.log"
}

# stop SIGNAL
stop() {
  local pid=$container_pid
  container_pid=''
  ctr task kill --signal "SIG$1" "$name"
  wait "$pid"
}

# expect_refusal WORDS OPTION...
expect_refusal() {
  if run "${@:2}" >"$work/container.log" 2>&1; then die "the container has started with ${*:2}"; fi
  grep -qF -- "$1" "$work/container.log" || die "the refusal lacks \"$1\": $(<"$work/container.log")"
}

# expect_answer ANSWER PASSWORD STATEMENT
expect_answer() {
  local answer
  answer=$("$checkout/node/tests/drivers/run.sh" script "$here/ask.py" "neo4j://$inside:7687" "$2" "$3")
  [[ $answer == "$1" ]] || die "$3 has given $answer instead of $1"
}

# expect_notice ARCHIVE TITLE: checks that the notices in an image of one layer have a section with this title.
expect_notice() {
  local layer
  layer=$(tar -xOf "$1" manifest.json | grep -oP '"Layers":\["\K[^"]+')
  tar -xOf "$1" "$layer" | tar -xO licenses/NOTICES.txt | grep "^$2" >/dev/null || die "$1 lacks the notice of $2"
}

mkdir "$work"/{build,data,import}
"$checkout/scripts/container-files.sh" "$1" "$work/build/standalone"
"$checkout/kind-test/cluster/build-image.sh" standalone "$image" "$work/build" "$work/image.tar"

say "each image has the notices of its program"
expect_notice "$work/image.tar" 'tikv-jemalloc-sys '
# Only the names of these two programs matter.
install -D /dev/null "$work/node/kotoba"
install -D /dev/null "$work/operator/kotoba-operator"
for target in node operator; do
  "$checkout/kind-test/cluster/build-image.sh" "$target" "localhost/$target:test" "$work/$target" "$work/$target.tar"
done
expect_notice "$work/node.tar" 'tikv-jemalloc-sys '
expect_notice "$work/operator.tar" 'kube-runtime '

ip netns add "$name"
ip link add "kimg$$" type veth peer name eth0 netns "$name"
ip address add "$outside/30" dev "kimg$$"
ip link set "kimg$$" up
ip -n "$name" address add "$inside/30" dev eth0
ip -n "$name" link set eth0 up
ip -n "$name" link set lo up

cat >"$work/containerd.toml" <<TOML
version = 2
root = "$work/root"
state = "$work/state"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
[grpc]
address = "$work/containerd.sock"
TOML
containerd --config "$work/containerd.toml" >"$work/containerd.log" 2>&1 &
containerd_pid=$!
wait_for containerd ctr version
ctr images import --snapshotter native "$work/image.tar" >/dev/null

say "mistakes are refused"
expect_refusal 'set NEO4J_AUTH'
expect_refusal NEO4J_server_bolt_tls__level --env NEO4J_AUTH=none --env NEO4J_server_bolt_tls__level=REQUIRED
mkdir "$work/data/databases"
expect_refusal 'kotoba migrate' --env NEO4J_AUTH=none
rmdir "$work/data/databases"
mkdir "$work/conf"
echo server.bolt.tls_level=REQUIRED >"$work/conf/neo4j.conf"
expect_refusal /conf/neo4j.conf --env NEO4J_AUTH=none --mount "type=bind,src=$work/conf,dst=/conf,options=rbind:ro"

say "the first start takes the password"
echo 'Ada' >"$work/import/people.csv"
start --env NEO4J_AUTH=neo4j/first-password --env 'NEO4J_PLUGINS=["apoc"]' --env NEO4J_server_memory_heap_max__size=1G \
  --mount "type=bind,src=$work/import,dst=/var/lib/neo4j/import,options=rbind:ro"
for words in 'Bolt enabled on 0.0.0.0:7687.' 'Remote interface available at' 'no effect in KotobaDB: NEO4J_server_memory_heap_max__size'; do
  grep -qF "$words" "$work/container.log" || die "the log lacks \"$words\""
done
expect_answer Ada first-password "LOAD CSV FROM 'file:///people.csv' AS row CREATE (p:Person {name: row[0]}) RETURN p.name"
expect_answer refused '' 'RETURN 1'
ctr task exec --exec-id health "$name" sh -c 'wget -q --spider http://localhost:7474 || exit 1'
# ctr can fail to pass on the end of an empty input, so the container opens its own.
shell() { ctr task exec --exec-id "shell-$RANDOM" "$name" sh -c 'exec cypher-shell -u neo4j "$@" </dev/null' sh "$@"; }
[[ $(shell -p first-password -a bolt://localhost:7687 'MATCH (p) RETURN p.name AS name, 1 AS one;') == $'name, one\n"Ada", 1' ]] ||
  die "cypher-shell has given another answer"
shell -p first-password
if shell -p wrong-password 'RETURN 1' &>/dev/null || shell -p first-password 'RETURN 1 / 0' &>/dev/null; then
  die "cypher-shell has hidden a failure"
fi
[[ $(ctr task exec --exec-id user "$name" cat /proc/1/status | grep -cP '^[UG]id:(\t7474){4}$') == 2 ]] || die "the database runs as root"
ctr task exec --exec-id query "$name" sh -c 'KOTOBA_PASSWORD=first-password kotoba --user neo4j query "RETURN 1"' >/dev/null
[[ $(curl --silent --noproxy '*' --output /dev/null --write-out '%{http_code}' "http://$inside:7474/") == 200 ]] || die "port 7474 is not served"
stop TERM

say "a later start keeps the data and the password, also of a container that ran as root"
chown -R 0:0 "$work/data"
start --env NEO4J_AUTH=neo4j/second-password
expect_answer Ada first-password 'MATCH (p:Person) RETURN p.name'
expect_answer refused second-password 'RETURN 1'
stop KILL || true

say "none turns the login off, also after a kill"
start --env NEO4J_AUTH=none
expect_answer Ada '' 'MATCH (p:Person) RETURN p.name'
stop TERM

say "a database that has never had a login takes new users without TLS"
rm -r "$work/data/kotoba"
start --env NEO4J_dbms_security_auth__enabled=false
expect_answer '' '' "CREATE USER ada SET PASSWORD 'password of ada'"
stop TERM
say "the image has passed"
