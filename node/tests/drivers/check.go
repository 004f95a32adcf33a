// What a program expects of the official Go driver.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"reflect"
	"time"

	"github.com/neo4j/neo4j-go-driver/v6/neo4j"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func expect(found, wanted any) {
	if !reflect.DeepEqual(found, wanted) {
		log.Fatalf("found %v, wanted %v", found, wanted)
	}
}

func main() {
	ctx := context.Background()
	routed := must(neo4j.NewDriverWithContext("neo4j://"+os.Args[1], neo4j.BasicAuth("any", "login", "")))
	direct := must(neo4j.NewDriverWithContext("bolt://"+os.Args[2], neo4j.NoAuth()))
	one := func(text string, v any) any {
		return must(neo4j.ExecuteQuery(ctx, routed, text, map[string]any{"v": v}, neo4j.EagerResultTransformer)).Records[0].Values[0]
	}

	for _, v := range []any{true, int64(-1 << 63), 1.5, "größe", []byte{0, 255}, []any{"a"}, neo4j.DurationOf(1, 2, 3, 4),
		neo4j.Point3D{X: 1, Y: 2, Z: 3, SpatialRefId: 9157}} {
		expect(one("CREATE (n {v: $v}) RETURN n", v).(neo4j.Node).Props["v"], v)
	}
	// The values keep their types only over Bolt 6.1.
	typed := one("RETURN [vector([1.5], 1, FLOAT32), uuid(1, 2)]", nil)
	wanted := "[[1.5], toString(uuid(1, 2))]"
	if os.Getenv("DRIVER_VERSION") >= "v6" {
		wanted = "[vector([1.5], 1, FLOAT32), uuid(1, 2)]"
	}
	expect(one("RETURN $v = "+wanted, typed), true)
	moment := time.Date(2024, 7, 1, 12, 30, 15, 5, time.FixedZone("Offset", 7200))
	expect(one("RETURN $v", moment).(time.Time).Equal(moment), true)
	path := one("CREATE p = (:A)-[:T]->(:B)<-[:U]-(:C) RETURN p", nil).(neo4j.Path)
	expect(path.Relationships[1].StartElementId, path.Nodes[2].ElementId)

	writer := routed.NewSession(ctx, neo4j.SessionConfig{})
	expect(must(must(writer.Run(ctx, "CREATE (:Marked)", nil)).Consume(ctx)).Counters().NodesCreated(), 1)
	reader := direct.NewSession(ctx, neo4j.SessionConfig{Bookmarks: writer.LastBookmarks(), FetchSize: 10})
	expect(len(must(must(reader.Run(ctx, "MATCH (n:Marked) UNWIND range(1, 95) AS i RETURN i", nil)).Collect(ctx))), 95)

	short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	_, err := neo4j.ExecuteQuery(short, direct, "UNWIND range(1, 9223372036854775807) AS i RETURN count(*)", nil, neo4j.EagerResultTransformer)
	expect(err != nil, true)

	const countUp = "MERGE (c:Counter) SET c.n = coalesce(c.n, 0) + 1 RETURN c.n"
	expect(one(countUp, nil), int64(1))
	var diallers []func()
	for _, address := range os.Args[1:] {
		for _, database := range []string{"neo4j", ""} {
			driver := must(neo4j.NewDriverWithContext("neo4j://"+address, neo4j.NoAuth()))
			inDatabase := neo4j.ExecuteQueryWithDatabase(database)
			use := func() { must(neo4j.ExecuteQuery(ctx, driver, "RETURN 1", nil, neo4j.EagerResultTransformer, inDatabase)) }
			// A driver trusts the name that it has learnt only while it has a connection, so it gets one to two members.
			config := neo4j.SessionConfig{DatabaseName: database}
			first := must(driver.NewSession(ctx, config).BeginTransaction(ctx))
			second := must(driver.NewSession(ctx, config).BeginTransaction(ctx))
			expect(first.Commit(ctx), nil)
			expect(second.Commit(ctx), nil)
			diallers = append(diallers, use)
		}
	}
	var attempts []string
	last := must(writer.ExecuteWrite(ctx, func(tx neo4j.ManagedTransaction) (any, error) {
		result, err := tx.Run(ctx, countUp, nil)
		if err != nil {
			return nil, err
		}
		summary, err := result.Consume(ctx)
		if err != nil {
			return nil, err
		}
		if attempts = append(attempts, summary.Server().Address()); len(attempts) == 1 {
			fmt.Println("kill", attempts[0])
			fmt.Scanln()
		}
		if result, err = tx.Run(ctx, countUp, nil); err != nil {
			return nil, err
		}
		return result.Single(ctx)
	}))
	expect(last.(*neo4j.Record).Values[0], int64(3))
	expect(attempts[len(attempts)-1] != attempts[0], true)
	for _, use := range diallers {
		use()
	}
	fmt.Println("done")
}
