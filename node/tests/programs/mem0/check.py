"""Adds memories to mem0 and searches them. Its graph memory compares entities by their vectors, without an index."""

from typing import Any, Self

from langchain_core.embeddings import Embeddings
from langchain_core.language_models import BaseChatModel
from langchain_core.messages import AIMessage, BaseMessage
from langchain_core.outputs import ChatGeneration, ChatResult
from mem0 import Memory
from searches import DIMENSIONS, cosine_scores, embed
from steps import ADDRESS, run, same

Triple = tuple[str, str, str]


class FakeEmbeddings(Embeddings):
    def embed_query(self, text: str) -> list[float]:
        return embed(text.replace("_", " "))

    def embed_documents(self, texts: list[str]) -> list[list[float]]:
        return [self.embed_query(text) for text in texts]


class FakeModel(BaseChatModel):
    """Takes a text as a single entity, or as "source, relationship, destination". It never finds a contradiction."""

    tool: str = ""

    @property
    def _llm_type(self) -> str:
        return "fake"

    def bind_tools(self, tools: Any, **options: Any) -> Self:
        return self.model_copy(update={"tool": tools[0]["function"]["name"]})

    def _generate(self, messages: list[BaseMessage], *arguments: Any, **options: Any) -> ChatResult:
        parts = messages[-1].text.split("Text: ")[-1].split(", ")
        if self.tool == "extract_entities":
            entities = [{"entity": name, "entity_type": "thing"} for name in parts[::2]]
        elif self.tool == "establish_relationships":
            entities = [dict(zip(["source", "relationship", "destination"], parts, strict=True))]
        else:
            return ChatResult(generations=[ChatGeneration(message=AIMessage(""))])
        call = {"id": "1", "name": self.tool, "args": {"entities": entities}}
        return ChatResult(generations=[ChatGeneration(message=AIMessage("", tool_calls=[call]))])


def open_memory(threshold: float) -> Memory:
    """The threshold is the lowest cosine at which two entities count as the same."""
    database = {"url": f"bolt://{ADDRESS}", "username": "neo4j", "password": "any", "base_label": True}
    vectors = {"path": f"vectors-{threshold}", "embedding_model_dims": DIMENSIONS}
    return Memory.from_config(
        {
            "graph_store": {"provider": "neo4j", "config": database, "threshold": threshold},
            "vector_store": {"provider": "qdrant", "config": vectors},
            "llm": {"provider": "langchain", "config": {"model": FakeModel()}},
            "embedder": {"provider": "langchain", "config": {"model": FakeEmbeddings()}},
        }
    )


memory = open_memory(threshold=0.5)
PROGRAMMED = ("ada", "programmed", "analytical_engine")
DESIGNED = ("charles", "designed", "analytical_engine")
BUILT = ("charles", "built", "difference_engine")


def relations(user: str) -> list[Triple]:
    found = memory.get_all(user_id=user)["relations"]
    return sorted((relation["source"], relation["relationship"], relation["target"]) for relation in found)


def search(searched: Memory, question: str, user: str) -> list[Triple]:
    found = searched.search(question, user_id=user)["relations"]
    return sorted((relation["source"], relation["relationship"], relation["destination"]) for relation in found)


def similar_entities_are_merged() -> None:
    memory.add("Ada, programmed, analytical engine", user_id="reader", infer=False)
    memory.add("Charles, designed, the analytical engine", user_id="reader", infer=False)
    memory.add("Charles, built, difference engine", user_id="reader", infer=False)
    memory.add("Alan, studied, analytical engine", user_id="student", infer=False)
    same(relations("reader"), [PROGRAMMED, BUILT, DESIGNED])


def a_search_finds_the_relations_of_similar_entities() -> None:
    same(search(memory, "analytic engines", "reader"), [PROGRAMMED, DESIGNED])
    same(search(memory, "Charles", "reader"), [BUILT, DESIGNED])
    same(search(memory, "compiler", "reader"), [])
    same(search(memory, "analytic engines", "student"), [("alan", "studied", "analytical_engine")])


def the_threshold_applies_to_the_exact_cosine() -> None:
    """mem0 returns no scores, and rounds the cosine to four places before it compares it."""
    question = "old difference engine"
    [score] = cosine_scores(question, ["difference engine"]).values()
    cosine = 2 * score - 1
    same(search(open_memory(cosine - 0.0001), question, "reader"), [BUILT])
    same(search(open_memory(cosine + 0.0001), question, "reader"), [])


def the_memories_of_one_user_are_deleted() -> None:
    memory.delete_all(user_id="reader")
    same(search(memory, "analytical engine", "reader"), [])
    same(relations("student"), [("alan", "studied", "analytical_engine")])


run(
    similar_entities_are_merged,
    a_search_finds_the_relations_of_similar_entities,
    the_threshold_applies_to_the_exact_cosine,
    the_memories_of_one_user_are_deleted,
)
