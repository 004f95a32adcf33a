package programs;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.sum;
import static programs.Steps.same;
import static programs.Steps.step;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.DataFrameReader;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;

/** Writes data frames as nodes and relationships through Neo4j's connector for Spark, and reads them back. */
public class Check {
    static final String FORMAT = "org.neo4j.spark.DataSource";
    static final long CITIES = 3000;
    static final long TWINS = 100;

    static SparkSession spark;
    static Map<String, String> login;
    static Driver driver;

    public static void main(String[] arguments) {
        var url = "bolt://" + arguments[0];
        login = Map.of("url", url, "authentication.basic.username", "neo4j", "authentication.basic.password", "any");
        driver = GraphDatabase.driver(url, AuthTokens.basic("neo4j", "any"));
        spark = SparkSession.builder()
                .master("local[2]")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.ui.enabled", false)
                .config("spark.sql.shuffle.partitions", 2)
                .getOrCreate();
        step("nodes are written under a new constraint", Check::writeNodes);
        step("a second write merges the nodes", Check::mergeNodes);
        step("relationships are written between existing nodes", Check::writeRelationships);
        step("the schema of nodes is inferred", Check::nodeSchema);
        step("nodes are read in partitions", Check::readNodes);
        step("filters and aggregates are pushed down", Check::pushDown);
        step("each type of relationships has only its own columns", Check::relationshipSchemas);
        step("relationships are read in partitions", Check::readRelationships);
        step("relationships are merged together with their nodes", Check::mergeRelationships);
        step("a statement writes, and another reads", Check::statements);
        Steps.exit();
    }

    static Dataset<Row> cities() {
        return spark.range(CITIES).selectExpr(
                "id AS code",
                "concat('city ', id) AS name",
                "id / 4 AS area",
                "id % 10 = 0 AS capital",
                "date_add(date'2000-01-01', int(id)) AS founded",
                "array('old', concat('zone ', id % 3)) AS tags");
    }

    /** Each city has a route to the next one, and the last has one to the first. */
    static Dataset<Row> routes() {
        return spark.range(CITIES).selectExpr("id AS start", "(id + 1) % " + CITIES + " AS end", "id * 2 AS km");
    }

    static void writeNodes() {
        cityWriter(cities()).option("schema.optimization.type", "NODE_CONSTRAINTS").save();
        same(column("MATCH (c:City) RETURN count(c)"), List.of(CITIES));
        same(column("SHOW CONSTRAINTS YIELD properties"), List.of(List.of("code")));
    }

    static void mergeNodes() {
        cityWriter(cities()).option("schema.optimization.type", "NODE_CONSTRAINTS").save();
        same(column("MATCH (c:City) RETURN count(c)"), List.of(CITIES));
    }

    static void writeRelationships() {
        relate(routes(), "ROUTE", "km");
        relate(spark.range(TWINS).selectExpr("id AS start", "id + 1000 AS end", "'trade' AS reason"), "TWIN", "reason");
        same(column("MATCH (:City)-[r:ROUTE]->(:City) RETURN count(r)"), List.of(CITIES));
        same(column("MATCH (:City {code: 7})-[:TWIN]->(c) RETURN c.name"), List.of("city 1007"));
    }

    static void nodeSchema() {
        var expected = List.of(
                "<id> bigint", "<labels> array<string>", "area double", "capital boolean", "code bigint",
                "founded date", "name string", "tags array<string>");
        same(columns(reader().option("labels", "City").load(), ""), expected);
    }

    // The connector reads each partition with SKIP and LIMIT, so it needs the same order of rows in every statement.
    static void readNodes() {
        var found = reader().option("labels", "City").option("partitions", 4).load();
        same(found.rdd().getNumPartitions(), 4);
        sameRows(found.select("code", "name", "area", "capital", "founded", "tags"), cities());
    }

    static void pushDown() {
        var found = reader().option("labels", "City").load();
        var condition = "capital AND code < 300 AND name LIKE 'city 2%' AND founded > date'2000-02-01'";
        sameRows(found.where(condition).select("name"), cities().where(condition).select("name"));
        sameRows(found.groupBy("capital").agg(sum("code")), cities().groupBy("capital").agg(sum("code")));
    }

    static void relationshipSchemas() {
        same(columns(relationships("City", "ROUTE", "City").load(), "rel."), List.of("rel.km bigint"));
        same(columns(relationships("City", "TWIN", "City").load(), "rel."), List.of("rel.reason string"));
    }

    // The connector matches the source, the target and the relationship in three separate clauses.
    static void readRelationships() {
        var found = relationships("City", "ROUTE", "City").option("partitions", 2).load();
        sameRows(found.select("`source.code`", "`target.code`", "`rel.km`"), routes());
        var twins = relationships("City", "TWIN", "City").load().where(col("`source.code`").equalTo(7));
        same(twins.select("`target.name`").first().getString(0), "city 1007");
    }

    static void mergeRelationships() {
        var stays = spark.range(200).selectExpr(
                "id AS guest", "id % 7 AS hotel", "timestamp_seconds(1700000000 + id) AS arrival");
        for (int round = 0; round < 2; round++) {
            writer(stays.coalesce(1))
                    .mode(SaveMode.Overwrite)
                    .option("relationship", "STAYED")
                    .option("relationship.save.strategy", "keys")
                    .option("relationship.properties", "arrival")
                    .option("relationship.source.labels", ":Guest")
                    .option("relationship.source.save.mode", "Overwrite")
                    .option("relationship.source.node.keys", "guest:number")
                    .option("relationship.target.labels", ":Hotel")
                    .option("relationship.target.save.mode", "Overwrite")
                    .option("relationship.target.node.keys", "hotel:number")
                    .save();
        }
        same(column("MATCH (h:Hotel) RETURN count(h)"), List.of(7L));
        var found = relationships("Guest", "STAYED", "Hotel").load();
        sameRows(found.select("`source.number`", "`target.number`", "`rel.arrival`"), stays);
    }

    static void statements() {
        var visit = "MATCH (c:City {code: event.id}) CREATE (c)<-[:VISITED]-(:Tourist {number: event.id})";
        writer(spark.range(50).toDF()).mode(SaveMode.Append).option("query", visit).save();
        var visited = "MATCH (t:Tourist)-->(c) RETURN t.number AS number, c.name AS city";
        var found = reader().option("query", visited).load();
        sameRows(found.select("number", "city"), cities().where("code < 50").select("code", "name"));
    }

    static DataFrameReader reader() {
        return spark.read().format(FORMAT).options(login);
    }

    static DataFrameReader relationships(String source, String type, String target) {
        return reader()
                .option("relationship", type)
                .option("relationship.source.labels", source)
                .option("relationship.target.labels", target);
    }

    static DataFrameWriter<Row> writer(Dataset<Row> rows) {
        return rows.write().format(FORMAT).options(login).option("batch.size", 500);
    }

    static DataFrameWriter<Row> cityWriter(Dataset<Row> rows) {
        return writer(rows).mode(SaveMode.Overwrite).option("labels", ":City").option("node.keys", "code");
    }

    /** The connector's manual advises one partition for relationships, because parallel writes can deadlock. */
    static void relate(Dataset<Row> rows, String type, String property) {
        writer(rows.coalesce(1))
                .mode(SaveMode.Append)
                .option("relationship", type)
                .option("relationship.save.strategy", "keys")
                .option("relationship.properties", property)
                .option("relationship.source.labels", ":City")
                .option("relationship.source.node.keys", "start:code")
                .option("relationship.target.labels", ":City")
                .option("relationship.target.node.keys", "end:code")
                .save();
    }

    /** Returns the names and types of the columns whose names have this prefix, in alphabetical order. */
    static List<String> columns(Dataset<Row> rows, String prefix) {
        return Arrays.stream(rows.schema().fields())
                .filter(field -> field.name().startsWith(prefix))
                .map(field -> field.name() + " " + field.dataType().simpleString())
                .sorted()
                .toList();
    }

    static void sameRows(Dataset<Row> found, Dataset<Row> expected) {
        var foundRows = sortedRows(found);
        var expectedRows = sortedRows(expected);
        same(foundRows.size(), expectedRows.size());
        for (int index = 0; index < foundRows.size(); index++) {
            same(foundRows.get(index), expectedRows.get(index));
        }
    }

    static List<String> sortedRows(Dataset<Row> rows) {
        return rows.collectAsList().stream().map(Row::toString).sorted().toList();
    }

    static List<Object> column(String query) {
        try (var session = driver.session()) {
            return session.run(query).list(row -> row.get(0).asObject());
        }
    }
}
