"""Stores and reads a small graph through cognee's adapter for Neo4j. Its metrics are left out, since they need GDS."""

import asyncio
from collections.abc import Iterable
from typing import Any

from cognee.infrastructure.databases.graph.neo4j_driver.adapter import Neo4jAdapter
from cognee.infrastructure.engine import DataPoint
from steps import ADDRESS, run, same


class Person(DataPoint):
    name: str


class Machine(DataPoint):
    name: str


# The adapter's connections belong to one event loop.
wait = asyncio.new_event_loop().run_until_complete
graph = Neo4jAdapter(f"bolt://{ADDRESS}", "neo4j", "any")
ada, charles, engine = Person(name="Ada", belongs_to_set=["authors"]), Person(name="Charles"), Machine(name="Engine")
ADA, CHARLES, ENGINE = str(ada.id), str(charles.id), str(engine.id)


def names(nodes: Iterable[dict[str, Any]]) -> list[str]:
    return sorted(node["name"] for node in nodes)


def summary(subgraph: tuple[list[Any], list[Any]]) -> tuple[list[str], list[str]]:
    """Returns the names of the nodes and the types of the edges."""
    nodes, edges = subgraph
    return names(properties for _, properties in nodes), sorted(edge[2] for edge in edges)


def nodes_are_merged_with_their_labels_and_sets() -> None:
    wait(graph.initialize())
    same(wait(graph.is_empty()), True)
    wait(graph.add_nodes([ada, charles]))
    wait(graph.add_node(engine))
    wait(graph.add_nodes([Person(id=ada.id, name="Ada", belongs_to_set=["authors", "poets"])]))
    same(wait(graph.get_node(ADA))["belongs_to_set"], ["authors", "poets"])
    same(names(wait(graph.get_nodes([ADA, CHARLES, ENGINE]))), ["Ada", "Charles", "Engine"])
    same(sorted(wait(graph.get_node_labels())), ["Machine", "Person", "__Node__"])


def edges_are_merged() -> None:
    for year in [1832, 1833]:
        wait(graph.add_edges([(ADA, CHARLES, "knows", {"since": year}), (CHARLES, ENGINE, "built", {})]))
    same(wait(graph.get_graph_counts()), (3, 2))
    same(wait(graph.has_edges([(ADA, CHARLES, "knows"), (ADA, ENGINE, "built")])), [(ADA, CHARLES, "knows")])
    [(source, edge, target)] = wait(graph.get_connections(ada.id))
    same([source["name"], edge["relationship_name"], edge["since"], target["name"]], ["Ada", "knows", 1833, "Charles"])


def subgraphs_are_read() -> None:
    everything = (["Ada", "Charles", "Engine"], ["built", "knows"])
    people = (["Ada", "Charles"], ["knows"])
    same(summary(wait(graph.get_graph_data())), everything)
    same(summary(wait(graph.get_neighborhood([ADA], depth=2))), everything)
    same(summary(wait(graph.get_neighborhood([ADA], depth=2, edge_types=["knows"]))), people)
    same(summary(wait(graph.get_id_filtered_graph_data([ADA]))), people)
    same(summary(wait(graph.get_filtered_graph_data([{"type": ["Person"]}]))), people)
    same(summary(wait(graph.get_nodeset_subgraph(Machine, ["Engine"]))), (["Charles", "Engine"], ["built"]))
    same(names(wait(graph.get_neighbors(CHARLES))), ["Ada", "Engine"])
    same(names(wait(graph.get_predecessors(CHARLES))), ["Ada"])


def nodes_are_changed_and_deleted() -> None:
    wait(graph.remove_belongs_to_set_tags(["authors"]))
    same(wait(graph.get_node(ADA))["belongs_to_set"], ["poets"])
    wait(graph.delete_nodes([ENGINE]))
    same(wait(graph.get_graph_counts()), (2, 1))
    wait(graph.delete_graph())
    same(wait(graph.is_empty()), True)


run(nodes_are_merged_with_their_labels_and_sets, edges_are_merged, subgraphs_are_read, nodes_are_changed_and_deleted)
