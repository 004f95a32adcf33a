"""Stores entities in LightRAG's graph storage for Neo4j, and finds their names through its full-text index."""

import asyncio
import logging
import os
from logging.handlers import BufferingHandler

import neo4j
from lightrag.kg.neo4j_impl import Neo4JStorage
from lightrag.kg.shared_storage import initialize_share_data
from lightrag.utils import logger
from steps import ADDRESS, run, same

LATIN = ["Machine", "Machine Learning", "Turing Machine", "Submachine", "GPT-4", "Learning Rate"]
CHINESE = ["北京", "北京大学", "南京大学", "清华大学图书馆", "东北"]

os.environ.update(NEO4J_URI=f"bolt://{ADDRESS}", NEO4J_USERNAME="neo4j", NEO4J_PASSWORD="any", NEO4J_DATABASE="neo4j")

# If a statement fails, LightRAG logs a warning and falls back to another analyzer, or to a scan with CONTAINS.
warnings = BufferingHandler(capacity=1000)
warnings.setLevel(logging.WARNING)
logger.setLevel(logging.WARNING)
logger.addHandler(warnings)

# The storage's connections belong to one event loop.
wait = asyncio.new_event_loop().run_until_complete
initialize_share_data()
storage = Neo4JStorage(namespace="chunk_entity_relation", global_config={}, embedding_func=None)
driver = neo4j.GraphDatabase.driver(f"bolt://{ADDRESS}", auth=("neo4j", "any"))


def no_fallback_was_used() -> None:
    messages = [record.getMessage() for record in warnings.buffer]
    warnings.flush()
    same(messages, [])


def search(query: str, limit: int = 50) -> list[str]:
    # LightRAG asks for an index that is eventually consistent.
    driver.execute_query("CALL db.index.fulltext.awaitEventuallyConsistentIndexRefresh()")
    labels = wait(storage.search_labels(query, limit))
    no_fallback_was_used()
    return labels


def the_index_uses_the_cjk_analyzer() -> None:
    wait(storage.initialize())
    no_fallback_was_used()
    driver.execute_query("CALL db.awaitIndexes()")
    [index] = driver.execute_query("SHOW FULLTEXT INDEXES YIELD name, options").records
    same(index["name"], "entity_id_fulltext_idx_base")
    same(index["options"]["indexConfig"], {"fulltext.analyzer": "cjk", "fulltext.eventually_consistent": True})


def a_second_start_keeps_the_index() -> None:
    wait(storage.finalize())
    wait(storage.initialize())
    no_fallback_was_used()


def latin_names_are_found_by_the_start_of_a_word() -> None:
    for name in LATIN + CHINESE:
        wait(storage.upsert_node(name, {"entity_id": name, "entity_type": "concept"}))
    # A scan would also find "Submachine", and would not find "GPT-4" without its hyphen.
    same(search("machine"), ["Machine", "Machine Learning", "Turing Machine"])
    same(search("gpt 4"), ["GPT-4"])
    same(search("Learn"), ["Learning Rate", "Machine Learning"])
    same(search("mach", limit=2), ["Machine", "Machine Learning"])


def chinese_names_are_found_by_pairs_of_characters() -> None:
    same(search("北京"), ["北京", "北京大学"])
    # A scan would find only the first name. The others share two pairs, one rare pair and one common pair with it.
    same(search("北京大学"), ["北京大学", "南京大学", "北京", "清华大学图书馆"])
    same(search("图书"), ["清华大学图书馆"])


def a_deleted_name_is_not_found() -> None:
    wait(storage.delete_node("Machine Learning"))
    same(search("machine"), ["Machine", "Turing Machine"])


run(
    the_index_uses_the_cjk_analyzer,
    a_second_start_keeps_the_index,
    latin_names_are_found_by_the_start_of_a_word,
    chinese_names_are_found_by_pairs_of_characters,
    a_deleted_name_is_not_found,
)
