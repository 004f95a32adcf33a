"""Records which functions and procedures Neo4j, APOC and GDS list. README.md describes the commands and the file."""

import argparse
import re
import sys
from pathlib import Path
from typing import NamedTuple

from neo4j import GraphDatabase

RECORDING = Path(__file__).resolve().parents[2] / "cypher/src/builtin/neo4j.tsv"
LIBRARIES = {"apoc": "APOC", "gds": "GDS"}


class Entry(NamedTuple):
    """One line of the recording."""

    origin: str
    kind: str
    name: str
    state: str
    replacement: str = ""


def replacement_in(text: str) -> str:
    """Returns what replaces a deprecated entry. Of an explanation in sentences, only the name of a function is kept."""
    if not re.search(r"[.,:]( |$)", text):
        return text
    function = re.search(r"\w+\(\)", text)
    return function.group() if function else ""


def listed_by(address: str) -> set[Entry]:
    entries: set[Entry] = set()
    with GraphDatabase.driver(f"bolt://{address}") as driver, driver.session() as session:
        versions = session.run("CALL dbms.components() YIELD versions RETURN versions[0]").value()
        server = "Neo4j " + ".".join(versions[0].split(".")[:2])
        for kind in ("function", "procedure"):
            for name, is_deprecated, text in session.run(f"SHOW {kind.upper()}S YIELD name, isDeprecated, deprecatedBy"):
                origin = LIBRARIES.get(name.partition(".")[0], server)
                state = "deprecated" if is_deprecated else "current"
                entries.add(Entry(origin, kind, name, state, replacement_in(text or "")))
    return entries


def line_of(entry: Entry) -> str:
    return "\t".join(entry).rstrip() + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=["record", "verify"])
    parser.add_argument("addresses", nargs="+", help="the Bolt addresses of Neo4j servers, as HOST:PORT")
    arguments = parser.parse_args()
    listed = {entry for address in arguments.addresses for entry in listed_by(address)}
    if arguments.command == "record":
        RECORDING.write_text("".join(map(line_of, sorted(listed))), encoding="utf-8")
        return 0
    origins = {entry.origin for entry in listed}
    entries = (Entry(*line.split("\t")) for line in RECORDING.read_text(encoding="utf-8").splitlines())
    recorded = {entry for entry in entries if entry.origin in origins}
    for entry in sorted(listed ^ recorded):
        print("not recorded:" if entry in listed else "not listed:", line_of(entry), end="")
    print(f"{len(listed)} names of {', '.join(sorted(origins))} were compared")
    return 0 if listed == recorded else 1


if __name__ == "__main__":
    sys.exit(main())
