"""Records the answers of Neo4j's Graph Data Science library 2.13 for the tests of this crate.

Usage: record.py HOST:PORT > answers.jsonl

The server must be empty, and must need no login. The Python driver `neo4j` must be installed.
"""

import json
import random
import sys
from collections.abc import Iterator
from typing import Any

import neo4j

Options = dict[str, Any]
Case = tuple[str, Options]

WEIGHTED = {"relationshipWeightProperty": "weight"}
PROPERTIES = ["group", "mass", "tags", "vector"]
NODE_OPTIONS = {"sourceNode", "targetNode", "sourceNodes", "targetNodes", "sourceNodeFilter", "targetNodeFilter"}
NODE_COLUMNS = {"nodeId", "node1", "node2", "from", "to", "parentId", "nodeIds", "targetNode"}
LEFT_OUT = {"path", "index", "sourceNode", "intermediateCommunityIds", "silhouette"}
SUMMARIES = {
    "pageRank": "ranIterations, didConverge",
    "articleRank": "ranIterations, didConverge",
    "eigenvector": "ranIterations, didConverge",
    "labelPropagation": "ranIterations, didConverge",
    "louvain": "modularity",
    "leiden": "modularity",
}


def random_graph(seed: int, nodes: int, count: int, blocks: int) -> Options:
    """Most relationships stay within a block. The last two nodes have none."""
    rng = random.Random(seed)
    relationships = []
    for _ in range(count):
        source = rng.randrange(nodes - 2)
        near = range(source % blocks, nodes - 2, blocks) if rng.random() < 0.85 else range(nodes - 2)
        relationships.append([source, rng.choice(near), rng.randint(1, 400) / 8])
    return {
        "relationships": relationships,
        "group": [rng.randrange(4) for _ in range(nodes)],
        "mass": [rng.randint(1, 999) / 8 for _ in range(nodes)],
        "tags": [sorted(rng.sample(range(9), rng.randint(1, 5))) for _ in range(nodes)],
        "vector": [[rng.randint(-99, 99) / 8 for _ in range(3)] for _ in range(nodes)],
    }


def cases_with_weights(is_undirected: bool, is_simple: bool) -> Iterator[Case]:
    for orientation in ["NATURAL", "REVERSE", "UNDIRECTED"]:
        yield "degree", {"orientation": orientation}
    for name in ["pageRank", "articleRank", "eigenvector"]:
        yield name, {}
        yield name, {"sourceNodes": [1, 4], "tolerance": 0.001, "maxIterations": 60}
    yield "pageRank", {"dampingFactor": 0.5, "maxIterations": 3}
    yield "betweenness", {}
    yield "labelPropagation", {}
    yield "labelPropagation", {"seedProperty": "group", "nodeWeightProperty": "mass", "maxIterations": 2}
    yield "modularity", {"communityProperty": "group"}
    yield "allShortestPaths.dijkstra", {"sourceNode": 1}
    yield "shortestPath.dijkstra", {"sourceNode": 1, "targetNodes": [3, 6]}
    yield "shortestPath.yens", {"sourceNode": 1, "targetNode": 6, "k": 5}
    if is_simple:
        for metric in ["JACCARD", "OVERLAP", "COSINE"]:
            yield "nodeSimilarity", {"similarityMetric": metric, "topK": 2}
    if is_undirected:
        yield "spanningTree", {"sourceNode": 1}
        yield "spanningTree", {"sourceNode": 1, "objective": "maximum"}


def cases(is_undirected: bool, is_simple: bool) -> Iterator[Case]:
    for name, options in cases_with_weights(is_undirected, is_simple):
        yield name, options
        yield name, options | WEIGHTED
    for name in ["wcc", "scc", "closeness", "closeness.harmonic"]:
        yield name, {}
    yield "wcc", {"threshold": 25.0} | WEIGHTED
    yield "closeness", {"useWassermanFaust": True}
    yield "nodeSimilarity", {"bottomK": 2, "degreeCutoff": 2, "upperDegreeCutoff": 5}
    yield "nodeSimilarity", {"topK": 3, "similarityCutoff": 0.0}
    yield "nodeSimilarity.filtered", {"sourceNodeFilter": [1, 2, 3], "targetNodeFilter": [2, 4, 5, 6, 7]}
    for name in ["bfs", "dfs"]:
        yield name, {"sourceNode": 1}
        yield name, {"sourceNode": 1, "maxDepth": 2}
        yield name, {"sourceNode": 1, "targetNodes": [3, 6]}
    if is_undirected:
        for name in ["triangleCount", "localClusteringCoefficient", "kcore", "articulationPoints", "bridges"]:
            yield name, {}
        yield "triangleCount", {"maxDegree": 6}


def cases_of_properties() -> Iterator[Case]:
    """With a neighbour for each other node, the library's search is exact."""
    for metric in ["COSINE", "EUCLIDEAN", "PEARSON"]:
        yield "knn", {"nodeProperties": [{"vector": metric}], "topK": 11}
    for metric in ["JACCARD", "OVERLAP"]:
        yield "knn", {"nodeProperties": [{"tags": metric}, {"mass": "DEFAULT"}], "topK": 11, "similarityCutoff": 0.2}
    for scaler in ["MinMax", "Max", "Mean", "Center", "StdScore", "Log"]:
        yield "scaleProperties", {"nodeProperties": ["mass"], "scaler": scaler}
    for scaler in ["L1Norm", "L2Norm"]:
        yield "pageRank", {"scaler": scaler}
    for iterations in [1, 10]:
        centroids = [[5.0, 0.0, 0.0], [-5.0, 0.0, 1.0], [0.0, 5.0, -5.0]]
        yield "kmeans", {"nodeProperty": "vector", "k": 3, "seedCentroids": centroids, "maxIterations": iterations}


def cases_of_communities(is_undirected: bool) -> Iterator[Case]:
    for weights in [{}, WEIGHTED]:
        yield "louvain", weights
        if is_undirected:
            yield "leiden", {"randomSeed": 1} | weights
            yield "leiden", {"randomSeed": 1, "gamma": 2.0} | weights


def load(session: neo4j.Session, graph: Options) -> list[int]:
    """Returns the id of each node. The ids rise with the numbers, because the library breaks ties by id."""
    creation = "UNWIND $groups AS group CREATE (n:Node) RETURN id(n) AS id ORDER BY id"
    ids: list[int] = session.run(creation, groups=graph["group"]).value()
    rows = [{"id": id_, "values": {key: graph[key][node] for key in PROPERTIES}} for node, id_ in enumerate(ids)]
    session.run("UNWIND $rows AS row MATCH (n) WHERE id(n) = row.id SET n = row.values", rows=rows).consume()
    session.run(
        "UNWIND $rows AS row MATCH (a), (b) WHERE id(a) = $ids[row[0]] AND id(b) = $ids[row[1]] "
        "CREATE (a)-[:LINK {weight: row[2]}]->(b)",
        rows=graph["relationships"],
        ids=ids,
    ).consume()
    return ids


def translate(value: Any, table: Any) -> Any:
    return [table[one] for one in value] if isinstance(value, list) else table[value]


def answer(session: neo4j.Session, ids: list[int], name: str, options: Options) -> Options:
    sent = {key: translate(value, ids) if key in NODE_OPTIONS else value for key, value in options.items()}
    sent["concurrency"] = 1
    numbers = {id_: number for number, id_ in enumerate(ids)}
    recorded: Options = {"procedure": name, "options": options}
    if name not in ["louvain", "leiden"]:
        recorded["rows"] = [
            [
                translate(value, numbers) if column in NODE_COLUMNS else value
                for column, value in record.items()
                if column not in LEFT_OUT
            ]
            for record in session.run(f"CALL gds.{name}.stream('graph', $options)", options=sent)
        ]
    if name in SUMMARIES:
        summary = f"CALL gds.{name}.stats('graph', $options) YIELD {SUMMARIES[name]}"
        recorded["summary"] = session.run(summary, options=sent).values()[0]
    return recorded


def emit(line: Options) -> None:
    print(json.dumps(line, separators=(",", ":")))


def record(session: neo4j.Session, graph: Options, projections: list[tuple[str, str]]) -> None:
    ids = load(session, graph)
    emit({"graph": graph})
    for orientation, aggregation in projections:
        emit({"projection": [orientation, aggregation]})
        links = {"orientation": orientation, "aggregation": aggregation, "properties": "weight"}
        nodes = {"Node": {"properties": PROPERTIES}}
        session.run("CALL gds.graph.project('graph', $nodes, {LINK: $links})", nodes=nodes, links=links).consume()
        is_undirected = orientation == "UNDIRECTED"
        if len(ids) > 100:
            chosen = list(cases_of_communities(is_undirected))
        else:
            chosen = list(cases(is_undirected, aggregation != "NONE"))
        if len(ids) == 12 and not is_undirected:
            chosen += cases_of_properties()
        for name, options in chosen:
            emit(answer(session, ids, name, options))
        session.run("CALL gds.graph.drop('graph') YIELD graphName").consume()
    session.run("MATCH (n:Node) DETACH DELETE n").consume()


def main() -> None:
    both = [("NATURAL", "NONE"), ("UNDIRECTED", "NONE")]
    with neo4j.GraphDatabase.driver(f"bolt://{sys.argv[1]}") as driver, driver.session() as session:
        record(session, random_graph(1, 12, 32, 2), both)
        record(session, random_graph(2, 20, 50, 2), [("REVERSE", "SUM"), ("UNDIRECTED", "MAX")])
        record(session, random_graph(3, 28, 34, 3), [("NATURAL", "MIN"), ("UNDIRECTED", "NONE")])
        record(session, random_graph(4, 400, 1_600, 12), both)


if __name__ == "__main__":
    main()
