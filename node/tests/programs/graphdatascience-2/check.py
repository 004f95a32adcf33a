"""Uses the second generation of the Python client for Neo4j's Graph Data Science library, with routing.

The client sends every option that has a default, and validates the columns of each result.
"""

import inspect
from functools import reduce
from typing import Any

import pandas
from graphdatascience import GraphDataScience
from graphdatascience.procedure_surface.api.catalog.catalog_endpoints import RelationshipPropertySpec
from steps import ADDRESS, run, same

gds = GraphDataScience(f"neo4j://{ADDRESS}", auth=("neo4j", "any"))
CLIQUES = """
UNWIND range(0, 11) AS k CREATE (n:Person {k: k, group: k / 4, worth: k * 1.5, taste: [toFloat(k / 4), 1.0 + k / 100.0]})
WITH collect(n) AS people
UNWIND people AS a UNWIND people AS b
WITH a, b WHERE a.k < b.k AND (a.k / 4 = b.k / 4 OR [a.k, b.k] IN [[3, 4], [7, 8]])
CREATE (a)-[:KNOWS {years: b.k - a.k}]->(b)
"""
ALGORITHMS = """
all_shortest_paths all_shortest_paths.delta all_shortest_paths.dijkstra article_rank articulation_points bellman_ford
betweenness_centrality bfs bridges closeness_centrality collapse_path conductance dag.longest_path dag.topological_sort
degree_centrality dfs eigenvector_centrality fast_rp harmonic_centrality hits influence_maximization_celf k1_coloring
k_core_decomposition k_spanning_tree kmeans knn knn.filtered label_propagation leiden local_clustering_coefficient louvain
max_k_cut modularity modularity_optimization node2vec node_similarity node_similarity.filtered page_rank prize_steiner_tree
random_walk scale_properties scc shortest_path.a_star shortest_path.dijkstra shortest_path.yens sllpa spanning_tree
steiner_tree triangle_count wcc
""".split()
NEED_DIRECTIONS = ("dag.longest_path", "dag.topological_sort", "hits")
# Version 2.13 of the library has no other mode for these, although the client does.
ONLY_STREAMED = ("prize_steiner_tree",)


def column(statement: str) -> list[Any]:
    return list(gds.run_cypher(statement).iloc[:, 0])


def a_graph_is_projected() -> None:
    gds.run_cypher(CLIQUES)
    types = {"KNOWS": {"orientation": "UNDIRECTED", "properties": "years"}}
    same(gds.graph.project.estimate("Person", types).relationship_count, 40)
    graph, result = gds.graph.project.native("people", "Person", types, node_properties=["k", "group", "worth", "taste"])
    same([result.node_count, graph.node_count(), graph.relationship_count(), graph.node_labels()], [12, 12, 40, ["Person"]])
    same([info.graph_name for info in gds.graph.list()], ["people"])


def every_algorithm_runs_in_every_mode() -> None:
    undirected = gds.graph.get("people")
    directed, _ = gds.graph.project.native("directed", "Person", {"KNOWS": {"indexInverse": True}})
    first, last = column("MATCH (n:Person) WHERE n.k IN [0, 11] RETURN id(n) ORDER BY n.k")
    arguments = {
        "source_node": first,
        "target_node": last,
        "target_nodes": [last],
        "source_node_filter": "Person",
        "target_node_filter": "Person",
        "k": 2,
        "embedding_dimension": 4,
        "node_property": "taste",
        "node_properties": ["taste"],
        "community_property": "group",
        "latitude_property": "k",
        "longitude_property": "k",
        "scaler": "MinMax",
        "prize_property": "worth",
        "seed_set_size": 2,
        "max_iterations": 5,
        "path_templates": [["KNOWS", "KNOWS"]],
    }
    failures = []
    calls = 0
    for name in ALGORITHMS:
        graph = arguments["G"] = directed if name in NEED_DIRECTIONS else undirected
        endpoint = reduce(getattr, name.split("."), gds)
        for mode in ["stream", "stats", "mutate", "write", "estimate"]:
            if not hasattr(endpoint, mode) or (name in ONLY_STREAMED and mode != "stream"):
                continue
            calls += 1
            method = getattr(endpoint, mode)
            needed = [key for key, own in inspect.signature(method).parameters.items() if own.default is own.empty]
            try:
                result = method(**{key: arguments.get(key, f"made{calls}") for key in needed})
                assert mode != "stream" or len(result) > 0, "there are no rows"
            except Exception as error:
                failures.append(f"{name}.{mode}: {error}")
            for added in set(graph.relationship_types()) - {"KNOWS"}:
                gds.graph.relationships.drop(graph, added)
    assert calls > 200 and not failures, "\n".join(failures)
    same(len(gds.triangles(undirected)), 12)


def results_are_written_back() -> None:
    graph = gds.graph.get("people")
    same(gds.louvain.mutate(graph, mutate_property="community").community_count, 3)
    same(gds.graph.node_properties.write(graph, ["community"]).properties_written, 12)
    same(column("MATCH (n:Person) RETURN count(DISTINCT n.community)"), [3])
    same(gds.triangle_count.write(graph, write_property="triangles").global_triangle_count, 12)
    same(column("MATCH (n:Person) RETURN DISTINCT n.triangles"), [3])
    same(gds.node_similarity.write(graph, "LIKE", "score", top_k=1).relationships_written, 12)
    same(column("MATCH ()-[r:LIKE]->() RETURN count(r.score)"), [12])
    same(gds.graph.node_labels.write(graph, "First", node_filter="n.k < 4").node_labels_written, 4)
    same(len(gds.graph.node_properties.stream(graph, ["community"])), 12)
    same(len(gds.graph.relationships.stream(graph, ["KNOWS"], ["years"])), 40)


def graphs_are_made_from_statements_and_tables() -> None:
    graph, _ = gds.graph.project.cypher("MATCH (a)-[:KNOWS]->(b) WHERE b.k < 4 RETURN gds.graph.project('rows', a, b)")
    same([graph.node_count(), graph.relationship_count()], [4, 6])
    nodes = pandas.DataFrame({"nodeId": [0, 1, 2], "labels": "Thing", "mass": [1.0, 2.0, 3.0]})
    relationships = pandas.DataFrame({"sourceNodeId": [0, 1], "targetNodeId": [1, 2], "relationshipType": "R", "w": [2.0, 5.0]})
    constructed = gds.graph.construct("tables", nodes, relationships)
    same(gds.graph.relationships.to_undirected(constructed, "R", "BOTH").relationships_written, 4)
    degrees = gds.degree_centrality.stream(constructed, relationship_types=["BOTH"], relationship_weight_property="w")
    same(list(degrees["score"]), [2.0, 7.0, 5.0])
    part, _ = gds.graph.filter(gds.graph.get("people"), "part", "n.k < 8", "*")
    same(part.node_count(), 8)


def graphs_are_sampled_and_generated() -> None:
    people = gds.graph.get("people")
    assert gds.graph.sample.estimate(people, sampling_ratio=0.5).bytes_max > 0
    for method in [gds.graph.sample.rwr, gds.graph.sample.cnarw]:
        sample, result = method(people, "sample", sampling_ratio=0.5, relationship_weight_property="years", concurrency=1)
        same([result.from_graph_name, result.node_count, sample.node_count()], ["people", 6, 6])
        sample.drop()
    weight = RelationshipPropertySpec.fixed("weight", 2)
    graph, generated = gds.graph.generate("random", 50, 3, relationship_property=weight, relationship_seed=1)
    same([generated.nodes, generated.relationships, generated.relationship_property], [50, 150, weight])
    same(set(gds.degree_centrality.stream(graph, relationship_weight_property="weight")["score"]), {6.0})


def there_are_no_pipelines_and_no_models() -> None:
    same([gds.pipeline.list(), gds.model.list()], [[], []])
    assert not gds.pipeline.exists("nothing") and not gds.model.exists("nothing")
    same([gds.pipeline.drop("nothing", fail_if_missing=False), gds.model.drop("nothing", fail_if_missing=False)], [None, None])


def graphs_are_dropped() -> None:
    for name in ["people", "directed", "rows", "tables", "part", "random"]:
        gds.graph.get(name).drop()
    same(gds.graph.list(), [])


run(
    a_graph_is_projected,
    every_algorithm_runs_in_every_mode,
    results_are_written_back,
    graphs_are_made_from_statements_and_tables,
    graphs_are_sampled_and_generated,
    there_are_no_pipelines_and_no_models,
    graphs_are_dropped,
)
