"""The database of the installed packages starts, stops and refuses as the manual says."""

import json
import os
import select
import subprocess

import kotobadb
import neo4j
import pytest

PATIENCE_S = 60
# Each caller prints the process id of its database, and ends without stopping it when its standard input closes.
CALLERS = {
    "python": ["python", "-c", "import kotobadb, sys; print(kotobadb.start().pid, flush=True); sys.stdin.read()"],
    "node": ["node", "-e", "require('kotobadb').start().then(db => { console.log(String(db.pid)); process.stdin.resume() })"],
}


def count_nodes(uri, auth):
    with neo4j.GraphDatabase.driver(uri, auth=auth) as driver:
        return driver.execute_query("MATCH (n) RETURN count(n)").records[0][0]


@pytest.mark.parametrize("is_killed", [True, False])
@pytest.mark.parametrize("language", CALLERS)
def test_no_process_and_no_data_survive_the_caller(language, is_killed, tmp_path):
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    with subprocess.Popen(
        CALLERS[language], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment, cwd=tmp_path
    ) as caller:
        database = os.pidfd_open(int(caller.stdout.readline()))
        assert len(list(tmp_path.iterdir())) == 1
        if is_killed:
            caller.kill()
    ended, _, _ = select.select([database], [], [], PATIENCE_S)
    os.close(database)
    assert ended
    assert list(tmp_path.iterdir()) == []


def test_a_folder_keeps_its_data_and_gets_a_new_password(tmp_path):
    with kotobadb.start(tmp_path / "-my graph") as first:
        first.run("query", "CREATE ()")
    with kotobadb.start(tmp_path / "-my graph") as second:
        assert count_nodes(second.uri, second.auth) == 1
        with pytest.raises(neo4j.exceptions.AuthError):
            count_nodes(second.uri, first.auth)


def test_kotoba_dev_opens_the_folder_without_a_login_only_on_request(tmp_path):
    with kotobadb.start(tmp_path) as database:
        database.run("query", "CREATE ()")
    command = ["kotoba", "dev", "--members=1", "--address=127.0.0.1:0", "--stop-with-stdin", "--ready-json", f"--data-dir={tmp_path}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as dev:
        ready = json.loads(dev.stdout.readline())
        with pytest.raises(neo4j.exceptions.AuthError):
            count_nodes(ready["uri"], None)
        assert count_nodes(ready["uri"], (ready["user"], ready["password"])) == 1
    with subprocess.Popen([*command, "--open"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as dev:
        assert count_nodes(json.loads(dev.stdout.readline())["uri"], None) == 1


def test_a_client_without_the_password_is_refused(kotoba):
    with pytest.raises(neo4j.exceptions.AuthError):
        count_nodes(kotoba.uri, None)
    refused = subprocess.run(["kotoba", "-c", kotoba.cluster, "query", "RETURN 1"], capture_output=True, text=True)
    assert "needs a login" in refused.stderr


def test_a_second_start_in_a_folder_names_the_first(tmp_path):
    with kotobadb.start(tmp_path) as first:
        with pytest.raises(kotobadb.KotobaError, match=f"process id {first.pid}, at {first.uri}"):
            kotobadb.start(tmp_path)
        script = "require('kotobadb').start('.').catch(error => console.log(error.message))"
        said = subprocess.run(["node", "-e", script], cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE_S)
        assert f"process id {first.pid}" in said.stdout
        assert count_nodes(first.uri, first.auth) == 0


@pytest.mark.parametrize(("kept", "wrong"), [(1, 3), (3, 1)])
def test_a_wrong_number_of_members_is_refused_and_harms_nothing(kept, wrong, tmp_path):
    with kotobadb.start(tmp_path, members=kept) as database:
        database.run("query", "CREATE ()")
    with pytest.raises(kotobadb.KotobaError, match=f"a cluster of {kept},"):
        kotobadb.start(tmp_path, members=wrong)
    with kotobadb.start(tmp_path, members=kept) as database:
        assert count_nodes(database.uri, database.auth) == 1


def test_a_script_that_does_not_stop_its_database_can_run_again_at_once(tmp_path):
    for _ in range(2):
        subprocess.run(["node", "-e", "require('kotobadb').start('kept')"], cwd=tmp_path, check=True, timeout=PATIENCE_S)
    kotobadb.start(tmp_path / "kept").stop()


def test_a_wrong_flag_and_a_failed_command_give_the_message_of_the_program(kotoba):
    with pytest.raises(kotobadb.KotobaError, match="--no-such-flag"):
        kotobadb.start(flags=["--no-such-flag"])
    with pytest.raises(kotobadb.KotobaError, match="missing.txt"):
        kotoba.run("load", "--nodes", "missing.txt")


def test_the_database_outlives_its_object_and_a_forked_process():
    script = """
import gc, os, sys, kotobadb, neo4j
db = kotobadb.start()
uri, auth = db.uri, db.auth
del db
gc.collect()
if os.fork() == 0:
    sys.exit()
os.wait()
with neo4j.GraphDatabase.driver(uri, auth=auth) as driver:
    driver.verify_connectivity()
"""
    subprocess.run(["python", "-c", script], check=True, timeout=PATIENCE_S)
