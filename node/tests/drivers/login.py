"""login.py ADDRESS READER: logs in over neo4j+s:// with KOTOBA_PASSWORD, trusting SSL_CERT_FILE; reads, and is refused all else."""
import os
import sys

from neo4j import GraphDatabase
from neo4j.exceptions import AuthError, Forbidden

URI, USER = f"neo4j+s://{sys.argv[1]}", sys.argv[2]


def refused(error, auth, statement):
    try:
        with GraphDatabase.driver(URI, auth=auth) as driver:
            driver.execute_query(statement)
    except error:
        return
    sys.exit(f"{statement} was not refused")


login = (USER, os.environ["KOTOBA_PASSWORD"])
with GraphDatabase.driver(URI, auth=login) as driver:
    print(driver.execute_query("MATCH (n) RETURN count(n)").records[0][0], "nodes")
    shown = driver.execute_query("SHOW CURRENT USER").records[0].data()
    assert (shown["user"], shown["roles"]) == (USER, ["reader"]), shown
refused(Forbidden, login, "CREATE ()")
refused(AuthError, None, "RETURN 1")
refused(AuthError, (USER, "a guess"), "RETURN 1")
