package programs;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.neo4j.driver.SessionConfig;

/** The configuration of one connector. */
record Settings(Map<String, String> values) {
    String get(String name) {
        return Objects.requireNonNull(values.get(name), "the connector has no setting " + name);
    }

    /** Returns the settings whose names begin with a prefix, without that prefix. */
    Map<String, String> below(String prefix) {
        var found = new TreeMap<String, String>();
        values.forEach((name, value) -> {
            if (name.startsWith(prefix)) {
                found.put(name.substring(prefix.length()), value);
            }
        });
        return found;
    }

    Settings with(String name, String value) {
        var changed = new TreeMap<>(values);
        changed.put(name, value);
        return new Settings(changed);
    }

    /** Returns the settings for the opposite direction, which has another database and another topic. */
    Settings reversed(String database) {
        var changed = new TreeMap<String, String>();
        values.forEach((name, value) -> changed.put(reverseTopic(name), reverseTopic(value)));
        return new Settings(changed).with("neo4j.database", database);
    }

    private static String reverseTopic(String text) {
        return text.replace("shop-changes", "mirror-changes");
    }

    SessionConfig session() {
        return SessionConfig.forDatabase(get("neo4j.database"));
    }
}
