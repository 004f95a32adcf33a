"""Uses neomodel's models, and its searches, and its script that derives models from a database."""

import subprocess
from datetime import UTC, datetime

from neo4j.exceptions import ClientError
from neomodel import (
    ArrayProperty,
    DateTimeNeo4jFormatProperty,
    FloatProperty,
    FulltextIndex,
    IntegerProperty,
    Q,
    RelationshipTo,
    StringProperty,
    StructuredNode,
    StructuredRel,
    VectorIndex,
    db,
)
from neomodel.exceptions import UniqueProperty
from neomodel.semantic_filters import FulltextFilter, VectorFilter
from searches import DIMENSIONS, QUESTION, TEXTS, YEARS, best, bm25_scores, cosine_scores, embed, same_ranking
from steps import ADDRESS, contains, raises, run, same

URL = f"bolt://neo4j:any@{ADDRESS}"
SEEN = datetime(2024, 6, 1, 12, 30, tzinfo=UTC)


class Knows(StructuredRel):
    since = IntegerProperty(index=True)


class Person(StructuredNode):
    name = StringProperty(unique_index=True, required=True)
    age = IntegerProperty(index=True)
    seen = DateTimeNeo4jFormatProperty()
    knows = RelationshipTo("Person", "KNOWS", model=Knows)


class Cites(StructuredRel):
    remark = StringProperty(fulltext_index=FulltextIndex(analyzer="english", eventually_consistent=True))
    position = ArrayProperty(FloatProperty(), vector_index=VectorIndex(dimensions=2, similarity_function="euclidean"))


class Note(StructuredNode):
    text = StringProperty(fulltext_index=FulltextIndex())
    embedding = ArrayProperty(FloatProperty(), vector_index=VectorIndex(dimensions=DIMENSIONS))
    year = IntegerProperty()
    cites = RelationshipTo("Note", "CITES", model=Cites)


def the_schema_can_be_installed_twice() -> None:
    db.install_labels(Person)
    db.install_labels(Person)
    same([constraint["properties"] for constraint in db.list_constraints()], [["name"]])
    indexes = db.list_indexes(exclude_token_lookup=True)
    same(sorted(index["properties"] for index in indexes), [["age"], ["name"], ["since"]])


def nodes_and_relationships_are_saved_and_found() -> None:
    ada = Person(name="Ada", age=36, seen=SEEN).save()
    [bob] = Person.get_or_create({"name": "Bob", "age": 20})
    ada.knows.connect(bob, {"since": 1833})
    Person.create_or_update({"name": "Bob", "age": 21})
    bob.refresh()
    same([bob.age, Person.nodes.get(name="Ada").seen, ada.knows.relationship(bob).since], [21, SEEN, 1833])
    found = Person.nodes.filter(Q(age__gt=30) | Q(name__istartswith="b")).order_by("-age")
    same([person.name for person in found], ["Ada", "Bob"])
    same([person.name for person in ada.knows.match(since__lt=1900)], ["Bob"])
    same([person.name for person in Person.nodes.has(knows=False)], ["Bob"])


def an_element_id_finds_its_node() -> None:
    """Code that also supports Neo4j 4 sends an element id as an integer if it consists of digits."""
    ada = Person.nodes.get(name="Ada")
    element_id = int(ada.element_id) if ada.element_id.isdigit() else ada.element_id
    rows, _ = db.cypher_query("MATCH (p) WHERE elementId(p) = $id RETURN p", {"id": element_id}, resolve_objects=True)
    same(rows, [[ada]])


def a_duplicate_is_refused_by_its_statement() -> None:
    with raises(UniqueProperty):
        Person(name="Ada").save()
    for names in [["Ada"], ["Eve", "Eve"]]:
        db.begin()
        try:
            with raises(UniqueProperty):
                for name in names:
                    Person(name=name).save()
        finally:
            db.rollback()
    same(len(Person.nodes), 2)


def an_alias_is_refused_as_in_the_community_edition() -> None:
    with raises(ClientError, "Neo.ClientError.Statement.UnsupportedAdministrationCommand"):
        db.cypher_query("CREATE ALIAS other FOR DATABASE neo4j")


def models_are_derived_from_the_database() -> None:
    command = ["neomodel_inspect_database", "--db", URL]
    contains(
        subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout,
        "class Person(StructuredNode):",
        "name = StringProperty(unique_index=True)",
        "age = IntegerProperty(index=True)",
        "seen = DateTimeProperty()",
        'knows = RelationshipTo("Person", "KNOWS", cardinality=ZeroOrOne, model="KnowsRel")',
        "since = IntegerProperty(index=True)",
    )


def search_indexes_can_be_installed_twice() -> None:
    db.install_labels(Note)
    db.install_labels(Note)
    db.cypher_query("CALL db.awaitIndexes()")
    indexes = [index for index in db.list_indexes() if index["type"] in ["FULLTEXT", "VECTOR"]]
    same(
        sorted((index["type"], index["entityType"], index["properties"]) for index in indexes),
        [
            ("FULLTEXT", "NODE", ["text"]),
            ("FULLTEXT", "RELATIONSHIP", ["remark"]),
            ("VECTOR", "NODE", ["embedding"]),
            ("VECTOR", "RELATIONSHIP", ["position"]),
        ],
    )


def nodes_are_found_by_their_vectors() -> None:
    for text, year in YEARS.items():
        Note(text=text, year=year, embedding=embed(text)).save()
    nearest = best(cosine_scores(QUESTION, TEXTS), 4)
    found = Note.nodes.filter(vector_filter=VectorFilter(4, "embedding", embed(QUESTION))).all()
    same_ranking([(note.text, score) for note, score in found], nearest)
    found = Note.nodes.filter(vector_filter=VectorFilter(4, "embedding", embed(QUESTION)), year__lt=1900).all()
    old = {text: score for text, score in nearest.items() if YEARS[text] < 1900}
    same_ranking([(note.text, score) for note, score in found], old)


def nodes_are_found_by_their_words() -> None:
    found = Note.nodes.filter(fulltext_filter=FulltextFilter(QUESTION, "text", topk=2)).all()
    same_ranking([(note.text, score) for note, score in found], best(bm25_scores(QUESTION, TEXTS), 2))


def the_database_is_cleared() -> None:
    db.clear_neo4j_database(clear_constraints=True, clear_indexes=True)
    same([len(Person.nodes), db.list_constraints(), db.list_indexes(exclude_token_lookup=True)], [0, [], []])


db.set_connection(url=URL)
run(
    the_schema_can_be_installed_twice,
    nodes_and_relationships_are_saved_and_found,
    an_element_id_finds_its_node,
    a_duplicate_is_refused_by_its_statement,
    an_alias_is_refused_as_in_the_community_edition,
    models_are_derived_from_the_database,
    search_indexes_can_be_installed_twice,
    nodes_are_found_by_their_vectors,
    nodes_are_found_by_their_words,
    the_database_is_cleared,
)
