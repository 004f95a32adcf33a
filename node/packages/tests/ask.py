"""ask.py URI PASSWORD STATEMENT: prints the first value of the answer, or "refused" if the login of the user neo4j fails."""

import sys

import neo4j

uri, password, statement = sys.argv[1:]
with neo4j.GraphDatabase.driver(uri, auth=("neo4j", password) if password else None) as driver:
    try:
        print(driver.execute_query(statement).records[0][0])
    except neo4j.exceptions.AuthError:
        print("refused")
