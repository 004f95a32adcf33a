// A small graph to begin with.

export const SAMPLE = `CREATE (ada:Person {name: 'Ada Lovelace', born: 1815}), (charles:Person {name: 'Charles Babbage', born: 1791}),
  (alan:Person {name: 'Alan Turing', born: 1912}), (john:Person {name: 'John von Neumann', born: 1903}),
  (grace:Person {name: 'Grace Hopper', born: 1906}), (howard:Person {name: 'Howard Aiken', born: 1900}),
  (mauchly:Person {name: 'John Mauchly', born: 1907}), (betty:Person {name: 'Betty Holberton', born: 1917}),
  (engine:Machine {name: 'Analytical Engine'}), (ace:Machine {name: 'ACE'}), (mark:Machine {name: 'Mark I'}),
  (eniac:Machine {name: 'ENIAC'}), (univac:Machine {name: 'UNIVAC I'}),
  (cambridge:University {name: 'Cambridge'}), (princeton:University {name: 'Princeton'}),
  (harvard:University {name: 'Harvard'}), (cobol:Language {name: 'COBOL', year: 1959}),
  (charles)-[:DESIGNED]->(engine), (alan)-[:DESIGNED]->(ace), (howard)-[:DESIGNED]->(mark),
  (mauchly)-[:DESIGNED]->(eniac), (mauchly)-[:DESIGNED]->(univac),
  (ada)-[:PROGRAMMED]->(engine), (grace)-[:PROGRAMMED]->(mark), (grace)-[:PROGRAMMED]->(univac),
  (betty)-[:PROGRAMMED]->(eniac), (ada)-[:KNEW {since: 1833}]->(charles), (alan)-[:KNEW]->(john),
  (john)-[:KNEW]->(mauchly), (grace)-[:KNEW]->(howard), (grace)-[:SHAPED]->(cobol), (betty)-[:SHAPED]->(cobol),
  (charles)-[:WAS_AT]->(cambridge), (alan)-[:WAS_AT]->(cambridge), (alan)-[:WAS_AT]->(princeton),
  (john)-[:WAS_AT]->(princeton), (howard)-[:WAS_AT]->(harvard), (grace)-[:WAS_AT]->(harvard)`;
