package programs;

import static programs.Loops.await;
import static programs.Steps.same;
import static programs.Steps.step;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.neo4j.driver.Driver;
import org.neo4j.driver.QueryConfig;
import org.neo4j.driver.Record;
import org.neo4j.driver.Value;

/** Follows docs/kafka.md. It synchronizes two databases through a broker in both directions, while each member is killed in turn. */
public class Check {
    /** One direction of the synchronization. Its writer made `copied` transactions before the source began. */
    record Direction(Writer writer, long copied, Source source, Sink sink) {}

    /** Each direction must make this much progress before a kill, and again while the member is down. */
    static final int TRANSACTIONS_PER_PHASE = 10;

    static final AtomicLong views = new AtomicLong();
    static Manual manual;
    static Members members;
    static Broker broker;
    static Driver admin;
    static Direction forward;
    static Direction backward;
    static Sink viewsSink;

    public static void main(String[] arguments) {
        String host = arguments[0].split(":")[0];
        step("the statements of the manual", () -> prepare(host));
        step("beginning with existing data", Check::begin);
        if (viewsSink != null) {
            step("the version that the sink is told", () -> same(forward.sink().serverVersion(), "5.26.0"));
            step("the kill of each member", Check::killEachMember);
            step("the changes of shop", () -> verifyTopic(forward));
            step("the changes of mirror", () -> verifyTopic(backward));
            step("equal graphs", Check::verifyGraphs);
            step("sinks that receive all messages again", Check::receiveAgain);
            step("the lag of an idle source", Check::verifyLag);
        }
        Steps.exit();
    }

    static void prepare(String host) throws Exception {
        manual = Manual.read();
        members = new Members(host);
        broker = new Broker(host);
        members.shell("kotoba changes enable");
        Files.writeString(Path.of("users.cypher"), manual.blocks("cypher").get(0));
        Files.writeString(Path.of("constraints.cypher"), manual.blocks("cypher").get(1));
        members.shell("kotoba query --file users.cypher");
        members.shell("kotoba query --file constraints.cypher --database shop");
        members.shell("kotoba query --file constraints.cypher --database mirror");
        admin = members.connect(login(Members.ADMIN, Members.ADMIN_PASSWORD), "admin");
    }

    static Settings login(String user, String password) throws Exception {
        return manual.connector("shop-source")
                .with("neo4j.authentication.basic.username", user)
                .with("neo4j.authentication.basic.password", password);
    }

    /** Copies the graph while the application writes, and creates the connectors. */
    static void begin() throws Exception {
        Settings application = login("app", "password of app");
        var shopWriter = new Writer(application, members);
        var writing = new Loops();
        writing.start("the writer", shopWriter::write);
        await("there are data to copy", () -> shopWriter.transactions() >= TRANSACTIONS_PER_PHASE);
        String position = members.shell(manual.blocks("sh").get(0)).lines().reduce((first, second) -> second).orElseThrow();
        writing.stop();
        long copied = query("mirror", "MATCH (p:Product) RETURN max(p.number)").get(0).get(0).asLong();

        Settings source = manual.connector("shop-source");
        Settings sink = manual.connector("mirror-sink");
        Settings continuing = source.with("neo4j.start-from", "USER_PROVIDED").with("neo4j.start-from.value", position);
        forward = new Direction(shopWriter, copied, new Source(continuing, members, broker), new Sink(sink, members, broker));
        backward = new Direction(
                new Writer(application.reversed("mirror"), members),
                0,
                new Source(source.reversed("mirror"), members, broker),
                new Sink(sink.reversed("shop"), members, broker));
        viewsSink = new Sink(manual.connector("views-sink"), members, broker);
    }

    static void killEachMember() throws Exception {
        var loops = new Loops();
        for (Direction direction : List.of(forward, backward)) {
            String topic = direction.source().topic;
            loops.start("the writer of " + topic, direction.writer()::write);
            loops.start("the source of " + topic, direction.source()::poll);
            loops.start("the sink of " + topic, direction.sink()::poll);
        }
        loops.start("the producer of views", Check::sendView);
        loops.start("the sink of views", viewsSink::poll);
        try {
            for (int member = 0; member < Members.COUNT; member++) {
                awaitProgress();
                members.kill(member);
                awaitProgress();
                members.restart(member);
            }
        } finally {
            loops.stop();
        }
        for (Direction direction : List.of(forward, backward)) {
            await("the source has sent everything", () -> !direction.source().poll());
            direction.sink().catchUp();
        }
        viewsSink.catchUp();
    }

    static void sendView() throws Exception {
        broker.send(viewsSink.topic, List.of(Map.of("path", "/page-" + views.get() % 3)));
        views.incrementAndGet();
    }

    static void awaitProgress() throws Exception {
        long shopGoal = forward.writer().transactions() + TRANSACTIONS_PER_PHASE;
        long mirrorGoal = backward.writer().transactions() + TRANSACTIONS_PER_PHASE;
        await("both writers go on", () -> forward.writer().transactions() >= shopGoal && backward.writer().transactions() >= mirrorGoal);
        for (Sink sink : List.of(forward.sink(), backward.sink(), viewsSink)) {
            long applied = sink.appliedMessages();
            await("the sink of " + sink.topic + " goes on", () -> sink.appliedMessages() > applied);
        }
    }

    /** The topic must have each transaction of the application once, whole and in order, and nothing that a sink has written. */
    static void verifyTopic(Direction direction) throws Exception {
        await("the source has sent everything", () -> !direction.source().poll());
        var numbers = new ArrayList<Long>();
        long transaction = 0;
        long nextSequence = 0;
        for (var message : broker.new Reader(direction.source().topic).readToEnd()) {
            Value change = message.value();
            Value metadata = change.get("metadata");
            if (change.get("txId").asLong() > transaction) {
                transaction = change.get("txId").asLong();
                nextSequence = 0;
                numbers.add(metadata.get("txMetadata").get("number").asLong());
            }
            same(List.of(change.get("txId").asLong(), change.get("seq").asLong()), List.of(transaction, nextSequence++));
            same(metadata.get("executingUser").asString(), "app");
            same(metadata.get("authenticatedUser").asString(), "app");
            Value event = change.get("event");
            if (event.get("operation").asString().equals("c") && event.get("eventType").asString().equals("r")) {
                same(event.get("state").get("after").get("properties").asMap(), metadata.get("txMetadata").asMap());
            }
        }
        same(numbers, LongStream.rangeClosed(direction.copied() + 1, direction.writer().transactions()).boxed().toList());
    }

    static void verifyGraphs() {
        String graph = """
                MATCH (n:Customer|Product)
                OPTIONAL MATCH (n)-[r]->(m)
                RETURN labels(n), properties(n), type(r), properties(r), m.id
                ORDER BY labels(n), n.id, m.id""";
        same(query("mirror", graph), query("shop", graph));
        same(query("shop", "MATCH (p:Page) RETURN sum(p.views)").get(0).get(0).asLong(), views.get());
    }

    static void receiveAgain() throws Exception {
        new Sink(manual.connector("views-sink"), members, broker).catchUp();
        new Sink(manual.connector("mirror-sink"), members, broker).catchUp();
        verifyGraphs();
    }

    /** The connector compares the database's last transaction with that of the last change that it has sent. */
    static void verifyLag() throws Exception {
        forward.writer().write();
        await("the source has sent everything", () -> !forward.source().poll());
        var messages = broker.new Reader(forward.source().topic).readToEnd();
        same(forward.source().lastTransaction(), messages.get(messages.size() - 1).value().get("txId").asLong());
    }

    static List<Record> query(String database, String statement) {
        var config = QueryConfig.builder().withDatabase(database).build();
        return admin.executableQuery(statement).withConfig(config).execute().records();
    }
}
