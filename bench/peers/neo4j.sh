#!/usr/bin/env bash
# neo4j.sh HOME_DIR IP [HEAP]: Neo4j 5.26 Community with APOC core in the foreground, as an oracle for answers and a peer for speed.
# Bolt on IP:7687, HTTP on IP:7474, no login; IP is a loopback address. LOAD CSV reads HOME_DIR/import. PAGECACHE sets its page cache.
# It is ready after some ten seconds, when HOME_DIR/logs/neo4j.log says "Started".
# NEO4J_VERSION=2026.08.1 runs that release instead, without APOC, which Maven lacks for it. It needs Java 21 or later, from JAVA_HOME or /usr/lib/jvm, and a HOME_DIR of its own.
# Its default language is then Cypher 25; NEO4J_LANGUAGE=CYPHER_5 at the first start gives what an upgraded installation has.
# NEO4J_GDS=1 adds the open Graph Data Science library 2.13 to Neo4j 5.26.
# Arguments after HEAP are given to neo4j-admin, which then runs instead of the server.
# The first call installs the jars by Maven (Java 17) into ~/.cache/kotoba. Neo4j is GPL-3.0: it is run, never linked, shipped or copied from.
set -euo pipefail
home=$1 ip=$2 heap=${3:-1g}
cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/neo4j
version=${NEO4J_VERSION:-5.26.30} apoc=5.26.0 java=java main=CommunityEntryPoint settings=()
[[ $version == 5.26.30 ]] || cache+=-$version
library=''
if [[ ${NEO4J_GDS:-} ]]; then
  cache+=-gds
  for artifact in proc opengds-extension open-write-services; do
    library+="<dependency><groupId>org.neo4j.gds</groupId><artifactId>$artifact</artifactId><version>2.13.9</version></dependency>"
  done
fi

if [[ $version != 5.* ]]; then
  apoc='' java='' main=Neo4jCommunity
  # Fleet discovery would broadcast on the local network.
  settings=("db.query.default_language=${NEO4J_LANGUAGE:-CYPHER_25}" server.fleet_discovery.enabled=false dbms.fleet_manager.enabled=false)
  for jdk in "${JAVA_HOME:-}" /usr/lib/jvm/*; do
    if grep -qsE '^JAVA_VERSION="(2[1-9]|[3-9][0-9])' "$jdk/release"; then java=$jdk/bin/java; break; fi
  done
  [[ $java ]] || { echo "Neo4j $version needs Java 21 or later: set JAVA_HOME" >&2; exit 1; }
fi

if [[ ! -f $cache/installed ]]; then
  mkdir -p "$cache/plugins"
  cat > "$cache/pom.xml" <<POM
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>peer</groupId><artifactId>peer</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.neo4j</groupId><artifactId>neo4j</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.neo4j.app</groupId><artifactId>neo4j-server</artifactId><version>$version</version></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.3.1-jre</version></dependency>
    $library
  </dependencies>
</project>
POM
  # Neo4j looks for procedures only in the folder of plugins.
  (cd "$cache" && mvn -q -B dependency:copy-dependencies -DexcludeGroupIds=org.neo4j.gds -DoutputDirectory=lib &&
    { [[ ! $library ]] || mvn -q -B dependency:copy-dependencies -DincludeGroupIds=org.neo4j.gds -DoutputDirectory=plugins; } &&
    { [[ ! $apoc ]] || mvn -q -B dependency:copy "-Dartifact=org.neo4j.procedure:apoc-core:$apoc:jar:core" -DoutputDirectory=plugins; } && touch installed) >&2
fi
# APOC's exports fail if they find this part of Hadoop without the rest.
rm -f "$cache"/lib/hadoop-common*

mkdir -p "$home/conf" "$home/import"
cat > "$home/conf/neo4j.conf" <<CONF
server.default_listen_address=$ip
server.default_advertised_address=$ip
server.bolt.listen_address=$ip:7687
server.http.listen_address=$ip:7474
server.directories.import=import
server.directories.plugins=$cache/plugins
server.memory.pagecache.size=${PAGECACHE:-512m}
dbms.security.auth_enabled=false
dbms.security.procedures.unrestricted=apoc.*,gds.*
dbms.usage_report.enabled=false
$(printf '%s\n' "${settings[@]:-}")
CONF
program=("org.neo4j.server.$main" --home-dir="$home" --config-dir="$home/conf")
if [[ $# -gt 3 ]]; then
  export NEO4J_HOME=$home NEO4J_CONF=$home/conf
  program=(org.neo4j.cli.AdminTool "${@:4}")
fi
exec "$java" "-Xms$heap" "-Xmx$heap" -XX:+UseG1GC \
  --add-opens=java.base/java.nio=ALL-UNNAMED --add-opens=java.base/java.io=ALL-UNNAMED --add-opens=java.base/sun.nio.ch=ALL-UNNAMED \
  -cp "$cache/lib/*:$cache/plugins/*" "${program[@]}"
