"""Follows docs/local.md with the installed packages."""

import json
import re
import subprocess
from pathlib import Path

import pytest

PAGE = (Path(__file__).parents[3] / "docs/local.md").read_text()


@pytest.fixture(autouse=True)
def files_of_the_page(tmp_path, monkeypatch):
    """A block of the page that begins with a file name in a comment is that file."""
    monkeypatch.chdir(tmp_path)
    for text, name in re.findall(r"```\w+\n((?:#|//) (\w+\.\w+)\n.*?)```", PAGE, re.DOTALL):
        Path(name).write_text(text)


def follow(first_words, replacements=()):
    """Runs the commands of the block that begins with these words, and compares the output that the page shows."""
    block = re.search(rf"```console\n(\$ {re.escape(first_words)}.*?)```", PAGE, re.DOTALL)[1]
    for old, new in replacements:
        block = block.replace(old, new)
    for command, shown in re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", block, re.MULTILINE):
        output = subprocess.run(command, shell=True, check=True, stdout=subprocess.PIPE, text=True, timeout=120).stdout
        assert output == shown or not shown, command


def test_an_edge_list_is_loaded_and_queried_with_the_wheel():
    follow("python first.py")


def test_the_same_program_runs_on_a_cluster_with_another_address():
    command = ["kotoba", "dev", "--address=127.0.0.1:0", "--ready-json", "--stop-with-stdin"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as cluster:
        ready = json.loads(cluster.stdout.readline())
        follow("kotoba --cluster", [("localhost:7700", ready["cluster"]), ("neo4j://localhost:7687", ready["uri"])])
    assert cluster.returncode == 0


def test_the_example_for_pytest_passes():
    subprocess.run(["pytest", "--quiet", "test_people.py"], check=True, timeout=120)


def test_an_edge_list_is_loaded_and_queried_with_the_npm_package():
    follow("node first.mjs")
