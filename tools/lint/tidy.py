#!/usr/bin/env python3
"""Runs clang-tidy over the sources of a clang build, each file once, on all cores.

usage: tidy.py CLANG-TIDY BUILD [--list] [--folder=FOLDER] [FLAG]...

--folder takes only the files that lie directly in that folder. --list prints each source and its object file, and checks
nothing. The other flags are passed on to clang-tidy.

Exit status 0 if it finds nothing, 1 if it does, and 77 if clang-tidy or the history is missing.
"""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
CHECKED = re.compile(r"(common|kernel|server|vfs|oracle|sim|shim|tests/(drills|unit)|tools/(load|octod|octoctl))/|"
                     r"fuzz/(fuzz_(compose|gdb|layer|plan)|scenarios)\.c|tests/cli/min_machine\.c")
# These files, and the other folders, are older than this check.
OLDER = {
    "sim/farm": "arguments farm",
    "sim/farm/database": "assertions cases counts inputs known observations requirements rows signatures store summary variation",
    "sim/farm/report": "formats html junit markup ndjson page_coverage page_plots page_style page_tables report",
    "sim/farm/run": "backlog minimize pool",
    "sim/min": "arguments changes commands cuts main output picture pool progress replay report shrink variables workload",
}
# A file that this commit lacks is checked wherever it is, and with these checks too.
BEFORE_NEW_CHECKS = "0d957e6"
NEW_CHECKS = ("bugprone-suspicious-realloc-usage,bugprone-unchecked-string-to-number-conversion,"
              "bugprone-inc-dec-in-conditions,bugprone-command-processor")
# The static analyzer chases pointers through a large heap, and is a fifth faster with huge pages.
ENVIRONMENT = {**os.environ, "GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}


def main() -> int:
    if len(sys.argv) < 3:
        print(__doc__)
        return 2
    program, build = sys.argv[1], pathlib.Path(sys.argv[2])
    if shutil.which(program) is None:
        print(f"{program} is not installed")
        return 77
    folders = [word.partition("=")[2] for word in sys.argv[3:] if word.startswith("--folder=")]
    flags = [word for word in sys.argv[3:] if not word.startswith("--folder=")]
    history = subprocess.run(["git", "-C", ROOT, "ls-tree", "-r", "--name-only", BEFORE_NEW_CHECKS], text=True,
                             capture_output=True)
    if history.returncode != 0:
        print(f"this checkout lacks the commit {BEFORE_NEW_CHECKS}, which tells new files from older ones")
        return 77
    older = {ROOT / name for name in history.stdout.splitlines()}
    # An older header gets the other checks through the older files that include it.
    headers = subprocess.check_output(["git", "-C", ROOT, "ls-files", "-co", "--exclude-standard", "*.h"], text=True)
    new_headers = "|".join(name for name in headers.splitlines() if ROOT / name not in older)
    new_flags = [f'--config={{InheritParentConfig: true, Checks: "{NEW_CHECKS}"}}', f"--header-filter=/({new_headers})$"]
    # A file that is compiled for several programs has several commands, and clang-tidy would analyze it for each.
    commands: dict[pathlib.Path, dict[str, str]] = {}
    for command in json.loads((build / "compile_commands.json").read_text()):
        source = pathlib.Path(command["directory"], command["file"]).resolve()
        path = os.path.relpath(source, ROOT)
        place = os.path.dirname(path)
        is_new = source not in older and not source.is_relative_to(build.resolve())
        if ((is_new or CHECKED.match(path) and source.stem not in OLDER.get(place, "").split()) and
                (place in folders or not folders)):
            commands.setdefault(source, command)
    if "--list" in flags:
        print("\n".join(f"{source.relative_to(ROOT)} {command['output']}" for source, command in commands.items()))
        return 0
    with tempfile.TemporaryDirectory() as folder, \
            concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        pathlib.Path(folder, "compile_commands.json").write_text(json.dumps(list(commands.values())))

        def findings(source: pathlib.Path) -> str:
            more = [] if source in older else new_flags
            done = subprocess.run([program, "-quiet", "-p", folder, *more, *flags, source], text=True,
                                  capture_output=True, env=ENVIRONMENT)
            return "" if done.returncode == 0 else f"{source}:\n{done.stdout}{done.stderr}"
        found = [text for text in pool.map(findings, commands) if text]
    print("\n".join([*found, f"{len(commands)} files, {len(found)} with findings"]))
    return 1 if found or not commands else 0


if __name__ == "__main__":
    sys.exit(main())
