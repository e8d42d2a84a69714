#!/usr/bin/env python3
"""Puts the page of octo-view together and writes it into a C file.

usage: embed.py OUT.c INDEX.html FILE...

INDEX.html names the other files, and they are written in its place: <link rel="stylesheet"
href="NAME"> and <script src="NAME"></script>. The run goes between the tags of
<script id="run" type="text/plain"></script>.
"""
import pathlib
import re
import sys

RUN = '<script id="run" type="text/plain">'
NAMED = re.compile(r'<link rel="stylesheet" href="([^"]+)">|<script src="([^"]+)"></script>')


def joined(index: pathlib.Path, files: dict[str, pathlib.Path]) -> str:
    used: set[str] = set()

    def content(match: re.Match[str]) -> str:
        name = match[1] or match[2]
        if name not in files:
            sys.exit(f"{index}: names {name}, which is not given")
        used.add(name)
        text = files[name].read_text()
        if "</script" in text or "</style" in text:
            sys.exit(f"{files[name]}: would end the element that it stands in")
        return f"<style>\n{text}</style>" if match[1] else f"<script>\n{text}</script>"

    page = NAMED.sub(content, index.read_text())
    if used != set(files):
        sys.exit(f"{index}: does not name {', '.join(sorted(set(files) - used))}")
    return page


def array(name: str, text: str) -> list[str]:
    data = text.encode()
    rows = ["    " + " ".join(f"{byte if byte < 128 else byte - 256}," for byte in data[at:at + 16])
            for at in range(0, len(data), 16)]
    return [f"const char {name}[] = {{", *rows, "};", f"const size_t {name}_bytes = sizeof {name};"]


def main() -> None:
    out, index, *files = map(pathlib.Path, sys.argv[1:])
    head, run, tail = joined(index, {file.name: file for file in files}).partition(RUN)
    if not run or RUN in tail:
        sys.exit(f"{index}: needs one {RUN}")
    lines = ["/* Made by sim/view/embed.py. */", '#include "sim/view/page.h"', "",
             *array("view_page_head", head + run), *array("view_page_tail", tail), ""]
    out.write_text("\n".join(lines))


main()
