"""Starts the MCP server as an assistant does, and calls its three tools over standard input and output."""

import asyncio
import json
from pathlib import Path
from typing import Any

from mcp import ClientSession, StdioServerParameters
from mcp.client.stdio import stdio_client
from mcp.types import CallToolResult, TextContent
from steps import ADDRESS, raises, run, same

SERVER = StdioServerParameters(
    command="mcp-neo4j-cypher",
    args=["--db-url", f"bolt://{ADDRESS}", "--username", "neo4j", "--password", "any", "--read-timeout", "3"],
    env={"DO_NOT_TRACK": "1"},
)


class ToolError(Exception):
    pass


def call(tool: str, **arguments: object) -> Any:
    async def send() -> CallToolResult:
        with Path("server.log").open("a") as log:
            async with stdio_client(SERVER, errlog=log) as streams, ClientSession(*streams) as session:
                await session.initialize()
                return await session.call_tool(tool, arguments)

    result = asyncio.run(send())
    [content] = result.content
    assert isinstance(content, TextContent)
    if result.isError:
        raise ToolError(content.text)
    return json.loads(content.text)


def the_write_tool_writes() -> None:
    query = "CREATE (:Person {name: $name, born: 1815})-[:OWNS {since: 1833}]->(:Heirloom {name: 'watch'})"
    counters = call("write_neo4j_cypher", query=query, params={"name": "Ada"})
    same([counters["nodes_created"], counters["relationships_created"], counters["properties_set"]], [2, 1, 4])


def the_write_tool_refuses_reads_and_schema_changes() -> None:
    for query in ["MATCH (n) RETURN n", "CREATE INDEX FOR (p:Person) ON (p.name)"]:
        with raises(ToolError, "Only write queries are allowed"):
            call("write_neo4j_cypher", query=query)


def the_read_tool_refuses_writes() -> None:
    for query in ["MATCH (h:Heirloom) DETACH DELETE h", "MATCH (h:Heirloom) SET h.name = 'lost' RETURN h"]:
        with raises(ToolError, "Only MATCH queries are allowed"):
            call("read_neo4j_cypher", query=query)


def the_read_tool_reads() -> None:
    query = "MATCH (:Person {name: $name})-[o:OWNS]->(h) RETURN o.since AS since, h"
    same(call("read_neo4j_cypher", query=query, params={"name": "Ada"}), [{"since": 1833, "h": {"name": "watch"}}])


def a_long_read_ends_at_the_timeout_of_the_client() -> None:
    query = "UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b WITH a + b AS n WHERE n < 0 RETURN count(n)"
    with raises(ToolError, "Neo.ClientError.Transaction.TransactionTimedOutClientConfiguration"):
        call("read_neo4j_cypher", query=query)


def the_schema_describes_the_graph() -> None:
    string, integer = {"indexed": False, "type": "STRING"}, {"indexed": False, "type": "INTEGER"}
    owns = {"properties": {"since": integer}}
    person = {
        "properties": {"name": string, "born": integer},
        "relationships": {"OWNS": {"direction": "out", "labels": ["Heirloom"], **owns}},
    }
    heirloom = {
        "properties": {"name": string},
        "relationships": {"OWNS": {"direction": "in", "labels": ["Person"], **owns}},
    }
    same(
        call("get_neo4j_schema", sample_size=1000),
        {
            "Person": {"type": "node", "count": 1, **person},
            "Heirloom": {"type": "node", "count": 1, **heirloom},
            "OWNS": {"type": "relationship", "count": 1, **owns},
        },
    )


run(
    the_write_tool_writes,
    the_write_tool_refuses_reads_and_schema_changes,
    the_read_tool_refuses_writes,
    the_read_tool_reads,
    a_long_read_ends_at_the_timeout_of_the_client,
    the_schema_describes_the_graph,
)
