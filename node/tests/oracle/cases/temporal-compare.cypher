// Values of one type are ordered; an equal instant is ordered by its offset.
RETURN [datetime('2020-01-01T10:00Z') = datetime('2020-01-01T11:00+01:00'), datetime('2020-01-01T10:00Z') < datetime('2020-01-01T11:00+01:00'), datetime('2020-01-01T10:00Z') <= datetime('2020-01-01T11:00+01:00'), datetime('2020-01-01T10:00Z') > datetime('2020-01-01T11:00+01:00')] AS v
RETURN [datetime('2020-01-01T10:00Z') = datetime('2020-01-01T10:00[UTC]'), datetime('2020-01-01T10:00Z') < datetime('2020-01-01T10:00[UTC]'), datetime('2020-01-01T10:00Z') <= datetime('2020-01-01T10:00[UTC]'), datetime('2020-01-01T10:00Z') > datetime('2020-01-01T10:00[UTC]')] AS v
RETURN [datetime('2020-01-01T10:00Z') = datetime('2020-01-01T10:00[Europe/London]'), datetime('2020-01-01T10:00Z') < datetime('2020-01-01T10:00[Europe/London]'), datetime('2020-01-01T10:00Z') <= datetime('2020-01-01T10:00[Europe/London]'), datetime('2020-01-01T10:00Z') > datetime('2020-01-01T10:00[Europe/London]')] AS v
RETURN [datetime('2020-01-01T10:00[Europe/Paris]') = datetime('2020-01-01T10:00[Europe/Berlin]'), datetime('2020-01-01T10:00[Europe/Paris]') < datetime('2020-01-01T10:00[Europe/Berlin]'), datetime('2020-01-01T10:00[Europe/Paris]') <= datetime('2020-01-01T10:00[Europe/Berlin]'), datetime('2020-01-01T10:00[Europe/Paris]') > datetime('2020-01-01T10:00[Europe/Berlin]')] AS v
RETURN [time('10:00Z') = time('11:00+01:00'), time('10:00Z') < time('11:00+01:00'), time('10:00Z') <= time('11:00+01:00'), time('10:00Z') > time('11:00+01:00')] AS v
RETURN [time('00:30+01:00') = time('23:00Z'), time('00:30+01:00') < time('23:00Z'), time('00:30+01:00') <= time('23:00Z'), time('00:30+01:00') > time('23:00Z')] AS v
RETURN [date('2020') = localdatetime('2020'), date('2020') < localdatetime('2020'), date('2020') <= localdatetime('2020'), date('2020') > localdatetime('2020')] AS v
RETURN [date('2020') = '2020-01-01', date('2020') < '2020-01-01', date('2020') <= '2020-01-01', date('2020') > '2020-01-01'] AS v
RETURN [duration('P1D') = duration('PT24H'), duration('P1D') < duration('PT24H'), duration('P1D') <= duration('PT24H'), duration('P1D') > duration('PT24H')] AS v
RETURN [duration('P1D') = duration('P1D'), duration('P1D') < duration('P1D'), duration('P1D') <= duration('P1D'), duration('P1D') > duration('P1D')] AS v
RETURN [duration('P1D') = duration('P2D'), duration('P1D') < duration('P2D'), duration('P1D') <= duration('P2D'), duration('P1D') > duration('P2D')] AS v

// Sorting and aggregation.
UNWIND [duration('P1M'), duration('P30D'), duration('P31D'), duration('PT720H'), duration('PT-1S')] AS d WITH d ORDER BY d RETURN collect(toString(d)) AS v
UNWIND [duration('P1D'), localtime('10:00'), time('10:00Z'), date('2020'), localdatetime('2020'), datetime('2020')] AS d WITH d ORDER BY d RETURN collect(toString(d)) AS v
UNWIND [duration('P1M'), duration('P2D'), duration('PT1S')] AS d RETURN toString(sum(d)) AS sum, toString(avg(d)) AS avg, toString(min(d)) AS min, toString(max(d)) AS max
UNWIND [datetime('2020-01-01T10:00Z'), datetime('2020-01-01T11:00+01:00'), datetime('2020-01-01T10:00+00:00')] AS d RETURN count(DISTINCT d) AS v
