"""Times the graph algorithms of KotobaDB, of Neo4j's library and of NetworKit, one after the other. It prints JSON."""

import argparse
import json
import os
import re
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from graph import Graph, least_seconds
from neo4j import GraphDatabase, Session
from neo4j.exceptions import DriverError, Neo4jError

PATIENCE_S = 600
LATENCY_S = 10
# Below this, the default memory of a member is enough.
LARGE = 2_000_000
NEO4J = "127.0.0.89"
PROJECT = "CALL gds.graph.project('g', '*', {LINK: {orientation: 'UNDIRECTED'%s}}, {readConcurrency: 1}) YIELD nodeCount"
DROP = "CALL gds.graph.drop('g', false) YIELD graphName"
STATS = {
    "PageRank": "pageRank.stats('g', {concurrency: 1}) YIELD ranIterations",
    "components": "wcc.stats('g', {concurrency: 1}) YIELD computeMillis",
    "Louvain": "louvain.stats('g', {concurrency: 1}) YIELD modularity",
    "Leiden": "leiden.stats('g', {concurrency: 1, randomSeed: 1}) YIELD modularity",
    "triangles": "triangleCount.stats('g', {concurrency: 1}) YIELD globalTriangleCount",
    "betweenness": "betweenness.stats('g', {concurrency: 1, samplingSize: 32, samplingSeed: 1}) YIELD computeMillis",
    "FastRP": "fastRP.stats('g', {concurrency: 1, embeddingDimension: 128}) YIELD nodeCount",
    "Dijkstra": """allShortestPaths.dijkstra.stream('g', {sourceNode: $hub, relationshipWeightProperty: 'weight', concurrency: 1})
        YIELD totalCost RETURN sum(totalCost)""",
}


@contextmanager
def process(command: list[str], log: Path, environment: dict[str, str] | None = None) -> Iterator[None]:
    """The kernel ends the process even if this program is killed."""
    with log.open("ab") as file:
        started = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdout=file, stderr=file, env=environment)
    try:
        yield
    finally:
        started.kill()
        started.wait()


@contextmanager
def session_at(host: str) -> Iterator[Session]:
    deadline = time.monotonic() + PATIENCE_S
    with GraphDatabase.driver(f"bolt://{host}:7687", notifications_min_severity="OFF") as driver:
        while True:
            try:
                with driver.session() as session:
                    session.run("RETURN 1").consume()
                break
            except (DriverError, Neo4jError):
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.5)
        with driver.session() as session:
            yield session


def time_procedures(session: Session, graph: Graph, rounds: int) -> dict[str, list[float]]:
    """Returns the least seconds of each call, with its answer. It leaves the projection with weights."""
    hub = session.run("MATCH (n {k: $k}) RETURN id(n)", k=graph.hub).value()[0]
    figures = {}

    def measure(name: str, statement: str, before: str = "RETURN 1") -> None:
        answers = []
        seconds = []
        for _ in range(rounds):
            session.run(before).consume()
            seconds.append(least_seconds(lambda: answers.append(session.run(statement, hub=hub).value()[0]), 1))
        figures[name] = [min(seconds), answers[-1]]
        print(name, figures[name], file=sys.stderr, flush=True)

    measure("projection", PROJECT % "", DROP)
    measure("projection with weights", PROJECT % ", properties: 'weight'", DROP)
    for name, call in STATS.items():
        measure(name, f"CALL gds.{call}")
    return figures


def time_writes(session: Session, rounds: int) -> list[float]:
    """Returns the seconds of the mode `write`, and those of `SET`. Each run changes every node."""
    write = "CALL gds.degree.write('g', {writeProperty: 'score'}) YIELD writeMillis"
    by_set = "MATCH (n) CALL (n) { SET n.score = -1.0 } IN TRANSACTIONS OF 10000 ROWS"
    samples = [[least_seconds(lambda: session.run(text).consume(), 1) for text in (write, by_set)] for _ in range(rounds)]
    return [min(seconds) for seconds in zip(*samples)]


def p99_of_client(sessions: list[Session], ids: list[int]) -> list[float]:
    """One client reads and updates single nodes at each member in turn. Returns the milliseconds of both."""
    statements = ["MATCH (n) WHERE id(n) = $id RETURN n.k", "MATCH (n) WHERE id(n) = $id SET n.visit = $visit"]
    samples: list[list[float]] = [[], []]
    deadline = time.monotonic() + LATENCY_S
    while time.monotonic() < deadline:
        visit = len(samples[0])
        session = sessions[visit % len(sessions)]
        for statement, seconds in zip(statements, samples):
            seconds.append(least_seconds(lambda: session.run(statement, id=ids[visit % len(ids)], visit=visit).consume(), 1))
    return [1000 * sorted(seconds)[len(seconds) * 99 // 100] for seconds in samples]


def sum_of_terms(host: str) -> int:
    with urllib.request.urlopen(f"http://{host}:7800/metrics", timeout=10) as answer:
        return sum(int(term) for term in re.findall(r"^kotoba_raft_term\S* (\d+)", answer.read().decode(), re.MULTILINE))


def measure_neighbours(hosts: list[str]) -> list[float]:
    """Returns the p99 of reads and of writes alone, both beside a loop of jobs, and the elections meanwhile."""
    with ExitStack() as stack:
        sessions = [stack.enter_context(session_at(host)) for host in hosts]
        of_jobs = stack.enter_context(session_at(hosts[0]))
        ids = sessions[0].run("MATCH (n) RETURN id(n) LIMIT 1000").value()
        alone = p99_of_client(sessions, ids)
        terms = sum_of_terms(hosts[0])
        is_done = threading.Event()

        def run_jobs() -> None:
            calls = [f"CALL gds.{STATS[name]}" for name in ("PageRank", "Louvain", "FastRP", "betweenness")]
            while not is_done.is_set():
                for statement in [*calls, DROP, PROJECT % ""]:
                    of_jobs.run(statement.replace("oncurrency: 1", "oncurrency: 4")).consume()

        jobs = threading.Thread(target=run_jobs)
        jobs.start()
        beside = p99_of_client(sessions, ids)
        if not jobs.is_alive():
            raise SystemExit("the jobs have failed")
        is_done.set()
        jobs.join()
        return [*alone, *beside, sum_of_terms(hosts[0]) - terms]


def measure_kotoba(arguments: argparse.Namespace, graph: Graph, files: Path) -> dict[str, Any]:
    is_large = arguments.relationships > LARGE
    hosts = [f"127.0.0.{81 + number}" for number in range(1 if is_large else 3)]
    flags = ["--peers", ",".join(f"{host}:7600" for host in hosts), *(["--algorithm-memory-mib", "8192"] if is_large else [])]
    with ExitStack() as stack:
        for host in hosts:
            command = [arguments.kotoba, "serve", "--address", f"{host}:7600", "--data-dir", str(arguments.folder / host), *flags]
            stack.enter_context(process([*command, "--http-listen", f"{host}:7800"], arguments.folder / "kotoba.log"))
        with session_at(hosts[0]):
            load = [arguments.kotoba, "--cluster", f"{hosts[0]}:7700", "load", "--initial", str(files)]
            subprocess.run(load, check=True, stdout=sys.stderr, cwd=arguments.folder)
        with session_at(hosts[0]) as session:
            figures: dict[str, Any] = {"kotoba": time_procedures(session, graph, arguments.rounds)}
            if not is_large:
                figures["writes"] = time_writes(session, arguments.rounds)
                figures["neighbours"] = measure_neighbours(hosts)
        return figures


def measure_neo4j(arguments: argparse.Namespace, graph: Graph, files: Path) -> dict[str, list[float]]:
    is_large = arguments.relationships > LARGE
    environment = {**os.environ, "NEO4J_GDS": "1", "PAGECACHE": "3g" if is_large else "512m"}
    command = [arguments.neo4j, str(arguments.folder / "neo4j"), NEO4J, "12g" if is_large else "2g"]
    sources = [f"--{kind}={files / kind}.csv" for kind in ("nodes", "relationships")]
    importing = [*command[:3], "2g", "database", "import", "full", "neo4j", f"--report-file={arguments.folder}/report", *sources]
    subprocess.run(importing, check=True, env=environment, stdout=subprocess.DEVNULL)
    with process(command, arguments.folder / "neo4j.log", environment), session_at(NEO4J) as session:
        return time_procedures(session, graph, arguments.rounds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=lambda text: Path(text).resolve())
    parser.add_argument("relationships", type=int)
    parser.add_argument("rounds", type=int)
    parser.add_argument("kotoba", type=os.path.abspath)
    parser.add_argument("neo4j", nargs="?", help="the script that starts Neo4j")
    arguments = parser.parse_args()
    graph = Graph(arguments.relationships)
    files = arguments.folder / "files"
    graph.write(files)
    figures = measure_kotoba(arguments, graph, files)
    figures["library"] = measure_neo4j(arguments, graph, files) if arguments.neo4j else {}
    figures["networkit"] = graph.times_of_networkit(arguments.rounds)
    print(json.dumps(figures))


if __name__ == "__main__":
    main()
