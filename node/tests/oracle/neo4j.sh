#!/usr/bin/env bash
# neo4j.sh SCRIPT HOME_DIR IP: starts Neo4j by SCRIPT, with the files and libraries that the cases in load.cypher need.
set -euo pipefail
script=$1 home=$2 ip=$3

# apoc.load.json loads these libraries, which Neo4j's own dependencies do not include.
libraries=(
  com.fasterxml.woodstox:woodstox-core:6.7.0
  org.codehaus.woodstox:stax2-api:4.2.2
  org.apache.commons:commons-collections4:4.4
  org.apache.hadoop.thirdparty:hadoop-shaded-guava:1.2.0
)

mkdir -p "$home/conf" "$home/libraries"
cp -r "$(dirname "$0")/import" "$home/"
echo apoc.import.file.enabled=true >"$home/conf/apoc.conf"
for library in "${libraries[@]}"; do
  mvn --quiet --batch-mode dependency:copy -Dartifact="$library" -DoutputDirectory="$home/libraries" >&2
done
jars=("$home"/libraries/*.jar)
JDK_JAVA_OPTIONS=-Xbootclasspath/a:$(IFS=: && echo "${jars[*]}") exec "$script" "$home" "$ip"
