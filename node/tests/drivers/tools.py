"""tools.py ADDRESS: neomodel, langchain-neo4j and neo4j-graphrag, each as its own manual uses it."""

import asyncio
import sys

import neo4j

ADDRESS = sys.argv[1]
driver = neo4j.GraphDatabase.driver(f"bolt://{ADDRESS}", auth=("neo4j", "any"))


def rows(text):
    return [record.values() for record in driver.execute_query(text).records]


def same(found, expected):
    assert found == expected, f"{found!r} is not {expected!r}"


def neomodel():
    import neomodel as m
    from neomodel.exceptions import UniqueProperty

    m.db.set_connection(url=f"bolt://neo4j:any@{ADDRESS}")

    class Since(m.StructuredRel):
        year = m.IntegerProperty(index=True)

    class Person(m.StructuredNode):
        name = m.StringProperty(unique_index=True, required=True)
        age = m.IntegerProperty(index=True)
        knows = m.RelationshipTo("Person", "KNOWS", model=Since)

    globals()["Person"] = Person
    for _ in range(2):
        m.db.install_labels(Person)
    same([len(m.db.list_constraints()), len(m.db.list_indexes())], [1, 3])
    ada, bob = Person(name="Ada", age=36).save(), Person.nodes.bulk_get_or_create({"name": "Bob", "age": 20})[0]
    ada.knows.connect(bob, {"year": 1833})
    try:
        Person(name="Ada").save()
        raise AssertionError("a second Ada was created")
    except UniqueProperty:
        pass
    with m.db.transaction:
        Person.nodes.bulk_create_or_update({"name": "Bob", "age": 21})
    same([person.name for person in Person.nodes.filter(age__gt=20).order_by("-age")], ["Ada", "Bob"])
    same([Person.nodes.get(name="Ada").knows.relationship(bob).year, len(Person.nodes)], [1833, 2])
    m.db.clear_neo4j_database(clear_constraints=True, clear_indexes=True)
    same(rows("SHOW INDEXES") + rows("MATCH (n) RETURN n"), [])


def langchain():
    from langchain_core.documents import Document
    from langchain_neo4j import Neo4jGraph
    from langchain_neo4j.graphs.graph_document import GraphDocument, Node, Relationship

    graph = Neo4jGraph(url=f"bolt://{ADDRESS}", username="neo4j", password="any", enhanced_schema=True)
    ada, engine = Node(id="Ada", type="Person", properties={"born": 1815}), Node(id="Engine", type="Machine")
    wrote = Relationship(source=ada, target=engine, type="WROTE_FOR", properties={"year": 1843})
    document = GraphDocument(nodes=[ada, engine], relationships=[wrote], source=Document(page_content="Notes"))
    for has_base_label in [True, True, False]:
        graph.add_graph_documents([document], include_source=True, baseEntityLabel=has_base_label)
    same(graph.query("MATCH (a)-[r:WROTE_FOR]->(b) RETURN a.born AS born, r.year AS year"), [{"born": 1815, "year": 1843}])
    same(rows("MATCH (n) RETURN count(n)"), [[3]])
    graph.refresh_schema()
    for part in ["(:Person)-[:WROTE_FOR]->(:Machine)", "`born`: INTEGER", "`year`"]:
        assert part in graph.schema or part.replace("`", "") in graph.schema.replace("`", ""), graph.schema
    rows("MATCH (n) DETACH DELETE n")
    rows("DROP CONSTRAINT `%s`" % rows("SHOW CONSTRAINTS YIELD name")[0][0])


def graphrag():
    from neo4j_graphrag.components.kg_writer import Neo4jWriter
    from neo4j_graphrag.components.resolver import SinglePropertyExactMatchResolver
    from neo4j_graphrag.components.types import Neo4jGraph, Neo4jNode, Neo4jRelationship
    from neo4j_graphrag.schema import get_schema

    names = ["Ada", "Ada", "Bob"]
    nodes = [Neo4jNode(id=str(at), label="Person", properties={"name": name}, embedding_properties={"vector": [0.5, 1.0]}) for at, name in enumerate(names)]
    edges = [Neo4jRelationship(start_node_id=start, end_node_id="2", type=kind) for start, kind in [("0", "KNOWS"), ("1", "LIKES")]]
    written = asyncio.run(Neo4jWriter(driver).run(Neo4jGraph(nodes=nodes, relationships=edges)))
    assert written.status == "SUCCESS", written
    asyncio.run(SinglePropertyExactMatchResolver(driver).run())
    same(rows("MATCH (a:Person)-[r]->(b) WITH * ORDER BY type(r) RETURN count(DISTINCT a), collect(type(r)), b.vector"), [[1, ["KNOWS", "LIKES"], [0.5, 1.0]]])
    schema = get_schema(driver, is_enhanced=True)
    assert "(:Person)-[:KNOWS]->(:Person)" in schema and "`name`: STRING" in schema, schema


def meta_graph() -> None:
    [[nodes, relationships]] = rows("CALL apoc.meta.graph()")
    assert all(int(entity.element_id) < 0 for entity in nodes + relationships)
    found = {(rel.start_node["name"], rel.type, rel["count"], rel.end_node["name"]) for rel in relationships}
    assert ("Person", "KNOWS", 1, "Person") in found, found


def plans():
    rows("CREATE INDEX FOR (n:Person) ON (n.name)")
    summary = driver.execute_query("PROFILE MATCH (n:Person {name: 'Bob'}) RETURN n").summary
    first = summary.profile
    while first["children"]:
        first = first["children"][0]
    same([first["operatorType"], first["rows"], summary.gql_status_objects[0].gql_status], ["NodeIndexSeek", 1, "00000"])
    same(summary.server.protocol_version[0], 6)


for check in [neomodel, langchain, graphrag, meta_graph, plans]:
    check()
driver.close()
