package programs;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.neo4j.driver.Driver;
import org.neo4j.driver.Record;
import org.neo4j.driver.TransactionConfig;
import org.neo4j.driver.reactivestreams.ReactiveResult;
import org.neo4j.driver.reactivestreams.ReactiveSession;
import org.neo4j.driver.reactivestreams.ReactiveTransactionContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Sends changes to a topic, with the statements of the source connector's strategy CDC.
 *
 * <p>Unlike the connector, it drops the rows of a transaction that fails. Any repeated change is therefore the server's fault.
 */
final class Source {
    private record Batch(List<Record> changes, String position) {}

    /** Small batches often end inside a transaction. */
    private static final int BATCH_SIZE = 25;
    private static final String TOPIC_PREFIX = "neo4j.cdc.topic.";
    private static final Pattern NODE = Pattern.compile("\\(:(\\w+)\\)");
    private static final Pattern RELATIONSHIP = Pattern.compile(NODE + "-\\[:(\\w+)]->" + NODE);
    private static final TransactionConfig METADATA =
            TransactionConfig.builder().withMetadata(Map.of("app", "kafka-source")).build();

    final String topic;
    private final Settings settings;
    private final Broker broker;
    private final Driver driver;
    private final List<Map<String, Object>> selectors = new ArrayList<>();
    private String position;

    Source(Settings settings, Members members, Broker broker) {
        this.settings = settings;
        this.broker = broker;
        driver = members.connect(settings, "kafka-source/5.5.0 (cdc)");
        topic = settings.below(TOPIC_PREFIX).keySet().iterator().next().split("\\.")[0];
        for (int index = 0; !patternSettings(index).isEmpty(); index++) {
            selectors.add(selector(patternSettings(index)));
        }
        position = switch (settings.get("neo4j.start-from")) {
            case "NOW" -> current();
            case "USER_PROVIDED" -> settings.get("neo4j.start-from.value");
            default -> throw new AssertionError("the check does not know this value of neo4j.start-from");
        };
    }

    private Map<String, String> patternSettings(int index) {
        return settings.below(TOPIC_PREFIX + topic + ".patterns." + index + ".");
    }

    private static Map<String, Object> selector(Map<String, String> pattern) {
        var selector = new HashMap<String, Object>();
        selector.put("executingUser", pattern.get("metadata.executingUser"));
        var node = NODE.matcher(pattern.get("pattern"));
        var relationship = RELATIONSHIP.matcher(pattern.get("pattern"));
        if (node.matches()) {
            selector.put("select", "n");
            selector.put("labels", List.of(node.group(1)));
        } else if (relationship.matches()) {
            selector.put("select", "r");
            selector.put("start", Map.of("labels", List.of(relationship.group(1))));
            selector.put("type", relationship.group(2));
            selector.put("end", Map.of("labels", List.of(relationship.group(3))));
        } else {
            throw new AssertionError("the check does not know the pattern " + pattern);
        }
        return selector;
    }

    private String current() {
        try (var session = driver.session(settings.session())) {
            return session.executeWrite(transaction -> transaction.run("call db.cdc.current()").single().get("id").asString());
        }
    }

    /** Sends the next batch, and returns whether it had any changes. */
    boolean poll() throws Exception {
        Batch batch = Mono.usingWhen(
                        Mono.fromSupplier(() -> driver.session(ReactiveSession.class, settings.session())),
                        // The driver emits a batch before its commit, so each attempt that fails in the commit leaves one.
                        session -> Flux.from(session.executeWrite(this::read, METADATA)).last(),
                        ReactiveSession::close)
                .block();
        broker.send(topic, batch.changes().stream().map(Record::asMap).toList());
        position = batch.position();
        return !batch.changes().isEmpty();
    }

    private Mono<Batch> read(ReactiveTransactionContext transaction) {
        Map<String, Object> parameters = Map.of("from", position, "selectors", selectors);
        return Flux.from(transaction.run("CALL db.cdc.current()"))
                .flatMap(ReactiveResult::records)
                .single()
                .flatMap(current -> Flux.from(transaction.run("call db.cdc.query($from, $selectors)", parameters))
                        .flatMap(ReactiveResult::records)
                        .take(BATCH_SIZE, true)
                        .collectList()
                        .map(changes -> {
                            Record last = changes.isEmpty() ? current : changes.get(changes.size() - 1);
                            return new Batch(changes, last.get("id").asString());
                        }));
    }

    /** Returns the value of the connector's metric `last_db_tx_id`, which it reads in its user's home database. */
    long lastTransaction() {
        String statement = "SHOW DATABASE $dbName YIELD lastCommittedTxn RETURN lastCommittedTxn as txId";
        Map<String, Object> parameters = Map.of("dbName", settings.get("neo4j.database"));
        try (var session = driver.session()) {
            var rows = session.executeWrite(transaction -> transaction.run(statement, parameters).list(), METADATA);
            return rows.stream().mapToLong(row -> row.get("txId").asLong()).max().orElseThrow();
        }
    }
}
