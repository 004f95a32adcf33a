"""Reads and writes the case files, the recorded answers and the list of known differences. README.md describes them."""

from dataclasses import dataclass
from pathlib import Path

from variants import variants

INDENT = "    "

Case = list[str]


@dataclass(frozen=True)
class Answer:
    statement: str
    lines: tuple[str, ...]

    def text(self) -> str:
        return "".join([f"{self.statement}\n", *(f"{INDENT}{line}\n" for line in self.lines)])


@dataclass(frozen=True)
class Difference:
    """An answer of KotobaDB that is known not to be Neo4j's. If it has no lines, it stands for any answer."""

    file: str
    answer: Answer

    def text(self) -> str:
        return f"{self.file}: {self.answer.text()}"

    def covers(self, found: "Difference") -> bool:
        is_same_statement = (self.file, self.answer.statement) == (found.file, found.answer.statement)
        return is_same_statement and self.answer.lines in ((), found.answer.lines)


def paragraphs(path: Path) -> list[list[str]]:
    """Returns the runs of lines between empty lines."""
    found: list[list[str]] = [[]]
    for line in path.read_text(encoding="utf-8").split("\n"):
        if line.strip():
            found[-1].append(line)
        else:
            found.append([])
    return [lines for lines in found if lines]


def without_comments(lines: list[str]) -> list[str]:
    return [line for line in lines if not line.startswith("//")]


def parse_answers(lines: list[str]) -> list[Answer]:
    answers: list[Answer] = []
    for line in without_comments(lines):
        if line.startswith(INDENT):
            last = answers.pop()
            answers.append(Answer(last.statement, (*last.lines, line.removeprefix(INDENT))))
        else:
            answers.append(Answer(line, ()))
    return answers


def expanded(line: str) -> list[str]:
    directive, _, statement = line.partition(" ")
    if directive != ":vary":
        return [line]
    return [f":try {variant}" for variant in variants(statement)]


def copies_of(case: Case) -> list[Case]:
    """A statement that commits cannot be rolled back, so each of its variants gets a copy of the whole case."""
    for position, line in enumerate(case):
        directive, _, statement = line.partition(" ")
        if directive == ":vary-run":
            return [[*case[:position], f":run {variant}", *case[position + 1 :]] for variant in variants(statement)]
    return [case]


def read_cases(path: Path) -> list[Case]:
    cases = (without_comments([line.strip() for line in lines]) for lines in paragraphs(path))
    return [[statement for line in copy for statement in expanded(line)] for case in cases if case for copy in copies_of(case)]


def read_recording(case_file: Path) -> list[list[Answer]]:
    path = case_file.with_suffix(".answers")
    if not path.exists():
        return []
    return [parse_answers(lines) for lines in paragraphs(path)]


def write_recording(case_file: Path, cases: list[list[Answer]]) -> None:
    text = "\n".join("".join(answer.text() for answer in case) for case in cases)
    case_file.with_suffix(".answers").write_text(text, encoding="utf-8")


def read_differences(path: Path) -> list[Difference]:
    differences: list[Difference] = []
    for lines in paragraphs(path):
        if not lines[0].startswith("//"):
            raise SystemExit(f"{path.name}: this difference has no reason: {lines[0]}")
        for answer in parse_answers(lines):
            file, _, statement = answer.statement.partition(": ")
            differences.append(Difference(file, Answer(statement, answer.lines)))
    return differences
