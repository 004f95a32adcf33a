// Creates, finds, relates, updates and deletes objects through the models and the query builder of Neogma.
const assert = require("node:assert/strict");
const { ModelFactory, Neogma, Op, QueryBuilder, QueryRunner } = require("neogma");
const { ADDRESS, run } = require("steps");

const neogma = new Neogma({ url: `bolt://${ADDRESS}`, username: "neo4j", password: "any" });

const Books = ModelFactory(
  {
    label: ["Book", "Work"],
    primaryKeyField: "title",
    schema: { title: { type: "string", required: true }, pages: { type: "number" }, tags: { type: "array" } },
  },
  neogma,
);

const Authors = ModelFactory(
  {
    label: "Author",
    primaryKeyField: "name",
    schema: { name: { type: "string", required: true }, born: { type: "number" } },
    relationships: {
      Books: {
        model: Books,
        direction: "out",
        name: "WROTE",
        properties: { Year: { property: "year", schema: { type: "number" } } },
      },
      Friends: { model: "self", direction: "out", name: "KNOWS" },
    },
  },
  neogma,
);

async function titles(options) {
  const books = await Books.findMany({ order: [["title", "ASC"]], ...options });
  return books.map((book) => book.title);
}

async function worksOf(name) {
  const found = await Authors.findRelationships({ alias: "Books", where: { source: { name } } });
  return found.map(({ target, relationship }) => `${target.title} ${relationship.year}`).sort();
}

const steps = {
  async "nested objects are created in one statement"() {
    const notes = { title: "Notes", pages: 66, tags: ["engine", "program"], Year: 1843 };
    const flyology = { title: "Flyology", pages: 10, Year: 1828 };
    const passages = { title: "Passages", pages: 496, tags: ["engine"], Year: 1864 };
    await Authors.createMany([
      { name: "Ada", born: 1815, Books: { properties: [notes, flyology] } },
      { name: "Charles", born: 1791, Books: { properties: [passages] } },
    ]);
    assert.deepEqual(await worksOf("Ada"), ["Flyology 1828", "Notes 1843"]);
    const book = await Books.findOne({ where: { title: "Notes" } });
    assert.deepEqual(book.getDataValues(), { title: "Notes", pages: 66, tags: ["engine", "program"] });
    assert.deepEqual(book.labels.toSorted(), ["Book", "Work"]);
  },

  async "objects are filtered and paged"() {
    assert.deepEqual(await titles({ where: { pages: { [Op.gt]: 10, [Op.lte]: 66 } } }), ["Notes"]);
    assert.deepEqual(await titles({ where: { title: { [Op.in]: ["Passages", "Letters"] } } }), ["Passages"]);
    assert.deepEqual(await titles({ where: { title: { [Op.contains]: "olo" } } }), ["Flyology"]);
    assert.deepEqual(await titles({ where: { tags: { [Op._in]: "engine" } } }), ["Notes", "Passages"]);
    assert.deepEqual(await titles({ skip: 1, limit: 1 }), ["Notes"]);
  },

  async "a merge finds the existing object, and a duplicate is refused"() {
    await neogma.queryRunner.run("CREATE CONSTRAINT FOR (a:Author) REQUIRE a.name IS UNIQUE");
    await Authors.createOne({ name: "Ada", born: 1815 }, { merge: true });
    const duplicate = Authors.createOne({ name: "Ada" });
    await assert.rejects(duplicate, { code: "Neo.ClientError.Schema.ConstraintValidationFailed" });
    assert.equal((await Authors.findMany()).length, 2);
  },

  // Neogma compares the number of new relationships with the counters in the summary of the result.
  async "relationships are created, updated and deleted"() {
    const charles = await Authors.findOne({ where: { name: "Charles" } });
    const where = { title: "Notes" };
    await charles.relateTo({ alias: "Books", where, properties: { Year: 1842 }, assertCreatedRelationships: 1 });
    await charles.updateRelationship({ year: 1844 }, { alias: "Books", where: { target: where } });
    assert.deepEqual(await worksOf("Charles"), ["Notes 1844", "Passages 1864"]);
    assert.equal(await Authors.deleteRelationships({ alias: "Books", where: { relationship: { year: 1844 } } }), 1);
    assert.deepEqual(await worksOf("Charles"), ["Passages 1864"]);
  },

  async "objects are updated"() {
    const book = await Books.findOne({ where: { title: "Flyology" } });
    book.pages = 12;
    await book.save();
    const [updated] = await Books.update({ tags: ["flight"] }, { where: { pages: 12 }, return: true });
    const values = updated.map((one) => one.getDataValues());
    assert.deepEqual(values, [{ title: "Flyology", pages: 12, tags: ["flight"] }]);
  },

  async "a failed transaction is rolled back"() {
    const work = neogma.getTransaction(null, async (session) => {
      await Books.createOne({ title: "Letters" }, { session });
      assert.deepEqual(await titles({ where: { title: "Letters" }, session }), ["Letters"]);
      throw new Error("changed my mind");
    });
    await assert.rejects(work, { message: "changed my mind" });
    assert.deepEqual(await titles(), ["Flyology", "Notes", "Passages"]);
  },

  async "the query builder follows a path"() {
    await Authors.relateTo({ alias: "Friends", where: { source: { name: "Ada" }, target: { name: "Charles" } } });
    const related = [
      { model: Authors, where: { name: "Ada" } },
      { direction: "out", minHops: 1, maxHops: 2 },
      { model: Books, identifier: "book" },
    ];
    const builder = new QueryBuilder()
      .match({ related })
      .return("book")
      .orderBy([["book.pages", "DESC"]]);
    const books = QueryRunner.getResultProperties(await builder.limit(2).run(neogma.queryRunner), "book");
    assert.deepEqual(
      books.map((book) => book.title),
      ["Passages", "Notes"],
    );
  },

  async "an object with relationships is deleted only by detaching it"() {
    const where = { name: "Ada" };
    await assert.rejects(Authors.delete({ where }), { code: "Neo.ClientError.Schema.ConstraintValidationFailed" });
    assert.equal(await Authors.delete({ where, detach: true }), 1);
    assert.equal(await Authors.findOne({ where }), null);
  },
};

run(steps, () => neogma.driver.close());
