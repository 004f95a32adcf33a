package programs;

import java.util.List;
import java.util.Map;
import org.neo4j.driver.Driver;
import org.neo4j.driver.Query;
import org.neo4j.driver.TransactionConfig;
import org.neo4j.driver.Value;
import org.neo4j.driver.exceptions.DatabaseException;

/** Writes a topic into a graph, with the statements of the sink connector's strategies for Cypher and for changes by key. */
final class Sink {
    /** Applies those messages of a batch that lie after the stored offset, and stores the new offset. */
    private static final String BATCH = """
            UNWIND $events AS e
            MERGE (k:OFFSET_LABEL {strategy: $strategy, topic: $topic, partition: $partition}) ON CREATE SET k.offset = -1
            WITH k, e WHERE e.offset > k.offset
            WITH k, e ORDER BY e.offset ASC
            CALL (e) {
              CALL apoc.cypher.doIt(e.stmt, e.params) YIELD value RETURN COUNT(1) AS total
            }
            WITH k, max(e.offset) AS newOffset SET k.offset = newOffset
            FINISH""";

    final String topic;
    private final Settings settings;
    private final Driver driver;
    private final Broker.Reader reader;
    /** The statement for each message. It is null if the messages are changes. */
    private final String cypher;
    private volatile long appliedMessages;

    Sink(Settings settings, Members members, Broker broker) {
        this.settings = settings;
        topic = settings.get("topics");
        cypher = settings.values().get("neo4j.cypher.topic." + topic);
        if (cypher == null) {
            Steps.same(settings.get("neo4j.cdc.schema.topics"), topic);
        }
        driver = members.connect(settings, "kafka-sink/5.5.0");
        reader = broker.new Reader(topic);
    }

    /** Returns the version by which the connector chooses its statements. It asks for it in its user's home database. */
    String serverVersion() {
        String statement = "CALL dbms.components() YIELD name, edition, versions WHERE name IN $names RETURN name, edition, versions";
        try (var session = driver.session()) {
            var rows = session.run(statement, Map.of("names", List.of("Cypher", "Neo4j Kernel"))).list();
            return rows.get(0).get("versions").get(0).asString();
        }
    }

    long appliedMessages() {
        return appliedMessages;
    }

    void poll() throws Exception {
        apply(reader.poll());
    }

    void catchUp() throws Exception {
        apply(reader.readToEnd());
    }

    private void apply(List<Broker.Message> messages) throws Exception {
        if (messages.isEmpty()) {
            return;
        }
        String strategy = cypher == null ? "CDC_SCHEMA" : "CYPHER";
        var events = messages.stream().map(this::event).toList();
        var batch = new Query(
                BATCH.replace("OFFSET_LABEL", settings.get("neo4j.eos-offset-label")),
                Map.of("events", events, "strategy", strategy, "topic", topic, "partition", 0));
        Map<String, Object> metadata = Map.of("app", "kafka-sink", "metadata", Map.of("strategy", strategy));
        write(driver, settings, batch, metadata);
        appliedMessages += messages.size();
    }

    private Map<String, Object> event(Broker.Message message) {
        Query query = cypher == null ? ChangeStatements.of(message.value().get("event")) : bind(message.value());
        return Map.of("offset", message.offset(), "stmt", query.text(), "params", query.parameters());
    }

    private Query bind(Value value) {
        return new Query("WITH $e.value AS event, $e.value AS __value " + cypher, Map.of("e", Map.of("value", value)));
    }

    /** Commits a statement that is safe to repeat. It repeats a commit whose outcome is unknown, as a restarted task does. */
    static void write(Driver driver, Settings settings, Query query, Map<String, Object> metadata) throws Exception {
        var config = TransactionConfig.builder().withMetadata(metadata).build();
        Loops.await("a commit has a known outcome", () -> {
            try (var session = driver.session(settings.session())) {
                session.executeWrite(transaction -> transaction.run(query).consume(), config);
                return true;
            } catch (DatabaseException error) {
                if (!error.code().equals("Neo.DatabaseError.Transaction.TransactionCommitFailed")) {
                    throw error;
                }
                System.out.println("repeating a commit: " + error.getMessage());
                return false;
            }
        });
    }
}
