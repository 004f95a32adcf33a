"""Starts the MCP server as an assistant does, stores memories, and finds them through its full-text index."""

import json
from pathlib import Path
from typing import Any

from anyio.from_thread import start_blocking_portal
from mcp import ClientSession, StdioServerParameters
from mcp.client.stdio import stdio_client
from mcp.types import TextContent
from steps import ADDRESS, raises, run, same

SERVER = StdioServerParameters(
    command="mcp-neo4j-memory",
    args=["--db-url", f"bolt://{ADDRESS}", "--username", "neo4j", "--password", "any"],
    env={"DO_NOT_TRACK": "1"},
)
ADA = {"name": "Ada", "type": "person", "observations": ["Wrote the first program", "Lived in London"]}
CHARLES = {"name": "Charles", "type": "person", "observations": ["Designed the difference engine"]}
LONDON = {"name": "London", "type": "place", "observations": ["Lies on the Thames"]}
KNOWS = {"source": "Ada", "target": "Charles", "relationType": "KNOWS"}


class ToolError(Exception):
    pass


def call(tool: str, **arguments: object) -> str:
    result = portal.call(session.call_tool, tool, arguments)
    [content] = result.content
    assert isinstance(content, TextContent)
    if result.isError:
        raise ToolError(content.text)
    return content.text


def read(tool: str, **arguments: object) -> Any:
    return json.loads(call(tool, **arguments))


def search(query: str) -> list[str]:
    return [entity["name"] for entity in read("search_memories", query=query)["entities"]]


def the_whole_graph_is_read() -> None:
    call("create_entities", entities=[ADA, CHARLES, LONDON])
    call("create_relations", relations=[KNOWS])
    graph = read("read_graph")
    same(sorted(graph["entities"], key=lambda entity: entity["name"]), [ADA, CHARLES, LONDON])
    same(graph["relations"], [KNOWS])


def a_search_covers_names_types_and_observations() -> None:
    same(read("search_memories", query="engine"), {"entities": [CHARLES], "relations": [KNOWS]})
    same(search("place"), ["London"])
    same(search("london"), ["London", "Ada"])
    same(search("compiler"), [])


def a_search_takes_the_syntax_of_lucene() -> None:
    same(search("type:person AND london"), ["Ada"])
    same(search("person -program"), ["Charles"])
    same(search('"first program"'), ["Ada"])
    same(search('"program first"'), [])
    same(search("tham*"), ["London"])
    same(search("Charls~"), ["Charles"])
    with raises(ToolError, "Neo.ClientError.Procedure.ProcedureCallFailed"):
        search("(engine")


def a_search_follows_changes() -> None:
    call("add_observations", observations=[{"entityName": "Ada", "observations": ["Translated an article"]}])
    same(search("article"), ["Ada"])
    call("delete_observations", deletions=[{"entityName": "Ada", "observations": ["Lived in London"]}])
    same(search("london"), ["London"])
    call("delete_entities", entityNames=["Charles"])
    same(search("person"), ["Ada"])


# The server takes seconds to start, so all steps share one. Its session lives in an event loop of another thread.
with (
    Path("server.log").open("a") as log,
    start_blocking_portal() as portal,
    portal.wrap_async_context_manager(stdio_client(SERVER, errlog=log)) as streams,
    portal.wrap_async_context_manager(ClientSession(*streams)) as session,
):
    portal.call(session.initialize)
    try:
        run(
            the_whole_graph_is_read,
            a_search_covers_names_types_and_observations,
            a_search_takes_the_syntax_of_lucene,
            a_search_follows_changes,
        )
    except SystemExit as end:
        # The session would wrap this exception in a group, and so lose the status.
        status = end.code
raise SystemExit(status)
