"""A preprocessor for mdBook that checks the links of the manual.

The pages are also read in the repository, so they have relative links to files outside docs/. The book does not contain
those files, so these links are redirected to the repository's web page.
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

CHECKOUT = Path(__file__).resolve().parents[1]
DOCS = CHECKOUT / "docs"
# Code is matched too, so that text in it is not taken for a link.
CODE_OR_LINK = re.compile(r"```.*?```|`[^`\n]*`|\]\((?P<path>[\w./-]+)(?P<anchor>#[^)]*)?\)", re.DOTALL)
HEADING = re.compile(r"```.*?```|^#+ (?P<title>[^\n]*)", re.DOTALL | re.MULTILINE)


def anchors(page: Path) -> set[str]:
    titles = (heading["title"] for heading in HEADING.finditer(page.read_text()) if heading["title"])
    return {"#" + re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


def chapters(items: list[Any]) -> Iterator[dict[str, Any]]:
    for item in items:
        if "Chapter" in item:
            yield item["Chapter"]
            yield from chapters(item["Chapter"]["sub_items"])


def with_redirected_links(text: str, page: Path, repository: str) -> str:
    def redirect(link: re.Match[str]) -> str:
        if link["path"] is None:
            return link[0]
        target = (page.parent / link["path"]).resolve()
        if not target.exists():
            sys.exit(f"{page.relative_to(CHECKOUT)} links to {link['path']}, which does not exist")
        if link["anchor"] and target.suffix == ".md" and link["anchor"] not in anchors(target):
            sys.exit(f"{page.relative_to(CHECKOUT)} links to {link['path']}{link['anchor']}, but that page has no such heading")
        if target.is_file() and target.is_relative_to(DOCS):
            return link[0]
        return f"]({repository}/blob/main/{target.relative_to(CHECKOUT)}{link['anchor'] or ''})"

    return CODE_OR_LINK.sub(redirect, text)


def main() -> None:
    # mdBook first asks whether its renderer is supported. The exit code 0 means that it is.
    if sys.argv[1:2] == ["supports"]:
        return
    context, book = json.load(sys.stdin)
    repository = context["config"]["output"]["html"]["git-repository-url"]
    unlisted = set(DOCS.rglob("*.md")) - {DOCS / "SUMMARY.md"}
    for chapter in chapters(book["items"]):
        page = DOCS / chapter["source_path"]
        unlisted.discard(page)
        chapter["content"] = with_redirected_links(chapter["content"], page, repository)
    if unlisted:
        names = sorted(str(page.relative_to(DOCS)) for page in unlisted)
        sys.exit(f"add these pages to docs/SUMMARY.md: {', '.join(names)}")
    json.dump(book, sys.stdout)


if __name__ == "__main__":
    main()
