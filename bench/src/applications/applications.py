"""Runs one small application through the default transactions of Neo4j's Python driver, and prints its times as a JSON list.

Usage: applications.py ADDRESS APPLICATION SIZE. The times are those of all steps, of their first fifth, and of their last fifth.
"""

import json
import logging
import random
import re
import secrets
import sys
import time
from abc import ABC, abstractmethod
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import neo4j

ROWS_PER_BATCH = 500


class Client:
    """Each client gives its labels a suffix of its own, so it needs no empty database."""

    def __init__(self, driver: neo4j.Driver) -> None:
        self.driver = driver
        self.suffix = f"_{secrets.token_hex(4)}"

    def write(self, statement: str, **parameters: Any) -> list[list[Any]]:
        return self.run(statement, parameters, neo4j.RoutingControl.WRITE)

    def read(self, statement: str, **parameters: Any) -> list[list[Any]]:
        return self.run(statement, parameters, neo4j.RoutingControl.READ)

    def run(self, statement: str, parameters: dict[str, Any], routing: neo4j.RoutingControl) -> list[list[Any]]:
        text = re.sub(r":[A-Z][a-z]+", lambda label: label[0] + self.suffix, statement)
        result = self.driver.execute_query(text, parameters, routing_=routing, database_="neo4j")
        return [record.values() for record in result.records]


class Application(Client, ABC):
    """The size decides how much data an application has, and how many steps it takes."""

    clients = 1

    def __init__(self, driver: neo4j.Driver, size: int) -> None:
        super().__init__(driver)
        self.size = size
        self.steps = size

    def make_unique(self, *labels: str) -> None:
        for label in labels:
            self.write(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE")

    @abstractmethod
    def prepare(self) -> None: ...

    @abstractmethod
    def step(self, number: int) -> None: ...

    @abstractmethod
    def check(self) -> None: ...


def expect(found: object, expected: object) -> None:
    if found != expected:
        raise RuntimeError(f"the database answers {found}, and not {expected}")


class Queue(Application):
    """Twenty jobs wait. A worker takes the oldest and leaves a message in an outbox, which a relay empties."""

    WAITING = 20

    def prepare(self) -> None:
        self.write("CREATE INDEX FOR (j:Job) ON (j.seq)")
        self.write("CREATE INDEX FOR (m:Message) ON (m.state)")
        self.write("UNWIND range(0, $count - 1) AS seq CREATE (:Job {seq: seq})", count=self.WAITING)

    def step(self, number: int) -> None:
        self.write("CREATE (:Job {seq: $seq})", seq=number + self.WAITING)
        taken = self.write(
            "MATCH (j:Job) WHERE j.seq IS NOT NULL WITH j ORDER BY j.seq LIMIT 1 "
            "CREATE (m:Message {job: j.seq, state: 'new'}) DELETE j RETURN m.job"
        )
        expect(taken, [[number]])
        if number % 10 == 9:
            expect(self.write("MATCH (m:Message {state: 'new'}) SET m.state = 'sent' RETURN count(m)"), [[10]])

    def check(self) -> None:
        expect(self.read("MATCH (j:Job) RETURN count(j)"), [[self.WAITING]])


class Retrieval(Application):
    """A question finds five chunks and counts their use. After every fifth question, a document is edited."""

    DIMENSIONS = 1_536
    CHUNKS_PER_DOCUMENT = 5
    STORE = (
        "UNWIND $chunks AS row MERGE (d:Document {id: row.document}) MERGE (c:Chunk {id: row.id}) "
        "MERGE (d)-[:HAS]->(c) SET c.text = row.text WITH c, row "
        "CALL db.create.setNodeVectorProperty(c, 'embedding', row.embedding)"
    )

    def prepare(self) -> None:
        self.steps = self.size // 5
        self.documents = self.size // self.CHUNKS_PER_DOCUMENT
        self.topics = [[random.gauss(0, 1) for _ in range(self.DIMENSIONS)] for _ in range(50)]
        self.make_unique("Document", "Chunk")
        self.write(
            f"CREATE VECTOR INDEX chunks{self.suffix} FOR (c:Chunk) ON c.embedding "
            f"OPTIONS {{indexConfig: {{`vector.dimensions`: {self.DIMENSIONS}}}}}"
        )
        for first in range(0, self.documents, 10):
            documents = range(first, min(first + 10, self.documents))
            self.write(self.STORE, chunks=[chunk for document in documents for chunk in self.chunks_of(document)])

    def embedding(self) -> list[float]:
        one, other = random.sample(self.topics, 2)
        weight = random.random()
        return [x + weight * y for x, y in zip(one, other, strict=True)]

    def chunks_of(self, document: int) -> list[dict[str, Any]]:
        ids = range(document * self.CHUNKS_PER_DOCUMENT, (document + 1) * self.CHUNKS_PER_DOCUMENT)
        return [
            {"id": id, "document": document, "text": random.randbytes(1_000).hex(), "embedding": self.embedding()}
            for id in ids
        ]

    def step(self, number: int) -> None:
        found = self.read(
            "CALL db.index.vector.queryNodes($index, 5, $question) YIELD node, score "
            "MATCH (d:Document)-[:HAS]->(node) RETURN node.id, node.text, d.id ORDER BY score DESC",
            index=f"chunks{self.suffix}",
            question=self.embedding(),
        )
        expect(len(found), 5)
        ids = [row[0] for row in found]
        self.write("MATCH (c:Chunk) WHERE c.id IN $ids SET c.uses = coalesce(c.uses, 0) + 1", ids=ids)
        if number % 5 == 0:
            self.write(self.STORE, chunks=self.chunks_of(random.randrange(self.documents)))

    def check(self) -> None:
        expect(self.read("MATCH (c:Chunk) RETURN sum(c.uses)"), [[5 * self.steps]])


class Memory(Application):
    """An agent stores each episode of a user with the entities that it mentions, and recalls related episodes."""

    clients = 4

    def prepare(self) -> None:
        self.users = self.size // 50
        self.make_unique("User", "Entity")
        self.write("UNWIND range(0, $count - 1) AS id CREATE (:User {id: id})", count=self.users)

    def step(self, number: int) -> None:
        user = number % self.users
        entities = [f"{user}/{name}" for name in sorted(random.sample(range(30), 3))]
        self.read(
            "MATCH (e:Entity)<-[:MENTIONS]-(p:Episode) WHERE e.id IN $entities "
            "WITH p, count(*) AS shared ORDER BY shared DESC, p.number DESC LIMIT 5 "
            "RETURN p.text, [(p)-[:MENTIONS]->(other) | other.id]",
            entities=entities,
        )
        self.write(
            "MATCH (u:User {id: $user}) CREATE (u)-[:HAD]->(p:Episode {number: $number, text: $text}) "
            "WITH u, p UNWIND $entities AS id MERGE (e:Entity {id: id}) SET e.seen = $number "
            "MERGE (u)-[:KNOWS]->(e) CREATE (p)-[:MENTIONS]->(e)",
            user=user,
            number=number,
            text=random.randbytes(150).hex(),
            entities=entities,
        )

    def check(self) -> None:
        expect(self.read("MATCH (:Episode)-[m:MENTIONS]->() RETURN count(m)"), [[3 * self.steps]])


class Inventory(Application):
    """Each step merges all assets of a scan, of which a tenth are new, and then deletes those that it has not seen."""

    def prepare(self) -> None:
        self.steps = 30
        self.make_unique("Asset", "Account")
        self.write("CREATE INDEX FOR (a:Asset) ON (a.scan)")
        self.step(-1)

    def step(self, number: int) -> None:
        first = number * self.size // 10
        assets = [{"id": id, "account": id % 20, "name": f"asset {id}"} for id in range(first, first + self.size)]
        for start in range(0, self.size, ROWS_PER_BATCH):
            self.write(
                "UNWIND $assets AS row MERGE (a:Asset {id: row.id}) SET a.name = row.name, a.scan = $scan "
                "MERGE (o:Account {id: row.account}) MERGE (o)-[r:OWNS]->(a) SET r.scan = $scan",
                assets=assets[start : start + ROWS_PER_BATCH],
                scan=number,
            )
        prune = "MATCH (a:Asset) WHERE a.scan < $scan WITH a LIMIT $limit DETACH DELETE a RETURN count(*)"
        while self.write(prune, scan=number, limit=ROWS_PER_BATCH) == [[ROWS_PER_BATCH]]:
            pass

    def check(self) -> None:
        expect(self.read("MATCH (:Account)-[:OWNS]->(a) RETURN count(a)"), [[self.size]])


class Events(Application):
    """Each device has a chain of its last fifty events. A step appends one, deletes the oldest, and reads the newest ten."""

    clients = 4
    KEPT = 50

    def prepare(self) -> None:
        self.devices = self.size // 250
        self.make_unique("Device")
        for device in range(self.devices):
            self.write("CREATE (d:Device {id: $id})-[:LAST]->(e:Event {value: 0})<-[:FIRST]-(d)", id=device)
            for _ in range(self.KEPT - 1):
                self.append(device)

    def append(self, device: int) -> None:
        # Writing the device first makes Neo4j lock it before the statement reads the chain.
        self.write(
            "MATCH (d:Device {id: $id}) SET d.changed = timestamp() WITH d MATCH (d)-[last:LAST]->(previous) "
            "CREATE (previous)-[:NEXT]->(:Event {value: $value})<-[:LAST]-(d) DELETE last",
            id=device,
            value=random.random(),
        )

    def step(self, number: int) -> None:
        device = number % self.devices
        self.append(device)
        self.write(
            "MATCH (d:Device {id: $id}) SET d.changed = timestamp() WITH d MATCH (d)-[:FIRST]->(oldest)-[:NEXT]->(next) "
            "CREATE (d)-[:FIRST]->(next) DETACH DELETE oldest",
            id=device,
        )
        self.read("MATCH (:Device {id: $id})-[:LAST]->()<-[:NEXT*0..9]-(e) RETURN avg(e.value)", id=device)

    def check(self) -> None:
        expect(self.read("MATCH (e:Event) RETURN count(e)"), [[self.KEPT * self.devices]])


class Permissions(Application):
    """A step checks whether a user may open a folder. Every tenth step moves a folder, or gives a group access to one."""

    clients = 4
    CHILDREN = 4

    def prepare(self) -> None:
        self.steps = 2 * self.size
        self.groups = self.size // 20
        self.make_unique("Folder", "Group", "Member")
        self.write("UNWIND range(0, $count - 1) AS id CREATE (:Folder {id: id})", count=self.size)
        self.write("UNWIND range(0, $count - 1) AS id CREATE (:Group {id: id})", count=self.groups)
        self.write(
            "MATCH (f:Folder) WHERE f.id > 0 MATCH (p:Folder {id: (f.id - 1) / $children}) CREATE (f)-[:IN]->(p)",
            children=self.CHILDREN,
        )
        self.write(
            "UNWIND range(0, $count - 1) AS id CREATE (m:Member {id: id}) WITH m UNWIND [1, 7, 13] AS factor "
            "MATCH (g:Group {id: m.id * factor % $groups}) MERGE (m)-[:OF]->(g)",
            count=self.size,
            groups=self.groups,
        )
        self.write("MATCH (g:Group), (f:Folder {id: g.id}) CREATE (g)-[:READS]->(f)")

    def step(self, number: int) -> None:
        folder = random.randrange(1, self.size)
        self.read(
            "MATCH (m:Member {id: $member}), (f:Folder {id: $folder}) "
            "RETURN EXISTS { (f)-[:IN*0..]->()<-[:READS]-()<-[:OF]-(m) }",
            member=random.randrange(self.size),
            folder=folder,
        )
        if number % 20 == 0:
            # A parent always has a lower id, so no move makes a cycle.
            self.write(
                "MATCH (f:Folder {id: $folder}), (p:Folder {id: $parent}) SET f.moved = timestamp() "
                "WITH f, p MATCH (f)-[old:IN]->() DELETE old CREATE (f)-[:IN]->(p)",
                folder=folder,
                parent=random.randrange(folder // self.CHILDREN + 1),
            )
        elif number % 20 == 10:
            self.write(
                "MATCH (g:Group {id: $group}), (f:Folder {id: $folder}) MERGE (g)-[:READS]->(f)",
                group=random.randrange(self.groups),
                folder=folder,
            )

    def check(self) -> None:
        expect(self.read("MATCH (:Folder)-[r:IN]->() RETURN count(r)"), [[self.size - 1]])


APPLICATIONS: dict[str, type[Application]] = {
    "queue": Queue,
    "retrieval": Retrieval,
    "memory": Memory,
    "inventory": Inventory,
    "events": Events,
    "permissions": Permissions,
}


def measure(application: Application) -> list[float]:
    application.prepare()
    application.write("CALL db.awaitIndexes()")
    fifth = application.steps // 5
    times = []
    with ThreadPoolExecutor(application.clients) as clients:
        for first in range(0, 5 * fifth, fifth):
            began = time.monotonic()
            list(clients.map(application.step, range(first, first + fifth)))
            times.append(time.monotonic() - began)
    application.check()
    return [sum(times), times[0], times[-1]]


def main() -> None:
    address, name, size = sys.argv[1:]
    random.seed(1)
    # The driver would print a warning for each retry.
    logging.getLogger("neo4j").setLevel(logging.ERROR)
    with neo4j.GraphDatabase.driver(f"neo4j://{address}", notifications_min_severity="OFF") as driver:
        print(json.dumps(measure(APPLICATIONS[name](driver, int(size)))))


if __name__ == "__main__":
    main()
