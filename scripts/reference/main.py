"""Writes the pages of docs/reference: main.py FOLDER_OF_THE_PROGRAMS OUTPUT_FOLDER. scripts/generate.sh runs it."""

import json
import sys
from pathlib import Path

import commands
import functions
import member
import metrics
import missing
import resources
from page import output_of


def main(built: Path, folder: Path) -> None:
    operator = json.loads(output_of(built / "kotoba-operator", "reference"))
    pages = {
        "commands.md": commands.render(built),
        "resources.md": resources.render(operator["definitions"]),
    }
    with member.running(built / "kotoba") as running:
        pages["functions.md"] = functions.render(running)
        pages["missing.md"] = missing.render(running)
        if sys.platform == "linux":
            pages["metrics.md"] = metrics.render(running, operator["metrics"])
        else:
            print("metrics.md is SKIPPED: a member reports all process metrics only on Linux", file=sys.stderr)
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in pages.items():
        (folder / name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]))
