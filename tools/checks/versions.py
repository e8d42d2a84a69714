"""The versions of the tools and libraries that a check uses."""
import functools
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import uuid
from collections.abc import Set

INSTALL = pathlib.Path(__file__).resolve().parent.parent / "install"
# A package is known by the names of its programs and of its Python modules.
PROVIDED = re.compile(r"(?m)^ *(?:/usr)?/(?:s?bin/(\S+)$|lib/python3/dist-packages/(\w+))")


def output(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, text=True, capture_output=True).stdout if shutil.which(command[0]) else ""


@functools.cache
def packages(flag: str) -> dict[str, frozenset[str]]:
    """For each installed package of `tools/install FLAG`, with its version, the words by which a script can use it."""
    listing = output("dpkg-query", "--show", "--showformat=@@${Package} ${Version}\\n${db-fsys:Files}",
                     *output(INSTALL, "--list", flag).split())
    return {entry.partition("\n")[0]: frozenset(program or module for program, module in PROVIDED.findall(entry))
            for entry in listing.split("@@")[1:]}


@functools.cache
def common() -> list[str]:
    """What every check depends on. Without Debian's packages that is not known, and equals nothing that was recorded."""
    return [platform.machine(), sys.version.split()[0], output("gcc", "--version"), *(packages("--check") or [uuid.uuid4().hex])]


@functools.cache
def go() -> str:
    return output("go", "version")


def used_by(words: Set[str]) -> list[str]:
    """The versions for a check whose command and scripts have these words."""
    return [*common(), *(package for package, names in packages("--all").items() if not names.isdisjoint(words)),
            *([go()] if "gofmt" in words or "CGO_ENABLED" in words else [])]
