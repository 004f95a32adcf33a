"""impersonation.py ADDRESS ADMIN: writes as another user and as the admin, while the home databases of both change."""
import os
import sys

from neo4j import GraphDatabase

ADMIN = sys.argv[2]


def database_of_write(driver, user):
    # Unlike execute_query, this call repeats nothing, so it shows every error.
    with driver.session(impersonated_user=user) as session:
        return session.run("CREATE (:Sale)").consume().database


with GraphDatabase.driver(f"neo4j+s://{sys.argv[1]}", auth=(ADMIN, os.environ["KOTOBA_PASSWORD"])) as driver:
    for setup in [
        "CREATE DATABASE shop WAIT",
        "CREATE DATABASE office WAIT",
        "CREATE USER clerk SET PASSWORD 'password of clerk' CHANGE NOT REQUIRED",
        "GRANT ROLE editor TO clerk",
    ]:
        driver.execute_query(setup, database_="system")
    for change, homes in [
        ("SHOW USERS", ("neo4j", "neo4j")),
        ("ALTER USER clerk SET HOME DATABASE shop", ("shop", "neo4j")),
        (f"ALTER USER {ADMIN} SET HOME DATABASE office", ("shop", "office")),
        ("ALTER USER clerk REMOVE HOME DATABASE", ("neo4j", "office")),
        (f"ALTER USER {ADMIN} REMOVE HOME DATABASE", ("neo4j", "neo4j")),
    ]:
        driver.execute_query(change, database_="system")
        for _ in range(4):
            written = (database_of_write(driver, "clerk"), database_of_write(driver, None))
            assert written == homes, (change, written)
