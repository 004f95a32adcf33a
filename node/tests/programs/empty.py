"""empty.py HOST:PORT: deletes all data, constraints and indexes, except the lookup indexes of a new database."""

import sys

import neo4j

with neo4j.GraphDatabase.driver(f"bolt://{sys.argv[1]}") as driver, driver.session() as session:
    for name in session.run("SHOW CONSTRAINTS YIELD name").value():
        session.run(f"DROP CONSTRAINT `{name}`").consume()
    for name in session.run("SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP'").value():
        session.run(f"DROP INDEX `{name}`").consume()
    session.run("MATCH (n) DETACH DELETE n").consume()
