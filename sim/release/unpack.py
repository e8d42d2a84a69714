#!/usr/bin/env python3
"""Makes the kernel of an earlier release fit to be linked beside today's.

usage: unpack.py ARCHIVE PREFIX [FOLDER]

ARCHIVE holds the folder kernel/ of that release. Its code stays as it is, but for the names of its functions, in which
`octo_` becomes `octo_PREFIX_`. It is compiled against today's public headers, which have only grown since: so it takes
today's events and runs today's machines. Without FOLDER the names of the files are printed, and none is written.
"""
import pathlib
import re
import sys
import tarfile

# Today's stand in for these: the public headers, the built-in machine, and the allocator that machines call.
SHARED = re.compile(r"kernel/((base|config|event|machine|memory|node|trace)\.h|(errors|memory|trace)\.c|kv.*)")
DEFINED = re.compile(r"^(?!static)\w[\w *]*\bocto_(\w+)\(", re.MULTILINE)
INCLUDED = re.compile(r'(?<=#include ")[^"]+')


def sources(path: str) -> dict[str, str]:
    texts = {}
    with tarfile.open(path) as archive:
        for member in archive:
            file = archive.extractfile(member)
            if file is not None and member.name.endswith((".c", ".h")) and not SHARED.fullmatch(member.name):
                texts[member.name] = file.read().decode()
    return texts


def main() -> None:
    archive, prefix, *folder = sys.argv[1:]
    texts = sources(archive)
    flat = {name: prefix + name.removeprefix("kernel").replace("/", "_") for name in sorted(texts)}
    if not folder:
        print(*flat.values())
        return
    functions = sorted({found for name, text in texts.items() if name.endswith(".c") for found in DEFINED.findall(text)})
    renames = "".join(f"#define octo_{name}(...) octo_{prefix}_{name}(__VA_ARGS__)\n" for name in functions)
    for name, text in texts.items():
        head = renames if name.endswith(".c") else ""
        body = INCLUDED.sub(lambda found: flat.get(found[0], found[0]), text)
        pathlib.Path(folder[0], flat[name]).write_text(f'{head}#line 1 "{prefix} release: {name}"\n{body}', "utf-8")


if __name__ == "__main__":
    main()
