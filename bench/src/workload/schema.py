"""Creates the indexes and constraints of the social graph, and waits until they are built.

usage: schema.py BOLT_ADDRESS
"""

import sys
import tomllib
from pathlib import Path

from bolt import Connection

STATEMENTS = Path(__file__).parents[2] / "workload/statements.toml"


def create_schema(database: Connection) -> None:
    for command in tomllib.loads(STATEMENTS.read_text())["schema"]:
        database.run(command)
    database.run("CALL db.awaitIndexes(3600)")


if __name__ == "__main__":
    create_schema(Connection(sys.argv[1]))
