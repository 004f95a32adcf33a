package programs;

import static programs.Steps.raises;
import static programs.Steps.same;
import static programs.Steps.step;

import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.neo4j.driver.Config;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.Logging;
import org.neo4j.driver.Record;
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
        driver = GraphDatabase.driver("neo4j://" + arguments[0], Config.builder().withLogging(Logging.none()).build());
        step("batches that end inside a transaction", Check::batches);
        step("the types of an event", Check::types);
        step("a position of nobody", () -> same(
                raises(ClientException.class, () -> poll("nonsense", List.of())).code(),
                "Neo.ClientError.ChangeDataCapture.InvalidIdentifier"));
        step("time travel", Check::past);
        Steps.exit();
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
}
