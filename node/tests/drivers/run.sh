#!/usr/bin/env bash
# run.sh DRIVER ADDRESS...: installs one of Neo4j's drivers into the cache, and runs its program against these members.
# PROGRAM names another one for Python, JavaScript or Java, and LIMIT_S gives it more than 100 s.
# Ends with 77 where the language or the driver cannot be had.
# run.sh oracle ARGUMENT...: runs the comparison with Neo4j that ../oracle/README.md describes.
# run.sh script FILE ARGUMENT...: runs any Python program with the driver.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
driver=$1
version=${driver#*@}
limit_s=${LIMIT_S:-100}
shift
cache=${KOTOBA_CACHE:-$HOME/.cache/kotoba}/drivers/${driver//[^a-z0-9]/}
mkdir -p "$cache"
cd "$cache"

# install COMMAND... : once.
install() { [[ -e installed ]] || { "$@" >&2 && touch installed; } || exit 77; }

case $driver in
  python*)
    install env PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --upgrade --target . "neo4j${driver#python}"
    PYTHONPATH=$cache exec timeout "$limit_s" python3 -u "$here/${PROGRAM:-check.py}" "$@"
    ;;
  tools)
    install env PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --upgrade --target . \
      'neomodel==7.*' 'langchain-neo4j==0.11.*' 'neo4j-graphrag==1.21.*'
    PYTHONPATH=$cache exec timeout 200 python3 -u "$here/tools.py" "$@"
    ;;
  oracle)
    install env PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --upgrade --target . 'neo4j==6.*'
    # The names of case files are relative to the caller's directory.
    cd "$OLDPWD"
    PYTHONPATH=$cache exec timeout 1800 python3 -B -u "$here/../oracle/oracle.py" "$@"
    ;;
  script)
    install env PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --upgrade --target . 'neo4j==6.*'
    cd "$OLDPWD"
    PYTHONPATH=$cache exec timeout 600 python3 -B "$@"
    ;;
  javascript@*)
    install npm install --silent --no-audit --no-fund --prefix . "neo4j-driver@$version"
    NODE_PATH=$cache/node_modules exec timeout "$limit_s" node "$here/${PROGRAM:-check.js}" "$@"
    ;;
  go@*)
    module=github.com/neo4j/neo4j-go-driver/${version%%.*}
    sed "s|github.com/neo4j/neo4j-go-driver/v6|$module|" "$here/check.go" >check.go
    echo 'module check' >go.mod.new
    install sh -c "mv go.mod.new go.mod && go get $module@$version"
    go build -o check check.go
    DRIVER_VERSION=$version exec timeout 100 ./check "$@"
    ;;
  java@*)
    cp "$here/pom.xml" .
    install mvn --quiet --batch-mode dependency:copy-dependencies -DoutputDirectory=lib "-Ddriver.version=$version"
    DRIVER_VERSION=$version exec timeout "$limit_s" java -XX:TieredStopAtLevel=1 -cp 'lib/*' "$here/${PROGRAM:-Check.java}" "$@"
    ;;
  *) echo "usage: run.sh python==VERSION|javascript@VERSION|go@VERSION|java@VERSION|tools ADDRESS..., or run.sh oracle --help" >&2 && exit 2 ;;
esac
