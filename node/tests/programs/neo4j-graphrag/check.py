"""Creates indexes and stores vectors with neo4j-graphrag, and searches them with its retrievers."""

import neo4j
from neo4j_graphrag.embeddings import Embedder
from neo4j_graphrag.exceptions import Neo4jIndexError, SearchQueryParseError
from neo4j_graphrag.indexes import (
    create_fulltext_index,
    create_vector_index,
    drop_index_if_exists,
    retrieve_fulltext_index_info,
    retrieve_vector_index_info,
    upsert_vectors,
)
from neo4j_graphrag.retrievers import HybridRetriever, VectorCypherRetriever, VectorRetriever
from neo4j_graphrag.types import RawSearchResult
from searches import (
    DIMENSIONS,
    QUESTION,
    TEXTS,
    YEARS,
    best,
    bm25_scores,
    cosine_scores,
    embed,
    euclidean_scores,
    hybrid_scores,
    relative,
    same_ranking,
)
from steps import ADDRESS, raises, run, same


class FakeEmbedder(Embedder):
    def embed_query(self, text: str) -> list[float]:
        return embed(text)


driver = neo4j.GraphDatabase.driver(f"bolt://{ADDRESS}", auth=("neo4j", "any"))
embedder = FakeEmbedder()


def ranking(result: RawSearchResult) -> list[tuple[str, float]]:
    return [(record["node"]["text"], record["score"]) for record in result.records]


def store_vectors(property_name: str) -> None:
    records = driver.execute_query("MATCH (c:Chunk) RETURN elementId(c) AS id, c.text AS text").records
    ids = [record["id"] for record in records]
    upsert_vectors(driver, ids, property_name, [embed(record["text"]) for record in records])


def indexes_are_created_once() -> None:
    for _ in range(2):
        create_vector_index(driver, "vectors", "Chunk", "embedding", DIMENSIONS, "cosine")
        create_fulltext_index(driver, "words", "Chunk", ["text"])
    with raises(Neo4jIndexError):
        create_vector_index(driver, "vectors", "Chunk", "embedding", DIMENSIONS, "cosine", fail_if_exists=True)
    vectors = retrieve_vector_index_info(driver, "vectors", "Chunk", "embedding")
    same([vectors["entityType"], vectors["labelsOrTypes"], vectors["properties"]], ["NODE", ["Chunk"], ["embedding"]])
    options = vectors["options"]["indexConfig"]
    same([options["vector.dimensions"], options["vector.similarity_function"]], [DIMENSIONS, "COSINE"])
    words = retrieve_fulltext_index_info(driver, "words", "Chunk", ["text"])
    same(words["options"]["indexConfig"]["fulltext.analyzer"], "standard-no-stop-words")


def stored_vectors_are_found() -> None:
    driver.execute_query(
        "UNWIND $rows AS row CREATE (:Chunk {text: row.text, year: row.year})-[:FROM]->(:Source {year: row.year})",
        rows=[{"text": text, "year": year} for text, year in YEARS.items()],
    )
    store_vectors("embedding")
    retriever = VectorRetriever(driver, "vectors", embedder)
    found = retriever.get_search_results(query_text=QUESTION, top_k=3, effective_search_ratio=2)
    same_ranking(ranking(found), best(cosine_scores(QUESTION, TEXTS), 3))


def a_filter_applies_before_the_limit() -> None:
    retriever = VectorRetriever(driver, "vectors", embedder, return_properties=["text"])
    found = retriever.get_search_results(query_text=QUESTION, top_k=2, filters={"year": {"$gte": 1900}})
    same_ranking(ranking(found), best(cosine_scores(QUESTION, [text for text in TEXTS if YEARS[text] >= 1900]), 2))


def a_retrieval_query_continues_from_the_results() -> None:
    query = "MATCH (node)-[:FROM]->(source) RETURN node, score, source.year AS year ORDER BY score DESC"
    found = VectorCypherRetriever(driver, "vectors", query, embedder).get_search_results(query_text=QUESTION, top_k=3)
    expected = best(cosine_scores(QUESTION, TEXTS), 3)
    same_ranking(ranking(found), expected)
    same([record["year"] for record in found.records], [YEARS[text] for text in expected])


def a_hybrid_search_keeps_the_better_score() -> None:
    found = HybridRetriever(driver, "vectors", "words", embedder).get_search_results(QUESTION, top_k=4)
    same_ranking(ranking(found), hybrid_scores(QUESTION, TEXTS, 4))


def a_linear_hybrid_search_weighs_both_scores() -> None:
    retriever = HybridRetriever(driver, "vectors", "words", embedder)
    found = retriever.get_search_results(QUESTION, top_k=len(TEXTS), ranker="linear", alpha=0.25)
    by_vector, by_words = relative(cosine_scores(QUESTION, TEXTS)), relative(bm25_scores(QUESTION, TEXTS))
    same_ranking(ranking(found), {text: 0.25 * by_vector[text] + 0.75 * by_words.get(text, 0) for text in TEXTS})


def a_malformed_question_is_recognized() -> None:
    """The library recognizes this error by the name of Lucene's exception in the message."""
    with raises(SearchQueryParseError):
        HybridRetriever(driver, "vectors", "words", embedder).search(query_text="engine (program")


def a_euclidean_index_covers_existing_vectors() -> None:
    store_vectors("position")
    create_vector_index(driver, "positions", "Chunk", "position", DIMENSIONS, "euclidean")
    driver.execute_query("CALL db.awaitIndexes()")
    found = VectorRetriever(driver, "positions", embedder).get_search_results(query_text=QUESTION, top_k=len(TEXTS))
    same_ranking(ranking(found), euclidean_scores(QUESTION, TEXTS))


def an_index_is_dropped() -> None:
    for _ in range(2):
        drop_index_if_exists(driver, "vectors")
    same(retrieve_vector_index_info(driver, "vectors", "Chunk", "embedding"), None)


run(
    indexes_are_created_once,
    stored_vectors_are_found,
    a_filter_applies_before_the_limit,
    a_retrieval_query_continues_from_the_results,
    a_hybrid_search_keeps_the_better_score,
    a_linear_hybrid_search_weighs_both_scores,
    a_malformed_question_is_recognized,
    a_euclidean_index_covers_existing_vectors,
    an_index_is_dropped,
)
