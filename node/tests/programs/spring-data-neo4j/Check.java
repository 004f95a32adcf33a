package programs;

import static programs.Steps.raises;
import static programs.Steps.same;
import static programs.Steps.step;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.data.annotation.Version;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;
import org.springframework.data.neo4j.config.AbstractNeo4jConfig;
import org.springframework.data.neo4j.core.Neo4jClient;
import org.springframework.data.neo4j.core.schema.GeneratedValue;
import org.springframework.data.neo4j.core.schema.Id;
import org.springframework.data.neo4j.core.schema.Node;
import org.springframework.data.neo4j.core.schema.Relationship;
import org.springframework.data.neo4j.core.schema.RelationshipId;
import org.springframework.data.neo4j.core.schema.RelationshipProperties;
import org.springframework.data.neo4j.core.schema.TargetNode;
import org.springframework.data.neo4j.repository.Neo4jRepository;
import org.springframework.data.neo4j.repository.config.EnableNeo4jRepositories;
import org.springframework.data.neo4j.repository.query.Query;

/** Saves and finds entities through the repositories of Spring Data Neo4j. */
public class Check {
    /** Spring loads a class that refers to itself in several statements, which pass element ids to each other. */
    @Node("Author")
    public static class Author {
        @Id @GeneratedValue String id;
        String name;
        @Relationship("ADMIRES") List<Author> admired = new ArrayList<>();
        @Relationship("WROTE") List<Wrote> works = new ArrayList<>();

        Author(String name) {
            this.name = name;
        }
    }

    @RelationshipProperties
    public static class Wrote {
        @RelationshipId String id;
        int year;
        @TargetNode Book book;

        Wrote(int year, Book book) {
            this.year = year;
            this.book = book;
        }
    }

    @Node("Book")
    public static class Book {
        @Id String title;
        @Version Long version;
        int pages;

        Book(String title, int pages) {
            this.title = title;
            this.pages = pages;
        }
    }

    public interface Authors extends Neo4jRepository<Author, String> {
        Optional<Author> findByName(String name);

        @Query("MATCH (:Author {name: $name})-[:WROTE]->(b) RETURN sum(b.pages)")
        long pagesBy(String name);
    }

    public interface Books extends Neo4jRepository<Book, String> {
        long countByTitleStartingWith(String prefix);
    }

    @Configuration
    @EnableNeo4jRepositories(considerNestedRepositories = true)
    public static class Application extends AbstractNeo4jConfig {
        @Bean
        @Override
        public Driver driver() {
            return GraphDatabase.driver("bolt://" + address, AuthTokens.basic("neo4j", "any"));
        }
    }

    static String address;
    static Authors authors;
    static Books books;

    public static void main(String[] arguments) {
        address = arguments[0];
        var context = new AnnotationConfigApplicationContext(Application.class);
        authors = context.getBean(Authors.class);
        books = context.getBean(Books.class);
        var client = context.getBean(Neo4jClient.class);
        client.query("CREATE CONSTRAINT FOR (a:Author) REQUIRE a.name IS UNIQUE").run();
        client.query("CREATE CONSTRAINT FOR (b:Book) REQUIRE b.title IS UNIQUE").run();

        step("a class that refers to itself is saved and found", Check::saveAndFind);
        step("a changed entity replaces its relationships", Check::update);
        step("a duplicate is a DataIntegrityViolationException", Check::duplicate);
        step("an outdated version is refused", Check::outdatedVersion);
        step("concurrent saves of different indexed keys succeed", Check::concurrentSaves);
        step("entities are paged and deleted", Check::pageAndDelete);
        Steps.exit();
    }

    static void saveAndFind() {
        Author ada = new Author("Ada");
        Author charles = new Author("Charles");
        ada.admired.add(charles);
        charles.admired.add(ada);
        ada.works.add(new Wrote(1843, new Book("Notes", 66)));
        String id = authors.save(ada).id;

        for (var found : List.of(authors.findById(id), authors.findByName("Ada"))) {
            Author author = found.orElseThrow();
            same(names(author.admired), List.of("Charles"));
            same(names(author.admired.get(0).admired), List.of("Ada"));
            same(author.works.stream().map(work -> work.book.title + " " + work.year).toList(), List.of("Notes 1843"));
        }
        same(authors.pagesBy("Ada"), 66L);
    }

    static void update() {
        Author ada = authors.findByName("Ada").orElseThrow();
        ada.admired = List.of(new Author("Mary"));
        ada.works.get(0).year = 1842;
        authors.save(ada);

        Author found = authors.findById(ada.id).orElseThrow();
        same(names(found.admired), List.of("Mary"));
        same(found.works.stream().map(work -> work.year).toList(), List.of(1842));
        same(names(authors.findAll()), List.of("Ada", "Charles", "Mary"));
    }

    static void duplicate() throws Exception {
        raises(DataIntegrityViolationException.class, () -> authors.save(new Author("Ada")));
    }

    static void outdatedVersion() throws Exception {
        books.save(new Book("Flyology", 10));
        Book first = books.findById("Flyology").orElseThrow();
        Book second = books.findById("Flyology").orElseThrow();
        first.pages = 11;
        books.save(first);
        raises(OptimisticLockingFailureException.class, () -> books.save(second));
        same(books.findById("Flyology").orElseThrow().pages, 11);
    }

    /** Spring does not repeat a transaction after a conflict, so these transactions must not have any. */
    static void concurrentSaves() throws Exception {
        var threads = Executors.newFixedThreadPool(4);
        var saves = IntStream.range(0, 100)
            .mapToObj(n -> threads.submit(() -> books.save(new Book("Volume " + n, 100 + n))));
        for (var save : saves.toList()) {
            save.get();
        }
        same(books.countByTitleStartingWith("Volume"), 100L);
    }

    static void pageAndDelete() {
        var page = books.findAll(PageRequest.of(1, 2, Sort.by("pages").descending()));
        same(page.map(book -> book.title).toList(), List.of("Volume 97", "Volume 96"));
        same(page.getTotalElements(), 102L);
        authors.deleteById(authors.findByName("Charles").orElseThrow().id);
        same(names(authors.findAll()), List.of("Ada", "Mary"));
    }

    static List<String> names(List<Author> found) {
        return found.stream().map(author -> author.name).sorted().toList();
    }
}
