"""Writes missing.md. A running member is asked for each recorded name of Neo4j, APOC and GDS, and its errors give the substitutes."""

from __future__ import annotations

import re
from collections import defaultdict
from pathlib import Path

from member import Member, QueryError
from page import code, page, table

RECORDING = Path(__file__).resolve().parents[2] / "node/cypher/src/builtin/neo4j.tsv"
# `node/cypher/src/builtin/missing.rs` writes these messages.
NOT_FOUND = re.compile(r"ProcedureNotFound|UnknownFunction")
EXPLANATION = re.compile(r"but KotobaDB does not\.(.*?) \(line ")
HEADINGS = {"Neo4j": "Neo4j", "APOC": "APOC", "GDS": "Graph Data Science"}

INTRODUCTION = """
This page lists the functions and procedures that KotobaDB lacks, of those in Neo4j Community 5.26 and 2026.08, APOC Core 5.26 and
the open edition of Graph Data Science 2.13. [Functions and procedures](functions.md) lists those that it has.

A call of a missing one fails before the statement runs, and the error names the substitute. To test a statement without running it,
put `EXPLAIN` before it. A name that ends with `*` stands for all names that begin like it.
"""


def render(member: Member) -> str:
    recorded: dict[str, set[tuple[str, str]]] = defaultdict(set)
    for line in RECORDING.read_text(encoding="utf-8").splitlines():
        origin, kind, name, *_ = line.split("\t")
        recorded[origin.split()[0]].add((kind, name))
    shown = {
        (kind, name) for kind in ("function", "procedure") for (name,) in member.query(f"SHOW {kind.upper()}S YIELD name")
    }
    blocks = [INTRODUCTION]
    for product, heading in HEADINGS.items():
        substitutes = {
            name: None if (kind, name) in shown else substitute_of(member, kind, name)
            for kind, name in sorted(recorded[product])
        }
        if rows := rows_of(substitutes):
            blocks += [f"## {heading}", table(["Missing", "Substitute"], rows)]
    return page("Missing functions and procedures", blocks)


def substitute_of(member: Member, kind: str, name: str) -> str | None:
    """Returns None if the member has the entry, and an empty string if a missing entry has no substitute."""
    try:
        member.query(f"EXPLAIN {'RETURN' if kind == 'function' else 'CALL'} {name}()")
    except QueryError as error:
        if explanation := EXPLANATION.search(error.message):
            return explanation.group(1).strip()
        if NOT_FOUND.match(error.message):
            raise SystemExit(f"the member does not say that {name} is missing: {error}") from error
    return None


def rows_of(substitutes: dict[str, str | None]) -> list[list[str]]:
    """Returns a row for each substitute, and one for the other missing names of each family."""
    groups: dict[tuple[str, str], set[str]] = defaultdict(set)
    for name, substitute in substitutes.items():
        if substitute is not None:
            groups[("" if substitute else family_of(name), substitute)].add(folded(name, substitutes))
    return sorted([", ".join(map(code, sorted(names))), substitute] for (_, substitute), names in groups.items())


def family_of(name: str) -> str:
    """Returns the first two parts of a name. A tier of GDS, such as `beta`, and the word `pipeline` after it do not count."""
    family = re.match(r"\w+\.((alpha|beta)\.(pipeline\.)?)?\w+", name)
    return family.group() if family else name


def folded(name: str, substitutes: dict[str, str | None]) -> str:
    """Returns the shortest pattern within the family that stands for several names, all missing with the same substitute."""
    parts = name.split(".")
    for length in range(family_of(name).count(".") + 1, len(parts)):
        prefix = ".".join(parts[:length]) + "."
        covered = [substitute for other, substitute in substitutes.items() if other.startswith(prefix)]
        if len(covered) > 1 and len(set(covered)) == 1:
            return f"{prefix}*"
    return name
