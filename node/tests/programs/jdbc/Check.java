package programs;

import static programs.Steps.raises;
import static programs.Steps.same;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Runs statements through the JDBC driver, and reads the metadata that a database browser asks for. */
public class Check {
    interface Work {
        void run(Connection connection) throws Exception;
    }

    static String url;

    public static void main(String[] arguments) {
        Logger.getLogger("").setLevel(Level.SEVERE);
        url = "jdbc:neo4j://" + arguments[0];
        step("statements and batches", Check::statements);
        step("transactions", Check::transactions);
        step("the server", connection -> server(connection.getMetaData()));
        step("tables", connection -> tables(connection.getMetaData()));
        step("columns", connection -> columns(connection.getMetaData()));
        step("keys and indexes", connection -> keys(connection.getMetaData()));
        step("procedures", connection -> procedures(connection.getMetaData()));
        step("functions", connection -> functions(connection.getMetaData()));
        step("a callable statement", Check::call);
        Steps.exit();
    }

    /** Each step has its own connection, because the driver cannot use one again after a request for metadata fails. */
    static void step(String name, Work work) {
        Steps.step(name, () -> {
            try (var connection = DriverManager.getConnection(url, "neo4j", "any")) {
                work.run(connection);
            }
        });
    }

    static void statements(Connection connection) throws SQLException {
        execute(connection, "CREATE CONSTRAINT person_name FOR (p:Person) REQUIRE p.name IS UNIQUE");
        try (var insert = connection.prepareStatement("CREATE (:Person {name: ?, born: ?})")) {
            for (var person : Map.of("Ada", 1815, "Charles", 1791).entrySet()) {
                insert.setString(1, person.getKey());
                insert.setInt(2, person.getValue());
                insert.addBatch();
            }
            insert.executeBatch();
        }
        execute(connection, """
            MATCH (p:Person {name: 'Ada'})
            CREATE (book:Book {price: 1.5, read: true, published: date('1843-09-01'), scores: [0.5]})
            CREATE (p)-[:WROTE {year: 1843}]->(book)""");
        same(people(connection), List.of("Ada 1815", "Charles 1791"));
    }

    static void transactions(Connection connection) throws Exception {
        connection.setAutoCommit(false);
        try {
            execute(connection, "CREATE (:Person {name: 'Eve'})");
            connection.rollback();
            raises(SQLException.class, () -> execute(connection, "CREATE (:Person {name: 'Ada'})"));
        } finally {
            connection.rollback();
            connection.setAutoCommit(true);
        }
        same(people(connection), List.of("Ada 1815", "Charles 1791"));
    }

    static void server(DatabaseMetaData metadata) throws SQLException {
        var version = System.getenv().getOrDefault("KOTOBA_NEO4J_VERSION", "2026.08.0");
        same(metadata.getDatabaseMajorVersion(), Integer.parseInt(version.split("\\.")[0]));
        same(metadata.isReadOnly(), false);
        same(metadata.getMaxConnections() >= 0, true);
        same(rows(metadata.getCatalogs(), "TABLE_CAT"), List.of("neo4j", "system"));
    }

    static void tables(DatabaseMetaData metadata) throws SQLException {
        var tables = rows(metadata.getTables(null, null, null, null), "TABLE_NAME", "TABLE_TYPE");
        same(tables, List.of("Book TABLE", "Person TABLE", "Person_WROTE_Book RELATIONSHIP"));
    }

    static void columns(DatabaseMetaData metadata) throws SQLException {
        same(
            rows(metadata.getColumns(null, null, "Book", null), "COLUMN_NAME", "TYPE_NAME"),
            List.of("price FLOAT", "published DATE", "read BOOLEAN", "scores LIST", "v$id STRING"));
        same(rows(metadata.getColumns(null, null, "Person", "born"), "TYPE_NAME"), List.of("INTEGER"));
        same(rows(metadata.getColumns(null, null, "Person_WROTE_Book", "year"), "TYPE_NAME"), List.of("INTEGER"));
    }

    static void keys(DatabaseMetaData metadata) throws SQLException {
        var keys = metadata.getPrimaryKeys(null, null, "Person");
        same(rows(keys, "COLUMN_NAME", "PK_NAME"), List.of("name person_name"));
        var indexes = metadata.getIndexInfo(null, null, "Person", true, false);
        same(rows(indexes, "INDEX_NAME", "COLUMN_NAME", "NON_UNIQUE"), List.of("person_name name false"));
    }

    static void procedures(DatabaseMetaData metadata) throws SQLException {
        same(rows(metadata.getProcedures(null, null, "db.labels"), "PROCEDURE_NAME"), List.of("db.labels"));
        var columns = metadata.getProcedureColumns(null, null, "db.labels", null);
        same(rows(columns, "COLUMN_NAME", "DATA_TYPE"), List.of("label STRING"));
        same(metadata.allProceduresAreCallable(), true);
    }

    static void functions(DatabaseMetaData metadata) throws SQLException {
        same(rows(metadata.getFunctions(null, null, "toUpper"), "FUNCTION_NAME"), List.of("toUpper"));
        var columns = metadata.getFunctionColumns(null, null, "toUpper", "input");
        same(rows(columns, "COLUMN_NAME", "DATA_TYPE").contains("input STRING"), true);
    }

    static void call(Connection connection) throws SQLException {
        var labels = connection.prepareCall("CALL db.labels() YIELD label").executeQuery();
        same(rows(labels, "label"), List.of("Book", "Person"));
    }

    static void execute(Connection connection, String text) throws SQLException {
        try (var statement = connection.createStatement()) {
            statement.executeUpdate(text);
        }
    }

    static List<String> people(Connection connection) throws SQLException {
        try (var statement = connection.createStatement()) {
            var people = statement.executeQuery("MATCH (p:Person) RETURN p.name AS name, p.born AS born");
            return rows(people, "name", "born");
        }
    }

    /** Returns the values of these columns, separated by spaces, for each row in alphabetical order. */
    static List<String> rows(ResultSet result, String... columns) throws SQLException {
        var rows = new ArrayList<String>();
        try (result) {
            while (result.next()) {
                var values = new ArrayList<String>();
                for (String column : columns) {
                    values.add(String.valueOf(result.getObject(column)));
                }
                rows.add(String.join(" ", values));
            }
        }
        return rows.stream().sorted().toList();
    }
}
