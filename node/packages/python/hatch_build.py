"""Marks the wheel as one for Linux on this machine's architecture.

The program contains its own glibc, and resolves host names without the host's NSS modules. It therefore uses no library of the host,
and the tags name both glibc and musl.
"""

import platform
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class PlatformTag(BuildHookInterface):  # type: ignore[misc]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        machine = platform.machine()
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-manylinux_2_17_{machine}.musllinux_1_1_{machine}"
