package programs;

import static programs.Steps.raises;
import static programs.Steps.same;
import static programs.Steps.step;

import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import liquibase.Contexts;
import liquibase.LabelExpression;
import liquibase.Liquibase;
import liquibase.database.Database;
import liquibase.database.DatabaseFactory;
import liquibase.exception.LiquibaseException;
import liquibase.lockservice.LockServiceFactory;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.exceptions.Neo4jException;

/** Applies and rolls back the change logs in this folder, which is on the class path. */
public class Check {
    static final List<String> CHANGE_SETS =
            List.of("schema", "people", "merge", "reshape", "rename", "release", "machine");
    static final String DUPLICATE = "Neo.ClientError.Schema.ConstraintValidationFailed";

    static String url;
    static Driver driver;

    public static void main(String[] arguments) {
        Logger.getLogger("").setLevel(Level.OFF);
        url = "bolt://" + arguments[0];
        driver = GraphDatabase.driver(url, AuthTokens.basic("neo4j", "any"));
        step("all change sets are pending", () -> same(pending("changelog.xml"), CHANGE_SETS));
        step("the change sets are applied", Check::update);
        step("a second run changes nothing", Check::updateAgain);
        step("a change set that fails leaves nothing behind", Check::failure);
        step("the database is rolled back to a tag", Check::rollBack);
        step("names are changed in batches", Check::batches);
        step("only one client gets the lock", Check::lock);
        Steps.exit();
    }

    static void update() throws Exception {
        update("changelog.xml");
        same(pending("changelog.xml"), List.of());
        var ada = column("MATCH (p:Person {name: 'Ada'}) RETURN properties(p)");
        same(ada, List.of(Map.of("name", "Ada", "born", 1815L, "title", "Countess")));
        var known = column("MATCH (a)-[k:KNOWS]->(b) RETURN [a.name, k.since, b.name]");
        same(known, List.of(List.of("Ada", 1833L, "Charles")));
        var cities = column("MATCH (c:City) RETURN [c.name, COUNT { (c)<-[:LIVES_IN]-(:Person) }] ORDER BY c.name");
        same(cities, List.of(List.of("London", 2L), List.of("New York", 1L)));
    }

    static void updateAgain() throws Exception {
        update("changelog.xml");
        same(column("MATCH (n:Human|Person|Machine) RETURN count(n)"), List.of(4L));
    }

    static void failure() throws Exception {
        var error = raises(LiquibaseException.class, () -> update("failing.cypher"));
        same(codeOf(error), DUPLICATE);
        same(pending("failing.cypher"), List.of("duplicate"));
        same(column("MATCH (p:Person) RETURN p.name ORDER BY p.name"), List.of("Ada", "Charles", "Grace"));
    }

    static void rollBack() throws Exception {
        try (var liquibase = liquibase("changelog.xml")) {
            liquibase.rollback("first", new Contexts());
        }
        same(column("MATCH (m:Machine) RETURN count(m)"), List.of(0L));
        same(pending("changelog.xml"), List.of("release", "machine"));
    }

    static void batches() throws Exception {
        update("batches.yaml");
        var years = column("MATCH (p:Person)-[:LIVED_IN]->(:Place) RETURN p.birthYear ORDER BY p.birthYear");
        same(years, List.of(1791L, 1815L, 1906L));
        same(column("MATCH ()-[r:LIVES_IN]->() RETURN count(r)"), List.of(0L));
    }

    // The lock is a node with a unique property, so a second client fails to create it.
    static void lock() throws Exception {
        try (var first = database(); var second = database(); var third = database()) {
            var locks = LockServiceFactory.getInstance();
            same(locks.getLockService(first).acquireLock(), true);
            same(codeOf(raises(Exception.class, locks.getLockService(second)::acquireLock)), DUPLICATE);
            second.rollback();
            locks.getLockService(first).releaseLock();
            same(locks.getLockService(third).acquireLock(), true);
            locks.getLockService(third).releaseLock();
        }
    }

    /** Returns the code of the driver's error, which Liquibase may have wrapped in its own. */
    static String codeOf(Throwable error) {
        for (var cause = error; cause != null; cause = cause.getCause()) {
            if (cause instanceof Neo4jException fromDriver) {
                return fromDriver.code();
            }
        }
        throw new AssertionError("the error does not come from the driver", error);
    }

    static Database database() throws Exception {
        var files = new ClassLoaderResourceAccessor();
        return DatabaseFactory.getInstance().openDatabase("jdbc:neo4j:" + url, "neo4j", "any", null, files);
    }

    /** Returns an instance with a new connection, as each command of the tool has one. */
    static Liquibase liquibase(String changeLog) throws Exception {
        return new Liquibase(changeLog, new ClassLoaderResourceAccessor(), database());
    }

    static void update(String changeLog) throws Exception {
        try (var liquibase = liquibase(changeLog)) {
            liquibase.update(new Contexts());
        }
    }

    static List<String> pending(String changeLog) throws Exception {
        try (var liquibase = liquibase(changeLog)) {
            var changeSets = liquibase.listUnrunChangeSets(new Contexts(), new LabelExpression());
            return changeSets.stream().map(changeSet -> changeSet.getId()).toList();
        }
    }

    static List<Object> column(String query) {
        try (var session = driver.session()) {
            return session.run(query).list(row -> row.get(0).asObject());
        }
    }
}
