// What a program expects of the official Java driver.

import java.time.*;
import java.util.*;
import org.neo4j.driver.*;
import org.neo4j.driver.exceptions.Neo4jException;

public class Check {
    static final String COUNT_UP = "MERGE (c:Counter) SET c.n = coalesce(c.n, 0) + 1 RETURN c.n";
    static final String ENDLESS = "UNWIND range(1, 9223372036854775807) AS i RETURN count(*)";

    static void expect(Object found, Object wanted) {
        if (!found.equals(wanted)) {
            throw new AssertionError("found " + found + ", wanted " + wanted);
        }
    }

    static void fails(String code, Runnable work) {
        try {
            work.run();
        } catch (Neo4jException error) {
            expect(error.code(), code);
            return;
        }
        throw new AssertionError("no " + code);
    }

    static Value one(Driver driver, String text, Object v) {
        return driver.executableQuery(text).withParameters(Map.of("v", v)).execute().records().get(0).get(0);
    }

    public static void main(String[] addresses) {
        var config = Config.builder().withLogging(Logging.none()).withFetchSize(10).build();
        try (var routed = GraphDatabase.driver("neo4j://" + addresses[0], AuthTokens.basic("any", "login"), config);
                var direct = GraphDatabase.driver("bolt://" + addresses[1], config);
                var writer = routed.session()) {
            var moment = LocalDateTime.of(2024, 7, 1, 12, 30, 15, 5);
            for (var v : List.of(true, Long.MIN_VALUE, 1.5, "gr\u00f6\u00dfe", new byte[] {0, -1}, List.of("a"), moment,
                    moment.toLocalDate(), moment.toLocalTime(), moment.toLocalTime().atOffset(ZoneOffset.ofHours(-5)),
                    moment.atZone(ZoneOffset.ofHours(2)), moment.atZone(ZoneId.of("Europe/Berlin")),
                    Values.isoDuration(1, 2, 3, 4), Values.point(4979, 13.4, 52.5, 34))) {
                expect(one(routed, "CREATE (n {v: $v}) RETURN n", v).get("v"), Values.value(v));
            }
            // The values keep their types only over Bolt 6.1.
            var typed = "[vector([1.5], 1, FLOAT32), uuid(1, 2)]";
            var wanted = System.getenv("DRIVER_VERSION").startsWith("5.") ? "[[1.5], toString(uuid(1, 2))]" : typed;
            expect(one(routed, "RETURN $v = " + wanted, one(direct, "RETURN " + typed, 0)).asBoolean(), true);
            var path = one(direct, "CREATE p = (:A)-[:T]->(:B)<-[:U]-(:C {v: $v}) RETURN p", 1).asPath();
            var types = new ArrayList<String>();
            path.forEach(hop -> types.add(hop.relationship().type() + hop.relationship().startNodeElementId().equals(hop.start().elementId())));
            expect(types, List.of("Ttrue", "Ufalse"));

            try (var tx = writer.beginTransaction()) {
                tx.run("CREATE (:Marked)");
                tx.rollback();
            }
            fails("Neo.ClientError.Statement.SyntaxError", () -> writer.run("RETURN").consume());
            var soon = TransactionConfig.builder().withTimeout(Duration.ofMillis(200)).build();
            fails("Neo.ClientError.Transaction.TransactionTimedOutClientConfiguration", () -> writer.run(ENDLESS, soon).consume());
            expect(writer.run("CREATE (:Marked)").consume().counters().nodesCreated(), 1);
            try (var reader = direct.session(SessionConfig.builder().withBookmarks(writer.lastBookmarks()).build())) {
                expect(reader.run("MATCH (n:Marked) UNWIND range(1, 95) AS i RETURN i").list().size(), 95);
            }

            // Another client changes what the transaction reads after its batches.
            fails("Neo.DatabaseError.Statement.ExecutionFailed", () -> writer.executeWrite(tx -> {
                tx.run("CALL apoc.periodic.iterate('UNWIND range(1, 10) AS i RETURN i', 'CREATE (:Payment)', {})").consume();
                tx.run("MATCH (r:Rate) RETURN count(r)").consume();
                direct.executableQuery("CREATE (:Rate)").execute();
                return tx.run("CREATE (:Receipt)").consume();
            }));
            expect(one(direct, "MATCH (p:Payment) RETURN count(p)", 0).asInt(), 10);

            direct.executableQuery("CREATE CONSTRAINT mail FOR (p:Person) REQUIRE p.mail IS UNIQUE").execute();
            direct.executableQuery("CREATE DATABASE shop WAIT").execute();
            try (var tx = writer.beginTransaction()) {
                expect(tx.run("DROP CONSTRAINT mail").consume().counters().constraintsRemoved(), 1);
                tx.run("DROP DATABASE shop").consume();
                tx.rollback();
            }
            expect(one(direct, "SHOW CONSTRAINTS YIELD name", 0).asString(), "mail");
            expect(one(direct, "USE shop RETURN 1", 0).asInt(), 1);

            var diallers = new HashMap<Driver, SessionConfig>();
            for (var address : addresses) {
                for (var database : List.of(SessionConfig.forDatabase("neo4j"), SessionConfig.defaultConfig())) {
                    var driver = GraphDatabase.driver("neo4j://" + address, config);
                    // A driver trusts the name that it has learnt only while it has a connection, so it gets one to two members.
                    try (var first = driver.session(database); var second = driver.session(database)) {
                        first.beginTransaction();
                        second.beginTransaction();
                    }
                    diallers.put(driver, database);
                }
            }
            var attempts = new ArrayList<String>();
            long last = writer.executeWrite(tx -> {
                attempts.add(tx.run(COUNT_UP).consume().server().address());
                if (attempts.size() == 1) {
                    System.out.println("kill " + attempts.get(0));
                    new Scanner(System.in).nextLine();
                }
                return tx.run(COUNT_UP).single().get(0).asLong();
            });
            expect(last, 2L);
            expect(attempts.get(attempts.size() - 1).equals(attempts.get(0)), false);
            diallers.forEach((driver, database) -> {
                try (driver; var session = driver.session(database)) {
                    session.executeWrite(tx -> tx.run("RETURN 1").consume());
                }
            });
        }
        System.out.println("done");
    }
}
