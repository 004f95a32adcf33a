"""What a program expects of the official Python driver, in any of its versions."""
import sys
from concurrent.futures import ThreadPoolExecutor
from uuid import UUID

import neo4j
import pytz
from neo4j import GraphDatabase, Query
from neo4j.exceptions import ClientError, CypherSyntaxError, DatabaseError
from neo4j.spatial import CartesianPoint, WGS84Point
from neo4j.time import Date, DateTime, Duration, Time

COUNT_UP = "MERGE (c:Counter) SET c.n = coalesce(c.n, 0) + 1 RETURN c.n"

routed = GraphDatabase.driver(f"neo4j://{sys.argv[1]}", auth=("any", "login"))
direct = GraphDatabase.driver(f"bolt://{sys.argv[2]}")


def fails(kind, code, work):
    try:
        work()
    except kind as error:
        assert code in error.code, error
    else:
        raise AssertionError(f"no {code}")


def write(work, driver=routed, database=None):
    with driver.session(database=database) as session:
        return (getattr(session, "execute_write", None) or session.write_transaction)(work)


def count_up(tx):
    return tx.run(COUNT_UP).single()[0]


with routed.session(fetch_size=100) as session:
    moment = DateTime(2024, 7, 1, 12, 30, 15, 123456789)
    received = session.run("RETURN vector([1.5], 1, FLOAT32), uuid(0, 2)").single().values()
    if neo4j.__version__ >= "6":
        from neo4j.vector import Vector

        assert direct.get_server_info().protocol_version == (6, 1)
        # The driver's vectors have no equality, but their representation shows their bytes and their type.
        assert repr(received) == repr([Vector([1.5], "f32"), UUID(int=2)]), received
        for value in [*received, Vector([-0.1, 2.0], "f64"), *(Vector([-128, 7], f"i{bits}") for bits in (8, 16, 32, 64))]:
            back = session.run("CREATE (n:Value {v: $v}) RETURN n.v, n", v=value).single()
            assert repr(back[0]) == repr(value) == repr(back[1]["v"]), (value, back)
        fails(ClientError, "ArgumentError", lambda: session.run("RETURN $v", v=Vector([float("nan")], "f32")).consume())
    else:
        assert received == [[1.5], str(UUID(int=2))], received
    for value in [
        True, -(2**63), 1.5, "größe 😀", bytearray(b"\0\xff"), ["a", "b"], Date(1815, 12, 10), Time(1, 2, 3, 4),
        Time(1, 2, 3, 4, pytz.FixedOffset(90)), moment, pytz.FixedOffset(-300).localize(moment),
        pytz.timezone("Europe/Berlin").localize(moment), Duration(months=-1, days=2, seconds=3, nanoseconds=4),
        CartesianPoint((1.0, 2.0)), WGS84Point((13.4, 52.5, 34.0)),
    ]:
        back = session.run("CREATE (n:Value {v: $v}) RETURN n.v, n, {in: [$v, null]}", v=value).single()
        assert back[0] == value == back[1]["v"] and back[2] == {"in": [value, None]}, (value, back)
    berlin = pytz.timezone("Europe/Berlin").localize(moment)
    assert session.run("RETURN toString($v)", v=berlin).single()[0] == "2024-07-01T12:30:15.123456789+02:00[Europe/Berlin]"

    result = session.run("CREATE p = (:A {n: 1})-[:T {w: 2}]->(:B)<-[:U]-(:C) RETURN p")
    path = result.single()[0]
    assert [(r.type, set(r.start_node.labels)) for r in path.relationships] == [("T", {"A"}), ("U", {"C"})]
    assert result.consume().counters.relationships_created == 2
    assert sum(row[0] for row in session.run("UNWIND range(1, 1000) AS i RETURN i")) == 500500

    with session.begin_transaction() as tx:
        tx.run("CREATE (:RolledBack)")
        assert tx.run("MATCH (n:RolledBack) RETURN count(n)").single()[0] == 1
        tx.rollback()
    fails(CypherSyntaxError, "SyntaxError", lambda: session.run("RETURN").consume())
    endless = Query("UNWIND range(1, 9223372036854775807) AS i RETURN count(*)", timeout=0.2)
    fails(ClientError, "TransactionTimedOutClientConfiguration", lambda: session.run(endless).consume())
    session.run("CREATE (:Marked)").consume()
    bookmarks = session.last_bookmarks() if hasattr(session, "last_bookmarks") else [session.last_bookmark()]

with direct.session(bookmarks=bookmarks, database="kotoba") as session:
    assert session.run("MATCH (n:Marked|RolledBack) RETURN labels(n)").value() == [["Marked"]]


def single(text):
    return write(lambda tx: tx.run(text).single(), direct)


def pay(tx):
    """Another client changes what the transaction reads after its batches."""
    tx.run("CALL apoc.periodic.iterate('UNWIND range(1, 10) AS i RETURN i', 'CREATE (:Payment)', {})").consume()
    tx.run("MATCH (r:Rate) RETURN count(r)").consume()
    single("CREATE (:Rate)")
    tx.run("CREATE (:Receipt)").consume()


fails(DatabaseError, "ExecutionFailed", lambda: write(pay))
assert single("MATCH (p:Payment) RETURN count(p)")[0] == 10

fails(DatabaseError, "ConstraintCreationFailed", lambda: single("CREATE CONSTRAINT FOR (p:Payment) REQUIRE p.id IS NOT NULL"))
for text in ["CREATE CONSTRAINT mail FOR (p:Person) REQUIRE p.mail IS UNIQUE", "CREATE DATABASE shop WAIT"]:
    single(text)
with routed.session() as session, session.begin_transaction() as tx:
    assert tx.run("DROP CONSTRAINT mail").consume().counters.constraints_removed == 1
    assert tx.run("DROP DATABASE shop").consume().counters.system_updates == 1
    tx.rollback()
assert single("SHOW CONSTRAINTS YIELD name")[0] == "mail" and single("USE shop RETURN 1")[0] == 1

with ThreadPoolExecutor(2) as pool:
    assert sorted(pool.map(lambda _: write(count_up), range(6))) == list(range(1, 7))
attempts = []
# Older drivers ask the address that they were given for the name of the database, before every transaction.
databases = ["neo4j"] if neo4j.__version__.startswith("4.") else ["neo4j", None]
diallers = [(GraphDatabase.driver(f"neo4j://{address}"), database) for address in sys.argv[1:] for database in databases]


def connect_to_two_members(driver, database):
    """A driver trusts the name that it has learnt only while it has a connection."""
    with driver.session(database=database) as first, driver.session(database=database) as second:
        with first.begin_transaction(), second.begin_transaction():
            pass


def interrupted(tx):
    attempts.append(tx.run(COUNT_UP).consume().server.address)
    if len(attempts) == 1:
        print("kill", attempts[0])
        input()
    return count_up(tx)


for dialler in diallers:
    connect_to_two_members(*dialler)
assert write(interrupted) == 8 and attempts[-1] != attempts[0], attempts
for dialler, database in diallers:
    assert write(lambda tx: tx.run("RETURN 1").single()[0], dialler, database) == 1
    dialler.close()
routed.close()
direct.close()
print("done")
