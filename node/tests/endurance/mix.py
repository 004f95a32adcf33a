"""The graph of each database, and the statements that run on it. No statement changes the size of the graph."""

import threading
import time
from collections import deque
from random import Random

from neo4j import Driver, RoutingControl
from waiting import Failure

DATABASES = ["neo4j", "second"]
USERS = 5_000
DIMENSIONS = 32
WORDS = 2_000
LOAD_BATCH = 250

SCHEMA = [
    "CREATE CONSTRAINT FOR (u:User) REQUIRE u.id IS UNIQUE",
    "CREATE INDEX FOR (p:Post) ON (p.written)",
    "CREATE FULLTEXT INDEX words FOR (p:Post) ON EACH [p.text]",
    "CREATE VECTOR INDEX meanings FOR (p:Post) ON p.embedding",
    "CALL db.awaitIndexes(60)",
]
CREATE_USERS = """
    UNWIND $rows AS row
    CREATE (:User {id: row.id, visits: 0})-[:WROTE]->(:Post {text: row.text, embedding: row.embedding, written: datetime()})"""
CREATE_FOLLOWS = "UNWIND $rows AS row MATCH (u:User {id: row.id}), (v:User {id: row.other}) CREATE (u)-[:FOLLOWS]->(v)"

# Each of these statements returns at least one row.
WRITES = [
    """MATCH (u:User {id: $id})-[:WROTE]->(old) DETACH DELETE old
       CREATE (u)-[:WROTE]->(:Post {text: $text, embedding: $embedding, written: datetime()}) RETURN u.id""",
    "MATCH (u:User {id: $id})-[old:FOLLOWS]->(), (v:User {id: $other}) DELETE old CREATE (u)-[:FOLLOWS]->(v) RETURN u.id",
    "MATCH (u:User {id: $id}) SET u.visits = u.visits + 1 RETURN u.visits",
]
READS = [
    "MATCH (u:User {id: $id}) RETURN u",
    "MATCH (:User {id: $id})-[:FOLLOWS*1..3]-()-[:WROTE]->(p) RETURN p.text",
    "MATCH (p:Post) WHERE p.written IS NOT NULL RETURN p.text ORDER BY p.written DESC LIMIT 10",
    "CALL db.index.fulltext.queryNodes('words', $text, {limit: 10}) YIELD node RETURN node.written",
    "CALL db.index.vector.queryNodes('meanings', 10, $embedding) YIELD node RETURN node.written",
]
ALGORITHM = [
    "CALL gds.graph.project('follows', 'User', 'FOLLOWS')",
    "CALL gds.pageRank.stream('follows') YIELD score RETURN max(score)",
    "CALL gds.graph.drop('follows') YIELD graphName",
]


def parameters_for(user: int, random: Random) -> dict[str, object]:
    return {
        "id": user,
        "other": random.randrange(USERS),
        "text": " ".join(f"word{random.randrange(WORDS)}" for _ in range(8)),
        "embedding": [random.gauss(0, 1) for _ in range(DIMENSIONS)],
    }


def create_graphs(driver: Driver) -> None:
    random = Random(0)
    for database in DATABASES:
        driver.execute_query("CREATE DATABASE $name IF NOT EXISTS", name=database)
        for statement in SCHEMA:
            driver.execute_query(statement, database_=database)
        rows = [parameters_for(user, random) for user in range(USERS)]
        for statement in [CREATE_USERS, CREATE_FOLLOWS]:
            for first in range(0, USERS, LOAD_BATCH):
                driver.execute_query(statement, rows=rows[first : first + LOAD_BATCH], database_=database)


def run_algorithm(driver: Driver) -> None:
    for database in DATABASES:
        for statement in ALGORITHM:
            driver.execute_query(statement, database_=database)


def require_unchanged_size(driver: Driver) -> None:
    for database in DATABASES:
        [counts] = driver.execute_query("RETURN COUNT { () }, COUNT { ()-->() }", database_=database).records
        if counts.values() != [2 * USERS, 2 * USERS]:
            raise Failure(f"{database} has {counts[0]} nodes and {counts[1]} relationships, instead of {2 * USERS} of each")


def run_client(driver: Driver, seed: int, per_second: float, latencies_s: deque[float], stop: threading.Event) -> None:
    """Sends random statements until `stop` is set. A client that has fallen behind does not catch up."""
    random = Random(seed)
    took_s = 0.0
    while not stop.wait(random.uniform(0.5, 1.5) / per_second - took_s):
        statement = random.choice(WRITES + READS)
        parameters = parameters_for(random.randrange(USERS), random)
        routing = RoutingControl.WRITE if statement in WRITES else RoutingControl.READ
        began = time.monotonic()
        result = driver.execute_query(statement, parameters, routing_=routing, database_=random.choice(DATABASES))
        took_s = time.monotonic() - began
        if not result.records:
            raise Failure(f"this statement returned no row for the user {parameters['id']}: {statement}")
        latencies_s.append(took_s)
