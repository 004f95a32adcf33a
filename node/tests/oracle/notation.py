"""Writes the values that the driver returns as text.

Two values have the same text only if they have the same type and content. Ids are left out, and labels and keys are sorted.
"""

import json
from collections.abc import Iterable
from uuid import UUID

from neo4j.graph import Node, Path, Relationship
from neo4j.spatial import Point
from neo4j.time import Date, DateTime, Duration, Time
from neo4j.vector import Vector


def value_text(value: object) -> str:
    if value is None or isinstance(value, (bool, int, float)):
        return json.dumps(value)
    if isinstance(value, str):
        return string_text(value)
    if isinstance(value, (bytes, bytearray)):
        return f"bytes({value.hex()})"
    if isinstance(value, Node):
        return node_text(value)
    if isinstance(value, Relationship):
        return f"[:{value.type} {map_text(value.items())}]"
    if isinstance(value, Path):
        return path_text(value)
    if isinstance(value, Point):
        return f"point({value.srid}, {value_text(list(value))})"
    if isinstance(value, Duration):
        return f"duration({value.months}M {value.days}D {value.seconds}S {value.nanoseconds}N)"
    if isinstance(value, DateTime):
        zone = getattr(value.tzinfo, "zone", None)
        return f"datetime({value.iso_format()}[{zone}])" if zone else f"datetime({value.iso_format()})"
    if isinstance(value, Date):
        return f"date({value.iso_format()})"
    if isinstance(value, Time):
        return f"time({value.iso_format()})"
    if isinstance(value, Vector):
        return f"vector({value.dtype.value}, {value_text(value.to_native())})"
    if isinstance(value, UUID):
        return f"uuid({value})"
    if isinstance(value, list):
        return "[" + ", ".join(value_text(item) for item in value) + "]"
    if isinstance(value, dict):
        return map_text(value.items())
    raise TypeError(f"the driver returned a value of the unknown type {type(value)}")


def string_text(string: str) -> str:
    """Escapes the characters that are not visible, so that a string stays on one line."""
    quoted = json.dumps(string, ensure_ascii=False)
    return "".join(letter if letter.isprintable() else json.dumps(letter)[1:-1] for letter in quoted)


def map_text(entries: Iterable[tuple[str, object]]) -> str:
    texts = (f"{string_text(key)[1:-1]}: {value_text(value)}" for key, value in sorted(entries))
    return "{" + ", ".join(texts) + "}"


def node_text(node: Node) -> str:
    labels = "".join(f":{label}" for label in sorted(node.labels))
    return f"({labels} {map_text(node.items())})" if labels else f"({map_text(node.items())})"


def path_text(path: Path) -> str:
    text = node_text(path.start_node)
    for relationship, node in zip(path.relationships, path.nodes[1:]):
        if relationship.end_node == node:
            text += f"-{value_text(relationship)}->{node_text(node)}"
        else:
            text += f"<-{value_text(relationship)}-{node_text(node)}"
    return f"<{text}>"
