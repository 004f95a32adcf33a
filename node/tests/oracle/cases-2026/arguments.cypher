:vary RETURN @cardinality([1]) AS v
:vary RETURN @ceiling(1.5) AS v
:vary RETURN @ln(1.0) AS v
:vary RETURN @sinh(0.0) AS v
:vary RETURN @cosh(0.0) AS v
:vary RETURN @tanh(0.0) AS v
:vary RETURN @coth(100.0) AS v
:vary RETURN @coll.distinct([1, 1]) AS v
:vary RETURN @coll.flatten([[1]], 1) AS v
:vary RETURN @coll.indexOf([1], 1) AS v
:vary RETURN @coll.insert([1], 0, 2) AS v
:vary RETURN @coll.max([1]) AS v
:vary RETURN @coll.min([1]) AS v
:vary RETURN @coll.remove([1], 0) AS v
:vary RETURN @coll.sort([2, 1]) AS v
:vary RETURN @collect_list(1) AS v
:vary RETURN @percentile_cont(1.0, 0.5) AS v
:vary RETURN @percentile_disc(1.0, 0.5) AS v
:vary RETURN @stdev_pop(1.0) AS v
:vary RETURN @stdev_samp(1.0) AS v
:vary RETURN @duration_between(date('2020'), date('2021')) AS v
:vary RETURN @format(date('2020'), 'yyyy') AS v
:vary RETURN @local_datetime('2020-01-02', 'yyyy-MM-dd') AS v
:vary RETURN @local_time('10', 'HH') AS v
:vary RETURN @zoned_datetime('2020') AS v
:vary RETURN @zoned_time('10:00') AS v
:vary RETURN @duration('1', 'd') AS v
:vary RETURN @replace('aa', 'a', 'b', 1) AS v
:vary RETURN @string.indexOf('ab', 'b') AS v
:vary RETURN @string.join(['a', 'b'], ',') AS v
:vary RETURN @string.regexReplace('ab', 'a', 'c') AS v
:vary RETURN @uuid(1, 2) AS v
:vary RETURN @uuid('550e8400-e29b-41d4-a716-446655440000') AS v
:vary RETURN @uuid.leastSignificantBits(uuid(1, 2)) AS v
:vary RETURN @uuid.mostSignificantBits(uuid(1, 2)) AS v
:vary RETURN @vector([1], 1, INT8) AS v
:vary RETURN @vector_dimension_count(vector([1], 1, INT8)) AS v
:vary RETURN @vector_distance(vector([1], 1, INT8), vector([3], 1, INT8), DOT) AS v
:vary RETURN @vector_norm(vector([1], 1, INT8), MANHATTAN) AS v

CREATE ({k: 1})
:vary MATCH p = () RETURN @path_length(p) AS v
:vary MATCH (n) RETURN @property_exists(n, k) AS v
