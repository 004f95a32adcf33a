"""The graph of each database, and the statements that run on it. Clients only add posts, and expiry removes them."""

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
# At the default rate, the clients write as many posts in this time as the graph has at its start.
POST_LIFE_S = 400
# The oldest post may be so much older or younger than its life.
EXPIRY_TOLERANCE_S = 20

SCHEMA = [
    "CREATE CONSTRAINT FOR (u:User) REQUIRE u.id IS UNIQUE",
    f"CREATE INDEX FOR (p:Post) ON (p.written) OPTIONS {{expireAfter: 'PT{POST_LIFE_S}S'}}",
    "CREATE FULLTEXT INDEX words FOR (p:Post) ON EACH [p.text]",
    "CREATE VECTOR INDEX meanings FOR (p:Post) ON p.embedding",
    "CALL db.awaitIndexes(60)",
    "CALL apoc.periodic.repeat('posts', 'MATCH (u:User {id: 0}) SET u.posts = COUNT { (:Post) }', 5)",
]
INSTALL_TRIGGER = "CALL apoc.trigger.install($name, 'length', 'UNWIND $assignedLabels.Post AS p SET p.length = size(p.text)', {})"
CREATE_USERS = f"""
    UNWIND $rows AS row
    WITH row, datetime() - duration({{seconds: rand() * {POST_LIFE_S}}}) AS written
    CREATE (:User {{id: row.id, visits: 0}})-[:WROTE]->(:Post {{text: row.text, embedding: row.embedding, written: written}})"""
CREATE_FOLLOWS = "UNWIND $rows AS row MATCH (u:User {id: row.id}), (v:User {id: row.other}) CREATE (u)-[:FOLLOWS]->(v)"

# Each of these statements returns at least one row.
WRITES = [
    """MATCH (u:User {id: $id})
       CREATE (u)-[:WROTE]->(:Post {text: $text, embedding: $embedding, written: datetime()}) RETURN u.id""",
    "MATCH (u:User {id: $id})-[old:FOLLOWS]->(), (v:User {id: $other}) DELETE old CREATE (u)-[:FOLLOWS]->(v) RETURN u.id",
    "MATCH (u:User {id: $id}) SET u.visits = u.visits + 1 RETURN u.visits",
]
READS = [
    "MATCH (u:User {id: $id}) RETURN u",
    "MATCH (u:User {id: $id}) OPTIONAL MATCH (u)-[:FOLLOWS*1..3]-()-[:WROTE]->(p) RETURN p.text",
    "MATCH (p:Post) WHERE p.written IS NOT NULL RETURN p.text ORDER BY p.written DESC LIMIT 10",
    "CALL db.index.fulltext.queryNodes('words', $text, {limit: 10}) YIELD node RETURN node.written",
    "CALL db.index.vector.queryNodes('meanings', 10, $embedding) YIELD node RETURN node.written",
]
SIZE = """
    MATCH (p:Post) WITH count(p) AS posts, count(p.length) AS stamped, min(p.written) AS oldest
    RETURN COUNT { (:User) } AS users, COUNT { ()-[:FOLLOWS]->() } AS follows, posts, COUNT { ()-[:WROTE]->() } AS authored, stamped,
      duration.inSeconds(oldest, datetime()).seconds AS oldestSeconds"""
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
        driver.execute_query(INSTALL_TRIGGER, name=database, database_="system")
        rows = [parameters_for(user, random) for user in range(USERS)]
        for statement in [CREATE_USERS, CREATE_FOLLOWS]:
            for first in range(0, USERS, LOAD_BATCH):
                driver.execute_query(statement, rows=rows[first : first + LOAD_BATCH], database_=database)


def run_algorithm(driver: Driver) -> None:
    for database in DATABASES:
        for statement in ALGORITHM:
            driver.execute_query(statement, database_=database)


def require_steady_size(driver: Driver) -> None:
    """Checks that the users are all there, and that the posts are exactly those of their life."""
    for database in DATABASES:
        [size] = driver.execute_query(SIZE, database_=database).records
        users, follows, posts, authored, stamped, oldest_s = size.values()
        if [users, follows, authored, stamped] != [USERS, USERS, posts, posts]:
            raise Failure(f"{database} has lost users, relationships or the writes of its trigger: {size.data()}")
        if posts == 0 or abs(oldest_s - POST_LIFE_S) > EXPIRY_TOLERANCE_S:
            raise Failure(f"the oldest of the {posts} posts in {database} has an age of {oldest_s} s, instead of {POST_LIFE_S} s")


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
