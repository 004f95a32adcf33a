"""Uses the first generation of the Python client for Neo4j's Graph Data Science library, with routing."""

import pandas
from graphdatascience import GraphDataScience
from steps import ADDRESS, raises, run, same

gds = GraphDataScience(f"neo4j://{ADDRESS}", auth=("neo4j", "any"))
CLIQUES = """
UNWIND range(0, 11) AS k CREATE (n:Person {k: k, taste: [toFloat(k / 4), 1.0 + k / 100.0]}) WITH collect(n) AS people
UNWIND people AS a UNWIND people AS b
WITH a, b WHERE a.k < b.k AND (a.k / 4 = b.k / 4 OR [a.k, b.k] IN [[3, 4], [7, 8]])
CREATE (a)-[:KNOWS {years: b.k - a.k}]->(b)
"""


def column(statement: str) -> list[object]:
    return list(gds.run_cypher(statement).iloc[:, 0])


def a_graph_is_projected() -> None:
    gds.run_cypher(CLIQUES)
    types = {"KNOWS": {"orientation": "UNDIRECTED", "properties": "years"}}
    same(gds.graph.project.estimate("Person", types)["relationshipCount"], 40)
    graph, result = gds.graph.project("people", {"Person": {"properties": ["k", "taste"]}}, types)
    same([result["nodeCount"], graph.node_count(), graph.relationship_count(), graph.database()], [12, 12, 40, "neo4j"])
    same([graph.node_labels(), graph.relationship_properties("KNOWS")], [["Person"], ["years"]])
    same([graph.degree_distribution()["max"], graph.size_in_bytes() > 0], [4, True])
    same(list(gds.graph.list()["graphName"]), ["people"])


def algorithms_run_in_each_mode() -> None:
    graph = gds.graph.get("people")
    ranks = gds.pageRank.stream(graph, maxIterations=50).sort_values("score")
    assert gds.util.asNode(int(ranks.iloc[-1]["nodeId"]))["k"] in (3, 4, 7, 8)
    same(gds.wcc.stats(graph)["componentCount"], 1)
    same(gds.louvain.mutate(graph, mutateProperty="community")["communityCount"], 3)
    same(gds.triangleCount.write(graph, writeProperty="triangles")["globalTriangleCount"], 12)
    same(column("MATCH (n:Person) RETURN DISTINCT n.triangles"), [3])
    assert gds.fastRP.mutate.estimate(graph, embeddingDimension=8, mutateProperty="e")["bytesMax"] > 12 * 8 * 4
    gds.fastRP.mutate(graph, embeddingDimension=8, mutateProperty="e", randomSeed=1)
    same(gds.knn.write(graph, nodeProperties=["e"], topK=2, writeRelationshipType="LIKE", writeProperty="s")["relationshipsWritten"], 24)
    same(column("MATCH ()-[r:LIKE]->() RETURN count(r.s)"), [24])
    source, target = (gds.find_node_id(["Person"], {"k": k}) for k in (0, 11))
    paths = gds.shortestPath.dijkstra.stream(graph, sourceNode=source, targetNode=target, relationshipWeightProperty="years")
    same([paths["totalCost"][0], paths["path"][0].end_node["k"]], [11.0, 11])


def trees_paths_and_communities_are_found() -> None:
    graph = gds.graph.get("people")
    source, target = (gds.find_node_id(["Person"], {"k": k}) for k in (0, 11))
    weighted = {"relationshipWeightProperty": "years"}
    routes = gds.bellmanFord.stream(graph, sourceNode=source, **weighted).set_index("targetNode")
    same([routes["totalCost"][target], routes["route"][target].end_node["k"]], [11.0, 11])
    same(gds.steinerTree.stats(graph, sourceNode=source, targetNodes=[target], **weighted)["totalWeight"], 11.0)
    same(gds.kSpanningTree.write(graph, sourceNode=source, k=3, writeProperty="tree", **weighted)["effectiveNodeCount"], 3)
    same(len(gds.triangles(graph)), 12)
    same(gds.k1coloring.stats(graph, concurrency=1)["colorCount"], 4)
    same(gds.modularityOptimization.stats(graph, concurrency=1)["communityCount"], 3)
    same(sorted(round(share, 3) for share in gds.conductance.stream(graph, communityProperty="community")["conductance"]), [0.077, 0.077, 0.143])
    same([len(gds.maxkcut.stream(graph)), len(gds.sllpa.stream(graph, maxIterations=5))], [12, 12])
    same(len(gds.influenceMaximization.celf.stream(graph, seedSetSize=2)), 2)
    with gds.graph.project("directed", "Person", {"KNOWS": {"indexInverse": True}})[0] as directed:
        order = gds.dag.topologicalSort.stream(directed)["nodeId"]
        same([gds.util.asNode(int(node))["k"] for node in order], list(range(12)))
        same(gds.dag.longestPath.stream(directed)["totalCost"].max(), 11.0)
        same(len(gds.hits.stream(directed, hitsIterations=5)), 12)
        collapsed = gds.collapsePath.mutate(directed, pathTemplates=[["KNOWS", "KNOWS"]], mutateRelationshipType="FAR")
        same(collapsed["relationshipsWritten"], 12)


def graphs_are_sampled_and_generated() -> None:
    people = gds.graph.get("people")
    for method in [gds.graph.sample.rwr, gds.graph.sample.cnarw]:
        with method("sample", people, samplingRatio=0.5, concurrency=1, randomSeed=1)[0] as sample:
            same([sample.node_count(), sample.relationship_properties("KNOWS")], [6, ["years"]])
    with gds.graph.generate("random", 50, 3)[0] as graph:
        same([graph.node_count(), graph.relationship_count(), graph.degree_distribution()["max"]], [50, 150, 3])


def properties_are_streamed_written_and_dropped() -> None:
    graph = gds.graph.get("people")
    table = gds.graph.nodeProperties.stream(graph, ["community", "k"], separate_property_columns=True, db_node_properties=["triangles"])
    same([len(table), table.groupby("community")["k"].count().tolist(), table["triangles"].sum()], [12, [4, 4, 4], 36])
    same(gds.graph.nodeProperties.write(graph, ["community"])["propertiesWritten"], 12)
    same(column("MATCH (n:Person) RETURN count(DISTINCT n.community)"), [3])
    same(len(gds.graph.relationships.stream(graph).by_rel_type()["KNOWS"][0]), 40)
    gds.graph.nodeProperties.drop(graph, ["e"])
    same(sorted(graph.node_properties("Person")), ["community", "k", "taste"])


def graphs_are_made_from_statements_and_tables() -> None:
    graph, _ = gds.graph.cypher.project("MATCH (a)-[:KNOWS]->(b) WHERE b.k < 4 RETURN gds.graph.project('rows', a, b)")
    same([graph.node_count(), graph.relationship_count()], [4, 6])
    nodes = pandas.DataFrame({"nodeId": [0, 1, 2], "labels": "Thing", "mass": [1.0, 2.0, 3.0]})
    relationships = pandas.DataFrame({"sourceNodeId": [0, 1], "targetNodeId": [1, 2], "relationshipType": "R", "w": [2.0, 5.0]})
    with gds.graph.construct("tables", nodes, relationships, undirected_relationship_types=["R"]) as constructed:
        same(list(gds.degree.stream(constructed, relationshipWeightProperty="w")["score"]), [2.0, 7.0, 5.0])
    with gds.graph.load_karate_club(undirected=True) as club:
        assert gds.leiden.stats(club, randomSeed=1)["modularity"] > 0.39
    part, _ = gds.graph.filter("part", gds.graph.get("people"), "n.k < 8", "*")
    same(part.node_count(), 8)


def a_long_job_shows_its_progress() -> None:
    result = gds.node2vec.mutate(gds.graph.get("people"), iterations=60, mutateProperty="walked")
    same(len(result["lossPerIteration"]), 60)


def graphs_are_dropped() -> None:
    same([len(gds.pipeline.list()), len(gds.model.list())], [0, 0])
    same([bool(catalogue.exists("nothing")["exists"]) for catalogue in (gds.pipeline, gds.model)], [False, False])
    for name in ["people", "rows", "part"]:
        gds.graph.get(name).drop()
    same(bool(gds.graph.exists("people")["exists"]), False)
    with raises(ValueError, "No projected graph named 'people' exists"):
        gds.graph.get("people")


run(
    a_graph_is_projected,
    algorithms_run_in_each_mode,
    trees_paths_and_communities_are_found,
    graphs_are_sampled_and_generated,
    properties_are_streamed_written_and_dropped,
    graphs_are_made_from_statements_and_tables,
    a_long_job_shows_its_progress,
    graphs_are_dropped,
)
