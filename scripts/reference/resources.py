"""Writes resources.md from the schemas of the CustomResourceDefinitions."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from page import code, page, paragraph, prose, table

Schema = dict[str, Any]

INTRODUCTION = """
This page lists all fields of the custom resources that the operator manages. You write the `spec` of a resource, and
the operator writes its `status`. [Operations](../operations.md) and [backups on Kubernetes](../kubernetes-backups.md)
show complete examples. `kubectl explain kotobacluster.spec.storage` prints the same descriptions for an installed
operator.

In the name of a field, `[]` stands for each item of a list. A required field must be set if the object that contains
it is set. The column "Default" shows the value that Kubernetes fills in. If the operator or the database chooses the
default, the description states it.
"""

# These fields have types of Kubernetes itself, whose own reference describes their parts.
KUBERNETES_TYPES = {
    "status.conditions": "list of Kubernetes `Condition`",
    "spec.networkPolicy.clients": "list of Kubernetes `NetworkPolicyPeer`",
    "job.nodeAffinity": "Kubernetes `NodeAffinity`",
    "job.tolerations": "list of Kubernetes `Toleration`",
    "job.resources": "Kubernetes `ResourceRequirements`",
}


def render(definitions: list[Schema]) -> str:
    kinds = [definition["spec"]["names"]["kind"] for definition in definitions]
    blocks = [INTRODUCTION, "\n".join(f"- [{kind}](#{kind.lower()})" for kind in kinds)]
    for definition in definitions:
        blocks.extend(section(definition["spec"]))
    return page("Custom resources", blocks)


def section(definition: Schema) -> Iterator[str]:
    names = definition["names"]
    (version,) = definition["versions"]
    root = version["schema"]["openAPIV3Schema"]
    yield f"## {names['kind']}"
    yield paragraph(prose(root["description"]))
    short_names = ", ".join(map(code, names["shortNames"]))
    yield f"The API version is `{definition['group']}/{version['name']}`, and the short name is {short_names}."
    for part in ["spec", "status"]:
        yield f"### {names['kind']} {part}"
        yield table(["Field", "Type", "Default", "Description"], list(rows(part, root["properties"][part])))


def rows(parent: str, schema: Schema) -> Iterator[list[str]]:
    for name, field in sorted(schema.get("properties", {}).items()):
        path = f"{parent}.{name}"
        if not field.get("description"):
            raise SystemExit(f"the field {path} has no description: add a doc comment in operator/src/crd")
        foreign = next((text for ending, text in KUBERNETES_TYPES.items() if path.endswith(ending)), None)
        required = ", required" if name in schema.get("required", []) else ""
        yield [code(path), (foreign or type_of(field)) + required, default_of(field), prose(field["description"])]
        if not foreign:
            yield from rows(path, field)
            yield from rows(f"{path}[]", field.get("items", {}))


def type_of(field: Schema) -> str:
    if "enum" in field:
        return " or ".join(code(value) for value in field["enum"] if value is not None)
    if field.get("x-kubernetes-int-or-string"):
        return "quantity"
    if field.get("format") == "date-time":
        return "timestamp"
    if "items" in field:
        return f"list of {type_of(field['items'])}"
    if "additionalProperties" in field:
        return f"map of {type_of(field['additionalProperties'])}"
    if "minimum" in field and "maximum" in field:
        return f"{field['type']} ({field['minimum']:.0f} to {field['maximum']:.0f})"
    if "minimum" in field:
        return f"{field['type']} (at least {field['minimum']:.0f})"
    return str(field["type"])


def default_of(field: Schema) -> str:
    """Returns the default of a single value. The default of an object is shown in the rows of its fields."""
    default = field.get("default")
    if default is None or "properties" in field:
        return ""
    return code(default if isinstance(default, str) else json.dumps(default, sort_keys=True))
