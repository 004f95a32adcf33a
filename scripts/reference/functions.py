"""Writes functions.md from the descriptions in functions.txt and procedures.txt.

A running member is the authority. Generation fails unless the descriptions cover exactly the member's functions and
procedures, with the number of arguments that the member accepts.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from member import Member
from page import code, page, table

INTRODUCTION = """
This page lists all functions and procedures that a [Cypher](../cypher.md) statement can call. `SHOW FUNCTIONS` and
`SHOW PROCEDURES` list their names in a running cluster. Names are not case-sensitive.
"""

FUNCTIONS = """
## Functions

A function computes a value and can be used in any expression:

```console
$ kotoba query -o json "RETURN substring('KotobaDB', 0, 6) AS name"
{"name":"Kotoba"}
```

A signature gives the name and type of each argument, and then the type of the result. An argument that is marked with
`?` is optional. `NUMBER` is an integer or a float. `TEMPORAL` is a `DATE`, `TIME`, `LOCAL TIME`, `DATETIME` or
`LOCAL DATETIME`. A function returns null if one of its arguments is null, unless its description says otherwise.
"""

PROCEDURES = """
## Procedures

A procedure is invoked with `CALL` and returns rows. `YIELD` selects the columns that the rest of the statement uses:

```console
$ kotoba query -o json "CALL dbms.components() YIELD edition RETURN edition"
{"edition":"community"}
```

An argument that is marked with `?` is optional. A procedure without columns leaves the rows of the statement unchanged.
"""


@dataclass
class Entry:
    """The description of one function or procedure."""

    group: str
    signature: str
    description: str

    @property
    def name(self) -> str:
        return self.signature.partition("(")[0]

    @property
    def arguments(self) -> list[str]:
        """Returns the names of the arguments. The name of an optional argument ends in a question mark."""
        return re.findall(r"(\w+\??): ", self.signature)


def render(member: Member) -> str:
    functions = read("functions.txt", {name for (name,) in member.query("SHOW FUNCTIONS YIELD name")})
    for function in functions:
        check_argument_count(member, function, f"EXPLAIN RETURN {function.name}")

    signatures = {name: signature for name, signature in member.query("SHOW PROCEDURES YIELD name, signature")}
    procedures = read("procedures.txt", set(signatures))
    columns = {}
    for procedure in procedures:
        inputs, outputs = (re.findall(r"\w+", names) for names in re.findall(r"\((.*?)\)", signatures[procedure.name]))
        if inputs != [argument.rstrip("?") for argument in procedure.arguments]:
            raise SystemExit(f"procedures.txt has {procedure.signature}, but the code has {signatures[procedure.name]}")
        columns[procedure.name] = ", ".join(map(code, outputs))

    blocks = [INTRODUCTION, FUNCTIONS, *sections(functions, {}), PROCEDURES, *sections(procedures, columns)]
    return page("Cypher functions and procedures", blocks)


def read(file: str, names: set[str]) -> list[Entry]:
    """Reads a file of descriptions, which must have one entry for each of the names."""
    entries: list[Entry] = []
    group = ""
    for line in Path(__file__).with_name(file).read_text(encoding="utf-8").splitlines():
        if line.startswith("["):
            group = line.strip("[]")
        elif line.startswith(" "):
            entries[-1].description += line
        elif line and not line.startswith("#"):
            entries.append(Entry(group, line, ""))
    described = {entry.name for entry in entries if entry.description}
    if missing := sorted(names - described):
        raise SystemExit(f"add a description of {', '.join(missing)} to scripts/reference/{file}")
    if unknown := sorted({entry.name for entry in entries} - names):
        raise SystemExit(f"scripts/reference/{file} describes {', '.join(unknown)}, which the code does not have")
    return entries


def check_argument_count(member: Member, function: Entry, call: str) -> None:
    # The argument of exists() must be a property or a pattern, and coalesce() takes any number of arguments.
    if function.name in ("exists", "coalesce"):
        return
    most = len(function.arguments)
    least = sum(not argument.endswith("?") for argument in function.arguments)
    for count in range(max(least - 1, 0), most + 2):
        if member.accepts(f"{call}({', '.join(['null'] * count)})") != (least <= count <= most):
            raise SystemExit(f"functions.txt has {function.signature}, but the code disagrees on {count} arguments")


def sections(entries: list[Entry], columns: dict[str, str]) -> Iterator[str]:
    for group in dict.fromkeys(entry.group for entry in entries):
        rows = [
            [code(entry.signature), columns.get(entry.name, ""), " ".join(entry.description.split())]
            for entry in sorted(entries, key=lambda entry: entry.name.lower())
            if entry.group == group
        ]
        yield f"### {group}"
        yield table(["Signature", "Columns", "Description"], rows)
