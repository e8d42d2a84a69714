#!/usr/bin/env python3
"""Checks the format of C files, with clang-format 14 or 17.

usage: format.py CLANG_FORMAT FILE...

They disagree about the space after the star in `} * name;`, so both forms pass.
"""
import linecache
import re
import subprocess
import sys


def main() -> int:
    formatter, *files = sys.argv[1:]
    done = subprocess.run([formatter, "--dry-run", *files], stderr=subprocess.PIPE, text=True)
    if done.returncode != 0:
        sys.exit(done.stderr)
    offences = [f"{name}:{line}:{column}: not formatted; run {formatter} -i {name}"
                for name, line, column in re.findall(r"(?m)^(.+):(\d+):(\d+): warning:", done.stderr)
                if not ((star := re.match(r" *} \*(?= ?\w)", linecache.getline(name, int(line)))) and
                        star.end() + 1 == int(column))]
    print(*offences, f"{len(offences)} offences", sep="\n")
    return 1 if offences else 0


if __name__ == "__main__":
    sys.exit(main())
