"""What tools/check --changed runs for a set of changed files."""
import dataclasses
import fnmatch
import pathlib
from collections.abc import Iterable

from builds import Test
from journal import Sources
from report import run

RUNS = "hashes determinism seeds scenarios plans docs example bench"  # The stages that simulate linked code.
HUNT = "bugs catches"
COMPILES = "@lint @tidy @golden"
UNITS = f"{COMPILES} @unit @fuzz"
PACKAGES = "installed project"
ENGINES = "engine* libraft litmus file-protocols"  # These run other systems than the kernel.
# Tests of real nodes. They use the simulator at most to read or check a history.
REAL = "@cluster @bench octod* backup running directory settings divergence metrics failover discovery tls octo-load"


def without(*groups: str) -> str:
    return " ".join(["*", *(f"!{name}" for group in groups for name in group.split())])


NODE = without("programs-* octo-check*", ENGINES) + " programs-pairs"
CORE = without("programs-* octo-check*", ENGINES, PACKAGES) + " programs-pairs"

# The first row that matches a path decides. A folder stands for all below it, and `*` for any text.
#
# Tests are those of Meson, by name or by @suite, and `!` leaves some out. The stages `lint` and `python` always run, and
# so does each test whose script is a changed file, or names or imports one.
TABLE = [
    # paths                                         stages                   tests
    ("*.md docs/images/ LICENSE",                   "docs",                  ""),
    ("*.scd completions/",                          "",                      "octo-* octod-usage installed"),
    ("tests/golden/hashes.txt",                     "hashes bugs",           ""),
    ("tests/bugs/known-seeds.txt",                  "bugs",                  ""),
    ("oracle/ sim/octo/server/checks/",             f"{RUNS} sweep {HUNT}",  "*"),
    ("sim/octo/strict/ sim/octo/checks.c",          f"{RUNS} sweep {HUNT}",  "*"),
    ("sim/faults/exempt.* sim/faults/cases.*",      f"{RUNS} sweep {HUNT}",  "*"),
    ("tests/bugs/ tools/bugs/ tools/octo-bugs",     f"plans docs {HUNT}",    "@lint view-plans octo-min-table"),
    ("kernel/raft/ kernel/wal/ kernel/snapshot/",   f"{RUNS} sweep",         CORE),
    ("kernel/node/ kernel/kv/ kernel/wire/",        f"{RUNS} sweep",         NODE),
    ("server/",                                     RUNS,                    NODE),
    ("shim/ tools/octod* tools/octoctl*",           "docs",                  NODE),
    ("sim/programs/",                               "hashes docs",           f"{UNITS} programs-*"),
    ("sim/octo/ sim/machine/ scenarios/",           RUNS,                    without("programs-*", REAL)),
    ("sim/view/page/",                              "docs",                  "@lint @view octo-view"),
    ("sim/view/ sim/min/ sim/farm/",                "plans docs",            without(REAL)),
    ("sim/history/",                                "hashes docs",           "*"),
    ("sim/*/",                                      RUNS,                    without(REAL)),
    ("bench/real-bugs/",                            "",                      "real-bugs"),
    ("bench/raft-store/",                           "",                      ""),
    ("tests/programs/test_*.py",                    "",                      ""),
    ("tests/programs/ examples/programs/",          "docs",                  "@lint programs-* installed"),
    ("tests/cli/test_docs.py tests/cli/harness.py", "docs",                  ""),
    ("tests/cli/*.py tests/cluster/*.py",           "",                      ""),
    ("tests/unit/",                                 "",                      UNITS),
    ("seeds/ tests/plans/",                         "seeds plans docs",      "@view plans octo-min*"),
    ("fuzz/",                                       "",                      f"{COMPILES} @fuzz octo-wal"),
    ("*",                                           f"{RUNS} sweep",         "*"),
]


def row_of(path: str) -> tuple[str, str, str]:
    return next(row for row in TABLE if any(fnmatch.fnmatchcase(path, pattern + "*" * pattern.endswith("/"))
                                            for pattern in row[0].split()))


def names_test(patterns: str, test: Test) -> bool:
    """The last pattern that matches decides."""
    names = [test.name, *(f"@{suite}" for suite in test.suites)]
    matching = [pattern for pattern in patterns.split() if fnmatch.filter(names, pattern.removeprefix("!"))]
    return bool(matching) and not matching[-1].startswith("!")


@dataclasses.dataclass
class Selection:
    paths: list[str]
    sources: Sources

    def stages(self) -> set[str]:
        return {"lint", "python", "builds", *(stage for path in self.paths for stage in row_of(path)[1].split())}

    def test_patterns(self) -> list[str]:
        patterns = {row_of(path)[2] for path in self.paths} - {""}
        if any(path.endswith((".py", ".md")) and path not in self.sources.states for path in self.paths):
            patterns.add("*")  # No script leads to a deleted file.
        return ["*"] if "*" in patterns else sorted(patterns)

    def tests(self, tests: Iterable[Test]) -> list[Test]:
        rows = self.test_patterns()
        return [test for test in tests if any(names_test(patterns, test) for patterns in rows) or
                not self.sources.reached(test.command).isdisjoint(self.paths)]


def git(root: pathlib.Path, *words: str) -> list[str]:
    """Returns the items that Git prints, or none if it fails."""
    done = run(["git", "-C", root, *words])
    return [] if done.returncode else list(filter(None, done.stdout.rstrip("\n").split("\0")))


def new_files(root: pathlib.Path) -> list[str]:
    """The files that Git neither tracks nor ignores. Those at the top are left out, because logs and traces go there."""
    return [name for name in git(root, "ls-files", "-z", "--others", "--exclude-standard")
            if "/" in name and (root / name).is_file()]


def changed_since(root: pathlib.Path, commit: str) -> list[str]:
    """The paths at which the working tree differs from a commit. Raises ValueError if there are none, or no such commit.

    The empty name stands for the last commit that the upstream branch also has, or for HEAD without such a branch.
    """
    commit = commit or (git(root, "merge-base", "HEAD", "@{upstream}") or ["HEAD"])[0]
    if not git(root, "rev-parse", "--verify", "--end-of-options", f"{commit}^{{commit}}"):
        raise ValueError(f"'{commit}' is not a commit of this checkout")
    paths = git(root, "diff", "-z", "--name-only", "--no-renames", commit, "--") + new_files(root)
    if not paths:
        raise ValueError(f"nothing has changed since {commit}; name the commit before your change")
    return sorted(paths)
