"""A static program must not load the host's libraries, because they were built for another glibc and can crash it."""

import json
import os
import subprocess

import pytest
from host_names import with_host_name
from kotobadb.program import PROGRAM

MODULE = r"""
#include <unistd.h>
__attribute__((constructor)) static void report(void) { write(2, "the module was loaded\n", 22); }
"""


def is_static():
    return " => " not in subprocess.run(["ldd", PROGRAM], capture_output=True, text=True).stdout


@pytest.fixture
def open_cluster():
    """The client address of a cluster without a login. A password would need TLS with a host name."""
    command = ["kotoba", "dev", "--members=1", "--address=127.0.0.1:0", "--ready-json", "--stop-with-stdin"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as cluster:
        yield json.loads(cluster.stdout.readline())["cluster"]


@pytest.mark.skipif(not is_static(), reason="the program is dynamically linked")
def test_a_host_name_is_resolved_without_the_nss_modules_of_the_host(open_cluster, tmp_path):
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", tmp_path / "libnss_foreign.so.2"], input=MODULE, text=True, check=True)
    ip, port = open_cluster.split(":")
    prefix = with_host_name("graph.test", ip, "foreign files", tmp_path)
    environment = {**os.environ, "LD_LIBRARY_PATH": str(tmp_path)}

    def run(*command):
        return subprocess.run([*prefix, *command], env=environment, capture_output=True, text=True, timeout=60)

    # This shows that the module is in effect for an ordinary program.
    assert "the module was loaded" in run("getent", "hosts", "graph.test").stderr
    done = run("kotoba", "--cluster", f"graph.test:{port}", "query", "RETURN 6 * 7")
    assert "the module was loaded" not in done.stderr
    assert done.returncode == 0, done.stderr
    assert "42" in done.stdout
