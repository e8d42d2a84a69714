#!/usr/bin/env python3
"""Runs the commands whose output the README and docs/ show, and checks the pages' links and each --help.

usage: test_docs.py BUILD [--update]            all of that
       test_docs.py BUILD [--update] PAGE...    the commands of these pages
       test_docs.py BUILD --help-texts          each --help
       test_docs.py --links PAGE...             the links of these pages, and the length of the manual

In a code block of language `console`, a line that starts with "$ " is a command and the lines after it are its output.
"..." stands for any text, or, as a whole line, for any lines. The real time of a run may differ. "seed N" stands for
the seed that the last search has reported as broken, so no page depends on what a certain seed of programs draws. Each
page runs in a folder of its own, which has the examples and build/tools. A comment in the line before a block changes
what happens to it:

    <!-- file: NAME -->        the block is saved under that name
    <!-- kernel bug: NAME -->  from here on the programs have this planted bug, or "none"
    <!-- needs: PROGRAM -->    the page ends here if that is not installed, or the simulator cannot run programs
    <!-- tested by: PATH -->   the block is a session with real programs, which that test covers

--update rewrites output lines that differ only in numbers and hashes.
"""
import concurrent.futures
import importlib.machinery
import importlib.util
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from harness import ROOT, WORK_SECONDS

BLOCK = re.compile(r"^(?:<!-- ([a-z ]+): (\S+) -->\n)?```(\w*)\n(.*?)^```$", re.M | re.S)
COMMAND = re.compile(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", re.M)
NUMBER = re.compile(r" *\b[0-9a-f]{12,}\b| *\d+")
REAL_TIME = re.compile(r"(?<= of virtual time in )[\d.]+")
EXAMPLES = ("bank", "bank2", "counter", "lease", "node", "requests", "ship")
SIMULATORS = ("octo-sim", "octo-min", "octo-farm")
MANUAL_WORDS_MAX = 88_000  # in docs/, as `wc -w` counts them


def octo_bugs():
    loader = importlib.machinery.SourceFileLoader("octo_bugs", str(ROOT / "tools" / "octo-bugs"))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("octo_bugs", loader))
    loader.exec_module(module)
    return module


def link_tools(build, folder, bug):
    """Fills folder/build/tools with the build's programs, or with simulators that have the bug."""
    programs = {path.name: path for path in (build / "tools").glob("octo*") if path.is_file()}
    if bug != "none":
        bugs = octo_bugs()
        planter = bugs.Build(build)
        planter.prepare({f"tools/{name}.c" for name in SIMULATORS})
        programs.update({name: planter.bug_program(bugs.load([bug])[0], f"tools/{name}.c") for name in SIMULATORS})
    (folder / "build/tools").mkdir(parents=True, exist_ok=True)
    for name, path in programs.items():
        (folder / "build/tools" / name).unlink(missing_ok=True)
        (folder / "build/tools" / name).symlink_to(path)


def without_real_time(line):
    return REAL_TIME.sub("#", line)


def matching(shown, printed, shape=without_real_time):
    """For each shown line the printed line that it stands for, or None if the two texts do not match."""
    printed = [line.rstrip() for line in printed]
    patterns = [None if line.strip() == "..." else
                re.compile(".*".join(re.escape(shape(part)) for part in line.rstrip().split("..."))) for line in shown]
    ways = {0: []}  # from a number of printed lines to the earliest way to match them
    for line, pattern in zip(shown, patterns):
        if pattern is None:
            first = min(ways, default=len(printed) + 1)
            ways = {end: ways[first] + [line] for end in range(first, len(printed) + 1)}
        else:
            ways = {end + 1: way + [line if "..." in line else printed[end]] for end, way in ways.items()
                    if end < len(printed) and pattern.fullmatch(shape(printed[end]))}
    return ways.get(len(printed))


def run_block(text, folder, update, problems, seeds):
    """Runs the commands of a block; returns the block, with today's numbers if `update` is set.

    `seeds` collects the failing seeds of the page."""
    def with_seed(part):
        return re.sub(r"(?<=seed )N\b", seeds[-1], part) if seeds else part

    def run(match):
        command, shown = with_seed(match[1]), match[2].splitlines()
        done = subprocess.run(command, shell=True, cwd=folder, text=True, timeout=WORK_SECONDS, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              env={**os.environ, "OCTO_PROGRESS": "off", "OCTO_DATE": "2026-01-01",
                                   "PATH": f"{folder}/build/tools:{os.environ['PATH']}"})
        printed = done.stdout
        if done.returncode != 0 and set(shown) <= {"..."}:
            problems.append(f"$ {command}\nexits with status {done.returncode}, which the page does not show")
        if "seed N: broken" in match[2]:
            seeds.extend(re.findall(r"(?m)^seed (\d+): broken", printed)[:1])
        if matching(list(map(with_seed, shown)), printed.splitlines()) is not None:
            return match[0]
        fresh = matching(shown, printed.splitlines(), lambda line: NUMBER.sub("#", line)) if update else None
        if fresh is None:
            problems.append(f"$ {command}\n--- the page shows\n{match[2]}--- it prints\n{printed[-6000:]}")
            return match[0]
        return f"$ {match[1]}\n" + "".join(line + "\n" for line in fresh)
    return COMMAND.sub(run, text)


def anchors(page):
    headings = re.findall(r"^#+ (.*)$", BLOCK.sub("", page.read_text()), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(page):
    for path, anchor in re.findall(r"\]\((?!\w+:)([^)#]*)#?([^)]*)\)", BLOCK.sub("", page.read_text())):
        target = page.parent / path if path else page
        if not target.exists() or anchor and anchor not in anchors(target):
            yield f"{page.relative_to(ROOT)}: the link to {path}#{anchor} leads nowhere"


def length_problems():
    words = sum(len(page.read_text().split()) for page in ROOT.glob("docs/**/*.md"))
    if words > MANUAL_WORDS_MAX:
        yield f"the manual has {words} words, but may have only {MANUAL_WORDS_MAX}; leave out what no user needs"


def runs_program(build, name):
    probe = [build / "tools/octo-sim", "--scenario", ROOT / "examples/programs/etcd/features/etcd.yaml", "--seed", "1", "--until", "1"]
    return shutil.which(name) and b"cannot be simulated here" not in subprocess.run(probe, capture_output=True).stderr


def check_page(page, build, update):
    """Returns the page's problems, and how many commands it has."""
    problems, commands = [], 0
    skipping, seeds = False, []
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        link_tools(build, folder, "none")
        for example in EXAMPLES:
            (folder / example).symlink_to(build / "examples" / example)
        for example in ("primary-backup", "libraft"):
            (folder / example).symlink_to(build / "examples" / example)
        (folder / "scenarios").symlink_to(ROOT / "scenarios")

        def block(match):
            nonlocal commands, skipping
            directive, argument, language, text = match.groups()
            if directive == "needs" and not runs_program(build, argument):
                print(f"skipped case {page.name}: the simulator cannot run {argument} here", flush=True)
                skipping = True
            if skipping:
                return match[0]
            if directive == "file":
                (folder / argument).write_text(text)
            elif directive == "kernel bug":
                link_tools(build, folder, argument)
            elif directive == "tested by" and (ROOT / argument).is_file():
                return match[0]
            elif directive not in (None, "needs"):
                problems.append(f"'{directive}: {argument}' is not understood")
            if language != "console":
                if text.startswith("$ "):
                    problems.append(f"this block shows a command, so its language must be console:\n{text}")
                return match[0]
            commands += len(COMMAND.findall(text))
            return match[0].replace(text, run_block(text, folder, update, problems, seeds))
        fresh = BLOCK.sub(block, page.read_text())
    if fresh != page.read_text():
        page.write_text(fresh)
    return [f"{page.relative_to(ROOT)}: {problem}" for problem in problems], commands


def help_problems(build):
    """Each program with a manual page needs groups of flags or commands, an example, and no garbled text."""
    for page in sorted(ROOT.glob("docs/*.1.scd")):
        name = page.name.removesuffix(".1.scd")
        text = subprocess.run([build / "tools" / name, "--help"], capture_output=True, text=True, check=True).stdout
        sections = dict(re.findall(r"(?m)^(\S.*):\n((?:  .*\n)+)", text))
        if f"  {name} " not in sections.get("For example", ""):
            yield f"{name} --help has no example"
        if len(sections.keys() - {"For example", "Exit status"}) < 2:
            yield f"{name} --help has no groups"
        if text.count("(") != text.count(")"):
            yield f"{name} --help has an unmatched parenthesis"


def main():
    words = [word for word in sys.argv[1:] if word != "--update"]
    if words in ([], ["--links"]):
        print(__doc__)
        return 2
    build = pathlib.Path(words[0]).resolve()
    named = [pathlib.Path(word).resolve() for word in words[1:] if word != "--help-texts"]
    pages = sorted(named if words[1:] else [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")])
    problems, commands = [], 0
    if words[0] == "--links" or not words[1:]:
        problems += [problem for page in pages for problem in broken_links(page)]
        problems += length_problems()
    if words[1:] in ([], ["--help-texts"]):
        problems += help_problems(build)
    if words[0] != "--links":
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            for found, count in pool.map(lambda page: check_page(page, build, "--update" in sys.argv), pages):
                problems += found
                commands += count
    print("\n".join([*problems, f"{len(pages)} pages, {commands} commands, {len(problems)} problems"]))
    return 1 if problems or not (commands or words[1:]) else 0


if __name__ == "__main__":
    sys.dont_write_bytecode = True
    sys.exit(main())
