package programs;

import static programs.Steps.same;
import static programs.Steps.step;

import java.util.List;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.graphframes.GraphFrame;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;

/** Follows the route of docs/algorithms.md for large graphs: an export, PageRank in Spark, and a write by the connector. */
public class Check {
    static final long CITIES = 3000;

    static String address;
    static SparkSession spark;
    static Driver driver;

    public static void main(String[] arguments) {
        address = arguments[0];
        driver = GraphDatabase.driver("bolt://" + address);
        spark = SparkSession.builder()
                .master("local[2]")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.ui.enabled", false)
                .config("spark.sql.shuffle.partitions", 2)
                .getOrCreate();
        step("the graph is exported as Parquet", Check::export);
        step("Spark computes the ranks and writes them back", Check::rank);
        step("the ranks are those of gds.pageRank", Check::compare);
        Steps.exit();
    }

    /** Every city has routes, because the two libraries treat a node without any differently. */
    static void export() throws Exception {
        column("CREATE CONSTRAINT FOR (c:City) REQUIRE c.code IS UNIQUE");
        column("UNWIND range(0, " + (CITIES - 1) + ") AS code CREATE (:City {code: code})");
        column("MATCH (a:City), (b:City {code: (a.code + 1) % " + CITIES + "}) CREATE (a)-[:ROUTE {km: 5}]->(b)");
        column("MATCH (a:City), (b:City {code: a.code / 7}) CREATE (a)-[:FLIGHT]->(b)");
        var cluster = address.replace(":7687", ":7700");
        var command = List.of(System.getenv("KOTOBA"), "--cluster", cluster, "export", "tables/", "--format", "parquet");
        same(new ProcessBuilder(command).inheritIO().start().waitFor(), 0);
    }

    static void rank() {
        var nodes = spark.read().parquet("tables/nodes-*-City.parquet").withColumnRenamed(":ID", "id");
        var relationships = spark.read().parquet("tables/relationships-*")
                .withColumnRenamed(":START_ID", "src")
                .withColumnRenamed(":END_ID", "dst");
        var ranks = GraphFrame.apply(nodes, relationships).pageRank().maxIter(50).run().vertices();
        ranks.select("code", "pagerank").write().format("org.neo4j.spark.DataSource").mode(SaveMode.Overwrite)
                .option("url", "neo4j://" + address).option("labels", ":City").option("node.keys", "code").save();
        same(column("MATCH (c:City) RETURN [count(c), count(c.pagerank)]"), List.of(List.of(CITIES, CITIES)));
    }

    static void compare() {
        column("CALL gds.graph.project('cities', 'City', '*')");
        var difference = "CALL gds.pageRank.stream('cities', {maxIterations: 100}) YIELD nodeId, score "
                + "RETURN max(abs(gds.util.asNode(nodeId).pagerank / score - 1)) < 0.001";
        same(column(difference), List.of(true));
    }

    static List<Object> column(String query) {
        try (var session = driver.session()) {
            return session.run(query).list(row -> row.get(0).asObject());
        }
    }
}
