"""Stores entities, facts and episodes through Graphiti's models, and finds them by words, by vectors and by both."""

import asyncio
from datetime import UTC, datetime
from typing import Any, NoReturn

from graphiti_core import Graphiti
from graphiti_core.cross_encoder import CrossEncoderClient
from graphiti_core.edges import EntityEdge, EpisodicEdge
from graphiti_core.embedder import EmbedderClient
from graphiti_core.llm_client import LLMClient
from graphiti_core.nodes import EntityNode, EpisodeType, EpisodicNode
from graphiti_core.search.search_config import EdgeSearchConfig, EdgeSearchMethod, SearchConfig
from graphiti_core.search.search_config_recipes import (
    COMBINED_HYBRID_SEARCH_RRF,
    EDGE_HYBRID_SEARCH_RRF,
    NODE_HYBRID_SEARCH_RRF,
)
from graphiti_core.search.search_filters import SearchFilters
from searches import QUESTION, TEXTS, Scores, best, bm25_scores, cosine_scores, embed, same_ranking
from steps import ADDRESS, run, same

NOW = datetime(2024, 6, 1, tzinfo=UTC)
# The second group holds the same data, and no search of the first may return any of it.
GROUP, OTHER_GROUP = "team-1", "team-2"
LOWEST_COSINE_SCORE = 0.6
# Each text is a fact with a source, a name and a target.
TRIPLES = [
    ("Ada", "WROTE_FOR", "Analytical Engine"),
    ("Charles", "DESIGNED", "Large Difference Engine"),
    ("Engines", "PULLED", "Trains"),
    ("Grace", "WROTE", "Compiler"),
    ("Alan", "DESCRIBED", "Universal Machine"),
    ("Konrad", "BUILT", "Relay Machine"),
]
NAMES = [name for source, _, target in TRIPLES for name in (source, target)]


class FakeEmbedder(EmbedderClient):
    async def create(self, input_data: Any) -> list[float]:
        [text] = input_data
        return embed(text)


class UnusedModel(LLMClient):
    async def _generate_response(self, *arguments: object, **options: object) -> NoReturn:
        raise AssertionError("the language model was called")


class UnusedReranker(CrossEncoderClient):
    async def rank(self, query: str, passages: list[str]) -> NoReturn:
        raise AssertionError("the reranker was called")


# The driver's connections belong to one event loop.
wait = asyncio.new_event_loop().run_until_complete
graphiti = Graphiti(f"bolt://{ADDRESS}", "neo4j", "any", UnusedModel(None), FakeEmbedder(), UnusedReranker())
driver = graphiti.driver


async def store_entity(name: str, group: str) -> EntityNode:
    entity = EntityNode(name=name, group_id=group)
    await entity.generate_name_embedding(graphiti.embedder)
    await entity.save(driver)
    return entity


async def store_fact(text: str, triple: tuple[str, str, str], group: str) -> None:
    source_name, name, target_name = triple
    source, target = await store_entity(source_name, group), await store_entity(target_name, group)
    common = {"group_id": group, "created_at": NOW, "valid_at": NOW}
    episode = EpisodicNode(name=name, content=text, source=EpisodeType.text, source_description="notes", **common)
    await episode.save(driver)
    mention = EpisodicEdge(source_node_uuid=episode.uuid, target_node_uuid=source.uuid, group_id=group, created_at=NOW)
    await mention.save(driver)
    fact = EntityEdge(source_node_uuid=source.uuid, target_node_uuid=target.uuid, name=name, fact=text, **common)
    await fact.generate_embedding(graphiti.embedder)
    await fact.save(driver)


def similar(question: str, texts: list[str]) -> list[str]:
    return [text for text, score in best(cosine_scores(question, texts)).items() if score > LOWEST_COSINE_SCORE]


def fused_scores(question: str, texts: list[str]) -> Scores:
    """Adds up the reciprocal ranks that a text has by its words and by its vector."""
    scores: Scores = {}
    for order in [best(bm25_scores(question, texts)), similar(question, texts)]:
        for rank, text in enumerate(order, start=1):
            scores[text] = scores.get(text, 0) + 1 / rank
    return scores


def facts(question: str, method: EdgeSearchMethod) -> list[str]:
    config = SearchConfig(edge_config=EdgeSearchConfig(search_methods=[method]))
    return [edge.fact for edge in wait(graphiti.search_(question, config, [GROUP])).edges]


def the_indexes_can_be_built_twice() -> None:
    for _ in range(2):
        wait(graphiti.build_indices_and_constraints())
    wait(driver.execute_query("CALL db.awaitIndexes()"))
    indexes = wait(driver.execute_query("SHOW FULLTEXT INDEXES YIELD name ORDER BY name")).records
    expected = ["community_name", "edge_name_and_fact", "episode_content", "node_name_and_summary"]
    same([index["name"] for index in indexes], expected)


def entities_facts_and_episodes_are_stored() -> None:
    for group in [GROUP, OTHER_GROUP]:
        for text, triple in zip(TEXTS, TRIPLES, strict=True):
            wait(store_fact(text, triple, group))
    same(sorted(entity.name for entity in wait(EntityNode.get_by_group_ids(driver, [GROUP]))), sorted(NAMES))
    same(sorted(edge.fact for edge in wait(EntityEdge.get_by_group_ids(driver, [GROUP]))), sorted(TEXTS))


def facts_are_found_by_their_words() -> None:
    same(facts(QUESTION, EdgeSearchMethod.bm25), list(best(bm25_scores(QUESTION, TEXTS))))
    # Graphiti escapes the punctuation, and also the capitals of Lucene's operators.
    same(facts("Ada (NOT Alan's)?", EdgeSearchMethod.bm25), [TEXTS[0]])


def facts_are_found_by_their_vectors() -> None:
    same(facts(QUESTION, EdgeSearchMethod.cosine_similarity), similar(QUESTION, TEXTS))


def a_hybrid_search_finds_facts() -> None:
    found = wait(graphiti.search_(QUESTION, EDGE_HYBRID_SEARCH_RRF, [GROUP]))
    ranking = [(edge.fact, score) for edge, score in zip(found.edges, found.edge_reranker_scores)]
    same_ranking(ranking, fused_scores(QUESTION, TEXTS))
    designed = wait(graphiti.search(QUESTION, group_ids=[GROUP], search_filter=SearchFilters(edge_types=["DESIGNED"])))
    same([edge.fact for edge in designed], [TEXTS[1]])


def a_hybrid_search_finds_entities() -> None:
    found = wait(graphiti.search_("engine", NODE_HYBRID_SEARCH_RRF, [GROUP]))
    ranking = [(node.name, score) for node, score in zip(found.nodes, found.node_reranker_scores)]
    same_ranking(ranking, fused_scores("engine", NAMES))


def a_combined_search_finds_episodes() -> None:
    found = wait(graphiti.search_(QUESTION, COMBINED_HYBRID_SEARCH_RRF, [GROUP]))
    same([episode.content for episode in found.episodes], list(best(bm25_scores(QUESTION, TEXTS))))
    same(found.communities, [])


def a_deleted_group_is_not_found() -> None:
    def groups() -> list[str]:
        config = SearchConfig(edge_config=EdgeSearchConfig(search_methods=[EdgeSearchMethod.bm25]))
        return sorted(edge.group_id for edge in wait(graphiti.search_("compiler", config)).edges)

    same(groups(), [GROUP, OTHER_GROUP])
    wait(EntityNode.delete_by_group_id(driver, OTHER_GROUP))
    same(groups(), [GROUP])


run(
    the_indexes_can_be_built_twice,
    entities_facts_and_episodes_are_stored,
    facts_are_found_by_their_words,
    facts_are_found_by_their_vectors,
    a_hybrid_search_finds_facts,
    a_hybrid_search_finds_entities,
    a_combined_search_finds_episodes,
    a_deleted_group_is_not_found,
)
