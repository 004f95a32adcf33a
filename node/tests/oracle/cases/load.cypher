// CSV files
LOAD CSV FROM 'file:///people.csv' AS row RETURN linenumber() AS line, row
LOAD CSV WITH HEADERS FROM 'file:///people.csv' AS row RETURN linenumber() AS line, row
LOAD CSV WITH HEADERS FROM 'file:///semicolons.csv' AS row FIELDTERMINATOR ';' RETURN row, file() ENDS WITH '/semicolons.csv' AS named
LOAD CSV FROM 'file:///tabs.tsv.gz' AS row FIELDTERMINATOR '\t' RETURN row
LOAD CSV WITH HEADERS FROM 'file:///odd%20names.csv' AS row RETURN row
LOAD CSV WITH HEADERS FROM 'file:///empty.csv' AS row RETURN row
UNWIND ['people', 'semicolons'] AS name LOAD CSV FROM 'file:/' + name + '.csv' AS row RETURN name, count(*)
LOAD CSV FROM 'file:///people.csv' AS row WITH row[0] AS name WHERE linenumber() = 2 RETURN name
RETURN linenumber() AS line, file() AS file
LOAD CSV WITH HEADERS FROM 'file:///people.csv' AS row WITH row WHERE row.age IS NOT NULL CALL (row) { CREATE (:P {name: row.name, age: toInteger(row.age)}) } IN TRANSACTIONS OF 2 ROWS
LOAD CSV FROM 'file:///semicolons.csv' AS row FIELDTERMINATOR ';' MERGE (:Q {name: row[0]})

// Files that cannot be read
LOAD CSV FROM 'file:///missing.csv' AS row RETURN row
LOAD CSV FROM 'file:///../conf/neo4j.conf' AS row RETURN row
LOAD CSV FROM 'people.csv' AS row RETURN row
LOAD CSV FROM null AS row RETURN row
LOAD CSV FROM 'file:///unclosed.csv' AS row RETURN row
LOAD CSV FROM 'file:///after-quote.csv' AS row RETURN row
LOAD CSV FROM 'file:///people.csv' AS row FIELDTERMINATOR ';;' RETURN row
LOAD CSV FROM 'file:///people.csv' AS row

// JSON files
CALL apoc.load.json('file:///object.json')
CALL apoc.load.json('file:///lines.json')
CALL apoc.load.json('file:///array.json')
CALL apoc.load.json('file:///object.json', '$.items')
CALL apoc.load.json('file:///object.json', '$.items[*].a')
CALL apoc.load.jsonArray('file:///object.json', '$.items[*].a')
CALL apoc.load.jsonParams('file:///lines.json', {}, null)
CALL apoc.load.json('file:///people.csv')
