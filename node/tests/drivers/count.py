"""Prints the number of nodes before and after a write that is rolled back, as a routing driver sees it."""
import sys

from neo4j import GraphDatabase

COUNT = "MATCH (n) RETURN count(n)"

with GraphDatabase.driver(f"neo4j://{sys.argv[1]}") as driver, driver.session() as session:
    with session.begin_transaction() as tx:
        tx.run("CREATE ()")
        print(tx.run(COUNT).single()[0])
        tx.rollback()
    print(session.execute_read(lambda tx: tx.run(COUNT).single()[0]))
