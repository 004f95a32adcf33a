"""Writes commands.md from what `--help` prints for every command."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from page import code, fenced, output_of, page, paragraph, prose, sentence, table

INTRODUCTION = """
This page lists all commands of the program `kotoba` and of the plugin `kubectl kotoba`, with their options. Every
command prints the same information if you pass `--help`.

In a usage line, `<NAME>` is a required value, `[NAME]` is an optional value, and `...` marks a value that can be
repeated. The options of a program itself, except `--version`, are also accepted by its commands. An option overrides
its environment variable. The defaults of `kotoba serve` are listed under [settings](../settings.md).
"""

# The first line of an argument or option, for example "  -c, --cluster <ADDR>". A short description may follow it.
ENTRY = re.compile(r"(?:  (?=[-<\[])|      (?=--))(\S.*?)(?:  +(.*))?")


@dataclass(frozen=True)
class Option:
    """An option or a positional argument."""

    heading: str
    name: str
    text: str


@dataclass
class Command:
    name: str
    about: list[str]
    usage: str
    options: list[Option]
    # The examples and remarks that follow the options.
    notes: str
    subcommands: list[Command]


def render(built: Path) -> str:
    blocks = [INTRODUCTION]
    for file, name in [("kotoba", "kotoba"), ("kubectl-kotoba", "kubectl kotoba")]:
        blocks.extend(section(read(built / file, name, []), level=2, inherited=[]))
    return page("Commands", blocks)


def read(program: Path, name: str, words: list[str]) -> Command:
    """Reads the help of a command and of all commands below it."""
    about, rest = output_of(program, *words, "--help").split("Usage: ", 1)
    usage, *parts = re.split(r"\n\n(?=\S)", rest.rstrip())
    options: list[Option] = []
    subcommands: list[Command] = []
    notes: list[str] = []
    for part in parts:
        heading, *lines = part.splitlines()
        if heading == "Commands:":
            for line in lines:
                word = line.split()[0]
                if word == "help":
                    continue
                below = read(program, name, [*words, word])
                if aliases := take("alias(?:es)?", line)[0]:
                    below.about.append(f"This command can also be called as {code(aliases)}.")
                subcommands.append(below)
        elif not notes and lines and ENTRY.fullmatch(lines[0]):
            options.extend(options_of(heading.rstrip(":"), lines))
        else:
            notes.append(part)
    return Command(
        name=" ".join([name, *words]),
        about=about.strip().split("\n\n"),
        usage=textwrap.dedent(" " * len("Usage: ") + usage),
        options=[option for option in options if option.name != "-h, --help"],
        notes="\n\n".join(notes),
        subcommands=subcommands,
    )


def options_of(heading: str, lines: list[str]) -> list[Option]:
    entries: list[tuple[str, list[str]]] = []
    for line in lines:
        if entry := ENTRY.fullmatch(line.rstrip()):
            entries.append((entry[1], [entry[2] or ""]))
        else:
            entries[-1][1].append(line.strip())
    return [Option(heading, name, "\n".join(text).strip()) for name, text in entries]


def section(command: Command, level: int, inherited: list[Option]) -> Iterator[str]:
    yield f"{'#' * level} {command.name}"
    yield from (paragraph(sentence(prose(text))) for text in command.about)
    yield fenced(command.usage)
    yield table(
        ["Command", "Purpose"],
        [[link(below.name), sentence(prose(below.about[0]))] for below in command.subcommands],
    )
    # The help of a command repeats the global options, though not always in the same layout.
    known = [row(option) for option in inherited]
    own = [option for option in command.options if row(option) not in known]
    for heading in dict.fromkeys(option.heading for option in own):
        title = {"Arguments": "Argument", "Options": "Option"}.get(heading, f"Option ({heading})")
        rows = [row(option) for option in own if option.heading == heading]
        yield table([title, "Default", "Environment variable", "Description"], rows)
    if command.notes:
        yield fenced(command.notes)
    for below in command.subcommands:
        yield from section(below, level + 1, inherited or command.options)


def link(name: str) -> str:
    return f"[{code(name)}](#{name.replace(' ', '-')})"


def row(option: Option) -> list[str]:
    default, text = take("default", option.text)
    variable, text = take("env", text)
    listed, text = take("possible values", text)
    text, _, explained = text.partition("Possible values:")
    sentences = [sentence(prose(part)) for part in text.split("\n\n") if part.strip()]
    if listed:
        sentences.append(f"Values: {', '.join(map(code, listed.split(', ')))}.")
    for value, meaning in re.findall(r"^- ([^:\n]+):? *(.*)$", explained, re.MULTILINE):
        sentences.append(f"<br>{code(value)}: {sentence(prose(meaning))}" if meaning else f"<br>{code(value)}")
    return [code(option.name), code(default), code(variable.partition("=")[0]), " ".join(sentences)]


def take(key: str, text: str) -> tuple[str, str]:
    """Returns the value of a remark such as `[default: 30]`, and the text without that remark."""
    remark = re.search(rf"\[{key}: (.*?)\](?=\s|$)", text)
    return (remark[1], text.replace(remark[0], "")) if remark else ("", text)
