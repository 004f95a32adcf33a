package programs;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The examples in the manual's page on Kafka. */
record Manual(String text) {
    private record Connector(String name, Map<String, String> config) {}

    static Manual read() throws IOException {
        return new Manual(Files.readString(Path.of(System.getenv("MANUAL"), "kafka.md")));
    }

    /** Returns the code blocks of one language, in the order of the page. */
    List<String> blocks(String language) {
        var block = Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL);
        return block.matcher(text).results().map(match -> match.group(1)).toList();
    }

    Settings connector(String name) throws JsonProcessingException {
        for (String block : blocks("json")) {
            var connector = new ObjectMapper().readValue(block, Connector.class);
            if (connector.name().equals(name)) {
                return new Settings(connector.config());
            }
        }
        throw new AssertionError("the manual has no connector " + name);
    }
}
