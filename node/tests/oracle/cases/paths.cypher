CREATE (a:N:S {i: 0}), (b:N {i: 1}), (c:N:M {i: 2}), (d:N {i: 3}), (e:N:M {i: 4}), (f:N {i: 5}), (a)-[:T {w: 1}]->(b), (b)-[:T {w: 2}]->(c), (b)-[:T {w: 3}]->(c), (c)-[:U {w: 4}]->(d), (d)-[:T {w: 5}]->(b), (b)-[:U {w: 6}]->(e), (e)-[:T {w: 7}]->(d), (e)-[:T {w: 8}]->(e)
MATCH p = (a:S)--+(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ANY SHORTEST (a:S)--+(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 3 (a:S)--+(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ALL SHORTEST (a:S)--+(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS (a:S)--+(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = (a {i: 1})-->*(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ANY SHORTEST (a {i: 1})-->*(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 3 (a {i: 1})-->*(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ALL SHORTEST (a {i: 1})-->*(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS (a {i: 1})-->*(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = (a {i: 1})--{2,3}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = ANY SHORTEST (a {i: 1})--{2,3}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 3 (a {i: 1})--{2,3}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = ALL SHORTEST (a {i: 1})--{2,3}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS (a {i: 1})--{2,3}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = (a)-[:T]->+(:M)-[:U]->(b {i: 3}) RETURN a.i, b.i, length(p), count(*)
MATCH p = ANY SHORTEST (a)-[:T]->+(:M)-[:U]->(b {i: 3}) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 3 (a)-[:T]->+(:M)-[:U]->(b {i: 3}) RETURN a.i, b.i, length(p), count(*)
MATCH p = ALL SHORTEST (a)-[:T]->+(:M)-[:U]->(b {i: 3}) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS (a)-[:T]->+(:M)-[:U]->(b {i: 3}) RETURN a.i, b.i, length(p), count(*)
MATCH p = (a:S) ((x)--(y)--(z) WHERE x.i < z.i)+ (b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ANY SHORTEST (a:S) ((x)--(y)--(z) WHERE x.i < z.i)+ (b) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 3 (a:S) ((x)--(y)--(z) WHERE x.i < z.i)+ (b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ALL SHORTEST (a:S) ((x)--(y)--(z) WHERE x.i < z.i)+ (b) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS (a:S) ((x)--(y)--(z) WHERE x.i < z.i)+ (b) RETURN a.i, b.i, length(p), count(*)
MATCH p = (a:M)-->{1,2}(m)<--{0,2}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = ANY SHORTEST (a:M)-->{1,2}(m)<--{0,2}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 3 (a:M)-->{1,2}(m)<--{0,2}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = ALL SHORTEST (a:M)-->{1,2}(m)<--{0,2}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS (a:M)-->{1,2}(m)<--{0,2}(b:M) RETURN a.i, b.i, length(p), count(*)
MATCH p = (a:M)--+(a) RETURN a.i, length(p), count(*)
MATCH p = ANY SHORTEST (a:M)--+(a) RETURN a.i, length(p), count(*)
MATCH p = SHORTEST 3 (a:M)--+(a) RETURN a.i, length(p), count(*)
MATCH p = ALL SHORTEST (a:M)--+(a) RETURN a.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS (a:M)--+(a) RETURN a.i, length(p), count(*)
MATCH p = (a:S)-->(m)-->+(m)-[r WHERE r.w > 2]->(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ANY SHORTEST (a:S)-->(m)-->+(m)-[r WHERE r.w > 2]->(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 3 (a:S)-->(m)-->+(m)-[r WHERE r.w > 2]->(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ALL SHORTEST (a:S)-->(m)-->+(m)-[r WHERE r.w > 2]->(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS (a:S)-->(m)-->+(m)-[r WHERE r.w > 2]->(b) RETURN a.i, b.i, length(p), count(*)
MATCH p = ((a:S)-[r]-+(b {i: 3}) WHERE size(r) % 2 = 0) RETURN a.i, b.i, length(p), count(*)
MATCH p = ANY SHORTEST ((a:S)-[r]-+(b {i: 3}) WHERE size(r) % 2 = 0) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 3 ((a:S)-[r]-+(b {i: 3}) WHERE size(r) % 2 = 0) RETURN a.i, b.i, length(p), count(*)
MATCH p = ALL SHORTEST ((a:S)-[r]-+(b {i: 3}) WHERE size(r) % 2 = 0) RETURN a.i, b.i, length(p), count(*)
MATCH p = SHORTEST 2 GROUPS ((a:S)-[r]-+(b {i: 3}) WHERE size(r) % 2 = 0) RETURN a.i, b.i, length(p), count(*)
MATCH ANY (a:S)-->+(b) RETURN b.i
MATCH ANY 2 PATHS (a:S)-->+(b) RETURN b.i
MATCH ALL PATHS (a:S)-->{2}(b) RETURN b.i
MATCH p = SHORTEST GROUP (a:S)-[r]->+(b {i: 3}) RETURN [e IN r | e.w], [n IN nodes(p) | n.i]
MATCH (a:S), (b) MATCH p = ALL SHORTEST (a)-[r]-+(b) RETURN b.i, [e IN r | e.w]
MATCH (a:M) MATCH p = SHORTEST 1 (a)--+(a) RETURN a.i, length(p)
MATCH p = SHORTEST 1 (a:S)-->+(b:M) WHERE length(p) > 2 RETURN b.i
MATCH SHORTEST 1 (p = (a:S)-->+(b:M) WHERE length(p) > 2) RETURN b.i, length(p)
MATCH ALL SHORTEST (p = (a:S)--+(b) WHERE none(n IN nodes(p) WHERE n.i = 2)) RETURN b.i, length(p)
MATCH ()-[r {w: 7}]->() MATCH p = SHORTEST 1 (a:S)-->+()-[r]->()-->+(b) RETURN b.i, length(p)
MATCH p = ANY SHORTEST (a:S)-[*]->(b) RETURN b.i, length(p)
MATCH p = ANY SHORTEST (a:S) RETURN length(p)
MATCH (a) OPTIONAL MATCH p = SHORTEST 1 (a)-[:U]->+(b) RETURN a.i, b.i, length(p)
MATCH (a) RETURN a.i, COUNT { ANY SHORTEST (a)-->+() }
MATCH p = (a) ((x)-[r:T]->(y)-[s:U]->(z)){0,2} (b {i: 4}) RETURN a.i, [n IN x | n.i], [n IN z | n.i], [e IN s | e.w], [e IN relationships(p) | e.w]
MATCH ((x)-[:T]->(y)){2} ((u)-[:U]->(v))+ RETURN [n IN x + y + u + v | n.i]
MATCH (a) ((x)-->(x))+ (b) RETURN a.i, b.i, size(x)
MATCH (a:S)-[r]->(b), (b) (()--()){1,2} (c) RETURN c.i, count(*)
WITH 3 AS most MATCH (:S) (()-[r]-() WHERE r.w <= most)+ (b) RETURN b.i, size(r)
MATCH (m {i: 3}), (:S) (()-->(y) WHERE y.i < m.i)+ (b) RETURN b.i
MATCH (a {i: 1}) (()-->(y) WHERE y.i > a.i)+ (b) RETURN b.i
MATCH p = (:S) (()-->())+ (b) WHERE all(n IN nodes(p) WHERE n.i <> 2) RETURN b.i, length(p)
MATCH (a) (()-[:T]-())+ (b) RETURN DISTINCT a.i, b.i
MATCH (a)-[:U*]-(b) RETURN DISTINCT a.i, b.i
MATCH p = (a)-[*1..3]-(b) RETURN a.i, b.i, min(length(p))
MATCH (a:N)-->(b:M) USING SCAN a:N USING JOIN ON b RETURN count(*)
MATCH ((a)-->+(b))+ RETURN 1
MATCH (:S)-[r]->() (()-[s]->() WHERE s.w > r.w + 1)* (b) RETURN b.i, size(s)
MATCH p = SHORTEST 1 (a) ((x)--() WHERE x.i <= b.i)+ (b:M) RETURN a.i, b.i, length(p)
MATCH p = ALL SHORTEST (:S)-->+(m) (()-->(y) WHERE y.i < m.i)+ (b) RETURN b.i, m.i, length(p)
MATCH ((a))+ RETURN 1
MATCH (a) ((a)-->(b))+ RETURN 1
MATCH ((a)-->(b))+ (a) RETURN 1
MATCH ((a)-->(b)){3,2} RETURN 1
MATCH (p = (a)-->(b))+ RETURN 1
MATCH SHORTEST 0 (a)-->+(b) RETURN 1
MATCH SHORTEST (a)-->+(b) RETURN 1
MATCH ANY (a)-->+(b), (c) RETURN 1
CREATE ((a)-[:T]->(b)){2}
MERGE ANY (a)-[:T]->(b)
