RETURN -9223372036854775808 / -1
RETURN -9223372036854775808 % -1
RETURN -(-9223372036854775808)
RETURN -9223372036854775808 - 1
RETURN 9223372036854775807 * 2
RETURN 1 % 0
RETURN 1.0 % 0
RETURN 1 % 0.0
RETURN 1.0 / 0
RETURN 1 / 0.0
RETURN 0 / 0.0
RETURN -7 % 3
RETURN 7 % -3
RETURN -7.5 % 2
RETURN -7 / 2
RETURN 2 ^ -1
RETURN 0 ^ 0
RETURN (-8) ^ 0.5
RETURN 1 ^ (0.0/0.0)
RETURN (-1) ^ (1.0/0.0)
RETURN -(0.0)
RETURN -2 ^ 2
RETURN 2 ^ 3 ^ 2
RETURN +1
RETURN +'a'
RETURN +['a',1][0]
RETURN -['a',1][0]
RETURN null / 0
RETURN 'a' + true
RETURN 'a' + [true,1][0]
RETURN [true,1][0] + 'a'
RETURN 'a' + 1e10
RETURN 1.0 + 'a'
RETURN 'a' + null
RETURN [1] + null
RETURN null + [1]
RETURN [1] + [[2]]
RETURN 1 + [2]
RETURN 'a' + [1]
RETURN [1] + {a:1}
RETURN {a:1} + {b:1}
RETURN [{a:1},1][0] + {b:1}
RETURN 'a' + [{a:1},1][0]
RETURN 'a' + [point({x:1,y:2}),1][0]
RETURN true + 1
RETURN [true,1][0] + 1
RETURN ['a',1][0] - 1
RETURN ['a',1][0] * 2
RETURN ['a',1][0] / 2
RETURN ['a',1][0] % 2
RETURN ['a',1][0] ^ 2
RETURN [1,2][1.0]
RETURN [1,2][[1.0,'a'][0]]
RETURN [1,2][['a',1][0]]
RETURN [1,2][9223372036854775807]
RETURN [1,2][-9223372036854775808]
RETURN [1,2][-3]
RETURN [1,2][null]
RETURN [1,2,3][1.0..2.9]
RETURN [1,2,3][[1.5,'a'][0]..]
RETURN [1,2,3][null..]
RETURN [1,2,3][-9223372036854775808..9223372036854775807]
RETURN [1,2,3][-2..-1]
RETURN [1,2,3][2..1]
RETURN 'abc'[0]
RETURN ['abc',1][0][0]
RETURN ['abc',1][0][0..1]
RETURN [1,'a'][0][0..1]
RETURN {a:1}[0]
RETURN [{a:1},1][0][0]
RETURN {a:1}[null]
RETURN [1,'a'][0].x
RETURN ['a',1][0].x
RETURN 1 IN [1,'a'][0]
RETURN null IN []
RETURN null IN [1]
RETURN [1] IN [[1,null]]
RETURN [1,2] IN [[1,null]]
RETURN 1 IN null
RETURN 1.0 IN [1]
RETURN 0.0/0.0 IN [0.0/0.0]
RETURN 1 STARTS WITH 'a'
RETURN 'a' STARTS WITH 1
RETURN [1,'a'][0] CONTAINS 'a'
RETURN 'a' ENDS WITH ''
RETURN '😀' STARTS WITH ''
RETURN 'a' =~ 1
RETURN 'a' =~ [1,'a'][0]
RETURN [1,'a'][0] =~ 'a'
RETURN 'a' =~ null
RETURN null =~ '('
RETURN NOT [1,'a'][0]
RETURN NOT [[],1][0]
RETURN NOT []
RETURN [1,'a'][0] OR true
RETURN true XOR null
RETURN CASE WHEN [1,'a'][0] THEN 1 ELSE 2 END
RETURN CASE null WHEN null THEN 1 ELSE 2 END
RETURN CASE 1 WHEN 1.0 THEN 1 END
RETURN any(x IN [1,'a'][0] WHERE x = 1)
RETURN single(x IN [1,null] WHERE x = 1)
RETURN single(x IN [] WHERE true)
RETURN all(x IN null WHERE true)
RETURN [x IN [1,'a'][0] | x]
RETURN reduce(s = 0, x IN [1,'a'][0] | s + x)
RETURN reduce(s = 0, x IN null | s + x)
RETURN 'a' || 'b'
RETURN [1] || [2]
RETURN 'a' || 1
RETURN 'a' || [1,'a'][0]
RETURN 'a' || null

// A value that is no list counts as a list of one, with and without an index.
CREATE (:A {k: 1, tags: 'x'}), (:A {k: 2, tags: ['x', 'y']}), (:A {k: 3, tags: []})
MATCH (n:A) WHERE 'x' IN n.tags RETURN n.k ORDER BY n.k
MATCH (n:A) WHERE n.k > 1 WITH n WHERE n.tags RETURN n.k
CREATE INDEX k FOR (n:A) ON (n.k)
CALL db.awaitIndexes()
UNWIND [1, [2]] AS keys MATCH (n:A) WHERE n.k IN keys RETURN n.k ORDER BY n.k
MATCH (a:A {k: 1}) UNWIND [id(a), []] AS ids MATCH (n) WHERE id(n) IN ids RETURN n.k
