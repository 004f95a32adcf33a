// Sends GraphQL operations to a schema that @neo4j/graphql generates, with dates and authorization rules.
const assert = require("node:assert/strict");
const { Neo4jGraphQL } = require("@neo4j/graphql");
const { graphql } = require("graphql");
const neo4j = require("neo4j-driver");
const { ADDRESS, run } = require("steps");

const typeDefs = `
  type Author @node {
    name: String!
    books: [Book!]! @relationship(type: "WROTE", direction: OUT, properties: "Wrote")
    pages: Int @cypher(statement: "MATCH (this)-[:WROTE]->(b) RETURN sum(b.pages) AS pages", columnName: "pages")
  }
  type Wrote @relationshipProperties {
    year: Int!
  }
  type Book @node {
    title: String!
    pages: Int!
    tags: [String!]
  }
  type Event @node {
    id: ID! @id
    name: String!
    at: DateTime
  }
  type Diary @node @authorization(validate: [{ where: { node: { owner: { eq: "$jwt.sub" } } } }]) {
    owner: String!
    text: String!
  }
`;
const driver = neo4j.driver(`bolt://${ADDRESS}`, neo4j.auth.basic("neo4j", "any"));
const library = new Neo4jGraphQL({ typeDefs, driver, features: { authorization: { key: "unused" } } });

/** Returns the data of the operation as plain objects, or throws its first error. */
async function send(source, user = "ada") {
  const result = await graphql({ schema: await library.getSchema(), source, contextValue: { jwt: { sub: user } } });
  if (result.errors) throw result.errors[0];
  return JSON.parse(JSON.stringify(result.data));
}

const steps = {
  async "the server is compatible"() {
    await library.getSchema();
    await library.checkNeo4jCompat();
    await library.assertIndexesAndConstraints();
  },

  async "nested objects are created and read"() {
    const created = await send(`mutation {
      createAuthors(input: [{ name: "Ada", books: { create: [
        { edge: { year: 1843 }, node: { title: "Notes", pages: 66 } },
        { edge: { year: 1828 }, node: { title: "Flyology", pages: 10 } }
      ] } }]) { info { nodesCreated relationshipsCreated } }
    }`);
    assert.deepEqual(created.createAuthors.info, { nodesCreated: 3, relationshipsCreated: 2 });
    const { authors } = await send(`{
      authors(where: { books: { some: { title: { startsWith: "No" } } } }) {
        pages
        books(sort: [{ title: ASC }]) { title }
        booksConnection(where: { edge: { year: { gt: 1840 } } }) { totalCount edges { properties { year } } }
      }
    }`);
    const booksConnection = { totalCount: 1, edges: [{ properties: { year: 1843 } }] };
    assert.deepEqual(authors, [{ pages: 76, books: [{ title: "Flyology" }, { title: "Notes" }], booksConnection }]);
  },

  async "objects are updated, aggregated and deleted"() {
    const update = (change) =>
      send(`mutation { updateBooks(where: { title: { eq: "Notes" } }, update: ${change}) { books { tags } } }`);
    // The library guards a list with apoc.util.validatePredicate.
    await assert.rejects(update('{ tags: { push: ["b"] } }'), /Property tags cannot be NULL/);
    await update('{ pages: { add: 4 }, tags: { set: ["a"] } }');
    assert.deepEqual((await update('{ tags: { push: ["b"] } }')).updateBooks.books, [{ tags: ["a", "b"] }]);
    const { booksConnection } = await send("{ booksConnection { aggregate { node { pages { max average } } } } }");
    assert.deepEqual(booksConnection.aggregate.node.pages, { max: 70, average: 40 });
    const { deleteAuthors } = await send(`mutation {
      deleteAuthors(delete: { books: [{}] }) { nodesDeleted relationshipsDeleted }
    }`);
    assert.deepEqual(deleteAuthors, { nodesDeleted: 3, relationshipsDeleted: 2 });
  },

  async "a DateTime field is read, also with a named zone or as null"() {
    await send(`mutation {
      createEvents(input: [{ name: "a", at: "2024-06-01T10:30:00Z" }, { name: "b" }]) { events { id } }
    }`);
    await driver.executeQuery("CREATE (:Event {id: 'c', name: 'c', at: datetime('2024-06-01T14:30[Europe/Paris]')})");
    const { events } = await send("{ events(sort: [{ name: ASC }]) { at } }");
    assert.deepEqual(events, [{ at: "2024-06-01T10:30:00.000Z" }, { at: null }, { at: "2024-06-01T12:30:00.000Z" }]);
  },

  // The library recognizes a denial by the text of the error that APOC raises.
  async "a denied operation is reported as Forbidden"() {
    const create = `mutation { createDiaries(input: [{ owner: "ada", text: "mine" }]) { diaries { text } } }`;
    const update = `mutation { updateDiaries(update: { text: { set: "theirs" } }) { diaries { text } } }`;
    await send(create);
    for (const operation of [create, update, "{ diaries { text } }"]) {
      await assert.rejects(send(operation, "eve"), { message: "Forbidden" });
    }
    assert.deepEqual(await send("{ diaries { text } }"), { diaries: [{ text: "mine" }] });
  },
};

run(steps, () => driver.close());
