// Paths.
:params {"json": "{\"a.b\":1,\"a\":{\"b\":2,\"z\":null,\"c\":{\"b\":5}},\"x-y\":3,\"x:y\":4,\"0\":\"zero\",\"s p\":6,\"@t\":7,\"$r\":8,\"é\":9,\"n\":[3,1,2.5],\"e\":[],\"s\":\"text\",\"l\":[{\"k\":1,\"t\":\"a\",\"u\":[1,2]},{\"k\":2,\"t\":\"B\",\"u\":[]},{\"k\":\"2\",\"t\":null},{\"t\":\"c\",\"f\":true},7],\"m\":[[1,2],[3]],\"o\":{\"z\":1,\"a\":2,\"m\":3}}"}
:try RETURN apoc.json.path($json, "$['a.b']") AS v
:try RETURN apoc.json.path($json, "$[\"a.b\"]") AS v
:try RETURN apoc.json.path($json, "a.b") AS v
:try RETURN apoc.json.path($json, ".a.b") AS v
:try RETURN apoc.json.path($json, "['a']") AS v
:try RETURN apoc.json.path($json, "[0]") AS v
:try RETURN apoc.json.path($json, "$a") AS v
:try RETURN apoc.json.path($json, "$.a.['b']") AS v
:try RETURN apoc.json.path($json, "$.a[b]") AS v
:try RETURN apoc.json.path($json, "$.x-y") AS v
:try RETURN apoc.json.path($json, "$.x:y") AS v
:try RETURN apoc.json.path($json, "$.0") AS v
:try RETURN apoc.json.path($json, "$[0]") AS v
:try RETURN apoc.json.path($json, "$.n.0") AS v
:try RETURN apoc.json.path($json, "$.n['0']") AS v
:try RETURN apoc.json.path($json, "$.s p") AS v
:try RETURN apoc.json.path($json, "$['s p']") AS v
:try RETURN apoc.json.path($json, "$.@t") AS v
:try RETURN apoc.json.path($json, "$.$r") AS v
:try RETURN apoc.json.path($json, "@.a.b") AS v
:try RETURN apoc.json.path($json, "$.é") AS v
:try RETURN apoc.json.path($json, "$.a.") AS v
:try RETURN apoc.json.path($json, "$.") AS v
:try RETURN apoc.json.path($json, "$.a['b','z','q']") AS v
:try RETURN apoc.json.path($json, "$['s','a'].b") AS v
:try RETURN apoc.json.path($json, "$.l[*]['k','t']") AS v
:try RETURN apoc.json.path($json, "$.n[0,2]") AS v
:try RETURN apoc.json.path($json, "$.n[0,9]") AS v
:try RETURN apoc.json.path($json, "$.n[-1]") AS v
:try RETURN apoc.json.path($json, "$.n[-9]") AS v
:try RETURN apoc.json.path($json, "$.n[9]") AS v
:try RETURN apoc.json.path($json, "$.n[01]") AS v
:try RETURN apoc.json.path($json, "$.n[0:2]") AS v
:try RETURN apoc.json.path($json, "$.n[1:]") AS v
:try RETURN apoc.json.path($json, "$.n[:2]") AS v
:try RETURN apoc.json.path($json, "$.n[-2:]") AS v
:try RETURN apoc.json.path($json, "$.n[:-1]") AS v
:try RETURN apoc.json.path($json, "$.n[-2:-1]") AS v
:try RETURN apoc.json.path($json, "$.n[1:-1]") AS v
:try RETURN apoc.json.path($json, "$.n[-2:3]") AS v
:try RETURN apoc.json.path($json, "$.n[0:3:2]") AS v
:try RETURN apoc.json.path($json, "$.n[:]") AS v
:try RETURN apoc.json.path($json, "$.n[2:1]") AS v
:try RETURN apoc.json.path($json, "$.n[-9:]") AS v
:try RETURN apoc.json.path($json, "$.n[0:9]") AS v
:try RETURN apoc.json.path($json, "$.n[ 0 ]") AS v
:try RETURN apoc.json.path($json, "$.n.*") AS v
:try RETURN apoc.json.path($json, "$.n.[*]") AS v
:try RETURN apoc.json.path($json, "$.o.*") AS v
:try RETURN apoc.json.path($json, "$.o[*]") AS v
:try RETURN apoc.json.path($json, "$.s.*") AS v
:try RETURN apoc.json.path($json, "$.s[*]") AS v
:try RETURN apoc.json.path($json, "$.s.x") AS v
:try RETURN apoc.json.path($json, "$.s[0]") AS v
:try RETURN apoc.json.path($json, "$.q.x") AS v
:try RETURN apoc.json.path($json, "$.q[*]") AS v
:try RETURN apoc.json.path($json, "$.q[*].x") AS v
:try RETURN apoc.json.path($json, "$.q") AS v
:try RETURN apoc.json.path($json, "$.a.z.x") AS v
:try RETURN apoc.json.path($json, "$.a.z[*]") AS v
:try RETURN apoc.json.path($json, "$.a.z[0]") AS v
:try RETURN apoc.json.path($json, "$.a[0]") AS v
:try RETURN apoc.json.path($json, "$.a[0:1]") AS v
:try RETURN apoc.json.path($json, "$.n.k") AS v
:try RETURN apoc.json.path($json, "$.l[*].k") AS v
:try RETURN apoc.json.path($json, "$.l[*].u[0]") AS v
:try RETURN apoc.json.path($json, "$.l[*].u[*]") AS v
:try RETURN apoc.json.path($json, "$.l[*].u.x") AS v
:try RETURN apoc.json.path($json, "$..b") AS v
:try RETURN apoc.json.path($json, "$..k") AS v
:try RETURN apoc.json.path($json, "$..c.b") AS v
:try RETURN apoc.json.path($json, "$..[0]") AS v
:try RETURN apoc.json.path($json, "$.m..*") AS v
:try RETURN apoc.json.path($json, "$.a..*") AS v
:try RETURN apoc.json.path($json, "$.m..[*]") AS v
:try RETURN apoc.json.path($json, "$.m..[0]") AS v
:try RETURN apoc.json.path($json, "$.l..u[0]") AS v
:try RETURN apoc.json.path($json, "$..['k','t']") AS v
:try RETURN apoc.json.path($json, "$..q") AS v
:try RETURN apoc.json.path($json, "$.s..a") AS v
:try RETURN apoc.json.path($json, "$.n.length()") AS v
:try RETURN apoc.json.path($json, "$.n.size()") AS v
:try RETURN apoc.json.path($json, "$.a.length()") AS v
:try RETURN apoc.json.path($json, "$.s.length()") AS v
:try RETURN apoc.json.path($json, "$.q.length()") AS v
:try RETURN apoc.json.path($json, "$.length()") AS v
:try RETURN apoc.json.path($json, "$.l[*].u.length()") AS v
:try RETURN apoc.json.path($json, "$.l[*].length()") AS v
:try RETURN apoc.json.path($json, "$..u.length()") AS v
:try RETURN apoc.json.path($json, "$..k.length()") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k)].length()") AS v
:try RETURN apoc.json.path($json, "$.n.min()") AS v
:try RETURN apoc.json.path($json, "$.n.max()") AS v
:try RETURN apoc.json.path($json, "$.n.sum()") AS v
:try RETURN apoc.json.path($json, "$.n.avg()") AS v
:try RETURN apoc.json.path($json, "$.n.stddev()") AS v
:try RETURN apoc.json.path($json, "$.e.sum()") AS v
:try RETURN apoc.json.path($json, "$.l[*].k.sum()") AS v
:try RETURN apoc.json.path($json, "$..k.sum()") AS v
:try RETURN apoc.json.path($json, "$.o.keys()") AS v
:try RETURN apoc.json.path($json, "$.n.first()") AS v
:try RETURN apoc.json.path($json, "$.n.last()") AS v
:try RETURN apoc.json.path($json, "$.e.first()") AS v
:try RETURN apoc.json.path($json, "$.n.index(1)") AS v
:try RETURN apoc.json.path($json, "$.n.foo()") AS v
:try RETURN apoc.json.path($json, "$.n.length") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k>1)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==2)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k=='2')].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k!=2)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k>=1)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k<'3')].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==2.0)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k===2)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(!@.k)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.t)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.f)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.t==null)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==null)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k!=null)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.f==true)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.t>'a')].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==1||@.t=='c')].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==1&&@.t=='a')].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(!(@.k==1))]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.t=~/b/i)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.t=~/.*/)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k=~/2/)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.t in ['a','c'])].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k in [2])].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.t nin ['a'])]") AS v
:try RETURN apoc.json.path($json, "$.l[?(1 in @.u)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.u size 2)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.u empty true)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.u contains 1)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.u.length()>1)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.u[0]==1)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.u==[1,2])].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==$.a.b)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==@.q)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@['k']==1)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?@.k==1].t") AS v
:try RETURN apoc.json.path($json, "$.n[?(@>2)]") AS v
:try RETURN apoc.json.path($json, "$.a[?(@.b==2)].b") AS v
:try RETURN apoc.json.path($json, "$.a[?(@.b==3)]") AS v
:try RETURN apoc.json.path($json, "$[?(@.x-y==3)].s") AS v
:try RETURN apoc.json.path($json, "$.s[?(@=='text')]") AS v
:try RETURN apoc.json.path($json, "$..[?(@.b)].b") AS v
:try RETURN apoc.json.path($json, "$..[?(@.k==1)].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.u[*])].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.u[?(@>1)])].t") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==1)][0]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==1)].u[0]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k<=null)]") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.f>=true)]") AS v
:try RETURN apoc.json.path($json, "$.n[0,'a']") AS v
:try RETURN apoc.json.path($json, "$.n[0:1,2]") AS v
:try RETURN apoc.json.path($json, "$['a','n'].length()") AS v
:try RETURN apoc.json.path($json, "$.a.c..*.inner") AS v
:try RETURN apoc.json.path($json, "$.a..[?(@.b != 2)].b") AS v
:try RETURN apoc.json.path($json, "$.q", []) AS v
:try RETURN apoc.json.path($json, "$.q", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.q", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.q", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.q", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.q.x", []) AS v
:try RETURN apoc.json.path($json, "$.q.x", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.q.x", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.q.x", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.q.x", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.q[*]", []) AS v
:try RETURN apoc.json.path($json, "$.q[*]", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.q[*]", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.q[*]", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.q[*]", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.n[9]", []) AS v
:try RETURN apoc.json.path($json, "$.n[9]", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.n[9]", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.n[9]", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.n[9]", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.s.x", []) AS v
:try RETURN apoc.json.path($json, "$.s.x", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.s.x", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.s.x", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.s.x", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.s[0]", []) AS v
:try RETURN apoc.json.path($json, "$.s[0]", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.s[0]", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.s[0]", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.s[0]", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.l[*].k", []) AS v
:try RETURN apoc.json.path($json, "$.l[*].k", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.l[*].k", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.l[*].k", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.l[*].k", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$..b", []) AS v
:try RETURN apoc.json.path($json, "$..b", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$..b", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$..b", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$..b", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$..['k','t']", []) AS v
:try RETURN apoc.json.path($json, "$..['k','t']", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$..['k','t']", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$..['k','t']", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$..['k','t']", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.a['b','q']", []) AS v
:try RETURN apoc.json.path($json, "$.a['b','q']", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.a['b','q']", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.a['b','q']", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.a['b','q']", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==null)]", []) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==null)]", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==null)]", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==null)]", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k==null)]", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k!=1)].t", []) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k!=1)].t", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k!=1)].t", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k!=1)].t", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.l[?(@.k!=1)].t", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path($json, "$.n.length()", []) AS v
:try RETURN apoc.json.path($json, "$.n.length()", ['ALWAYS_RETURN_LIST']) AS v
:try RETURN apoc.json.path($json, "$.n.length()", ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path($json, "$.n.length()", ['SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path($json, "$.n.length()", ['DEFAULT_PATH_LEAF_TO_NULL']) AS v

// The other functions with a path.
:try RETURN apoc.json.path('{"labels": {"app.io/name": "x"}}', '$.labels["app.io/name"]') AS v
:try RETURN apoc.json.path('{"b": 1, "a": 2, "b": 3, "b": 4}', '$.*') AS v
:try RETURN apoc.convert.fromJsonMap('{"a.b": {"x": 1}, "a": {"b": {"x": 2}}}', "$['a.b']") AS v
:try RETURN apoc.convert.fromJsonList('[{"x": 1}, {"x": 2}]', '$[?(@.x > 1)]') AS v
:try CREATE (n {j: '{"a.b": {"x": [1, 2]}}'}) RETURN apoc.convert.getJsonProperty(n, 'j', "$['a.b'].x.length()") AS a, apoc.convert.getJsonPropertyMap(n, 'j', "$['a.b']") AS b
:try CALL apoc.load.json('file:///array.json', '$[1:]') YIELD value RETURN value

// The order of keys is that of Java's hash table.
:params {"map": {"name": "x", "id": 1, "zip": 2, "age": 3}}
:try RETURN apoc.convert.toJson({name: 'x', id: 1}) AS v
:try RETURN apoc.convert.toJson([$map, {inner: $map}]) AS v
:try RETURN apoc.convert.toJson(apoc.map.fromPairs([key IN split('abcdefghijklmnopqrst', '') | [key, 0]])) AS v
:try RETURN apoc.convert.toSortedJsonMap({b: {name: 'x', id: 1}, a: [{D: 1, c: 2}]}) AS v
:try RETURN apoc.convert.toJson([{D: 1, c: 2}, 'é\u0001/\u001f\t']) AS v
:try CREATE (n:A) WITH n CALL apoc.convert.setJsonProperty(n, 'j', {D: 1, c: 2}) RETURN n.j AS v
:try RETURN apoc.convert.toJson([point({x: 1, y: 2}), point({latitude: 1, longitude: 2}), point({latitude: 1, longitude: 2, height: 3})]) AS v
:try CREATE p = (n:A $map)-[r:R {name: 'x', id: 1}]->(m) RETURN apoc.text.replace(apoc.convert.toJson([n, r, m, p, properties(n)]), '"\\d+"', '"0"') AS v
:try CREATE (n:A $map) WITH n CALL apoc.export.json.data([n], [], null, {stream: true}) YIELD data RETURN apoc.text.replace(data, '"\\d+"', '"0"') AS v
:try CALL apoc.export.json.query("RETURN {name: 'x', id: 1} AS m, [{D: 1, c: 2}] AS l", null, {stream: true}) YIELD data RETURN data
:try CALL apoc.export.csv.query("RETURN {name: 'x', id: 1} AS m, [{D: 1, c: 2}] AS l", null, {stream: true}) YIELD data RETURN data
:params {"map": {"q": 1, "a": 2}}
:try RETURN apoc.convert.toJson($map) AS v

// Filters with operators that are words.
:params {"json": "{\"all\":[\"a\",\"b\"],\"l\":[{\"id\":1,\"name\":\"ada\",\"tags\":[\"a\",\"b\"],\"o\":{\"a\":1}},{\"id\":2,\"name\":\"a\",\"tags\":[\"a\"],\"o\":{}},{\"id\":3,\"name\":\"\",\"tags\":[]},{\"id\":4,\"tags\":[1,\"c\"]}]}"}
:try RETURN apoc.json.path($json, "$.l[?(@.tags contains 'b')].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags contains 1)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.name contains 'd')].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.name contains 1)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.o contains 'a')].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags CONTAINS @.name)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags subsetof ['a', 'b', 1])].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags subsetof $.all)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags anyof ['b', 'z'])].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags noneof ['b', 'z'])].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags size 2)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.name size 3)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.o size 1)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.id size 1)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags size 'a')].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags empty true)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags empty false)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.name empty true)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.id empty false)].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.id IN [1, 3])].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags contains 'a' && !(@.tags size 1))].id") AS v
:try RETURN apoc.json.path($json, "$.l[?(@.tags near 'a')].id") AS v

// Numbers that are not finite.
:try RETURN apoc.convert.fromJsonMap('{"a": NaN, "b": 1, "c": null, null: -Infinity, NaN: "NaN"}') AS v
:try RETURN apoc.convert.fromJsonList('[null, Infinity, [null, NaN], +Infinity, "null", -Infinity, null]') AS v
:try RETURN apoc.json.path('{"a": [null, NaN]}', '$.a[1]') AS v
:try RETURN apoc.convert.fromJsonList('[nan]') AS v
:try RETURN apoc.convert.fromJsonList('[-NaN]') AS v
:try RETURN apoc.convert.fromJsonList('[NaNs]') AS v
