"""ask.py URI PASSWORD STATEMENT: prints the first value of the answer if it has one, or "refused" if the login of the user neo4j fails."""

import sys

import neo4j

uri, password, statement = sys.argv[1:]
with neo4j.GraphDatabase.driver(uri, auth=("neo4j", password) if password else None) as driver:
    try:
        for record in driver.execute_query(statement).records[:1]:
            print(record[0])
    except neo4j.exceptions.AuthError:
        print("refused")
