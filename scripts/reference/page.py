"""The Markdown that all reference pages share, and how the generators run a program."""

from __future__ import annotations

import os
import re
import subprocess
import textwrap
from collections.abc import Iterable, Sequence
from pathlib import Path

NOTICE = "Written by scripts/generate.sh from the code; edits are overwritten."


def environment() -> dict[str, str]:
    """Returns the environment without KotobaDB's variables, which change settings and show in help texts."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("KOTOBA_")}
    return {**kept, "NO_COLOR": "1"}


def output_of(program: Path, *arguments: str) -> str:
    """Runs a program and returns its standard output."""
    command = [str(program), *arguments]
    return subprocess.run(command, env=environment(), check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout


def page(title: str, blocks: Iterable[str]) -> str:
    return "\n\n".join([f"# {title}", NOTICE, *(block.strip("\n") for block in blocks if block)]) + "\n"


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def fenced(text: str) -> str:
    return f"```text\n{text}\n```"


def prose(text: str) -> str:
    """Joins the lines of a plain text, and escapes what Markdown would take for a tag or for emphasis."""
    parts = re.split(r"(`[^`]*`)", " ".join(text.split()))
    return "".join(part if part.startswith("`") else re.sub(r"([<*])", r"\\\1", part) for part in parts)


def sentence(text: str) -> str:
    return text if not text or text.endswith(".") else f"{text}."


def paragraph(text: str) -> str:
    return textwrap.fill(text, width=120, break_long_words=False, break_on_hyphens=False)


def table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Returns a table without the columns that are empty in every row, or nothing if there are no rows."""
    if not rows:
        return ""
    columns = [column for column in range(len(header)) if any(row[column] for row in rows)]

    def line(cells: Sequence[str]) -> str:
        return "| " + " | ".join(cells[column].replace("|", "\\|") for column in columns) + " |"

    return "\n".join([line(header), "|" + "---|" * len(columns), *map(line, rows)])
