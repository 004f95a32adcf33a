package programs;

import static programs.Steps.raises;
import static programs.Steps.same;
import static programs.Steps.step;

import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.neo4j.ogm.annotation.EndNode;
import org.neo4j.ogm.annotation.GeneratedValue;
import org.neo4j.ogm.annotation.Id;
import org.neo4j.ogm.annotation.NodeEntity;
import org.neo4j.ogm.annotation.Relationship;
import org.neo4j.ogm.annotation.RelationshipEntity;
import org.neo4j.ogm.annotation.StartNode;
import org.neo4j.ogm.annotation.Version;
import org.neo4j.ogm.config.Configuration;
import org.neo4j.ogm.cypher.ComparisonOperator;
import org.neo4j.ogm.cypher.Filter;
import org.neo4j.ogm.cypher.query.Pagination;
import org.neo4j.ogm.cypher.query.SortOrder;
import org.neo4j.ogm.exception.CypherException;
import org.neo4j.ogm.exception.OptimisticLockingException;
import org.neo4j.ogm.session.Session;
import org.neo4j.ogm.session.SessionFactory;

/** Saves, loads and deletes entities through the sessions of Neo4j-OGM, which identifies them by their numeric ids. */
public class Check {
    @NodeEntity("Author")
    public static class Author {
        @Id @GeneratedValue Long id;
        String name;
        LocalDate born;
        @Relationship("ADMIRES") List<Author> admired = new ArrayList<>();
        @Relationship("WROTE") List<Wrote> works = new ArrayList<>();
    }

    @RelationshipEntity("WROTE")
    public static class Wrote {
        @Id @GeneratedValue Long id;
        int year;
        @StartNode Author author;
        @EndNode Book book;
    }

    @NodeEntity("Book")
    public static class Book {
        @Id String title;
        @Version Long version;
        int pages;
    }

    /** The node of a subclass has the labels of both classes. */
    @NodeEntity("Memoir")
    public static class Memoir extends Book {}

    static SessionFactory factory;
    static Long adaId;

    public static void main(String[] arguments) {
        Logger.getLogger("").setLevel(Level.SEVERE);
        var configuration = new Configuration.Builder().uri("bolt://" + arguments[0]).credentials("neo4j", "any");
        factory = new SessionFactory(configuration.useNativeTypes().build(), "programs");
        step("a graph of objects is saved and loaded", Check::saveAndLoad);
        step("a load stops at its depth", Check::depth);
        step("entities are filtered, sorted and paged", Check::filter);
        step("the result of a statement is mapped", Check::query);
        step("changed and removed relationships are saved", Check::changeRelationships);
        step("a stale version is refused", Check::staleVersion);
        step("a duplicate is refused", Check::duplicate);
        step("a transaction is rolled back", Check::rollBack);
        step("entities are deleted", Check::delete);
        Steps.exit();
    }

    static void saveAndLoad() {
        var ada = author("Ada", "1815-12-10");
        var charles = author("Charles", "1791-12-26");
        ada.admired.add(charles);
        charles.admired.add(ada);
        write(ada, new Book(), "Notes", 66, 1843);
        write(ada, new Book(), "Flyology", 10, 1828);
        write(charles, new Memoir(), "Passages", 496, 1864);
        session().save(ada);
        adaId = ada.id;

        var loaded = session().load(Author.class, adaId, -1);
        same(loaded.born, LocalDate.of(1815, 12, 10));
        same(works(loaded), List.of("Flyology 1828", "Notes 1843"));
        same(loaded.admired.get(0).admired.get(0) == loaded, true);
        same(loaded.admired.get(0).works.get(0).book.getClass(), Memoir.class);
    }

    static void depth() {
        same(works(session().load(Author.class, adaId, 0)), List.of());
        same(works(session().load(Author.class, adaId, 1).admired.get(0)), List.of());
        same(works(session().load(Author.class, adaId, 2).admired.get(0)), List.of("Passages 1864"));
    }

    static void filter() {
        var longestFirst = new SortOrder().desc("pages");
        var isLong = new Filter("pages", ComparisonOperator.GREATER_THAN, 10);
        same(titles(session().loadAll(Book.class, isLong, longestFirst)), List.of("Passages", "Notes"));
        same(titles(session().loadAll(Book.class, longestFirst, new Pagination(1, 2))), List.of("Flyology"));
        var isLike = new Filter("title", ComparisonOperator.LIKE, "n*S");
        same(titles(session().loadAll(Book.class, isLike)), List.of("Notes"));
        var late = session().loadAll(Wrote.class, new Filter("year", ComparisonOperator.GREATER_THAN, 1850));
        same(late.stream().map(wrote -> wrote.author.name).toList(), List.of("Charles"));
        same(session().countEntitiesOfType(Wrote.class), 3L);
    }

    static void query() {
        var statement = "MATCH path = (:Author {name: $name})-[:WROTE]->() RETURN path";
        var charles = session().queryForObject(Author.class, statement, Map.of("name", "Charles"));
        same(works(charles), List.of("Passages 1864"));
        var result = session().query("MATCH (b:Book) SET b.pages = b.pages + 1", Map.of());
        same(result.queryStatistics().getPropertiesSet(), 3);
    }

    static void changeRelationships() {
        var session = session();
        var ada = session.load(Author.class, adaId);
        ada.works.removeIf(wrote -> wrote.year == 1828);
        ada.works.get(0).year = 1842;
        ada.admired.clear();
        session.save(ada);
        var loaded = session().load(Author.class, adaId);
        same(works(loaded), List.of("Notes 1842"));
        same(loaded.admired, List.of());
    }

    static void staleVersion() throws Exception {
        var first = session();
        var second = session();
        var winner = first.load(Book.class, "Notes");
        var loser = second.load(Book.class, "Notes");
        winner.pages = 70;
        loser.pages = 80;
        first.save(winner);
        raises(OptimisticLockingException.class, () -> second.save(loser));
        same(session().load(Book.class, "Notes").pages, 70);
    }

    static void duplicate() throws Exception {
        session().query("CREATE CONSTRAINT FOR (a:Author) REQUIRE a.name IS UNIQUE", Map.of());
        var error = raises(CypherException.class, () -> session().save(author("Ada", "1900-01-01")));
        same(error.getCode(), "Neo.ClientError.Schema.ConstraintValidationFailed");
    }

    static void rollBack() {
        var session = session();
        try (var transaction = session.beginTransaction()) {
            session.save(author("Grace", "1906-12-09"));
            same(session.countEntitiesOfType(Author.class), 3L);
            transaction.rollback();
        }
        same(session().countEntitiesOfType(Author.class), 2L);
    }

    static void delete() {
        var session = session();
        session.delete(session.load(Author.class, adaId));
        session.delete(session.load(Book.class, "Flyology"));
        session.deleteAll(Memoir.class);
        same(session().load(Author.class, adaId), null);
        same(titles(session().loadAll(Book.class)), List.of("Notes"));
        same(session().countEntitiesOfType(Wrote.class), 0L);
    }

    /** A session caches its entities, so only a new one shows what the database holds. */
    static Session session() {
        return factory.openSession();
    }

    static Author author(String name, String born) {
        var author = new Author();
        author.name = name;
        author.born = LocalDate.parse(born);
        return author;
    }

    static void write(Author author, Book book, String title, int pages, int year) {
        book.title = title;
        book.pages = pages;
        var wrote = new Wrote();
        wrote.author = author;
        wrote.book = book;
        wrote.year = year;
        author.works.add(wrote);
    }

    static List<String> works(Author author) {
        return author.works.stream().map(wrote -> wrote.book.title + " " + wrote.year).sorted().toList();
    }

    static List<String> titles(Collection<Book> books) {
        return books.stream().map(book -> book.title).toList();
    }
}
