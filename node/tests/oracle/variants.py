"""Expands the directive `:vary` into statements that call one function or procedure with unusual arguments."""

import re
from collections.abc import Iterator

CALL = re.compile(r"@([\w.]+)\(")
TOKEN = re.compile(r"'(?:\\.|[^'\\])*'|\"(?:\\.|[^\"\\])*\"|.")


def split_list(text: str) -> tuple[list[str], str]:
    """Splits a text that follows an opening bracket. Returns the items, and the text after the closing bracket."""
    items = [""]
    depth = 0
    for token in TOKEN.finditer(text):
        if token[0] in ")]}" and depth == 0:
            return [item.strip() for item in items if item.strip()], text[token.end() :]
        if token[0] == "," and depth == 0:
            items.append("")
            continue
        depth += (token[0] in "([{") - (token[0] in ")]}")
        items[-1] += token[0]
    raise SystemExit(f"a bracket is not closed: {text}")


def untyped(literal: str) -> str:
    """Hides the type of a literal from the compiler, as a parameter of a driver does."""
    return f"{{v: {literal}}}.v"


def with_one_replaced(items: list[str], position: int, replacement: str) -> str:
    return ", ".join([*items[:position], replacement, *items[position + 1 :]])


def unusual_values(sample: str) -> Iterator[str]:
    yield "null"
    if re.fullmatch(r"-?\d+", sample):
        yield untyped(f"{sample}.5")
        yield untyped(f"'{sample}'")
    elif re.fullmatch(r"-?\d+\.\d+|true|false", sample):
        yield untyped(f"'{sample}'")
    elif sample.startswith("'"):
        yield "''"
    elif sample.startswith("["):
        yield "[]"
        yield "[null]"
    elif sample.startswith("{"):
        yield "{}"
        entries, _ = split_list(sample[1:])
        for position, entry in enumerate(entries):
            key, value = entry.split(": ", 1)
            for unusual in unusual_values(value):
                yield "{" + with_one_replaced(entries, position, f"{key}: {unusual}") + "}"


def variants(statement: str) -> list[str]:
    """Returns the statement, and a copy for each unusual value of each argument of the call that is marked with `@`."""
    call = CALL.search(statement)
    if call is None:
        raise SystemExit(f"no call is marked with @: {statement}")
    arguments, rest = split_list(statement[call.end() :])
    lists = [", ".join(arguments)]
    for position, argument in enumerate(arguments):
        lists += [with_one_replaced(arguments, position, unusual) for unusual in unusual_values(argument)]
    return [f"{statement[: call.start()]}{call[1]}({changed}){rest}" for changed in dict.fromkeys(lists)]
