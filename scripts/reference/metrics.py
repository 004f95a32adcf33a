"""Writes metrics.md from what a member and the operator serve at /metrics."""

from __future__ import annotations

import re

from member import Member
from page import code, page, prose, table

INTRODUCTION = """
This page lists the Prometheus metrics of members and of the operator. [Monitoring](../monitoring.md) explains
how to collect them, and describes the dashboard and the alerts.

While `make dev` is running, this command reads one metric of the first member:

```console
$ curl -s http://127.0.0.1:7680/metrics | grep '^kotoba_active_nodes'
kotoba_active_nodes 3
```

A counter starts at zero when its process starts, unless its description says otherwise. A histogram has three series,
whose names end in `_bucket`, `_sum` and `_count`. A metric with labels is absent until it has a value.
"""

MEMBERS = """
## Members

Every member serves these metrics at `/metrics` on its HTTP port, which is 7680 by default. The metrics of replicas,
transactions and the cluster appear after the member has joined a cluster.

In the name of a metric, "nodes" means members, not the nodes of the graph. The label `group` names a Raft group, for
example `meta` or `partition 0`. The label `budget` names one of the budgets of [admission control](../admission.md).
The label `method` is the name of a gRPC method, `Bolt` or `QueryApi`.
"""

OPERATOR = """
## Operator

The operator serves these metrics at `/metrics` on port 8080. The labels `namespace` and `name` identify a
`KotobaCluster`. A pass is one reconciliation of one cluster. A drill is a test restore of a backup.
"""

# OpenMetrics declares a metric without the suffix that its samples have.
SUFFIXES = {"counter": "_total", "info": "_info"}


def render(member: Member, operator_metrics: str) -> str:
    # kotoba_requests_failed_total appears with the first failed request.
    member.accepts("not Cypher")
    # The metrics of automation appear with a trigger and an index with expiry.
    member.query("CREATE INDEX FOR (n:Session) ON (n.lastSeen) OPTIONS {expireAfter: 'PT1H'}")
    member.query("CALL apoc.trigger.install('neo4j', 'example', 'RETURN 1', {})")
    # The metrics of the meta leader are the last to appear.
    member_metrics = member.metrics_with("kotoba_replication_healthy")
    return page("Metrics", [INTRODUCTION, MEMBERS, table_of(member_metrics), OPERATOR, table_of(operator_metrics)])


def table_of(exposition: str) -> str:
    rows = []
    for family in exposition.split("# HELP ")[1:]:
        about, declaration, *lines = family.splitlines()
        name, meaning = about.split(" ", 1)
        kind = declaration.split()[-1]
        samples = [line for line in lines if not line.startswith("#")]
        if not samples:
            raise SystemExit(f"the metric {name} has no sample, so its labels are unknown")
        labels = [label for label in re.findall(r'(\w+)="[^"]*"', samples[0]) if label != "le"]
        rows.append([code(name + SUFFIXES.get(kind, "")), kind, ", ".join(map(code, labels)), prose(meaning)])
    return table(["Name", "Type", "Labels", "Meaning"], sorted(rows))
