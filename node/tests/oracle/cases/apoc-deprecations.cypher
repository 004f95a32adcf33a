// A call of a deprecated entry gives a warning. A call in a string, or in the body of another entry, gives none.
:status RETURN apoc.text.regreplace('a', 'a', 'b')
:status RETURN apoc.create.uuid()
:status WITH [] AS paths CALL apoc.convert.toTree(paths) YIELD value RETURN value
:status CALL apoc.cypher.run('RETURN apoc.create.uuid()', {})
:status CREATE (n) RETURN apoc.node.id(n)
SHOW FUNCTIONS YIELD name, isDeprecated, deprecatedBy WHERE name IN ['apoc.map.setEntry', 'apoc.map.setKey']
