#!/usr/bin/env bash
# run.sh KOTOBA [PROGRAM...]: checks programs written for Neo4j, each against a new one-member cluster of that binary.
# run.sh bolt://HOST:PORT [PROGRAM...]: runs the same checks against a running server without logins, such as Neo4j, to
# verify the checks themselves. This DELETES all data, indexes and constraints on that server before each program.
#
# A program is a folder here with a check, and a requirements.txt, package.json or pom.xml that pins its version.
# A check receives the server's HOST:PORT, and its output is shown only if it fails.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=../../../scripts/needs.sh
source "$here/../../../scripts/needs.sh"

all=(
  mcp-neo4j-cypher spring-data-neo4j neo4j-migrations jdbc graphql cognee neomodel cypher-shell bolt-4 cartography
  graphiti llama-index langchain-neo4j neo4j-graphrag mem0 mcp-neo4j-memory lightrag java-cdc
  neo4j-browser spark neo4j-ogm liquibase langchain-js neogma neode haystack spring-ai
  graphdatascience-1 graphdatascience-2 graphframes kafka
)
cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/programs
start_timeout_s=60
# The slowest check creates 3,713 indexes, which takes Neo4j about three minutes.
check_timeout_s=900

export DO_NOT_TRACK=1 TELEMETRY_DISABLED=1 OTEL_SDK_DISABLED=true
export GRAPHITI_TELEMETRY_ENABLED=false MEM0_TELEMETRY=False LANGSMITH_TRACING=false
export HAYSTACK_TELEMETRY_ENABLED=False
# Otherwise, importing cognee makes LiteLLM download a price list.
export LITELLM_LOCAL_MODEL_COST_MAP=True
# These keep cognee from logging into the home directory, and from burying a failure in its log.
export COGNEE_LOG_FILE=false LOG_LEVEL=CRITICAL
# This keeps mem0's files in the folder of its check, instead of the home directory.
export MEM0_DIR=mem0
# Otherwise, Spark announces an external address of the machine.
export SPARK_LOCAL_IP=127.0.0.1

# install PROGRAM: installs the program into its folder of the cache, unless the same versions are already there.
install() (
  local folder=$cache/$1 manifests manifest
  mapfile -t manifests < <(find "$here/$1" -name requirements.txt -o -name package.json -o -name pom.xml | sort)
  cat "${manifests[@]}" | cmp --silent - "$folder/installed" && exit
  rm -rf "$folder" && mkdir -p "$folder" && cp "${manifests[@]}" "$folder" && cd "$folder" || exit
  for manifest in "${manifests[@]}"; do
    case $manifest in
      *.txt) python3 -m venv venv && venv/bin/pip install --quiet --disable-pip-version-check -r requirements.txt ;;
      *.json) npm install --silent --no-audit --no-fund --ignore-scripts ;;
      *.xml) mvn --quiet --batch-mode dependency:copy-dependencies -DoutputDirectory=lib ;;
    esac || exit
  done
  cat "${manifests[@]}" >installed
)

find_chromium() {
  command -v "${KOTOBA_CHROMIUM:-chromium}" || command -v chromium-browser || command -v google-chrome
}

# Sets KOTOBA_CHROMIUM to the path of a browser, and installs Chromium if there is none.
provide_chromium() {
  find_chromium >/dev/null || install_packages chromium fonts-dejavu-core || return
  KOTOBA_CHROMIUM=$(find_chromium) && export KOTOBA_CHROMIUM
}

# check PROGRAM HOST:PORT: runs the check in a new folder, because some programs write into the current one.
check() (
  local source=$here/$1 folder=$cache/$1 limit=(timeout --foreground --verbose "$check_timeout_s")
  mkdir "$work/$1" && cd "$work/$1" || exit
  export CLASSPATH="$folder/lib/*:$source:." NODE_PATH=$folder/node_modules:$here/steps
  export PYTHONPATH=$here/steps PATH=$folder/venv/bin:$PATH PROGRAM_FOLDER=$folder KOTOBA=$target MANUAL=$here/../../../docs
  [[ ! -e $source/java.options ]] || export JDK_JAVA_OPTIONS=@$source/java.options
  if [[ -e $source/check.py ]]; then
    "${limit[@]}" python3 -u "$source/check.py" "$2"
  elif [[ -e $source/check.js ]]; then
    "${limit[@]}" node "$source/check.js" "$2"
  else
    javac -parameters -proc:none -d . "$here/steps/Steps.java" "$source"/*.java &&
      "${limit[@]}" java -XX:TieredStopAtLevel=1 programs.Check "$2"
  fi
)

# The cluster gets a random loopback address, so that its standard ports are free.
start_cluster() {
  local host=127.$((RANDOM % 250 + 1)).$((RANDOM % 250 + 1)).1 deadline=$((SECONDS + start_timeout_s))
  # The clients for the graph algorithms must not depend on the member that they reach.
  local members=1
  [[ $program != graphdatascience-* ]] || members=3
  local options=(--members "$members" --address "$host:7600")
  # The check of Neo4j Browser serves its pages from this origin.
  [[ $program != neo4j-browser ]] || options+=(--allowed-origins "http://$host:8080")
  address=$host:7687
  # The check of Kafka starts the members itself, because it kills them.
  [[ $program != kafka ]] || return 0
  "$target" dev "${options[@]}" >"$work/server.log" 2>&1 &
  server=$!
  until "$target" --cluster "$host:7700" --timeout-s 2 query 'RETURN 1' >/dev/null 2>&1; do
    if ((SECONDS > deadline)) || ! kill -0 "$server" 2>/dev/null; then
      echo "the cluster did not start:" && cat "$work/server.log"
      return 1
    fi
    sleep 0.2
  done
}

stop_cluster() {
  [[ -n $server ]] || return 0
  kill "$server" 2>/dev/null || true
  wait "$server" || true
  server=
}

# Provides an empty database, and sets `address` to its Bolt address.
prepare_database() {
  if [[ $target == bolt://* ]]; then
    address=${target#bolt://}
    "$here/../drivers/run.sh" script "$here/empty.py" "$address"
  else
    start_cluster || return
    [[ $program != java-cdc ]] || "$target" --cluster "${address%:*}:7700" changes enable
  fi
}

usage() {
  echo "usage: run.sh KOTOBA|bolt://HOST:PORT [PROGRAM...]; the programs are: ${all[*]}" >&2
  exit 2
}

target=${1:-}
[[ $target == bolt://* || -x $target ]] || usage
[[ $target == bolt://* ]] || target=$(realpath "$target")
shift
chosen=("$@")
[[ $# -gt 0 ]] || chosen=("${all[@]}")
for program in "${chosen[@]}"; do
  [[ " ${all[*]} " == *" $program "* ]] || usage
done

work=$(mktemp -d)
server=
trap 'stop_cluster; rm -rf "$work"' EXIT
failed=0
for program in "${chosen[@]}"; do
  if ! install "$program" >&2; then
    missing "$program could not be installed"
    continue
  fi
  if [[ $program == neo4j-browser ]] && ! provide_chromium; then
    missing "$program needs Chromium: name one in KOTOBA_CHROMIUM"
    continue
  fi
  started=$SECONDS
  if { prepare_database && check "$program" "$address"; } >"$work/output" 2>&1; then
    printf 'ok      %-18s %4d s\n' "$program" $((SECONDS - started))
  else
    printf 'FAILED  %-18s %4d s\n' "$program" $((SECONDS - started))
    sed 's/^/    /' "$work/output" >&2
    failed=1
  fi
  stop_cluster
done
exit "$failed"
