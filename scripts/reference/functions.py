"""Writes functions.md from the catalogue of a running member, which `node/cypher/src/builtin` defines."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from member import Member
from page import code, page, table

INTRODUCTION = """
This page lists all functions and procedures that a [Cypher](../cypher.md) statement can call. `SHOW FUNCTIONS` and
`SHOW PROCEDURES` list them in a running cluster. Names are not case-sensitive. [APOC](../apoc.md) explains the
entries whose names begin with `apoc`, and [Graph algorithms](../algorithms.md) those that begin with `gds`. The procedures
that estimate the memory of an algorithm are left out here. [Another page](missing.md) lists what Neo4j has and KotobaDB lacks.
"""

FUNCTIONS = """
## Functions

A function computes a value and can be used in any expression:

```console
$ kotoba query -o json "RETURN substring('KotobaDB', 0, 6) AS name"
{"name":"Kotoba"}
```

A signature gives the name and type of each argument, and then the type of the result. An argument that has a default,
or is marked with `?`, is optional. `NUMBER` is an integer or a float. `TEMPORAL` is a `DATE`, `TIME`, `LOCAL TIME`, `DATETIME` or
`LOCAL DATETIME`. A function that is not part of APOC returns null if one of its arguments is null, unless its
description says otherwise.
"""

PROCEDURES = """
## Procedures

A procedure is invoked with `CALL` and returns rows. `YIELD` selects the columns that the rest of the statement uses:

```console
$ kotoba query -o json "CALL dbms.components() YIELD edition RETURN edition LIMIT 1"
{"edition":"community"}
```

A signature gives the arguments, and then the columns. A procedure without columns leaves the rows of the statement unchanged.
"""


@dataclass
class Entry:
    """One function or procedure."""

    category: str
    signature: str
    description: str


def render(member: Member) -> str:
    columns = "YIELD name, category, signature, description RETURN category, signature, description"
    functions = [Entry(*row) for row in member.query(f"SHOW FUNCTIONS {columns}")]
    procedures = [Entry(*row) for row in member.query(f"SHOW PROCEDURES {columns}")]
    procedures = [entry for entry in procedures if ".estimate(graphNameOrConfiguration" not in entry.signature]
    for entry in functions + procedures:
        if not entry.description:
            raise SystemExit(f"{entry.signature} has no description in the catalogue")
    for function in functions:
        check_argument_count(member, function)
    blocks = [INTRODUCTION, FUNCTIONS, *sections(functions), PROCEDURES, *sections(procedures)]
    return page("Cypher functions and procedures", blocks)


def check_argument_count(member: Member, function: Entry) -> None:
    """The signature of a function of the language is only a description, so it is compared with the code."""
    name, _, rest = function.signature.partition("(")
    # Some arguments of these functions cannot be parameters.
    if name in ("exists", "property_exists", "vector", "vector_distance", "vector_norm") or ":: VARIABLE" in rest:
        return
    # coalesce() takes any number of arguments.
    if name == "coalesce" or name.startswith(("apoc.", "gds.", "kotoba.")):
        return
    most = rest.partition(")")[0].count(" :: ")
    least = most - rest.count("? :: ") - rest.count(" = ")
    for count in range(max(least - 1, 0), most + 2):
        arguments = ", ".join(f"$p{number}" for number in range(count))
        if member.accepts(f"EXPLAIN RETURN {name}({arguments})") != (least <= count <= most):
            raise SystemExit(f"the catalogue has {function.signature}, but the code disagrees on {count} arguments")


def sections(entries: list[Entry]) -> Iterator[str]:
    categories = {entry.category for entry in entries}
    for category in sorted(categories, key=lambda category: (category.startswith(("APOC", "Graph algorithms")), category)):
        rows = [
            [code(entry.signature), entry.description]
            for entry in sorted(entries, key=lambda entry: entry.signature.lower())
            if entry.category == category
        ]
        yield f"### {category}"
        yield table(["Signature", "Description"], rows)
