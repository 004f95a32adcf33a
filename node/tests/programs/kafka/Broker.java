package programs;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.neo4j.driver.Value;
import org.neo4j.driver.Values;

/** A Kafka broker in this process. Its topics have one partition, and their messages are JSON. */
final class Broker {
    record Message(long offset, Value value) {}

    private static final ObjectMapper JSON = new ObjectMapper()
            .registerModule(new SimpleModule().addSerializer(ZonedDateTime.class, ToStringSerializer.instance));

    private final Map<String, Object> clientSettings;
    private final KafkaProducer<String, String> producer;

    Broker(String host) throws Exception {
        Files.writeString(Path.of("broker.properties"), """
                node.id=1
                process.roles=broker,controller
                listeners=PLAINTEXT://HOST:9092,CONTROLLER://HOST:9093
                controller.listener.names=CONTROLLER
                controller.quorum.voters=1@HOST:9093
                log.dirs=broker
                log.cleaner.dedupe.buffer.size=2097152
                """.replace("HOST", host));
        String[] format = {"format", "--config", "broker.properties", "--cluster-id=" + Uuid.randomUuid()};
        Steps.same(StorageTool.execute(format, new PrintStream(OutputStream.nullOutputStream())), 0);
        new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps("broker.properties")), Time.SYSTEM).startup();
        clientSettings = Map.of("bootstrap.servers", host + ":9092", "auto.offset.reset", "earliest");
        producer = new KafkaProducer<>(clientSettings, new StringSerializer(), new StringSerializer());
    }

    /** Returns when the broker has stored all messages. */
    void send(String topic, List<Map<String, Object>> messages) throws Exception {
        var answers = new ArrayList<Future<?>>();
        for (var message : messages) {
            answers.add(producer.send(new ProducerRecord<>(topic, JSON.writeValueAsString(message))));
        }
        for (var answer : answers) {
            answer.get();
        }
    }

    /** A consumer that reads a topic from its beginning. */
    final class Reader {
        private final TopicPartition partition;
        private final KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(clientSettings, new StringDeserializer(), new StringDeserializer());

        Reader(String topic) {
            partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
        }

        List<Message> poll() throws Exception {
            var messages = new ArrayList<Message>();
            for (var message : consumer.poll(Duration.ofMillis(200))) {
                messages.add(new Message(message.offset(), Values.value(JSON.readValue(message.value(), Object.class))));
            }
            return messages;
        }

        List<Message> readToEnd() throws Exception {
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            var messages = new ArrayList<Message>();
            Loops.await("the end of " + partition + " is read", () -> {
                messages.addAll(poll());
                return consumer.position(partition) >= end;
            });
            return messages;
        }
    }
}
