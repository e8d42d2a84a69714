#!/usr/bin/env python3
"""Checks the format of C files.

usage: format.py CLANG_FORMAT FILE...

An earlier release of clang-format laid out some lines in another way. They stay so until someone changes them, and
older-format.txt has their number for each file.
"""
import collections
import pathlib
import re
import subprocess
import sys


def main() -> int:
    formatter, *files = sys.argv[1:]
    listed = pathlib.Path(__file__).with_name("older-format.txt").read_text().splitlines()
    allowed = {name: int(count) for name, count in map(str.split, listed)}
    done = subprocess.run([formatter, "--dry-run", *files], stderr=subprocess.PIPE, text=True)
    if done.returncode != 0:
        sys.exit(done.stderr)
    lines: dict[str, set[int]] = collections.defaultdict(set)
    for name, line in re.findall(r"(?m)^(.+):(\d+):\d+: warning:", done.stderr):
        lines[name].add(int(line))
    offences = [f"{name}: line {', '.join(map(str, sorted(found)))} needs formatting; run git {formatter} -f --binary {formatter}"
                for name, found in lines.items() if len(found) > allowed.get(name, 0)]
    print(*offences, f"{len(offences)} offences", sep="\n")
    return 1 if offences else 0


if __name__ == "__main__":
    sys.exit(main())
