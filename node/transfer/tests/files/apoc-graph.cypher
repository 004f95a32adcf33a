CREATE CONSTRAINT person_id FOR (p:Person) REQUIRE p.id IS UNIQUE;
CREATE (:Person:Writer {id: 1, name: 'Ada "A" <&>\n}L', height: 1.0, tags: ['a;b'], vector: [0.5, 1.0], born: date('1815-12-10'), home: point({latitude: 51.5, longitude: -0.1})})-[:KNOWS {since: 1833}]->(:Person {id: 2, name: ''}), ({id: 3});
