"""The graph on which the algorithms are measured, and the times of NetworKit on it."""

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import networkit
import numpy

RELATIONSHIPS_OF_A_NODE = 10
NODES_OF_A_GROUP = 200
SHARE_WITHIN_GROUPS = 0.75
SKEW = 1.6


class Graph:
    """Its degrees are skewed, and the numbers of its nodes tell nothing about its groups. It has no loops or parallels."""

    def __init__(self, relationships: int) -> None:
        self.nodes = max(relationships // RELATIONSHIPS_OF_A_NODE, NODES_OF_A_GROUP)
        random = numpy.random.default_rng(1)
        drawn = relationships * 5 // 4

        def skewed(end: int) -> Any:
            return (end * random.random(drawn) ** SKEW).astype(numpy.int64)

        groups = self.nodes // NODES_OF_A_GROUP
        sources = skewed(self.nodes)
        within = skewed(NODES_OF_A_GROUP) * groups + sources % groups
        targets = numpy.where(random.random(drawn) < SHARE_WITHIN_GROUPS, within, skewed(self.nodes))
        pairs = numpy.minimum(sources, targets) * self.nodes + numpy.maximum(sources, targets)
        pairs = random.permutation(numpy.unique(pairs[sources != targets]))[:relationships]
        numbers = random.permutation(self.nodes)
        self.sources = numbers[pairs // self.nodes]
        self.targets = numbers[pairs % self.nodes]
        self.weights = random.integers(1, 100, len(pairs))
        self.hub = int(numbers[0])

    def write(self, folder: Path) -> None:
        folder.mkdir(parents=True)
        with (folder / "nodes.csv").open("w") as file:
            file.write(":ID,k:long,:LABEL\n")
            file.writelines(f"{node},{node},Item\n" for node in range(self.nodes))
        with (folder / "relationships.csv").open("w") as file:
            file.write(":START_ID,:END_ID,weight:long,:TYPE\n")
            rows = zip(self.sources.tolist(), self.targets.tolist(), self.weights.tolist())
            file.writelines(f"{source},{target},{weight},LINK\n" for source, target, weight in rows)

    def times_of_networkit(self, rounds: int) -> dict[str, float]:
        networkit.setNumberOfThreads(1)
        ends = (self.sources.astype(numpy.uint64), self.targets.astype(numpy.uint64))
        plain = networkit.GraphFromCoo(ends, self.nodes)
        plain.indexEdges()
        weighted = networkit.GraphFromCoo((self.weights.astype(float), ends), self.nodes, weighted=True)

        def page_rank() -> Any:
            algorithm = networkit.centrality.PageRank(plain, tol=0.0)
            algorithm.maxIterations = 19
            return algorithm

        algorithms: dict[str, Callable[[], Any]] = {
            "PageRank": page_rank,
            "components": lambda: networkit.components.ConnectedComponents(plain),
            "Louvain": lambda: networkit.community.PLM(plain),
            "triangles": lambda: networkit.sparsification.TriangleEdgeScore(plain),
            "betweenness": lambda: networkit.centrality.EstimateBetweenness(plain, 32),
            "Dijkstra": lambda: networkit.distance.Dijkstra(weighted, self.hub, storePaths=False),
        }
        return {name: least_seconds(lambda: create().run(), rounds) for name, create in algorithms.items()}


def least_seconds(work: Callable[[], object], rounds: int) -> float:
    def seconds() -> float:
        began = time.perf_counter()
        work()
        return time.perf_counter() - began

    return min(seconds() for _ in range(rounds))
