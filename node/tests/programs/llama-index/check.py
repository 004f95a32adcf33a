"""Stores and searches vectors with LlamaIndex's property graph store and its vector store."""

from llama_index.core.graph_stores.types import EntityNode, Relation
from llama_index.core.schema import TextNode
from llama_index.core.vector_stores import FilterOperator, MetadataFilter, MetadataFilters, VectorStoreQuery
from llama_index.graph_stores.neo4j import Neo4jPropertyGraphStore
from llama_index.vector_stores.neo4jvector import Neo4jVectorStore
from searches import DIMENSIONS, QUESTION, TEXTS, YEARS, best, cosine_scores, embed, hybrid_scores, same_ranking
from steps import ADDRESS, run, same

LOGIN = {"url": f"bolt://{ADDRESS}", "username": "neo4j", "password": "any"}
RECENT = MetadataFilters(filters=[MetadataFilter(key="year", operator=FilterOperator.GTE, value=1900)])
RECENT_TEXTS = [text for text in TEXTS if YEARS[text] >= 1900]


def question(limit: int, filters: MetadataFilters | None = None) -> VectorStoreQuery:
    return VectorStoreQuery(embed(QUESTION), similarity_top_k=limit, query_str=QUESTION, filters=filters)


def entities(query: VectorStoreQuery) -> list[tuple[str, float]]:
    nodes, scores = Neo4jPropertyGraphStore(**LOGIN).vector_query(query)
    same([(node.label, node.properties) for node in nodes], [("Event", {"year": YEARS[node.name]}) for node in nodes])
    return [(node.name, score) for node, score in zip(nodes, scores)]


def chunks(store: Neo4jVectorStore, query: VectorStoreQuery) -> list[tuple[str, float]]:
    found = store.query(query)
    same([node.metadata for node in found.nodes], [{"year": YEARS[node.text]} for node in found.nodes])
    return [(node.text, score) for node, score in zip(found.nodes, found.similarities)]


def the_graph_store_stores_entities_and_relations() -> None:
    store = Neo4jPropertyGraphStore(**LOGIN)
    events = [
        EntityNode(name=text, label="Event", properties={"year": year}, embedding=embed(text))
        for text, year in YEARS.items()
    ]
    store.upsert_nodes(events)
    store.upsert_relations([Relation(label="INSPIRED", source_id=events[1].id, target_id=events[0].id)])
    schema = store.get_schema(refresh=True)
    same(schema["relationships"], [{"start": "Event", "type": "INSPIRED", "end": "Event"}])
    [(source, relation, target)] = store.get_triplets(entity_names=[TEXTS[1]])
    same([source.name, relation.label, target.name], [TEXTS[1], "INSPIRED", TEXTS[0]])


def the_graph_store_finds_the_nearest_entities() -> None:
    same_ranking(entities(question(3)), best(cosine_scores(QUESTION, TEXTS), 3))


def the_graph_store_filters_before_the_limit() -> None:
    same_ranking(entities(question(2, RECENT)), best(cosine_scores(QUESTION, RECENT_TEXTS), 2))


def the_vector_store_finds_the_nearest_texts() -> None:
    store = Neo4jVectorStore(**LOGIN, embedding_dimension=DIMENSIONS)
    store.add([TextNode(text=text, metadata={"year": year}, embedding=embed(text)) for text, year in YEARS.items()])
    same_ranking(chunks(store, question(3)), best(cosine_scores(QUESTION, TEXTS), 3))


def a_second_vector_store_adopts_the_index() -> None:
    store = Neo4jVectorStore(**LOGIN, embedding_dimension=1, index_name="other")
    same([store.index_name, store.embedding_dimension], ["vector", DIMENSIONS])


def the_vector_store_filters_before_the_limit() -> None:
    store = Neo4jVectorStore(**LOGIN, embedding_dimension=DIMENSIONS)
    same_ranking(chunks(store, question(2, RECENT)), best(cosine_scores(QUESTION, RECENT_TEXTS), 2))


def a_hybrid_search_keeps_the_better_score() -> None:
    """The full-text index is created over existing texts, and searched at once."""
    store = Neo4jVectorStore(**LOGIN, embedding_dimension=DIMENSIONS, hybrid_search=True)
    same_ranking(chunks(store, question(4)), hybrid_scores(QUESTION, TEXTS, 4))


run(
    the_graph_store_stores_entities_and_relations,
    the_graph_store_finds_the_nearest_entities,
    the_graph_store_filters_before_the_limit,
    the_vector_store_finds_the_nearest_texts,
    a_second_vector_store_adopts_the_index,
    the_vector_store_filters_before_the_limit,
    a_hybrid_search_keeps_the_better_score,
)
