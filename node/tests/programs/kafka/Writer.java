package programs;

import java.util.Map;
import org.neo4j.driver.Driver;
import org.neo4j.driver.Query;

/** The application. Its numbered transactions create, update and delete nodes and relationships, and are safe to repeat. */
final class Writer {
    /** Each transaction creates exactly one product, whose property `number` is that of the transaction. */
    private static final String PURCHASE = """
            MERGE (customer:Customer {id: $side + $number % 5})
            SET customer.purchase = $number, customer.coupon = CASE WHEN $number % 3 = 0 THEN ['tea', 'cake'] END
            FOREACH (_ IN CASE WHEN $number % 2 = 0 THEN [1] ELSE [] END | SET customer:Regular)
            FOREACH (_ IN CASE WHEN $number % 2 = 1 THEN [1] ELSE [] END | REMOVE customer:Regular)
            MERGE (product:Product {id: $side + $number}) SET product.number = $number
            MERGE (customer)-[:BOUGHT {number: $number}]->(product)
            WITH 1 AS done
            OPTIONAL MATCH (:Product {id: $side + ($number - 1)})<-[previous:BOUGHT]-()
            SET previous.paid = true
            WITH 1 AS done
            MATCH (old:Product {id: $side + ($number - 4)}) WHERE $number % 3 = 0
            DETACH DELETE old""";

    private final Settings settings;
    private final Driver driver;
    private volatile long transactions;

    Writer(Settings settings, Members members) {
        this.settings = settings;
        driver = members.connect(settings, "application");
    }

    /** The ids begin with the name of the database, so the writers of two databases never change the same node. */
    void write() throws Exception {
        long number = transactions + 1;
        var purchase = new Query(PURCHASE, Map.of("side", settings.get("neo4j.database"), "number", number));
        Sink.write(driver, settings, purchase, Map.of("number", number));
        transactions = number;
    }

    long transactions() {
        return transactions;
    }
}
