"""Stores texts in LangChain's vector store for Neo4j, and searches nodes and relationships."""

from itertools import product

from langchain_core.documents import Document
from langchain_core.embeddings import Embeddings
from langchain_neo4j import Neo4jGraph, Neo4jVector
from neo4j_graphrag.types import SearchType
from searches import DIMENSIONS, QUESTION, TEXTS, YEARS, best, cosine_scores, embed, hybrid_scores, same_ranking
from steps import ADDRESS, raises, run, same

LOGIN = {"url": f"bolt://{ADDRESS}", "username": "neo4j", "password": "any"}

# The store sends these 1,500 vectors in one message of about 20 MiB.
LARGE_DIMENSIONS = 1536
COLORS = "red green blue black white gray brown golden silver pink".split()
ANIMALS = "fox hen owl cat dog horse goat crow mouse otter".split()
PLACES = "barn field forest river garden cave hill lake marsh meadow road shore tower valley yard".split()
SIGHTINGS = {" ".join(words): words[2] for words in product(COLORS, ANIMALS, PLACES)}
SIGHTING = "red fox forest"


class FakeEmbeddings(Embeddings):
    def __init__(self, dimensions: int) -> None:
        self.dimensions = dimensions

    def embed_query(self, text: str) -> list[float]:
        return embed(text, self.dimensions)

    def embed_documents(self, texts: list[str]) -> list[list[float]]:
        return [self.embed_query(text) for text in texts]


small, large = FakeEmbeddings(DIMENSIONS), FakeEmbeddings(LARGE_DIMENSIONS)
graph = Neo4jGraph(**LOGIN, refresh_schema=False)


def ranking(found: list[tuple[Document, float]]) -> list[tuple[str, float]]:
    return [(document.page_content, score) for document, score in found]


def many_texts_are_stored_in_one_call() -> None:
    metadatas = [{"place": place} for place in SIGHTINGS.values()]
    Neo4jVector.from_texts(list(SIGHTINGS), large, metadatas, index_name="sightings", node_label="Sighting", **LOGIN)
    same(graph.query("MATCH (s:Sighting) RETURN count(s.embedding) AS vectors"), [{"vectors": 1500}])


def an_existing_index_gives_the_nearest_texts() -> None:
    store = Neo4jVector.from_existing_index(large, "sightings", **LOGIN)
    # The index is approximate, so the search asks it for more candidates than it returns.
    found = store.similarity_search_with_score(SIGHTING, k=5, effective_search_ratio=20)
    same_ranking(ranking(found), best(cosine_scores(SIGHTING, list(SIGHTINGS), LARGE_DIMENSIONS), 5))
    same(found[0][0].metadata["place"], "forest")


def a_filter_applies_before_the_limit() -> None:
    store = Neo4jVector.from_existing_index(large, "sightings", **LOGIN)
    found = store.similarity_search_with_score(SIGHTING, k=5, filter={"place": {"$in": ["barn", "lake"]}})
    candidates = [text for text, place in SIGHTINGS.items() if place in ["barn", "lake"]]
    same_ranking(ranking(found), best(cosine_scores(SIGHTING, candidates, LARGE_DIMENSIONS), 5))


def an_embedder_of_other_dimensions_is_refused() -> None:
    with raises(ValueError, "Vector index dimension: 1536"):
        Neo4jVector.from_existing_index(small, "sightings", **LOGIN)


def a_hybrid_search_keeps_the_better_score() -> None:
    created = Neo4jVector.from_texts(TEXTS, small, search_type=SearchType.HYBRID, **LOGIN)
    opened = Neo4jVector.from_existing_index(small, "vector", SearchType.HYBRID, "keyword", **LOGIN)
    for store in [created, opened]:
        same_ranking(ranking(store.similarity_search_with_score(QUESTION, k=4)), hybrid_scores(QUESTION, TEXTS, 4))


def a_relationship_index_is_searched() -> None:
    graph.query(
        "UNWIND $rows AS row CREATE (:Author)-[r:WROTE {text: row.text, year: row.year}]->(:Paper) "
        "WITH r, row CALL db.create.setRelationshipVectorProperty(r, 'embedding', row.embedding)",
        {"rows": [{"text": text, "year": year, "embedding": embed(text)} for text, year in YEARS.items()]},
    )
    graph.query(
        "CREATE VECTOR INDEX writings FOR ()-[r:WROTE]-() ON (r.embedding) "
        f"OPTIONS {{indexConfig: {{`vector.dimensions`: {DIMENSIONS}, `vector.similarity_function`: 'cosine'}}}}"
    )
    graph.query("CALL db.awaitIndexes()")
    store = Neo4jVector.from_existing_relationship_index(small, "writings", **LOGIN)
    found = store.similarity_search_with_score(QUESTION, k=3)
    expected = best(cosine_scores(QUESTION, TEXTS), 3)
    same_ranking(ranking(found), expected)
    same([document.metadata for document, _ in found], [{"year": YEARS[text]} for text in expected])


run(
    many_texts_are_stored_in_one_call,
    an_existing_index_gives_the_nearest_texts,
    a_filter_applies_before_the_limit,
    an_embedder_of_other_dimensions_is_refused,
    a_hybrid_search_keeps_the_better_score,
    a_relationship_index_is_searched,
)
