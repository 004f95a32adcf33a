"""Creates the indexes and constraints of the social graph, and waits until they are built.

usage: schema.py BOLT_ADDRESS [--shapes]

With --shapes, it prepares the loaded graph for the statements of shapes.toml instead.
"""

import sys
import tomllib
from pathlib import Path

from bolt import Connection

STATEMENTS = Path(__file__).parents[2] / "workload/statements.toml"
SHAPES = STATEMENTS.with_name("shapes.toml")


def create_schema(database: Connection, file: Path = STATEMENTS) -> None:
    for command in tomllib.loads(file.read_text())["schema"]:
        database.run(command)
    database.run("CALL db.awaitIndexes(3600)")


if __name__ == "__main__":
    create_schema(Connection(sys.argv[1]), SHAPES if "--shapes" in sys.argv[2:] else STATEMENTS)
