package programs;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.Config;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.Logging;
import org.neo4j.driver.net.ServerAddress;

/** A cluster that requires logins. Each member is a process of its own, so that it can be killed. */
final class Members {
    static final int COUNT = 3;
    static final String ADMIN = "admin";
    static final String ADMIN_PASSWORD = "password of admin";
    private static final int PARTITIONS = 4;
    private static final Path KOTOBA = Path.of(System.getenv("KOTOBA"));

    private final List<String> hosts;
    private final Process[] processes = new Process[COUNT];
    private boolean requiresLogin;

    /** Starts the members on the first addresses of the network to which the host belongs. */
    Members(String host) throws Exception {
        String network = host.substring(0, host.lastIndexOf('.') + 1);
        hosts = IntStream.rangeClosed(1, COUNT).mapToObj(number -> network + number).toList();
        for (int member = 0; member < COUNT; member++) {
            start(member);
        }
        String bootstrap = "kotoba bootstrap --cluster-id kafka --partitions " + PARTITIONS + " " + addresses(7600, " ");
        Loops.await("the cluster is founded", () -> succeeds(bootstrap));
        for (int member = 0; member < COUNT; member++) {
            awaitAnswer(member);
        }
        shell("echo '" + ADMIN_PASSWORD + "' | kotoba user set " + ADMIN + " --role admin --new-password");
        requiresLogin = true;
        shell("kotoba access --anonymous none");
    }

    void kill(int member) throws InterruptedException {
        processes[member].destroyForcibly().waitFor();
    }

    void restart(int member) throws Exception {
        start(member);
        awaitAnswer(member);
    }

    private void start(int member) throws IOException {
        String folder = "member-" + member;
        String address = hosts.get(member) + ":7600";
        var command = List.of(KOTOBA.toString(), "serve", "--node-id", folder, "--address", address, "--data-dir", folder);
        var log = Redirect.appendTo(new File(folder + ".log"));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log).start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        processes[member] = process;
    }

    private void awaitAnswer(int member) throws Exception {
        String query = "kotoba --cluster " + hosts.get(member) + ":7700 query 'MATCH (n) RETURN count(n)'";
        Loops.await("member " + member + " answers", () -> succeeds(query));
    }

    /** Runs a script in which `kotoba` is logged in as the admin, and returns its output. */
    String shell(String script) throws Exception {
        if (!succeeds(script)) {
            throw new AssertionError(script + " failed: " + Files.readString(Path.of("script.errors")));
        }
        return Files.readString(Path.of("script.output")).strip();
    }

    private boolean succeeds(String script) throws Exception {
        String function = "kotoba() { \"$KOTOBA\" \"$@\"; }\n";
        var builder = new ProcessBuilder("bash", "-e", "-o", "pipefail", "-c", function + script);
        builder.environment().put("KOTOBA_CLUSTER", addresses(7700, ","));
        if (requiresLogin) {
            builder.environment().put("KOTOBA_USER", ADMIN);
            builder.environment().put("KOTOBA_PASSWORD", ADMIN_PASSWORD);
        }
        builder.redirectOutput(new File("script.output")).redirectError(new File("script.errors"));
        return builder.start().waitFor() == 0;
    }

    private String addresses(int port, String separator) {
        return hosts.stream().map(host -> host + ":" + port).collect(Collectors.joining(separator));
    }

    /** Connects as a connector does. The members take the place of the hosts in its setting `neo4j.uri`. */
    Driver connect(Settings settings, String userAgent) {
        var addresses = hosts.stream().map(host -> ServerAddress.of(host, 7687)).collect(Collectors.toSet());
        long retrySeconds = Long.parseLong(settings.get("neo4j.max-retry-time").replace("s", ""));
        var config = Config.builder()
                .withResolver(address -> addresses)
                .withUserAgent(userAgent)
                .withMaxTransactionRetryTime(retrySeconds, TimeUnit.SECONDS)
                .withLogging(Logging.none());
        var login = AuthTokens.basic(
                settings.get("neo4j.authentication.basic.username"), settings.get("neo4j.authentication.basic.password"));
        return GraphDatabase.driver("neo4j://" + hosts.get(0) + ":7687", login, config.build());
    }
}
