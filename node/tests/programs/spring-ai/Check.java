package programs;

import static programs.Steps.same;
import static programs.Steps.step;

import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;
import org.springframework.ai.document.Document;
import org.springframework.ai.embedding.Embedding;
import org.springframework.ai.embedding.EmbeddingModel;
import org.springframework.ai.embedding.EmbeddingRequest;
import org.springframework.ai.embedding.EmbeddingResponse;
import org.springframework.ai.vectorstore.SearchRequest;
import org.springframework.ai.vectorstore.neo4j.Neo4jVectorStore;

/** Adds, searches, replaces and deletes documents in the vector store of Spring AI. */
public class Check {
    static final double TOLERANCE = 1e-5;
    static final String QUESTION = "engine program";
    static final List<String> VOCABULARY =
            List.of("ada", "engine", "program", "compiler", "steam", "machine", "grace", "train");

    /**
     * Each component tells whether the text has a word of the vocabulary. The score of two texts is therefore the share
     * of those words on which they agree, and Neo4j's quantization of vectors does not change it.
     */
    static class FakeEmbeddings implements EmbeddingModel {
        @Override
        public EmbeddingResponse call(EmbeddingRequest request) {
            var texts = request.getInstructions();
            var embeddings = IntStream.range(0, texts.size())
                    .mapToObj(index -> new Embedding(vector(texts.get(index)), index));
            return new EmbeddingResponse(embeddings.toList());
        }

        @Override
        public float[] embed(Document document) {
            return vector(document.getText());
        }

        static float[] vector(String text) {
            var vector = new float[VOCABULARY.size()];
            for (int index = 0; index < vector.length; index++) {
                vector[index] = text.contains(VOCABULARY.get(index)) ? 1 : -1;
            }
            return vector;
        }
    }

    static Driver driver;
    static Neo4jVectorStore store;

    public static void main(String[] arguments) {
        Logger.getLogger("").setLevel(Level.SEVERE);
        driver = GraphDatabase.driver("bolt://" + arguments[0], AuthTokens.basic("neo4j", "any"));
        store = Neo4jVectorStore.builder(driver, new FakeEmbeddings())
                .embeddingDimension(VOCABULARY.size())
                .initializeSchema(true)
                .build();
        step("the schema is created once", Check::createSchema);
        step("a search gives the nearest documents", Check::addAndSearch);
        step("a threshold and a filter narrow a search", Check::narrow);
        step("a document with the same id is replaced", Check::replace);
        step("documents are deleted by id and by a filter", Check::delete);
        Steps.exit();
    }

    static void createSchema() {
        // The application does this at each start.
        store.afterPropertiesSet();
        store.afterPropertiesSet();
        var indexes = driver.executableQuery("SHOW INDEXES YIELD type WHERE type <> 'LOOKUP'").execute().records();
        same(indexes.stream().map(row -> row.get(0).asString()).sorted().toList(), List.of("RANGE", "VECTOR"));
    }

    static void addAndSearch() {
        store.add(List.of(
                new Document("notes", "ada engine program", Map.of("year", 1843, "country", "UK")),
                new Document("rocket", "steam engine train", Map.of("year", 1830, "country", "UK")),
                new Document("a-0", "grace compiler", Map.of("year", 1952, "country", "US")),
                new Document("numbers", "universal machine program", Map.of("year", 1936, "country", "UK"))));
        var found = store.similaritySearch(request().topK(3).build());
        same(ids(found), List.of("notes", "numbers", "rocket"));
        sameScores(found, 7 / 8.0, 6 / 8.0, 5 / 8.0);
        same(found.get(0).getText(), "ada engine program");
        same(found.get(0).getMetadata().get("year"), 1843L);
    }

    static void narrow() {
        same(search(request().similarityThreshold(0.7)), List.of("notes", "numbers"));
        same(search(request().filterExpression("year > 1900 && country in ['US', 'DE']")), List.of("a-0"));
        same(search(request().filterExpression("NOT (year < 1900 || country == 'US')")), List.of("numbers"));
    }

    static void replace() {
        store.add(List.of(new Document("rocket", QUESTION, Map.of("year", 1830))));
        var found = store.similaritySearch(request().build());
        same(ids(found), List.of("rocket", "notes", "numbers", "a-0"));
        sameScores(found, 1, 7 / 8.0, 6 / 8.0, 4 / 8.0);
    }

    static void delete() {
        store.delete(List.of("rocket", "unknown"));
        same(search(request()), List.of("notes", "numbers", "a-0"));
        store.delete("year > 1900");
        same(search(request()), List.of("notes"));
    }

    static SearchRequest.Builder request() {
        return SearchRequest.builder().query(QUESTION).topK(10);
    }

    static List<String> search(SearchRequest.Builder request) {
        return ids(store.similaritySearch(request.build()));
    }

    static List<String> ids(List<Document> documents) {
        return documents.stream().map(Document::getId).toList();
    }

    static void sameScores(List<Document> documents, double... expected) {
        for (int index = 0; index < expected.length; index++) {
            double score = documents.get(index).getScore();
            if (Math.abs(score - expected[index]) > TOLERANCE) {
                throw new AssertionError("found the score " + score + ", expected " + expected[index]);
            }
        }
    }
}
