"""The installed wheel migrates from a real Neo4j. The soak runs this file, and pytest does not find it by itself."""

import os
import socket
import subprocess
import time
from pathlib import Path

import neo4j
import pytest
from host_names import with_host_name

SCRIPT = Path(__file__).parents[3] / "bench/peers/neo4j.sh"
# The first start downloads Neo4j.
STARTS_WITHIN_S = 500
BOLT_PORT = 7687


@pytest.fixture
def neo4j_ip(tmp_path):
    """Runs Neo4j. Its ports are fixed, so it gets a loopback address that depends on this process."""
    ip = socket.inet_ntoa((127 << 24 | 1 << 23 | os.getpid()).to_bytes(4, "big"))
    log = tmp_path / "neo4j/logs/neo4j.log"
    with subprocess.Popen([SCRIPT, tmp_path / "neo4j", ip, "512m"]) as server:
        try:
            deadline = time.monotonic() + STARTS_WITHIN_S
            while not (log.exists() and "Started." in log.read_text()):
                assert server.poll() is None and time.monotonic() < deadline, "Neo4j has not started"
                time.sleep(0.2)
            yield ip
        finally:
            server.kill()


def test_the_wheel_migrates_from_a_neo4j_that_is_named_by_a_host_name(neo4j_ip, kotoba, tmp_path):
    prefix = with_host_name("old-graph.test", neo4j_ip, "files dns", tmp_path)
    with neo4j.GraphDatabase.driver(f"bolt://{neo4j_ip}:{BOLT_PORT}") as source:
        source.execute_query("CREATE (:Person {name: 'Ada'})-[:KNOWS {since: 1833}]->(:Person {name: 'Charles'})")
    environment = {**os.environ, "KOTOBA_CLUSTER": kotoba.cluster, "KOTOBA_USER": kotoba.auth[0], "KOTOBA_PASSWORD": kotoba.auth[1]}
    command = [*prefix, "kotoba", "migrate", "--from", f"neo4j://old-graph.test:{BOLT_PORT}"]
    subprocess.run(command, env=environment, cwd=tmp_path, stdin=subprocess.DEVNULL, check=True, timeout=120)
    with neo4j.GraphDatabase.driver(kotoba.uri, auth=kotoba.auth) as copy:
        records = copy.execute_query("MATCH (a:Person)-[k:KNOWS]->(b:Person) RETURN a.name, k.since, b.name").records
    assert [record.values() for record in records] == [["Ada", 1833, "Charles"]]
