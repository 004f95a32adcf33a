"""Finds cycles among dependencies and real-time order. A history with such a cycle is not strictly serializable."""

from bisect import bisect_left
from collections import defaultdict, deque
from collections.abc import Iterator
from itertools import islice
from typing import Any

from history import Anomaly, Transaction

REAL_TIME = "ended before the start of"
# Each search is linear in the size of its component, so these bounds keep the whole check linear.
MAX_CYCLES = 10
SEARCHES_PER_COMPONENT = 8

# A vertex, and the reason why it precedes the next vertex of a path.
Path = list[tuple[int, str]]


class Graph:
    """A positive vertex is the id of a transaction, and a negative vertex is a point in time."""

    def __init__(self) -> None:
        self._edges: defaultdict[int, dict[int, str]] = defaultdict(dict)

    def add(self, earlier: int, later: int, reason: str) -> None:
        if earlier != later:
            self._edges[earlier].setdefault(later, reason)

    def add_real_time(self, intervals: dict[int, tuple[float, float]]) -> None:
        """Orders the transactions through a chain of their end times, which needs three edges for each of them."""
        by_end = sorted(intervals, key=lambda vertex: intervals[vertex][1])
        ends = [intervals[vertex][1] for vertex in by_end]
        for rank, vertex in enumerate(by_end, start=1):
            self.add(vertex, -rank, REAL_TIME)
            self.add(-rank, -rank - 1, REAL_TIME)
            ended_earlier = bisect_left(ends, intervals[vertex][0])
            if ended_earlier > 0:
                self.add(-ended_earlier, vertex, REAL_TIME)

    def cycles(self, transactions: dict[int, Transaction[Any]]) -> Iterator[Anomaly]:
        """Reports one short cycle of each strongly connected component."""
        for component in islice(self._components(), MAX_CYCLES):
            members = sorted(vertex for vertex in component if vertex > 0)
            stride = len(members) // SEARCHES_PER_COMPONENT + 1
            cycle = min((self._shortest_cycle(start, component) for start in members[::stride]), key=len)
            steps = " ".join(f"T{vertex} -[{reason}]->" for vertex, reason in cycle)
            yield Anomaly("cycle", f"{steps} T{cycle[0][0]}", [transactions[vertex] for vertex, _ in cycle])

    def _components(self) -> Iterator[set[int]]:
        """Yields the components of more than one vertex, by Tarjan's algorithm without recursion."""
        index: dict[int, int] = {}
        # A vertex is in this map exactly while it is on the stack.
        lowest: dict[int, int] = {}
        stack: list[int] = []
        calls: list[tuple[int, Iterator[int]]] = []

        def enter(vertex: int) -> None:
            lowest[vertex] = index[vertex] = len(index)
            stack.append(vertex)
            calls.append((vertex, iter(self._edges[vertex])))

        for root in list(self._edges):
            if root not in index:
                enter(root)
            while calls:
                vertex, successors = calls[-1]
                successor = next(successors, None)
                if successor is None:
                    calls.pop()
                    if lowest[vertex] < index[vertex]:
                        caller = calls[-1][0]
                        lowest[caller] = min(lowest[caller], lowest[vertex])
                        continue
                    component: set[int] = set()
                    while vertex not in component:
                        del lowest[stack[-1]]
                        component.add(stack.pop())
                    if len(component) > 1:
                        yield component
                elif successor not in index:
                    enter(successor)
                elif successor in lowest:
                    lowest[vertex] = min(lowest[vertex], index[successor])

    def _shortest_cycle(self, start: int, component: set[int]) -> Path:
        """Searches breadth first. Points in time do not count towards the length, and the result omits them."""
        reached_from: dict[int, int] = {}
        queue = deque([start])
        while start not in reached_from:
            vertex = queue.popleft()
            for successor in self._edges[vertex]:
                if successor in component and successor not in reached_from:
                    reached_from[successor] = vertex
                    if successor < 0:
                        queue.appendleft(successor)
                    else:
                        queue.append(successor)
        cycle: Path = []
        vertex = start
        while not cycle or vertex != start:
            earlier = reached_from[vertex]
            if earlier > 0:
                cycle.append((earlier, self._edges[earlier][vertex]))
            vertex = earlier
        return cycle[::-1]
