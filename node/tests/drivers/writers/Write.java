// Writes through the Java driver with its default settings, until the input ends. README.md describes the arguments.

import java.io.IOException;
import java.util.*;
import org.neo4j.driver.*;
import org.neo4j.driver.exceptions.Neo4jException;

public class Write {
    static final String DATABASE = "neo4j";
    static final long PAUSE_BETWEEN_WRITES_MS = 400;
    static final long HURRY_MS = 2000;
    static volatile long hurryUntil = 0;

    static void pause(long milliseconds) {
        try {
            Thread.sleep(milliseconds);
        } catch (InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    static void write(Driver driver, String statement, String style, String key) {
        Map<String, Object> parameters = Map.of("key", key);
        if (style.equals("query")) {
            System.out.println("committing " + key);
            var config = QueryConfig.builder().withDatabase(DATABASE).build();
            driver.executableQuery(statement).withParameters(parameters).withConfig(config).execute();
            return;
        }
        try (var session = driver.session(SessionConfig.forDatabase(DATABASE))) {
            session.executeWriteWithoutResult(transaction -> {
                transaction.run(statement, parameters).consume();
                pause(Long.parseLong(style));
                System.out.println("committing " + key);
            });
        }
    }

    static void keepWriting(Driver driver, String statement, String client, String style) {
        for (long number = 0; ; number++) {
            var key = client + "/" + style + "/" + number;
            try {
                write(driver, statement, style, key);
                System.out.println("acknowledged " + key);
            } catch (RuntimeException error) {
                var code = error instanceof Neo4jException failure ? failure.code() : "";
                System.out.println("failed " + key + " " + code + " " + error.toString().replace('\n', ' '));
            }
            if (System.currentTimeMillis() > hurryUntil) {
                pause(PAUSE_BETWEEN_WRITES_MS);
            }
        }
    }

    public static void main(String[] arguments) throws IOException {
        for (var argument : Arrays.copyOfRange(arguments, 2, arguments.length)) {
            var clientAndAddress = argument.split("=");
            var driver = GraphDatabase.driver(clientAndAddress[1]);
            for (var style : arguments[1].split(",")) {
                new Thread(() -> keepWriting(driver, arguments[0], clientAndAddress[0], style)).start();
            }
        }
        while (System.in.read() >= 0) {
            hurryUntil = System.currentTimeMillis() + HURRY_MS;
        }
        System.exit(0);
    }
}
