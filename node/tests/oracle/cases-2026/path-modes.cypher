CREATE (a:P {k: 1, g: 'x', v: 10}), (b:P {k: 2, g: 'x', v: 20}), (c:P:Q {k: 3, g: 'y', v: 5}), (d:Q {k: 4}), (a)-[:T {w: 1}]->(b), (b)-[:T {w: 2}]->(c), (c)-[:T {w: 3}]->(a), (c)-[:U {w: 4}]->(d), (b)-[:U {w: 5}]->(b), (b)-[:T {w: 6}]->(a)
:params {"k": 2, "zero": 0, "text": "a"}
MATCH p = ACYCLIC ({k: 1})-->+() RETURN [r IN relationships(p) | r.w] AS w
MATCH p = ACYCLIC ()--*() RETURN length(p), count(*)
MATCH p = ACYCLIC PATH ()-[*1..3]-() RETURN count(*)
MATCH ACYCLIC PATHS ()--()--() RETURN count(*)
MATCH ACYCLIC (a)-->+(a) RETURN count(*)
MATCH ACYCLIC (a)-->*(a) RETURN count(*)
MATCH ACYCLIC ()--()--{0,2}()(()--()--()){0,1}({k: 4}) RETURN count(*)
MATCH ACYCLIC (()--()--())+ RETURN count(*)
MATCH ACYCLIC (a)-[:T]->+(b), ACYCLIC (b)-->(a) RETURN count(*)
MATCH ACYCLIC (a)-[:T]->+(b), (b)-->(a) RETURN count(*)
MATCH ACYCLIC (a)-->+(b) RETURN DISTINCT a.k, b.k
MATCH TRAIL ()--{1,3}() RETURN count(*)
MATCH WALK ()--{1,3}() RETURN count(*)
MATCH SIMPLE ()--{1,3}() RETURN count(*)
MATCH p = SHORTEST 3 ACYCLIC ({k: 1})--+(b) RETURN b.k, length(p)
MATCH p = ALL SHORTEST ACYCLIC PATHS ({k: 2})--{2,}(b) RETURN b.k, length(p)
MATCH p = SHORTEST 2 ACYCLIC GROUPS ({k: 1})--+({k: 4}) RETURN length(p)
MATCH p = ACYCLIC shortestPath(({k: 1})-[*]-({k: 4})) RETURN length(p)
MATCH (a) RETURN a.k, COUNT { ACYCLIC (a)-->+() } AS c
MATCH acyclic = ({k: 4})--(), trail = ({k: 1}) RETURN length(acyclic)
CREATE ACYCLIC (:X)
MATCH DIFFERENT RELATIONSHIPS ()--()--() RETURN count(*)
MATCH DIFFERENT RELATIONSHIP BINDINGS ()--+() RETURN count(*)
MATCH REPEATABLE ELEMENTS ()--()--() RETURN count(*)
MATCH REPEATABLE ELEMENT BINDINGS (a)-->(b), (a)-->(c) RETURN count(*)
MATCH REPEATABLE ELEMENTS p = ({k: 4})--{2}(b) RETURN p
MATCH REPEATABLE ELEMENTS ()-[*0..4]-() RETURN count(*)
MATCH REPEATABLE ELEMENTS ()--()(()-[r]-()--() WHERE r.w < 5){1,2} RETURN count(*)
MATCH REPEATABLE ELEMENTS (a)-[r]-(b)-[r]-(c) RETURN count(*)
MATCH REPEATABLE ELEMENTS ({k: 4})--{1,2}(b) RETURN DISTINCT b.k
MATCH REPEATABLE ELEMENTS (a)--(b)--(c) MATCH (c)--()--() RETURN count(*)
MATCH (c)--()--() MATCH REPEATABLE ELEMENTS (a)--(b)--(c) RETURN count(*)
MATCH REPEATABLE ELEMENTS (a)--(b)--(c)--(d)--(a) RETURN count(*)
MATCH ({k: 1})-[r*2]->() MATCH REPEATABLE ELEMENTS (a)-[r*1..3]->(b) RETURN a.k, b.k
MATCH REPEATABLE ELEMENTS ()-->+() RETURN count(*)
MATCH REPEATABLE ELEMENTS p = ANY SHORTEST ()-->+() RETURN count(*)
MATCH REPEATABLE ELEMENTS p = SHORTEST 3 ({k: 4})--{1,5}({k: 3}) RETURN length(p)
MATCH REPEATABLE ELEMENTS p = ANY SHORTEST ({k: 4})--{1,5}(b), q = ANY SHORTEST (b)--{1,5}({k: 4}) RETURN b.k, length(p), length(q)
MATCH REPEATABLE ELEMENTS WALK ()--{2}() RETURN count(*)
MATCH REPEATABLE ELEMENTS TRAIL ()--{2}() RETURN count(*)
MATCH REPEATABLE ELEMENTS ACYCLIC ()--{2}() RETURN count(*)
MATCH REPEATABLE ELEMENTS p = shortestPath(({k: 1})-[*..3]-({k: 4})) RETURN length(p)
MATCH (a) RETURN a.k, COUNT { REPEATABLE ELEMENTS (a)--()--() } AS c
MATCH p = SHORTEST $k ({k: 1})--+({k: 4}) RETURN length(p)
MATCH p = SHORTEST $k GROUPS ({k: 1})--+({k: 4}) RETURN length(p)
MATCH p = ANY $k ({k: 1})--+({k: 4}) RETURN count(*)
MATCH p = SHORTEST $zero ({k: 1})--+({k: 4}) RETURN length(p)
MATCH p = SHORTEST $text ({k: 1})--+({k: 4}) RETURN length(p)
RETURN allReduce(s = 0, x IN [1, 2] | s + x, s < 4) AS a, allReduce(s = 0, x IN [5, -5] | s + x, s < 4) AS b
RETURN allReduce(s = 9, x IN [] | s + x, s < 4) AS a, allReduce(s = 9, x IN [-8] | s + x, s < 4) AS b
RETURN allReduce(s = 0, x IN null | s + x, s < 4) AS a, allReduce(s = 0, x IN [null] | s + x, s < 4) AS b
RETURN allReduce(s = 0, x IN [null, 9] | x, s < 4) AS a, allReduce(s = 0, x IN [1, 2] | s + x, x < 2) AS b
RETURN allReduce(s = 0, x IN [1, 0] | 9 / x, s < 4) AS a
MATCH ({k: 1})-[r]-+(b) WHERE allReduce(s = 0, x IN r | s + x.w, s < 8) RETURN [x IN r | x.w] AS w
MATCH ()-[r]-+({k: 4}) WHERE allReduce(s = [0, 0], x IN r | [s[1], x.w], s[0] < s[1]) RETURN [x IN r | x.w] AS w
MATCH (a:P)((n)-[r]->(m))+ WHERE allReduce(s = a.v, x IN m | s - x.k * 3, s > 0) RETURN a.k, [x IN r | x.w] AS w
MATCH p = ({k: 1})-[*]->(b) WHERE allReduce(s = 0, x IN relationships(p) | s + x.w, s < 4 * b.k) RETURN [x IN relationships(p) | x.w] AS w
MATCH p = SHORTEST 1 (({k: 1})-[r]-+(b) WHERE allReduce(s = 0, x IN r | s + x.w % 3, s > 0)) RETURN b.k, length(p)
