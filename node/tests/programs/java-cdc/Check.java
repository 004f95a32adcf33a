package programs;

import static programs.Steps.raises;
import static programs.Steps.same;
import static programs.Steps.step;

import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.neo4j.driver.AuthToken;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.Config;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.Logging;
import org.neo4j.driver.Record;
import org.neo4j.driver.SessionConfig;
import org.neo4j.driver.TransactionConfig;
import org.neo4j.driver.exceptions.ClientException;
import org.neo4j.driver.reactivestreams.ReactiveResult;
import org.neo4j.driver.reactivestreams.ReactiveSession;
import reactor.core.publisher.Flux;

/** Consumes the change stream through the reactive API of the Java driver, on which Neo4j's CDC client library is built. */
public class Check {
    static final int CHANGES = 10_000;
    static final int BATCH = 750;
    static Driver driver;

    public static void main(String[] arguments) {
        driver = connect(arguments[0], AuthTokens.none());
        step("batches that end inside a transaction", Check::batches);
        step("the types of an event", Check::types);
        step("a position of nobody", () -> same(
                raises(ClientException.class, () -> poll("nonsense", List.of())).code(),
                "Neo.ClientError.ChangeDataCapture.InvalidIdentifier"));
        step("time travel", Check::past);
        step("the position after an empty batch", Check::idlePosition);
        step("selectors by metadata", Check::metadata);
        step("selectors by user", () -> users(arguments[0]));
        Steps.exit();
    }

    static Driver connect(String address, AuthToken login) {
        return GraphDatabase.driver("neo4j://" + address, login, Config.builder().withLogging(Logging.none()).build());
    }

    static String current() {
        return driver.executableQuery("CALL db.cdc.current()").execute().records().get(0).get("id").asString();
    }

    /** Takes one batch in a transaction of WRITE mode, and cancels the rest. */
    static List<Record> poll(String from, List<Object> selectors) {
        Map<String, Object> parameters = Map.of("from", from, "selectors", selectors);
        return Flux.usingWhen(
                        Flux.just(driver.session(ReactiveSession.class)),
                        session -> session.executeWrite(transaction -> Flux.from(transaction.run("CALL db.cdc.current()"))
                                .flatMap(ReactiveResult::records)
                                .thenMany(transaction.run("CALL db.cdc.query($from, $selectors)", parameters))
                                .flatMap(ReactiveResult::records)),
                        ReactiveSession::close)
                .take(BATCH)
                .collectList()
                .block();
    }

    static void batches() {
        String from = current();
        driver.executableQuery("UNWIND range(1, " + CHANGES + ") AS k CREATE (:Item {k: k})").execute();
        var numbers = new ArrayList<Long>();
        for (var batch = poll(from, List.of()); !batch.isEmpty(); batch = poll(from, List.of())) {
            batch.forEach(change -> numbers.add(change.get("seq").asLong()));
            from = batch.get(batch.size() - 1).get("id").asString();
        }
        same(numbers, LongStream.range(0, CHANGES).boxed().toList());
    }

    static void types() {
        driver.executableQuery("CREATE CONSTRAINT FOR (n:Person) REQUIRE n.name IS NODE KEY").execute();
        String from = current();
        driver.executableQuery("CREATE (:Person {name: 'Ada'})-[:WROTE {year: 1843}]->(:Note)").execute();
        var selector = Map.of("select", "r", "type", "WROTE", "start", Map.of("labels", List.of("Person")), "end", Map.of());
        var changes = poll(from, List.of(selector));
        same(changes.size(), 1);
        var event = changes.get(0).get("event");
        same(event.get("start").get("keys").asMap(), Map.of("Person", List.of(Map.of("name", "Ada"))));
        same(event.get("state").get("after").get("properties").asMap(), Map.of("year", 1843L));
        var metadata = changes.get(0).get("metadata").asMap();
        same(metadata.get("txCommitTime").getClass(), ZonedDateTime.class);
        same(metadata.get("captureMode"), "FULL");
    }

    static void past() {
        try (var session = driver.session()) {
            session.run("CREATE (:Mistake)").consume();
            var before = Map.<String, Object>of("kotoba.asOf", session.lastBookmarks().iterator().next().value());
            session.run("MATCH (n:Mistake) DELETE n").consume();
            var then = TransactionConfig.builder().withMetadata(before).build();
            same(session.run("MATCH (n:Mistake) RETURN count(n)", then).single().get(0).asInt(), 1);
        }
    }

    static void idlePosition() {
        String from = current();
        driver.executableQuery("CREATE ()").execute();
        String last = current();
        same(last.equals(from), false);
        same(poll(from, List.of(Map.of("select", "e", "changesTo", List.of("missing")))), List.of());
        same(current(), last);
    }

    static void metadata() {
        String from = current();
        Map<String, Object> nested = Map.of("app", "sink", "details", Map.of("topic", "orders"));
        try (var session = driver.session()) {
            session.run("CREATE (:Plain)").consume();
            session.run("CREATE (:Shop)", TransactionConfig.builder().withMetadata(Map.of("app", "shop")).build()).consume();
            session.run("CREATE (:Sink)", TransactionConfig.builder().withMetadata(nested).build()).consume();
        }
        var found = poll(from, List.of()).stream().map(change -> change.get("metadata").get("txMetadata").asObject()).toList();
        same(found, List.of(Map.of(), Map.of("app", "shop"), nested));
        same(selectedLabels(from, Map.of("txMetadata", Map.of("app", "sink"))), List.of("Sink"));
        same(selectedLabels(from, Map.of("txMetadata", Map.of("app", "shop", "version", 2))), List.of());
        same(selectedLabels(from, Map.of("txMetadata", Map.of())), List.of("Plain", "Shop", "Sink"));
    }

    /** This step comes last, because it makes the cluster require a login. */
    static void users(String address) throws Exception {
        for (String user : List.of("ada", "bob")) {
            driver.executableQuery("CREATE USER " + user + " SET PASSWORD 'correct horse' CHANGE NOT REQUIRED").execute();
        }
        for (String command : List.of(
                "CREATE USER owner SET PASSWORD 'correct horse' CHANGE NOT REQUIRED",
                "GRANT ROLE admin TO owner",
                "GRANT ROLE publisher TO bob",
                "CREATE OR REPLACE ROLE agent",
                "GRANT IMPERSONATE (bob) ON DBMS TO agent",
                "GRANT ROLE publisher, agent TO ada")) {
            driver.executableQuery(command).execute();
        }
        String cluster = address.replace(":7687", ":7700");
        var closing = new ProcessBuilder(System.getenv("KOTOBA"), "access", "--anonymous", "none", "--cluster", cluster,
                "--user", "owner");
        closing.environment().put("KOTOBA_PASSWORD", "correct horse");
        same(closing.inheritIO().start().waitFor(), 0);

        driver = connect(address, AuthTokens.basic("ada", "correct horse"));
        String from = current();
        driver.executableQuery("CREATE (:Ada)").execute();
        try (var session = driver.session(SessionConfig.builder().withImpersonatedUser("bob").build())) {
            session.run("CREATE (:AdaAsBob)").consume();
        }
        connect(address, AuthTokens.basic("bob", "correct horse")).executableQuery("CREATE (:Bob)").execute();
        same(selectedLabels(from, Map.of("authenticatedUser", "ada")), List.of("Ada", "AdaAsBob"));
        same(selectedLabels(from, Map.of("executingUser", "bob")), List.of("AdaAsBob", "Bob"));
        same(selectedLabels(from, Map.of("authenticatedUser", "ada", "executingUser", "bob")), List.of("AdaAsBob"));
    }

    /** Returns the label of each node whose change matches a selector with these fields. */
    static List<String> selectedLabels(String from, Map<String, Object> fields) {
        var selector = new HashMap<>(fields);
        selector.put("select", "e");
        return poll(from, List.of(selector)).stream().map(change -> change.get("event").get("labels").get(0).asString()).toList();
    }
}
