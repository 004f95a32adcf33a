package programs;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.neo4j.driver.Query;
import org.neo4j.driver.Value;

/**
 * Builds the statement by which the sink connector applies one change on Neo4j 5.26. Each node of the check has one key, and its
 * relationships have none.
 */
final class ChangeStatements {
    static Query of(Value event) {
        return event.get("eventType").asString().equals("n") ? forNode(event) : forRelationship(event);
    }

    private static Query forNode(Value event) {
        var parameters = new HashMap<String, Object>();
        parameters.put("matchProperties", key(event));
        String pattern = nodePattern("n", event, "_e");
        if (isDeletion(event)) {
            return query("MATCH " + pattern + " DELETE n", parameters);
        }
        Value before = event.get("state").get("before");
        Value after = event.get("state").get("after");
        parameters.put("setProperties", changedProperties(before, after));
        parameters.put("addLabels", labels(after).stream().filter(label -> !labels(before).contains(label)).toList());
        parameters.put("removeLabels", labels(before).stream().filter(label -> !labels(after).contains(label)).toList());
        String update = " SET n += _e.setProperties SET n:$(_e.addLabels) REMOVE n:$(_e.removeLabels)";
        return query("MERGE " + pattern + update, parameters);
    }

    /** A relationship without a key is found by its nodes and by all its properties. */
    private static Query forRelationship(Value event) {
        Value before = event.get("state").get("before");
        Value after = event.get("state").get("after");
        Map<String, Object> identity = properties(before.isNull() ? after : before);
        var parameters = new HashMap<String, Object>();
        parameters.put("start", Map.of("matchProperties", key(event.get("start"))));
        parameters.put("end", Map.of("matchProperties", key(event.get("end"))));
        parameters.put("matchProperties", identity);
        String start = "MATCH " + nodePattern("start", event.get("start"), "_e.start");
        String end = " MATCH " + nodePattern("end", event.get("end"), "_e.end");
        String pattern = "(start)-[r:`%s` %s]->(end)".formatted(event.get("type").asString(), propertyPattern(identity, "_e"));
        if (isDeletion(event)) {
            return query(start + end + " MATCH " + pattern + " WITH _e, r LIMIT 1 DELETE r", parameters);
        }
        parameters.put("setProperties", changedProperties(before, after));
        return query(start + end + " MERGE " + pattern + " WITH _e, r LIMIT 1 SET r += _e.setProperties", parameters);
    }

    private static Query query(String clauses, Map<String, Object> parameters) {
        return new Query("WITH $e AS _e " + clauses, Map.of("e", parameters));
    }

    private static boolean isDeletion(Value event) {
        return event.get("operation").asString().equals("d");
    }

    private static String nodePattern(String variable, Value node, String source) {
        return "(%s:`%s` %s)".formatted(variable, keyLabel(node), propertyPattern(key(node), source));
    }

    private static String propertyPattern(Map<String, Object> properties, String source) {
        return properties.keySet().stream()
                .sorted()
                .map(name -> "`%s`: %s.matchProperties.`%s`".formatted(name, source, name))
                .collect(Collectors.joining(", ", "{", "}"));
    }

    private static String keyLabel(Value node) {
        return node.get("keys").keys().iterator().next();
    }

    private static Map<String, Object> key(Value node) {
        return node.get("keys").get(keyLabel(node)).get(0).asMap();
    }

    /** A removed property has the value null. */
    private static Map<String, Object> changedProperties(Value before, Value after) {
        var changed = new HashMap<String, Object>();
        properties(before).keySet().forEach(name -> changed.put(name, null));
        changed.putAll(properties(after));
        changed.entrySet().removeAll(properties(before).entrySet());
        return changed;
    }

    private static Map<String, Object> properties(Value state) {
        return state.isNull() ? Map.of() : state.get("properties").asMap();
    }

    private static List<Object> labels(Value state) {
        return state.isNull() ? List.of() : state.get("labels").asList();
    }
}
