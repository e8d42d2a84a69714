#!/usr/bin/env python3
"""Derives the binary interface of the shared libraries from the installed headers.

usage: interface.py exports OUTPUT HEADER...                  writes the linker's version script
       interface.py check [--update [--unreleased]] [HEADER...]

`check` compares the headers with abi.txt, which holds the number in the soname and a hash of each declaration. If a
declaration has changed or is gone, programs that were built earlier cannot use the new libraries, and --update raises
the number. New declarations are only recorded, and so are new members at the end of an enum, or of a struct that
Octo allocates and programs receive by pointer. --unreleased keeps a number that no release has had yet. Without HEADER,
it checks the headers that meson.build in this folder lists.
"""
# Reads: tools/sdk/abi.txt *.h
import argparse
import hashlib
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator, Sequence

HERE = pathlib.Path(__file__).resolve().parent
COMMENT = re.compile(r"/\*.*?\*/|//[^\n]*", re.S)
FUNCTION = re.compile(r"\b(octo_\w+)\s*\((?!\s*\*)")
VARIABLES = re.compile(r"\bextern\b[^;({]*;")
VARIABLE = re.compile(r"\b(octo_\w+)\s*[,;[]")
TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|\w+|\S')
TAGS = ("struct", "union", "enum")
GROWING = ("struct octo_machine_context",)  # The built-in state machine, which programs may call, ignores later members.


def version_script(headers: Sequence[pathlib.Path]) -> str:
    text = "".join(COMMENT.sub(" ", header.read_text()) for header in headers)
    names = sorted({*FUNCTION.findall(text), *VARIABLE.findall("".join(VARIABLES.findall(text)))})
    # Each library has only some of the names. Linkers accept a pattern that matches nothing, but not such a name.
    patterns = "".join(f"    {name[:-1]}[{name[-1]}];\n" for name in names)
    return f"{{\n  global:\n{patterns}  local: *;\n}};\n"


def tokens(root: pathlib.Path, headers: Sequence[pathlib.Path]) -> Iterator[str]:
    """Yields the tokens of the headers with all macros expanded, without those of system headers."""
    source = "".join(f'#include "{header}"\n' for header in headers)
    text = subprocess.run(["cc", "-std=c11", "-E", "-I", root, "-x", "c", "-"], input=source, text=True, check=True,
                          stdout=subprocess.PIPE).stdout
    ours = False
    for line in text.splitlines():
        if marker := re.match(r'# \d+ "(.*)"', line):
            ours = pathlib.Path(marker[1]).is_relative_to(root)
        elif ours and not line.startswith("#"):
            yield from TOKEN.findall(line)


def declarations(words: Iterator[str]) -> Iterator[list[str]]:
    """Yields the declarations at file scope. Inline functions are compiled into the caller, so they are left out."""
    current: list[str] = []
    depth = 0
    for word in words:
        current.append(word)
        depth += (word == "{") - (word == "}")
        inline = "inline" in current[:12]
        if depth == 0 and word == ("}" if inline else ";"):
            if not inline and current[0] != "_Static_assert":
                yield current
            current = []


def name_of(words: list[str]) -> str | None:
    """Returns None for a declaration that only announces a struct."""
    if "{" in words:
        brace = words.index("{")
        if words[brace - 1] in TAGS:
            return f"{words[brace - 1]} {words[brace + 1]}"  # an enum without a tag is named after its first member
        return " ".join(words[brace - 2:brace])
    if len(words) == 3 and words[0] in TAGS:
        return None
    names = [word for before, word in zip(["", *words], words) if word.startswith("octo_") and before not in TAGS]
    text = " ".join(words)
    found = FUNCTION.search(text) or re.search(r"\( \* (octo_\w+) \)", text)
    return found[1] if found else names[-1] if names else text


def interface(root: pathlib.Path, headers: Sequence[pathlib.Path]) -> dict[str, list[str]]:
    return {name: words for words in declarations(tokens(root, headers)) if (name := name_of(words))}


def digest_of(words: Sequence[str]) -> str:
    return hashlib.sha256(" ".join(words).encode()).hexdigest()[:12]


def extends(name: str, now: dict[str, list[str]], digest: str) -> bool:
    """Says whether an enum or a growing struct is the recorded one with more members at its end.

    In an enum they may stand before a final *_COUNT, unless another declaration uses that, as in the size of an array.
    """
    words = now.get(name, [])
    if name in GROWING:
        return any(digest_of([*words[:at + 1], "}", ";"]) == digest for at, word in enumerate(words) if word == ";")
    if words[:1] != ["enum"] or words[-3:] != [",", "}", ";"]:
        return False
    endings = [words[-2:]]
    if words[-4].endswith("_COUNT") and sum(words[-4] in other for other in now.values()) == 1:
        endings.append(words[-4:])
    return any(digest_of(words[:at + 1] + ending) == digest
               for at, word in enumerate(words) if word == "," for ending in endings)


def check(arguments: argparse.Namespace) -> int:
    root, record = arguments.root.resolve(), arguments.record
    listed = re.findall(r"'([\w/-]+\.h)'", (HERE / "meson.build").read_text())
    declared = interface(root, [header.resolve() for header in arguments.headers] or [root / name for name in listed])
    now = {name: digest_of(words) for name, words in declared.items()}
    first, *lines = record.read_text().splitlines()
    number = int(first.removeprefix("soname "))
    before = {name: digest for digest, name in (line.split(" ", 1) for line in lines)}
    changed = sorted(name for name in before
                     if now.get(name) != before[name] and not extends(name, declared, before[name]))
    added = sorted(name for name in now if now[name] != before.get(name) and name not in changed)
    for what, names in ("changed or removed", changed), ("new", added):
        if names:
            print(f"{what}: {', '.join(names)}")
    if arguments.update:
        number += bool(changed) and not arguments.unreleased
        record.write_text(f"soname {number}\n" + "".join(f"{now[name]} {name}\n" for name in sorted(now)))
        print(f"the soname ends in .so.{number}")
    elif changed or added:
        print("Run tools/sdk/interface.py check --update" + (", which raises the soname." if changed else "."))
        return 1
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    exports = commands.add_parser("exports")
    exports.add_argument("output", type=pathlib.Path)
    exports.add_argument("headers", type=pathlib.Path, nargs="+")
    checks = commands.add_parser("check")
    checks.add_argument("--update", action="store_true")
    checks.add_argument("--unreleased", action="store_true")
    checks.add_argument("--root", type=pathlib.Path, default=HERE.parent.parent, help="the folder of the headers")
    checks.add_argument("--record", type=pathlib.Path, default=HERE / "abi.txt")
    checks.add_argument("headers", type=pathlib.Path, nargs="*")
    arguments = parser.parse_args()
    if arguments.command == "check":
        return check(arguments)
    arguments.output.write_text(version_script(arguments.headers))
    return 0


if __name__ == "__main__":
    sys.exit(main())
