"""Runs a command with its own /etc/hosts and /etc/nsswitch.conf."""

import os
import subprocess
from pathlib import Path

import pytest

NAMESPACE = ["unshare", "--mount"] if os.geteuid() == 0 else ["unshare", "--mount", "--map-root-user"]


def with_host_name(name: str, ip: str, services: str, folder: Path) -> list[str]:
    """Returns the prefix of a command for which /etc/hosts has this name, and which looks names up by these NSS services."""
    tried = subprocess.run([*NAMESPACE, "true"], capture_output=True, text=True)
    if tried.returncode != 0:
        reason = f"the tests of host names need a mount namespace: {tried.stderr.strip()}"
        if os.environ.get("CI"):
            pytest.fail(reason)
        with open(os.environ.get("KOTOBA_SKIPS", os.devnull), "a") as skips:
            print(reason, file=skips)
        pytest.skip(reason)
    (folder / "hosts").write_text(f"{ip} {name}\n")
    (folder / "nsswitch.conf").write_text(f"hosts: {services}\n")
    script = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"'
    return [*NAMESPACE, "sh", "-c", script, str(folder)]
