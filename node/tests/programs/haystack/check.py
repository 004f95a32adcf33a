"""Writes, filters, retrieves and deletes documents in Haystack's document store for Neo4j."""

from haystack import Document, Pipeline
from haystack.components.writers import DocumentWriter
from haystack.document_stores.errors import DuplicateDocumentError
from haystack.document_stores.types import DuplicatePolicy
from neo4j_haystack import Neo4jClientConfig, Neo4jDocumentStore, Neo4jDynamicDocumentRetriever, Neo4jEmbeddingRetriever
from searches import DIMENSIONS, QUESTION, TEXTS, YEARS, best, cosine_scores, embed, same_ranking
from steps import ADDRESS, raises, run, same

LOGIN = {"url": f"bolt://{ADDRESS}", "username": "neo4j", "password": "any"}
RECENT = {"field": "year", "operator": ">", "value": 1900}
DOCUMENTS = [
    Document(id=str(year), content=text, meta={"year": year}, embedding=embed(text)) for text, year in YEARS.items()
]


def open_store(**options: bool) -> Neo4jDocumentStore:
    store = Neo4jDocumentStore(embedding_dim=DIMENSIONS, **LOGIN, **options)
    store.neo4j_client.execute_write("CALL db.awaitIndexes()")
    return store


def ranking(documents: list[Document]) -> list[tuple[str, float]]:
    return [(document.content, document.score) for document in documents]


def years(documents: list[Document]) -> list[int]:
    return sorted(document.meta["year"] for document in documents)


def a_pipeline_writes_documents() -> None:
    store = open_store()
    pipeline = Pipeline()
    pipeline.add_component("writer", DocumentWriter(store))
    same(pipeline.run({"writer": {"documents": DOCUMENTS}}), {"writer": {"documents_written": 6}})
    same(store.count_documents(), 6)
    same(store.get_document_by_id("1952").content, "Grace wrote a compiler")


def duplicates_follow_the_policy() -> None:
    store = open_store()
    with raises(DuplicateDocumentError, "1843"):
        store.write_documents(DOCUMENTS[:1], DuplicatePolicy.FAIL)
    same(store.write_documents(DOCUMENTS, DuplicatePolicy.SKIP), 0)
    store.write_documents(DOCUMENTS, DuplicatePolicy.OVERWRITE)
    same(store.count_documents(), 6)


def documents_are_filtered() -> None:
    store = open_store()
    listed = {"field": "year", "operator": "in", "value": [1822, 1952]}
    same(years(store.filter_documents(RECENT)), [1936, 1941, 1952])
    same(years(store.filter_documents({"operator": "AND", "conditions": [RECENT, listed]})), [1952])
    same(years(store.filter_documents({"operator": "OR", "conditions": [RECENT, listed]})), [1822, 1936, 1941, 1952])
    same(years(store.filter_documents({"operator": "NOT", "conditions": [RECENT]})), [1822, 1830, 1843])


def the_retriever_gives_the_nearest_documents() -> None:
    retriever = Neo4jEmbeddingRetriever(open_store(), scale_score=False)
    found = retriever.run(embed(QUESTION), top_k=3)["documents"]
    same_ranking(ranking(found), best(cosine_scores(QUESTION, TEXTS), 3))
    found = retriever.run(embed(QUESTION), top_k=6, filters=RECENT)["documents"]
    same_ranking(ranking(found), cosine_scores(QUESTION, [text for text in TEXTS if YEARS[text] > 1900]))


def the_dynamic_retriever_runs_a_statement() -> None:
    retriever = Neo4jDynamicDocumentRetriever(Neo4jClientConfig(**LOGIN), doc_node_name="document")
    statement = """
        CALL db.index.vector.queryNodes('document-embeddings', 2, $embedding) YIELD node, score
        RETURN node {.*, score} AS document
    """
    found = retriever.run(statement, {"embedding": embed(QUESTION)})["documents"]
    same_ranking(ranking(found), best(cosine_scores(QUESTION, TEXTS), 2))


def a_changed_embedding_is_searched() -> None:
    store = open_store()
    store.update_embeddings([Document(id="1830", embedding=embed(QUESTION))])
    found = store.query_by_embedding(embed(QUESTION), top_k=1, scale_score=False)
    same_ranking(ranking(found), {"Steam engines pulled trains": 1})


def documents_and_the_index_are_deleted() -> None:
    store = open_store()
    store.delete_documents(["1822"])
    store.delete_all_documents(filters=RECENT)
    same(years(store.query_by_embedding(embed(QUESTION))), [1830, 1843])
    same(open_store(recreate_index=True).count_documents(), 0)


# The store recognizes a missing index by the code of the error.
def deleting_a_missing_index_is_no_error() -> None:
    store = open_store()
    store.delete_index()
    store.write_documents(DOCUMENTS)
    store.delete_index()
    same(store.count_documents(), 0)


run(
    a_pipeline_writes_documents,
    duplicates_follow_the_policy,
    documents_are_filtered,
    the_retriever_gives_the_nearest_documents,
    the_dynamic_retriever_runs_a_statement,
    a_changed_embedding_is_searched,
    documents_and_the_index_are_deleted,
    deleting_a_missing_index_is_no_error,
)
