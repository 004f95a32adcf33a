package programs;

import static programs.Steps.same;
import static programs.Steps.step;

import ac.simons.neo4j.migrations.core.Migrations;
import ac.simons.neo4j.migrations.core.MigrationsConfig;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;

/** Applies, validates and cleans the migrations in the folder `migrations`, which is on the class path. */
public class Check {
    static Driver driver;

    public static void main(String[] arguments) {
        Logger.getLogger("").setLevel(Level.SEVERE);
        driver = GraphDatabase.driver("bolt://" + arguments[0], AuthTokens.basic("neo4j", "any"));
        step("all migrations are pending", () -> same(states(), List.of("1 PENDING", "2 PENDING", "3 PENDING")));
        step("the migrations are applied", Check::apply);
        step("a second run changes nothing", Check::applyAgain);
        step("the catalog is read from the database", Check::catalog);
        step("the history is cleaned", Check::clean);
        Steps.exit();
    }

    static void apply() {
        same(migrations().apply().orElseThrow().getValue(), "3");
        same(states(), List.of("1 APPLIED", "2 APPLIED", "3 APPLIED"));
        var known = column("MATCH (:Person {name: 'Ada'})-[:KNOWS]->(p:Person) RETURN properties(p)");
        same(known, List.of(Map.of("name", "Charles", "born", 1791L)));
    }

    static void applyAgain() {
        migrations().apply();
        same(migrations().validate().isValid(), true);
        same(column("MATCH (n:Person|Human) RETURN count(n)"), List.of(2L));
    }

    static void catalog() {
        var names = migrations().getDatabaseCatalog().getItems().stream().map(item -> item.getName().getValue());
        same(names.sorted().toList(), List.of("person_born", "person_name"));
    }

    static void clean() {
        migrations().clean(true);
        same(column("MATCH (n) RETURN DISTINCT labels(n)"), List.of(List.of("Person")));
        same(column("SHOW CONSTRAINTS YIELD name"), List.of("person_name"));
    }

    /** Returns a new instance, as each command of the tool has one. */
    static Migrations migrations() {
        return new Migrations(MigrationsConfig.builder().withLocationsToScan("classpath:migrations").build(), driver);
    }

    static List<String> states() {
        return migrations().info().getElements().stream().map(one -> one.getVersion() + " " + one.getState()).toList();
    }

    static List<Object> column(String query) {
        return driver.executableQuery(query).execute().records().stream().map(row -> row.get(0).asObject()).toList();
    }
}
