"""Makes random statements that read and write dates by patterns. About half of the texts do not fit their pattern.

The statements avoid the differences that docs/cypher-25.md and docs/apoc.md name.
"""

from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from random import Random

from files import Case

MONTHS = "January February March April May June July August September October November December".split()
WEEKDAYS = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday".split()
ZONES = ("Europe/Berlin", "America/New_York", "Asia/Tokyo", "Australia/Sydney", "UTC")
ABBREVIATIONS = ("CET", "CEST", "EST", "EDT", "PST", "PDT", "CST", "JST", "AEST", "GMT")
# The clocks of Berlin or New York skip or repeat these times.
CHANGES_OF_CLOCKS = ((2020, 3, 29, 2, 30), (2020, 10, 25, 2, 30), (2021, 3, 14, 2, 15), (2021, 11, 7, 1, 45))
ALL_FIELDS = "uuuu-MM-dd HH:mm:ss.SSSSSSSSS"


@dataclass(frozen=True)
class Part:
    """A piece of a pattern, and the piece of the text for it."""

    pattern: str
    text: str


def random_moment(random: Random) -> datetime:
    if random.random() < 0.1:
        return datetime(*random.choice(CHANGES_OF_CLOCKS))
    year = random.choice([random.randint(1970, 2035)] * 8 + [random.randint(1, 20), random.randint(14, 18) * 100])
    day = random.choice([random.randint(0, 364)] * 4 + [0, 58, 59, 364])
    hour = random.choice([random.randint(0, 23)] * 3 + [0, 12])
    return datetime(year, 1, 1, hour) + timedelta(days=day, milliseconds=random.randrange(3_600_000))


def number(random: Random, letter: str, value: int, counts: tuple[int, ...] = (1, 2, 2)) -> Part:
    count = random.choice(counts)
    return Part(letter * count, f"{value:0{count}}")


def name(random: Random, letter: str, full: str) -> Part:
    return random.choice([Part(letter * 3, full[:3]), Part(letter * 4, full)])


def year_part(random: Random, letter: str, year: int) -> Part:
    if random.random() < 0.2:
        return Part(letter * 2, f"{year % 100:02}")
    return number(random, letter, year, (4, 4, 4, 4, 1, 3))


def week_of(moment: datetime) -> tuple[int, int]:
    """Returns the year and the number of a week that begins on Sunday."""
    saturday = moment + timedelta(days=6 - moment.isoweekday() % 7)
    return saturday.year, (saturday.timetuple().tm_yday - 1) // 7 + 1


def date_parts(random: Random, moment: datetime, is_strict: bool) -> list[Part]:
    year = year_part(random, random.choice("yyu") if is_strict else "y", moment.year)
    month = random.choice([number(random, "M", moment.month)] * 2 + [name(random, "M", MONTHS[moment.month - 1])])
    day = number(random, "d", moment.day)
    day_of_year = number(random, "D", moment.timetuple().tm_yday, (1, 2, 3))
    weekday = name(random, "E", WEEKDAYS[moment.weekday()])
    week_year, week = week_of(moment)
    week_date = [year_part(random, "Y", week_year), number(random, "w", week), weekday]
    parts = random.choice([[year, month, day]] * 3 + [[day, month, year], [month, day, year], [year, day_of_year], week_date])
    if random.random() < 0.25:
        parts = [*parts, random.choice([weekday, day_of_year, day, month, week_date[1], Part("G", "AD")])]
    return parts


def time_parts(random: Random, moment: datetime, is_strict: bool) -> list[Part]:
    half = Part("a", "AM" if moment.hour < 12 else "PM")
    of_day = random.choice([number(random, "H", moment.hour)] * 3 + [number(random, "k", moment.hour or 24)])
    of_half = random.choice([number(random, "h", moment.hour % 12 or 12)] * 3 + [number(random, "K", moment.hour % 12)])
    digits = random.choice([1, 3, 3, 6, 9]) if is_strict else 3
    fraction = Part("S" * digits, f"{moment.microsecond:06}000"[:digits])
    smaller = [number(random, "m", moment.minute), number(random, "s", moment.second), fraction][: random.randint(0, 3)]
    return random.choice(
        [[of_day, *smaller]] * 5
        + [[of_half, *smaller, half]] * 2
        + [[of_day, *smaller, half], [of_day, *smaller, of_half, *smaller[:1], half], [half, of_half, *smaller, of_day]]
    )


def offset_part(random: Random, is_strict: bool) -> Part:
    sign = random.choice("+-")
    hours = random.choice([0, 1, 5, 11])
    minutes = random.choice(["00", "00", "30"])
    plain = f"{sign}{hours:02}{minutes}"
    with_colon = f"{sign}{hours:02}:{minutes}"
    parts = [Part("X", f"{sign}{hours:02}"), Part("X", plain), Part("XX", plain), Part("XXX", with_colon), Part("XXX", "Z"), Part("Z", plain)]
    if not is_strict:
        return random.choice([*parts, Part("z", f"GMT{with_colon}"), Part("Z", f"GMT{sign}{hours}:{minutes}")])
    others = [Part("xxx", with_colon), Part("XXXXX", f"{with_colon}:15"), Part("O", f"GMT{sign}{hours}"), Part("ZZZZ", f"GMT{with_colon}")]
    misfits = [Part("XXX", plain), Part("Z", with_colon), Part("Z", "Z"), Part("XX", with_colon), Part("xx", "Z")]
    return random.choice([*parts, *others, *misfits])


def zone_parts(random: Random, is_strict: bool, takes_names: bool) -> list[Part]:
    offset = offset_part(random, is_strict)
    abbreviation = Part("z", random.choice(ABBREVIATIONS))
    zone = random.choice([Part("VV", random.choice(ZONES)), abbreviation]) if is_strict else abbreviation
    return random.choice([[], [], [offset], [offset, zone], *([[zone], [zone, offset]] if takes_names else [])])


def spoiled(random: Random, part: Part) -> Part:
    """Returns a part whose text has another width, value or spelling."""
    text = part.text
    if text.isdigit():
        # The century of a year with two digits would depend on the day of the test.
        is_year = part.pattern[0] in "yY"
        value = int(text) + 1 if is_year else random.choice([0, 12, 13, 24, 29, 30, 31, 32, 53, 60, 366, int(text) + 1])
        texts = [f"{value:0{len(text)}}"] * 4 + [text[1:], f"0{text}", text[-2:], f" {text}", f"-{text}", f"+{text}", ""]
    else:
        others = next((names for names in (MONTHS, WEEKDAYS, ["AM", "PM"], ["AD", "BC"]) if text[:2] in (own[:2] for own in names)))
        other = random.choice(others)
        texts = [text.lower(), text.upper(), text[:3], other, other[:3]]
    return replace(part, text=random.choice(texts))


def joined(random: Random, parts: list[Part], separators: list[str]) -> Part:
    separator = random.choice(separators)
    return Part(separator.join(part.pattern for part in parts), separator.join(part.text for part in parts))


def random_text(random: Random, has_date: bool, has_time: bool, is_strict: bool) -> Part:
    moment = random_moment(random)
    date = date_parts(random, moment, is_strict) if has_date else []
    time = time_parts(random, moment, is_strict) if has_time else []
    if not is_strict and random.random() < 0.2:
        parts = random.choice([own for own in (date, time) if own])
        removed = random.choice(parts)
        # Without a week, Y has another meaning than in Neo4j.
        if removed.pattern[0] != "w" and len(parts) > 1:
            parts.remove(removed)
    for _ in range(random.choice([0, 0, 1, 1, 2])):
        parts = random.choice([own for own in (date, time) if own])
        position = random.randrange(len(parts))
        if parts[position].text.isdigit() or parts[position].text.istitle() or parts[position].text in ("AM", "PM", "AD"):
            parts[position] = spoiled(random, parts[position])
    groups = [joined(random, date, ["-", "/", ".", " ", ""])] if date else []
    if time:
        groups.append(joined(random, time, [":", ":", " ", ""]))
        groups += zone_parts(random, is_strict, takes_names=has_date)
    whole = joined(random, groups, [" "])
    if is_strict and random.random() < 0.25:
        whole = with_sections(random, whole, moment, has_date and not has_time)
    return replace(whole, text=whole.text + random.choice([""] * 15 + [" ", " x"]))


def with_sections(random: Random, whole: Part, moment: datetime, is_date: bool) -> Part:
    """Adds an optional section to a pattern. It may match the text, a beginning of the text, or nothing."""
    other = joined(random, date_parts(random, moment, is_strict=True), ["-", "/", ".", " ", ""])
    choices = [
        Part(f"['on ']{whole.pattern}", random.choice(["", "on "]) + whole.text),
        Part(f"{whole.pattern}[' ('[EEE, ]G')']", whole.text + random.choice(["", " (AD)", " (Mon, AD)", " (Mon, "])),
    ]
    if is_date:
        choices += [replace(random.choice([whole, other]), pattern=f"[{whole.pattern}][{other.pattern}]")] * 4
    return random.choice(choices)


def written(random: Random, letters: list[str]) -> tuple[str, str]:
    """Returns a random datetime, and a pattern with some of these fields."""
    moment = random_moment(random)
    zone = random.choice([*(f"[{zone}]" for zone in ZONES), "+05:30", "-03:00", "Z"]) if moment.year > 1900 else "+01:00"
    return f"datetime('{moment.isoformat()}{zone}')", " ".join(random.sample(letters, 5))


SIMPLE_FIELDS = "G y yy yyyy yyyyy YYYY M MM MMM MMMM w W D DDD d F E EEEE u a H k K hh m ss S SSS Z X XX XXX".split()
FORMATTER_FIELDS = [
    *SIMPLE_FIELDS,
    *"GGGG GGGGG uuuu Q QQ QQQ QQQQ QQQQQ MMMMM LLL EEEEE e ee eee c SSSSSS n N A x xx xxx XXXXX ZZZZ ZZZZZ O OOOO VV z".split(),
]


def cypher_statement(random: Random) -> str:
    function = random.choice(["date", "date", "localtime", "time", "localdatetime", "datetime", "datetime", "format"])
    if function == "format":
        value, pattern = written(random, FORMATTER_FIELDS)
        return f'format({value}, "{pattern}")'
    has_date = function not in ("localtime", "time")
    part = random_text(random, has_date, has_time=function != "date", is_strict=True)
    return f'toString({function}("{part.text}", "{part.pattern}"))'


def apoc_statement(random: Random) -> str:
    function = random.choice(["parse", "parse", "parse", "toZonedTemporal", "convertFormat", "convertFormat", "format"])
    zone = random.choice(ZONES)
    if function == "format" and random.random() < 0.5:
        value, pattern = written(random, SIMPLE_FIELDS)
        return f'apoc.date.format({value}.epochMillis, "ms", "{pattern}", "{zone}")'
    if function == "format":
        value, pattern = written(random, FORMATTER_FIELDS)
        return f'apoc.temporal.format({value}, "{pattern}")'
    has_date, has_time = random.choice([(True, True), (True, True), (True, False), (False, True)])
    part = random_text(random, has_date, has_time, is_strict=function == "convertFormat")
    # APOC returns null for an empty text.
    text = part.text or "x"
    if function == "parse":
        return f'apoc.date.parse("{text}", "ms", "{part.pattern}", "{zone}")'
    if function == "toZonedTemporal":
        return f'toString(apoc.temporal.toZonedTemporal("{text}", "{part.pattern}", "{zone}"))'
    target = " ".join(fields for fields, is_there in zip(ALL_FIELDS.split(), [has_date, has_time]) if is_there)
    return f'apoc.date.convertFormat("{text}", "{part.pattern}", "{target}")'


def loose_parts(random: Random, moment: datetime) -> list[Part]:
    """Returns any few fields of a moment. They seldom determine a date or a time."""
    week_year, week = week_of(moment)
    parts = [
        Part("yyyy", f"{moment.year:04}"),
        Part("YYYY", f"{week_year:04}"),
        random.choice([number(random, "M", moment.month), name(random, "M", MONTHS[moment.month - 1])]),
        number(random, "d", moment.day),
        number(random, "D", moment.timetuple().tm_yday),
        number(random, "w", week),
        name(random, "E", WEEKDAYS[moment.weekday()]),
        number(random, "H", moment.hour),
        number(random, "h", moment.hour % 12 or 12),
        Part("a", "AM" if moment.hour < 12 else "PM"),
        number(random, "m", moment.minute),
        number(random, "s", moment.second),
        Part("SSS", f"{moment.microsecond // 1000:03}"),
    ]
    return random.sample(parts, random.randint(1, 6))


def is_known_to_differ(read: set[str], wanted: set[str]) -> bool:
    """Returns whether only one of the databases may write some wanted letter after strict reading of these letters."""
    has_date = any(read >= set(letters) for letters in ("yMd", "yD", "YwE"))
    has_hour = "H" in read or read >= set("ha")
    has_time = has_hour and ("s" not in read or "m" in read) and ("S" not in read or "s" in read)
    names_period = read in [set(letters) for letters in ("y", "yM", "Y", "Yw")] or (has_date and not read & set("HhamsS"))
    derived = (set() if has_date else set("y")) | (set() if has_time else set("ha"))
    if not has_date and read >= set("DE") and "w" not in read:
        derived.add("w")
    return bool(wanted & derived) or (names_period and not wanted <= read)


def pair_statement(random: Random) -> str:
    """Returns a statement that reads a text by one pattern, and writes it by another."""
    function = random.choice(["convertFormat"] * 3 + ["fields", "parse", "toZonedTemporal"])
    moment = random_moment(random)
    parts = loose_parts(random, moment)
    letters = {part.pattern[0] for part in parts}
    others = [part for part in loose_parts(random, moment) if part.pattern[0] in letters or random.random() < 0.2]
    targets = [*random.sample(parts, 1), *others]
    source = joined(random, parts, ["-", "/", " "])
    target = joined(random, targets, [".", " "]).pattern
    arguments = f'"{source.text}", "{source.pattern}"'
    invents_time = "a" in letters and not letters & set("Hh")
    can_read_strictly = not invents_time and not letters >= set("yYwE")
    # Without a week, Y has another meaning in lenient reading than in Neo4j.
    can_read_leniently = "Y" not in letters or "w" in letters
    if not (can_read_strictly if function in ("convertFormat", "fields") else can_read_leniently):
        return pair_statement(random)
    if function == "fields":
        return f"apoc.date.fields({arguments})"
    if function == "convertFormat":
        if is_known_to_differ(letters, {part.pattern[0] for part in targets}):
            return pair_statement(random)
        return f'apoc.date.convertFormat({arguments}, "{target}")'
    if function == "parse":
        return f'apoc.date.format(apoc.date.parse("{source.text}", "ms", "{source.pattern}"), "ms", "{target}")'
    return f'apoc.temporal.format(apoc.temporal.toZonedTemporal({arguments}), "{target}")'


def random_pairs(statements: int) -> Case:
    """Returns statements with pairs of patterns, for Neo4j 5.26. They are the same for the same number."""
    random = Random(1)
    return [f":try RETURN {pair_statement(random)} AS v" for _ in range(statements)]


def random_case(statements: int) -> Case:
    """Returns statements with APOC's functions, for Neo4j 5.26. They are the same for the same number."""
    random = Random(1)
    return [f":try RETURN {apoc_statement(random)} AS v" for _ in range(statements)]


def random_case_2026(statements: int) -> Case:
    """Returns statements with Cypher's own functions, for Neo4j 2026.08. They are the same for the same number."""
    random = Random(1)
    return [f":try RETURN {cypher_statement(random)} AS v" for _ in range(statements)]
