// Uses the models of Neode, which brings version 4.4 of the JavaScript driver and finds nodes by their numeric ids.
// Its schema installer is not checked, because it writes a syntax that Neo4j 5 no longer accepts.
const assert = require("node:assert/strict");
const Neode = require("neode");
const { ADDRESS, run } = require("steps");

const neode = new Neode(`bolt://${ADDRESS}`, "neo4j", "any");

neode.model("Book", { title: { type: "string", primary: true }, pages: "int" });
neode.model("City", { name: { type: "string", primary: true }, location: "point" });
neode.model("Author", {
  name: { type: "string", primary: true },
  born: "datetime",
  home: { type: "node", target: "City", relationship: "LIVES_IN", direction: "out", eager: true, cascade: "detach" },
  works: {
    type: "relationships",
    target: "Book",
    relationship: "WROTE",
    direction: "out",
    alias: "book",
    properties: { year: "number" },
    eager: true,
    cascade: "delete",
  },
});

const LONDON = { name: "London", location: { latitude: 51.5, longitude: -0.125 } };

function worksOf(author) {
  const works = author.get("works").map((work) => `${work.otherNode().get("title")} ${work.get("year")}`);
  return works.sort();
}

async function values(model, property) {
  const nodes = await neode.all(model, {}, { [property]: "ASC" });
  return nodes.map((node) => node.get(property));
}

const steps = {
  async "nested objects are created, and loaded eagerly"() {
    const works = [
      { year: 1843, book: { title: "Notes", pages: 66 } },
      { year: 1828, book: { title: "Flyology", pages: 10 } },
    ];
    await neode.create("Author", { name: "Ada", born: new Date("1815-12-10T12:00:00Z"), home: LONDON, works });
    const ada = await neode.find("Author", "Ada");
    assert.deepEqual(worksOf(ada), ["Flyology 1828", "Notes 1843"]);
    assert.equal(new Date(ada.get("born").toString()).toISOString(), "1815-12-10T12:00:00.000Z");
    assert.deepEqual((await ada.toJson()).home.location, LONDON.location);
  },

  async "a node is found and updated by its id"() {
    const notes = await neode.first("Book", "title", "Notes");
    assert.equal((await neode.findById("Book", notes.id())).get("title"), "Notes");
    await notes.update({ pages: 70 });
    assert.equal((await neode.find("Book", "Notes")).get("pages").toNumber(), 70);
  },

  async "a merge changes the existing node"() {
    await neode.merge("Book", { title: "Flyology", pages: 12 });
    await neode.merge("Book", { title: "Passages", pages: 496 });
    assert.deepEqual((await values("Book", "pages")).map(Number), [12, 70, 496]);
    const page = await neode.all("Book", {}, { pages: "DESC" }, 1, 1);
    assert.deepEqual(
      page.map((book) => book.get("title")),
      ["Notes"],
    );
  },

  async "a relationship is created, updated and deleted by its id"() {
    const [ada, passages] = [await neode.find("Author", "Ada"), await neode.find("Book", "Passages")];
    const relationship = await ada.relateTo(passages, "works", { year: 1863 });
    await relationship.update({ year: 1864 });
    assert.deepEqual(worksOf(await neode.find("Author", "Ada")), ["Flyology 1828", "Notes 1843", "Passages 1864"]);
    await relationship.delete();
    assert.deepEqual(worksOf(await neode.find("Author", "Ada")), ["Flyology 1828", "Notes 1843"]);
  },

  async "a batch with a duplicate is rolled back"() {
    await neode.writeCypher("CREATE CONSTRAINT FOR (b:Book) REQUIRE b.title IS UNIQUE");
    const create = (title) => ({ query: "CREATE (:Book {title: $title})", params: { title } });
    await assert.rejects(neode.batch([create("Letters"), create("Notes")]), ({ errors }) => {
      assert.equal(errors[0].error.code, "Neo.ClientError.Schema.ConstraintValidationFailed");
      return true;
    });
    assert.deepEqual(await values("Book", "title"), ["Flyology", "Notes", "Passages"]);
  },

  async "a deletion cascades as the model says"() {
    await (await neode.find("Author", "Ada")).delete();
    assert.deepEqual(await values("Author", "name"), []);
    assert.deepEqual(await values("Book", "title"), ["Passages"]);
    assert.deepEqual(await values("City", "name"), ["London"]);
  },
};

run(steps, () => neode.close());
