// The query syntax
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
CREATE (:Doc {id: 20, title: ['red apple', 'green pear'], body: 42}), (:Note {id: 21, title: 'a fox in a note'}), (:Other {id: 22, title: 'fox'}), (:Doc {id: 23, title: '...'}), (:Doc:Note {id: 24, body: 'apple'})
CREATE FULLTEXT INDEX docs FOR (n:Doc|Note) ON EACH [n.title, n.body]
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', 'fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'FOX dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'quick AND brown') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'quick && oats') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox OR bread') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox || bread') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '+fox dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox -dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox !dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox NOT dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '-fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'NOT fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox AND NOT lazy') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox AND dog OR bread') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'bread OR fox AND dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '(fox OR bread) AND quick') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox AND (-dog)') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:(fox quick)') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:(fox body:bread)') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'body:fox^3 dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '(fox dog)^0.5') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox^0') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'nothing:fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"quick brown"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"brown quick"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"brown quick"~2') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"quick fox"~1') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"the dog"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"dog dog"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"dog dog"~1') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"one three"~3') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"ten one two"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"fox"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:"lazy afternoon"^2') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '""') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fo*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'FO*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '*ox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'f?x') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'f*s') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:d*^2') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '*:*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '*:* -fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '/fo.+/') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '/(dog|cat)/') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '/[a-c].*d/') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '[dog TO fox]') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '{dog TO fox}') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '[dog TO fox}') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:[q TO *]') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:[* TO b]') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fax~') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fax~1') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fax~0') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'quikc~1') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'hound~2 AND foxs~2') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'do~') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:lazzy~0.7') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'apple') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"apple green"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '42') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'hen_house') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'hen') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a-1') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a\\-1') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'mail@example.com') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '3.14') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'u.s.a') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'www.example.org') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dog\'s') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'brûlée') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'brulee') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '東京') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"東京"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'タワー') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '한국어') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '\\AND fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title\\:fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox\\*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '...') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '... AND fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '+... fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'and or not') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox - dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox + dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox,dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a+b') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a&b') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox<dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// Texts that do not parse
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title]
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', '') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', ' ') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '(fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox)') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '()') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox AND') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'AND fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox OR OR dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'title:') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox^') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox^x') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '[a TO') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '[a b]') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox\\') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '/fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '/(/') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '~') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a:b:c') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '--fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox!') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox~1.5') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox~3') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', ']') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox -') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', null)
CALL db.index.fulltext.queryNodes(null, 'a')
CALL db.index.fulltext.queryNodes('missing', 'a')
CALL db.index.fulltext.queryRelationships('docs', 'a')
CALL db.index.vector.queryNodes('docs', 1, [1.0])
CALL db.index.fulltext.queryNodes('docs', 'a', {analyzer: 'klingon'}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a', {limit: -1}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a', {skip: -1}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a', {limit: 'a'}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a', {other: 1}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'a', null) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// Order, options and relationships
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
MATCH (a:Doc {id: 1}), (b:Doc) WHERE b.id < 4 CREATE (a)-[:CITES {id: b.id, note: b.body}]->(b), (b)-[:LIKES {id: 10 + b.id, note: b.title}]->(a), (a)-[:OTHER {note: 'fox'}]->(b)
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title, n.body]
CREATE FULLTEXT INDEX notes FOR ()-[r:CITES|LIKES]-() ON EACH [r.note]
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', 'dog fox') YIELD node RETURN collect(node.id) AS ids
CALL db.index.fulltext.queryNodes('docs', 'dogs fox', {limit: 2}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dogs fox', {skip: 1}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dogs fox', {skip: 1, limit: 1}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dogs fox', {limit: 0}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dogs fox', {analyzer: 'english'}) YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryRelationships('notes', 'fox quick') YIELD relationship, score RETURN relationship.id AS id, type(relationship) AS type, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.awaitEventuallyConsistentIndexRefresh()

// Changes are found at once
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title]
CALL db.awaitIndexes()
CREATE (:Doc {id: 1, title: 'old'}), (:Doc {id: 2, title: 'old'}), (:Doc {id: 3, title: 'old'}), ({id: 4, title: 'old'})
CALL db.index.fulltext.queryNodes('docs', 'old') YIELD node RETURN node.id AS id ORDER BY id
:begin
MATCH (n {id: 1}) SET n.title = 'new'
MATCH (n {id: 2}) DELETE n
MATCH (n {id: 4}) SET n:Doc
CREATE (:Doc {id: 5, title: 'new'})
CALL db.index.fulltext.queryNodes('docs', 'old') YIELD node RETURN node.id AS id ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'new') YIELD node RETURN node.id AS id ORDER BY id
:commit
CALL db.index.fulltext.queryNodes('docs', 'old') YIELD node RETURN node.id AS id ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'new') YIELD node RETURN node.id AS id ORDER BY id
MATCH (n {id: 3}) REMOVE n:Doc
CALL db.index.fulltext.queryNodes('docs', 'old') YIELD node RETURN node.id AS id ORDER BY id

// The analyzer standard
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title, n.body] OPTIONS {indexConfig: {`fulltext.analyzer`: 'standard'}}
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', 'the') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'the fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"jumps over the lazy"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"jumps over lazy"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"over a lazy"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dog\'s') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// The analyzer standard-folding
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title, n.body] OPTIONS {indexConfig: {`fulltext.analyzer`: 'standard-folding'}}
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', 'brulee') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'crème') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'strasse') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'aether') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'lodz') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'the') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'cafe*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'CAFÉ*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// The analyzer english
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title, n.body] OPTIONS {indexConfig: {`fulltext.analyzer`: 'english'}}
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', 'jumping') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'foxes') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'sleeping') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'hunted') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"sleep dogs"~3') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'hound*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// The analyzer cjk
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title, n.body] OPTIONS {indexConfig: {`fulltext.analyzer`: 'cjk'}}
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', '東京') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '東京都') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '"東京都"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '京') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '中') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'タワー') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '天気') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '한국') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'abc') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'the') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fox') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '東*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'www') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// The analyzer simple
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title, n.body] OPTIONS {indexConfig: {`fulltext.analyzer`: 'simple'}}
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', 'hen') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dog') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', '2024') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'example') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 's') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// The analyzer whitespace
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title, n.body] OPTIONS {indexConfig: {`fulltext.analyzer`: 'whitespace'}}
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', 'Quick') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'quick') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'dog,') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'Fo*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'fo*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// The analyzer keyword
UNWIND [[1, "The quick brown fox", "jumps over the lazy dog, and the dog's tail wags"], [2, "A lazy afternoon", "The fox sleeps. The dog sleeps too; nobody jumps."], [3, "Quick thinking", "brown bread and quick oats for breakfast"], [4, "Foxes and hounds", "Hunting foxes with hounds is forbidden in 2024"], [5, "hen_house a-1", "mail@example.com wrote 3.14 and U.S.A. on www.example.org"], [6, "Crème brûlée", "Straße, naïve café, Æther and Łódź"], [7, "dog dog dog", "one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten one two three four five six seven eight nine ten dog"], [8, "東京都の天気", "今日は東京タワーに行きました 한국어 검색 ＡＢＣ 中"]] AS row CREATE (:Doc {id: row[0], title: row[1], body: row[2]})
CREATE FULLTEXT INDEX docs FOR (n:Doc) ON EACH [n.title, n.body] OPTIONS {indexConfig: {`fulltext.analyzer`: 'keyword'}}
CALL db.awaitIndexes()
CALL db.index.fulltext.queryNodes('docs', '"Quick thinking"') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'Quick') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'Quick\\ thinking') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'Quick*') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id
CALL db.index.fulltext.queryNodes('docs', 'Quick thinking') YIELD node, score RETURN node.id AS id, round(score, 4) AS score ORDER BY id

// Definitions
:params {"name": "third", "analyzer": "english"}
CREATE FULLTEXT INDEX first FOR (n:A|B) ON EACH [n.a, n.b]
CREATE FULLTEXT INDEX second FOR ()-[r:R]-() ON EACH [r.a] OPTIONS {indexConfig: {`fulltext.eventually_consistent`: true}}
CREATE FULLTEXT INDEX $name IF NOT EXISTS FOR (n:C) ON EACH [n.a] OPTIONS {indexConfig: {`fulltext.analyzer`: $analyzer}}
CREATE FULLTEXT INDEX first FOR (n:A|B) ON EACH [n.a, n.b]
CREATE FULLTEXT INDEX other FOR (n:A|B) ON EACH [n.a, n.b]
CREATE FULLTEXT INDEX other IF NOT EXISTS FOR (n:A|B) ON EACH [n.a, n.b]
CREATE FULLTEXT INDEX other FOR (n:C) ON EACH [n.a]
CREATE FULLTEXT INDEX first FOR (n:D) ON EACH [n.a]
CREATE FULLTEXT INDEX bad FOR (n:D) ON EACH [n.a] OPTIONS {indexConfig: {`fulltext.analyzer`: 'klingon'}}
CREATE FULLTEXT INDEX bad FOR (n:D) ON EACH [n.a] OPTIONS {indexConfig: {`vector.dimensions`: 3}}
CREATE FULLTEXT INDEX bad FOR (n:D) ON EACH [n.a] OPTIONS {other: 1}
CREATE FULLTEXT INDEX bad FOR (n:D) ON (n.a)
CREATE FULLTEXT INDEX bad FOR (n:D) ON EACH [n.a, n.a]
CALL db.awaitIndexes()
SHOW FULLTEXT INDEXES YIELD name, state, type, entityType, labelsOrTypes, properties, indexProvider, options, createStatement RETURN * ORDER BY name
DROP INDEX first
CALL db.index.fulltext.queryNodes('first', 'a')
