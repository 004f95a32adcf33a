"""The program `kotoba` that this package holds."""

import os
import sys
from pathlib import Path

PROGRAM = Path(__file__).parent / "bin" / "kotoba"


def main() -> None:
    """Replaces this process with the program. This is the command `kotoba` that the package installs."""
    os.execv(PROGRAM, ["kotoba", *sys.argv[1:]])
