#!/usr/bin/env python3
"""Writes files of the source tree into a C file, as the table TABLEs of builtin.h, sorted by name.

usage: embed.py TABLE OUT.c FILE...
"""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]


def rows(text):
    for at in range(0, len(text), 16):
        yield "    " + " ".join(f"{byte}," for byte in text[at:at + 16])


def main():
    table = sys.argv[1]
    out, *paths = map(pathlib.Path, sys.argv[2:])
    paths.sort(key=lambda path: path.stem)
    lines = ["/* Made by sim/scenario/embed.py. */", '#include "sim/scenario/builtin.h"', ""]
    for number, path in enumerate(paths):
        lines += [f"/* {path.name} */", f"static const uint8_t text_{number}[] = {{",
                  *rows(path.read_bytes()), "};"]
    lines += ["", f"const struct scenario_builtin {table}s[] = {{"]
    lines += [f'    {{"{path.stem}", "{path.resolve().relative_to(ROOT)}", text_{number}, sizeof text_{number}}},'
              for number, path in enumerate(paths)]
    lines += ["};", f"const uint32_t {table}_count = {len(paths)};", ""]
    out.write_text("\n".join(lines))


main()
