#!/usr/bin/env python3
"""Checks headers and includes: each header compiles alone and twice, and layers are kept.
Also checks that the generic part of the simulator names nothing of Octo's engines, and that the files that comments
name exist.

usage: headers.py ROOT COMPILER...

A file may include every header of its own layer, which is its top folder. From the folders that LAYERS names for it, it
may include the installed headers and the one that is named after its folder. Fuzzers look inside, as unit tests do.
Inside sim/, a file may include the installed headers, and those of its own layer of SIM_LAYERS and the layers below.
The folders of PROGRAMS_LAYERS include and call only those below them, and assign only to their own state.

Exit status 0 or 1.
"""
# Reads: *.c *.h *.def tools/sdk/meson.build
import concurrent.futures
import fnmatch
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

# Each layer, with the folders that it may use. It may name only earlier layers, so there is no circle.
LAYERS = {
    "common": [],
    "kernel": [],
    "server": ["common/json", "kernel", "kernel/inspect", "kernel/lower", "kernel/ship"],
    "vfs": ["kernel"],
    "oracle": ["kernel"],
    "sim": ["common/*", "kernel", "kernel/check", "kernel/kv", "kernel/ship", "server", "server/*", "vfs", "vfs/*",
            "oracle", "oracle/backup", "oracle/cluster", "oracle/history", "oracle/kv", "oracle/outcome",
            "oracle/raft", "oracle/verdict"],
    "shim": ["common/json", "kernel", "kernel/inspect", "kernel/ship", "kernel/snapshot", "kernel/wal", "server",
             "server/*", "vfs", "vfs/watch"],
    "tools": ["common/*", "kernel", "kernel/inspect", "server", "server/*", "vfs", "oracle", "sim", "sim/farm",
              "sim/history", "sim/programs", "sim/view", "shim", "shim/*"],
    "examples": ["kernel", "kernel/ship", "sim", "sim/farm", "shim", "shim/journal"],
    "bench": ["kernel", "kernel/wal", "server", "server/*", "vfs", "oracle", "oracle/history", "sim", "shim"],
    "fuzz": ["common*", "kernel*", "server*", "vfs*", "oracle*", "sim*", "shim*", "tools*"],
}
# The layers inside sim/, from the lowest up, with their folders.
SIM_LAYERS = {
    "base": ["base", "elf"],
    "data": ["scenario", "plan", "history", "results", "coverage", "view", "defects", "formats"],
    "world": ["world", "decisions", "faults", "workload", "files"],
    "engines": ["octo", "release", "programs", "engine", "foreign", "machine"],
    "run": ["run"],
    "commands": ["farm", "findings", "min", "main"],
}
# The layers inside sim/programs/, from the lowest up, with their members of struct programs_run. The lowest has the
# files state.* and kind.h. The other files at the top of sim/programs/ are above all of them.
PROGRAMS_LAYERS = {
    "state": [],
    "verdict": ["judgement", "census", "clues"],
    "faults": ["cluster", "nodes", "policies", "avoid"],
    "clients": ["clients"],
    "kinds": ["kind_state"],
    "phases": ["phases"],
    "top": [],
}
PROGRAMS_EVENTS = {"event_tell", "work_begin_maybe", "serving_begin"}  # Any layer may call these.
DEFINITION = re.compile(r"^(?!static)[a-z][^\n(=;]*?\b(\w+)\([^;{]*\)\n\{", re.M)
ASSIGNMENT = re.compile(r"\b(?:(?:run|run_of\([^()]*\))->(\w+)|node_of\([^()]*\))(?:(?:->|\.)\w+|\[[^]]*\])*\s*"
                        r"(?:[-+*|&^]?=(?!=)|\+\+|--)")
# Commands make runs only through sim/run/run.h.
ONLY_IN_RUN = re.compile(r"\b((octo_)?world_create\w*|octo_world_run|octo_plan_record\w*)(?=\()")
# The generic part of the simulator knows its nodes only through sim/world/engine.h. It may speak of
# leaders and majorities, and use the kernel's basic types and its disk operations.
GENERIC = ("sim/world", "sim/faults", "sim/plan", "sim/decisions", "sim/results", "sim/workload")
ENGINE_HEADERS = ("sim/octo/", "server/", "oracle/", "kernel/raft/", "kernel/wal/", "kernel/wire/")
ENGINE_WORDS = re.compile(
    r"(?<![a-z])(raft|terms?|vot(e[drs]?|ers|ing)|append(s|ed)?|heartbeats?|snapshots?|segments?|wal|"
    r"learners?|(log|read|commit)[ _](index|entry|entries)|replicas?_\w+|"
    r"octo_(oracles|node_(?!id\b)\w+|index|config|entry|effects?|role|release|members|lane|server|file_kind|"
    r"message(?!_copy)|event_\w+|file_[a-z]+))(?![a-z])", re.I)
SYSTEM_IN_KERNEL = {"stdalign.h", "stdbool.h", "stddef.h", "stdint.h", "string.h", "limits.h",
                    "stdatomic.h", "xxhash.h", "lz4.h", "sodium.h"}
INCLUDE = re.compile(r'^\s*#\s*include\s+([<"])([^>"]+)[>"]', re.M)
COMMENT = re.compile(r'"(?:\\.|[^"\\\n])*"|(/\*.*?\*/)', re.S)
SOURCE_NAME = re.compile(r"(?<![\w/.*<-])((?:[\w-]+/)*[a-z][\w-]*\.[ch])(?![\w(-]|\.\w)")


def includes(path):
    return INCLUDE.findall(path.read_text())


def installed_headers(root):
    listing = root / "tools/sdk/meson.build"
    return set(re.findall(r"'([\w/]+\.h)'", listing.read_text())) if listing.is_file() else set()


def circle_offences():
    for number, (layer, uses) in enumerate(LAYERS.items()):
        for used in uses:
            if used.split("/")[0].rstrip("*") not in list(LAYERS)[:number]:
                yield f"{layer}/ may use {used}, which is not below it"


def own_files(root, folders, pattern="*.[ch]"):
    """Leaves out the samples of releases, and the servers that scenarios have installed beside themselves."""
    return sorted(path for folder in folders for path in (root / folder).rglob(pattern)
                  if not {"released", "build-conda", "installed", "old-etcd"} & set(path.relative_to(root).parts))


def layer_offences(root):
    installed = installed_headers(root)
    for folder, allowed in LAYERS.items():
        for path in own_files(root, [folder]):
            for kind, name in includes(path):
                where = f"{path.relative_to(root)}: includes {name}"
                if kind == "<" and not (root / name).is_file():
                    if folder == "kernel" and name not in SYSTEM_IN_KERNEL:
                        yield f"{where}: the kernel may use freestanding headers only"
                    continue
                if (folder == "examples" or "real-bugs" in path.parts) and "/" not in name and (path.parent / name).is_file():
                    continue  # These are compiled outside of the tree.
                target = pathlib.PurePosixPath(name)
                if not (root / name).is_file():
                    yield f"{where}: no such header from the project's root"
                elif target.parts[0] == folder:
                    continue
                elif not any(fnmatch.fnmatch(str(target.parent), pattern) for pattern in allowed):
                    yield f"{where}: {folder}/ may not use {target.parent}/"
                elif folder != "fuzz" and name not in installed and target.stem != target.parent.name:
                    yield f"{where}: it is private to {target.parts[0]}/"


def sim_layer_offences(root: pathlib.Path) -> Iterator[str]:
    names = list(SIM_LAYERS)
    level = {folder: names.index(name) for name, folders in SIM_LAYERS.items() for folder in folders}
    for path in own_files(root, ["sim"]):
        where = path.relative_to(root)
        own = level.get(where.parts[1]) if len(where.parts) > 2 else -1  # Every layer includes those at the top.
        if own is None:
            yield f"{where}: its folder is in no layer of sim/"
            continue
        for _, name in includes(path):
            parts = os.path.normpath(name).split("/")
            if parts[0] == "sim" and level.get(parts[1], -1) > own:
                yield f"{where}: includes {name}: the layer '{names[level[parts[1]]]}' is above it"
        if own == names.index("commands"):
            for call in ONLY_IN_RUN.finditer(path.read_text()):
                yield f"{where}: calls {call[0]}: a command asks sim/run/run.h for a run"


def programs_layer(name: str) -> str | None:
    """Returns the layer of a path from the project's root, or None if it is in none of PROGRAMS_LAYERS."""
    found = re.match(r"sim/programs/(\w+)([./])", os.path.normpath(name))
    if found and found[2] == ".":
        return "state" if found[1] in ("state", "kind") else "top"
    return found[1] if found and found[1] in PROGRAMS_LAYERS else None


def programs_offences(root: pathlib.Path) -> Iterator[str]:
    rank = list(PROGRAMS_LAYERS).index
    owners = {member: layer for layer, members in PROGRAMS_LAYERS.items() for member in members}
    files = [(where, layer, COMMENT.sub("", path.read_text())) for path in own_files(root, ["sim/programs"])
             if (layer := programs_layer(where := str(path.relative_to(root))))]
    homes = {name: layer for _, layer, code in files for name in DEFINITION.findall(code)}
    for where, own, code in files:
        for _, name in includes(root / where):
            layer = programs_layer(name)
            if layer and rank(layer) > rank(own):
                yield f"{where}: includes {name}: the layer '{layer}' is above it"
            elif layer == "kinds" and name.split("/")[3].split(".")[0] != (where.split("/") + [""])[3].split(".")[0]:
                yield f"{where}: includes {name}: it is private to its kind of test"
        for name in sorted(set(re.findall(r"(?<![>.\w])\w+", code)) & homes.keys() - PROGRAMS_EVENTS):
            if rank(homes[name]) > rank(own) and where.endswith(".c"):
                yield f"{where}: uses {name}: the layer '{homes[name]}' is above it"
        for member in (found[1] or "nodes" for found in ASSIGNMENT.finditer(code)):
            if owners.get(member, own) != own:
                yield f"{where}: assigns to '{member}': that state belongs to {owners[member]}/"


def private_includes(root, path, seen):
    """Adds the headers that a file includes to `seen`, and follows those that are private to sim/."""
    for _, name in includes(path):
        if name not in seen and (root / name).is_file():
            seen.add(name)
            if name.startswith("sim/") and name.count("/") > 1:
                private_includes(root, root / name, seen)
    return seen


def generic_offences(root):
    for path in own_files(root, GENERIC):
        where = path.relative_to(root)
        for name in sorted(private_includes(root, path, set())):
            if name.startswith(ENGINE_HEADERS) and not name.startswith("oracle/verdict/"):
                yield f"{where}: depends on {name}: use sim/world/engine.h"
        for number, line in enumerate(path.read_text().splitlines(), 1):
            if where.parent.name == "generated" or where.stem in ("operation", "kv_text"):  # These append to values.
                line = re.sub("append", "", line, flags=re.I)
            if word := ENGINE_WORDS.search(line):
                yield f"{where}:{number}: '{word[0]}' belongs to an engine: use sim/world/engine.h"


def comment_offences(root):
    """A comment names a source file by its name alone, or by its path from a folder above the comment."""
    sources = own_files(root, [*LAYERS, "tests"])
    for path in sources:
        folders = [root / folder for folder in path.relative_to(root).parents]
        for comment in COMMENT.findall(path.read_text()):
            for name in SOURCE_NAME.findall(comment):
                if not any((folder / name).is_file() for folder in folders) and not (
                        "/" not in name and any(source.name == name for source in sources)):
                    yield f"{path.relative_to(root)}: a comment names {name}, which does not exist"


def compile_offences(root, compiler):
    def offence(path):
        name = path.relative_to(root)
        twice = f'#include "{name}"\n#include "{name}"\n'
        run = subprocess.run([*compiler, "-std=c23", "-D_GNU_SOURCE", "-Wall", "-Wextra", "-Werror",
                              "-fsyntax-only", f"-I{root}", "-x", "c", "-"], input=twice,
                             capture_output=True, text=True)
        return run.returncode != 0 and f"{name}: does not compile alone:\n{run.stderr}"

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return filter(None, pool.map(offence, own_files(root, LAYERS, "*.h")))


def main():
    if len(sys.argv) < 3:
        print(__doc__)
        return 2
    root = pathlib.Path(sys.argv[1])
    missing = [folder for folder in LAYERS if not (root / folder).is_dir()]
    if missing:
        print(f"{root} has no folder {', '.join(missing)}: nothing was checked")
        return 1
    offences = [*circle_offences(), *layer_offences(root), *sim_layer_offences(root), *programs_offences(root),
                *generic_offences(root), *comment_offences(root), *compile_offences(root, sys.argv[2:])]
    for offence in offences:
        print(offence)
    print(f"{len(offences)} offences")
    return 1 if offences else 0


if __name__ == "__main__":
    sys.exit(main())
