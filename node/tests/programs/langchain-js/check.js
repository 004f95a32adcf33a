// Uses the graph, the vector store and the chat history of LangChain.js.
const assert = require("node:assert/strict");
const { Document } = require("@langchain/core/documents");
const { Embeddings } = require("@langchain/core/embeddings");
const { AIMessage, HumanMessage } = require("@langchain/core/messages");
const { GraphDocument, Node, Relationship } = require("@langchain/neo4j");
const { Neo4jChatMessageHistory, Neo4jGraph, Neo4jVectorStore } = require("@langchain/neo4j");
const { ADDRESS, run } = require("steps");

const LOGIN = { url: `bolt://${ADDRESS}`, username: "neo4j", password: "any" };
const TOLERANCE = 1e-5;
const VOCABULARY = ["ada", "engine", "program", "compiler", "steam", "machine", "grace", "train"];
const YEARS = {
  "ada engine program": 1843,
  "steam engine train": 1830,
  "grace compiler": 1952,
  "universal machine program": 1936,
};

/**
 * Each component tells whether the text has a word of the vocabulary. The score of two texts is therefore the share of
 * those words on which they agree, and Neo4j's quantization of vectors does not change it.
 */
class FakeEmbeddings extends Embeddings {
  async embedQuery(text) {
    return VOCABULARY.map((word) => (text.includes(word) ? 1 : -1));
  }

  async embedDocuments(texts) {
    return Promise.all(texts.map((text) => this.embedQuery(text)));
  }
}

const embeddings = new FakeEmbeddings({});
const clients = [];

/** Remembers a client, so that it is closed at the end. */
function opened(client) {
  clients.push(client);
  return client;
}

function sameRanking(found, expected) {
  const texts = found.map(([document]) => document.pageContent);
  assert.deepEqual(texts, Object.keys(expected));
  for (const [{ pageContent }, score] of found) {
    const message = `"${pageContent}" has the score ${score} instead of ${expected[pageContent]}`;
    assert.ok(Math.abs(score - expected[pageContent]) <= TOLERANCE, message);
  }
}

function graphDocument() {
  const ada = new Node({ id: "Ada", type: "Person", properties: { born: 1815, fields: ["logic", "poetry"] } });
  const charles = new Node({ id: "Charles", type: "Person", properties: { born: 1791, fields: ["engines"] } });
  const engine = new Node({ id: "Engine", type: "Machine" });
  const relationships = [
    new Relationship({ source: ada, target: charles, type: "knows", properties: { since: 1833 } }),
    new Relationship({ source: charles, target: engine, type: "worked on", properties: { role: "designer" } }),
  ];
  const source = new Document({ pageContent: "Ada knew Charles, who designed the engine." });
  return new GraphDocument({ nodes: [ada, charles, engine], relationships, source });
}

/** Describes each property by its name, because the order of properties and of sample values is not defined. */
function byName(properties) {
  const entries = properties.map(({ property, ...details }) => {
    details.values?.sort();
    return [property, details];
  });
  return Object.fromEntries(entries);
}

let graph;

const steps = {
  async "a graph document is merged, so that a second import adds nothing"() {
    graph = opened(await Neo4jGraph.initialize(LOGIN));
    for (const baseEntityLabel of [true, true, false]) {
      await graph.addGraphDocuments([graphDocument()], { baseEntityLabel, includeSource: true });
    }
    const types = await graph.query("MATCH ()-[r]->() RETURN type(r) AS type, count(*) AS count ORDER BY type");
    assert.deepEqual(types, [
      { type: "KNOWS", count: "1" },
      { type: "MENTIONS", count: "3" },
      { type: "WORKED_ON", count: "1" },
    ]);
    assert.deepEqual(await graph.query("MATCH (n) RETURN count(n) AS count"), [{ count: "4" }]);
  },

  async "the schema lists the patterns and the constraint"() {
    await graph.refreshSchema();
    const { relationships, metadata } = graph.getStructuredSchema();
    assert.deepEqual(relationships.map(({ start, type, end }) => `${start} ${type} ${end}`).sort(), [
      "Document MENTIONS Machine",
      "Document MENTIONS Person",
      "Person KNOWS Person",
      "Person WORKED_ON Machine",
    ]);
    const constrained = metadata.constraint.map(({ labelsOrTypes, properties }) => [labelsOrTypes, properties]);
    assert.deepEqual(constrained, [[["__Entity__"], ["id"]]]);
  },

  async "the enhanced schema has the values of properties"() {
    const enhanced = opened(await Neo4jGraph.initialize({ ...LOGIN, enhancedSchema: true }));
    const { nodeProps, relProps } = enhanced.getStructuredSchema();
    assert.deepEqual(byName(nodeProps.Person), {
      id: { type: "STRING", values: ["Ada", "Charles"], distinct_count: "2" },
      born: { type: "FLOAT", min: "1791.0", max: "1815.0", distinct_count: "2" },
      fields: { type: "LIST", min_size: "1", max_size: "2" },
    });
    assert.deepEqual(byName(relProps.WORKED_ON), {
      role: { type: "STRING", values: ["designer"], distinct_count: "1" },
    });
    assert.match(enhanced.getSchema(), /`since`: FLOAT Min: 1833.0, Max: 1833.0/);
  },

  // The driver sends the number of results as a float.
  async "a vector search gives the nearest texts"() {
    const metadata = Object.values(YEARS).map((year) => ({ year }));
    const store = opened(await Neo4jVectorStore.fromTexts(Object.keys(YEARS), metadata, embeddings, LOGIN));
    await store.query("CALL db.awaitIndexes()");
    const found = await store.similaritySearchWithScore("engine program", 2);
    sameRanking(found, { "ada engine program": 7 / 8, "universal machine program": 6 / 8 });
    assert.deepEqual(found[0][0].metadata, { year: 1843 });
  },

  async "a filter applies before the limit"() {
    const store = opened(await Neo4jVectorStore.fromExistingIndex(embeddings, LOGIN));
    const filter = { year: { $between: [1900, 2000] } };
    const found = await store.similaritySearchWithScore("engine program", 2, { filter });
    sameRanking(found, { "universal machine program": 6 / 8, "grace compiler": 4 / 8 });
  },

  // Only the full-text index knows the word "universal", and it finds no other text.
  async "a hybrid search finds texts by their words and by their vectors"() {
    const store = opened(await Neo4jVectorStore.fromDocuments([], embeddings, { ...LOGIN, searchType: "hybrid" }));
    await store.query("CALL db.awaitIndexes()");
    const vector = await embeddings.embedQuery("steam engine");
    const found = await store.similaritySearchVectorWithScore(vector, 2, "universal");
    found.sort(([a], [b]) => a.pageContent.localeCompare(b.pageContent));
    sameRanking(found, { "steam engine train": 1, "universal machine program": 1 });
  },

  async "the nodes of an existing graph get vectors"() {
    await graph.query("UNWIND ['steam train', 'grace compiler'] AS title CREATE (:Book {title: title, shelf: 'A'})");
    const options = { ...LOGIN, indexName: "books", nodeLabel: "Book", textNodeProperties: ["title"] };
    const store = opened(await Neo4jVectorStore.fromExistingGraph(embeddings, options));
    await store.query("CALL db.awaitIndexes()");
    const found = await store.similaritySearchWithScore("train", 2);
    sameRanking(found, { "\ntitle: steam train": 7 / 8, "\ntitle: grace compiler": 5 / 8 });
    assert.deepEqual(found[0][0].metadata, { shelf: "A" });
  },

  async "a collection is replaced"() {
    const options = { ...LOGIN, preDeleteCollection: true };
    const store = opened(await Neo4jVectorStore.fromTexts(["steam machine"], {}, embeddings, options));
    await store.query("CALL db.awaitIndexes()");
    sameRanking(await store.similaritySearchWithScore("steam", 4), { "steam machine": 7 / 8 });
  },

  async "the chat history returns its last messages, and is cleared"() {
    const history = opened(await Neo4jChatMessageHistory.initialize({ ...LOGIN, sessionId: "chat", windowSize: 2 }));
    for (const round of [1, 2, 3]) {
      await history.addMessages([new HumanMessage(`question ${round}`), new AIMessage(`answer ${round}`)]);
    }
    const messages = (await history.getMessages()).map((message) => `${message.type}: ${message.content}`);
    assert.deepEqual(messages, ["human: question 2", "ai: answer 2", "human: question 3", "ai: answer 3"]);
    await history.clear();
    assert.deepEqual(await graph.query("MATCH (m:ChatMessage) RETURN count(m) AS count"), [{ count: "0" }]);
  },
};

run(steps, () => Promise.all(clients.map((client) => client.close())));
