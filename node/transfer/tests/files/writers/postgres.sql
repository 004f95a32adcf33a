-- psql -q -f postgres.sql > postgres.csv
SET timezone = 'Europe/Berlin';
COPY (
  SELECT 1 "id:ID",
    ARRAY['a', 'b c', 'it''s', 'q"x', 'x,y', 'a;b', '', 'NULL', ' s ', 'b\s', '[z]'] "s:string[]",
    ARRAY[80, 443] "i:int[]",
    ARRAY[1.5, 'NaN', '-Infinity']::float8[] "f:float[]",
    ARRAY[true, false] "b:boolean[]",
    true "t:boolean",
    timestamptz '2024-07-01 00:30:00.5+02' "ts:datetime",
    ARRAY[timestamp '2024-01-02 03:04:05'] "l:localdatetime[]",
    interval '1 year 2 mons -3 days 04:05:06.5' "iv:duration",
    '\x0061ff'::bytea "by:bytes",
    '{}'::int[] "e:int[]",
    NULL "nu",
    '{"a":1}'::jsonb "j:json",
    timetz '10:00+02' "tz:time"
) TO STDOUT CSV HEADER;
