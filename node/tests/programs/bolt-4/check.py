"""The Python driver 4.1 offers Bolt 4.1 at most, like neo4rs 0.8, so it checks the same handshake and messages."""

import neo4j
from neo4j.exceptions import CypherSyntaxError
from steps import ADDRESS, raises, run, same

AUTH = ("neo4j", "any")


def a_direct_connection_speaks_bolt_4_1() -> None:
    with neo4j.GraphDatabase.driver(f"bolt://{ADDRESS}", auth=AUTH) as driver, driver.session(fetch_size=2) as session:
        same(tuple(session.run("RETURN 1").consume().server.protocol_version), (4, 1))
        same(session.run("UNWIND range(1, 5) AS n RETURN n").value(), [1, 2, 3, 4, 5])
        with raises(CypherSyntaxError):
            session.run("RETRUN 1").consume()

        with session.begin_transaction() as transaction:
            created = "CREATE path = (:Person {name: $name})-[:KNOWS {since: 1833}]->(:Person) RETURN path"
            path = transaction.run(created, name="Ada").single().value()
            transaction.commit()
        same([path.start_node["name"], path.relationships[0]["since"]], ["Ada", 1833])
        same(session.run("MATCH (n) WHERE id(n) = $id RETURN n.name", id=path.start_node.id).value(), ["Ada"])


def a_date_time_has_the_encoding_of_bolt_4() -> None:
    with neo4j.GraphDatabase.driver(f"bolt://{ADDRESS}", auth=AUTH) as driver, driver.session() as session:
        moment = session.run("RETURN datetime('2024-06-01T12:30:00+02:00')").single().value()
        same([moment.hour, moment.utcoffset().seconds], [12, 7200])
        same(session.run("RETURN $moment.epochSeconds", moment=moment).value(), [1717237800])


def routing_works_without_the_route_message() -> None:
    """Before Bolt 4.3, a driver gets its routing table from a procedure of the database `system`."""
    with neo4j.GraphDatabase.driver(f"neo4j://{ADDRESS}", auth=AUTH) as driver, driver.session() as session:
        session.write_transaction(lambda transaction: transaction.run("CREATE (:Routed {n: 1})").consume())
        same(session.read_transaction(lambda transaction: transaction.run("MATCH (r:Routed) RETURN r.n").value()), [1])


run(
    a_direct_connection_speaks_bolt_4_1,
    a_date_time_has_the_encoding_of_bolt_4,
    routing_works_without_the_route_message,
)
