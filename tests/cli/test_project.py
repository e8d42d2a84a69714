#!/usr/bin/env python3
"""Copies examples/project out of the tree, and plays nights of its CI with its own script.

usage: test_project.py BUILD MESON COMPILER... -- CLASS...

The classes differ in where Octo comes from. `Installed` installs BUILD into a folder. `Package` builds the Debian
packages of HEAD and unpacks them, and `Subproject` lets Meson clone HEAD; both take minutes. `Slurm` needs a running
Slurm (tools/farm/slurm-one-machine --run), and `Workflows` the linters actionlint and check-jsonschema.
"""
# Reads: examples/project/ examples/ci/ tools/sdk/ meson.build docs/meson.build sim/farm/meson.build
import contextlib
import os
import pathlib
import re
import shlex
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree

from harness import ROOT, execute

SPLIT = sys.argv.index("--")
BUILD, MESON, *COMPILER = sys.argv[1:SPLIT]
BUILD = pathlib.Path(BUILD).resolve()
RIGHT, WRONG = "!held && !seat->sold)", "!held)"
SIGNATURE = "machine: a customer has lost a sold seat"


class Project(unittest.TestCase):
    shards = "2"

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.home = pathlib.Path(folder.name).resolve()
        flags = shlex.join(word for word in COMPILER if word.startswith("-"))
        cls.environment = {**os.environ, "CC": shlex.join(word for word in COMPILER if not word.startswith("-")),
                           "CFLAGS": flags, "LDFLAGS": flags, "FARM_TIME": "1h"}
        cls.environment.pop("GITHUB_STEP_SUMMARY", None)
        cls.example = cls.provide()

    @classmethod
    def command(cls, *words, status=0, cwd=None, **variables):
        return execute(*words, cwd=cwd, env=cls.environment | variables, stderr=subprocess.STDOUT, status=status).stdout

    @classmethod
    def use(cls, root, programs):
        """Points pkg-config at an installation below `root`, and returns its copy of the project."""
        pkgconfig = next(root.rglob("octo-farm.pc")).parent
        for file in pkgconfig.glob("*.pc"):
            file.write_text(file.read_text().replace("prefix=", f"prefix={root}", 1))
        cls.environment.update(PKG_CONFIG_PATH=str(pkgconfig), PATH=f"{programs}:{os.environ['PATH']}")
        return next(root.rglob("examples/project"))

    @classmethod
    def provide(cls):
        cls.command(MESON, "install", "-C", BUILD, "--no-rebuild", "--quiet", "--tags", "devel,doc",
                    "--destdir", cls.home / "root")
        return cls.use(cls.home / "root", BUILD / "tools")

    def setUp(self):
        self.path = self.home / f"a user's {self._testMethodName}"
        shutil.copytree(self.example, self.path)
        self.last_seed = 0

    def script(self, path, *words, status=0, **variables):
        """Each night may go a few seeds further. A limit of time would let the host's speed choose the runs."""
        self.last_seed += 12 * (words[0] in ("night", "slurm", "build"))
        flags = "--jobs 1" if words[0] == "change" else f"--jobs 1 --seeds 1..{self.last_seed}"
        self.command(path / "ci/farm", *words, status=status, FARM_SHARDS=self.shards, FARM_FLAGS=flags, **variables)

    def edit(self, name, old, new):
        text = (self.path / name).read_text()
        self.assertEqual(text.count(old), 1)
        (self.path / name).write_text(text.replace(old, new))

    def job(self, name, status):
        """Runs a job, and returns its summary."""
        self.script(self.path, name, status=status)
        return (self.path / "farm-out/report/summary.md").read_text()

    def runs(self):
        """The verdict of each seed of the last night."""
        with contextlib.closing(sqlite3.connect(self.path / "farm-baseline/farm.db")) as db:
            return dict(db.execute("SELECT seed, verdict FROM run"))

    def plans(self):
        return sorted(path.name for path in (self.path / "plans").iterdir())

    def junit(self, tag):
        report = xml.etree.ElementTree.parse(self.path / "farm-out/report/junit.xml")
        return [element.get("message") for element in report.iter(tag)]


class SixNights:
    def test_six_nights(self):
        tried = set()

        def night(status):
            summary = self.job("night", status)
            fresh = self.runs().keys() - tried
            tried.update(fresh)
            self.assertTrue(fresh)
            self.assertIn(f"covered {len(tried)} distinct seeds, {len(fresh)} of them new", summary)
            return summary, fresh

        summary, _ = night(0)
        self.assertIn("1 plan: 1 passed", summary)
        shipped = self.plans()

        _, fresh = night(0)
        self.assertEqual(fresh, self.runs().keys(), "no seed is repeated")

        self.edit("seats.c", RIGHT, WRONG)
        summary, _ = night(1)
        plan, = set(self.plans()) - set(shipped)
        self.assertRegex(summary, rf"(?s)### New failures\n\n#### `{SIGNATURE}`.*: buy \d \d: ok\n.*: hold \d \d: ok\n")
        self.assertNotIn(str(self.home), summary + (self.path / "plans" / plan).read_text())
        replays = re.findall(r"^build/seats --.*", summary, re.M)
        self.assertEqual(len(replays), 2)
        for replay in replays:
            self.assertIn("has lost a sold seat", self.command("sh", "-c", replay, status=1, cwd=self.path))
        self.assertIn("Fail:               1", self.command(MESON, "test", "-C", self.path / "build", status=1))
        failed = {seed for seed, verdict in self.runs().items() if verdict == "broken"}

        summary, _ = night(1)
        self.assertIn(f"### Failures that are still open\n\n#### `{SIGNATURE}`", summary)
        self.assertIn(min(failed), self.runs())
        self.assertEqual(self.plans(), sorted([*shipped, plan]))
        self.assertTrue(self.junit("failure"))

        with open(self.path / "known-failures.txt", "a") as file:
            print(SIGNATURE, file=file)
        summary, _ = night(0)
        self.assertIn(f"### Known failures\n\n- `{SIGNATURE}`", summary)
        self.assertIn(f"known      plans/{plan}", summary)
        self.assertNotIn("Unused", summary)
        self.assertEqual(self.junit("failure"), [])
        self.assertIn(f"known failure: {SIGNATURE}", self.junit("skipped"))

        self.edit("seats.c", WRONG, RIGHT)
        summary, _ = night(0)
        self.assertIn(f"passed     plans/{plan}", summary)
        self.assertRegex(summary, rf"### Unused known failures\n\n.*\n\n- line 5: `{SIGNATURE}`")
        self.assertIn(f"`{SIGNATURE}` is fixed", summary)
        self.command(MESON, "test", "-C", self.path / "build")


class Installed(SixNights, Project):
    def checkout(self, name, *artifacts):
        """What a CI service gives a job: a new checkout in another place, with the files of earlier jobs."""
        path = self.home / name
        shutil.rmtree(path, ignore_errors=True)
        shutil.copytree(self.path, path, ignore=shutil.ignore_patterns("build", "farm-*"))
        for artifact in artifacts:  # which have lost their modes
            shutil.copytree(artifact, path / artifact.name, copy_function=shutil.copyfile, dirs_exist_ok=True)
        return path

    def test_jobs_on_separate_runners(self):
        self.edit("seats.c", RIGHT, WRONG)
        self.script(self.path, "build")
        shard = self.checkout("shard", self.path / "farm-out")
        self.script(shard, "shard", "2/2")
        report = self.checkout("report", shard / "farm-out")
        page = self.home / "step-summary"
        self.script(report, "report", status=1, GITHUB_STEP_SUMMARY=str(page))
        self.assertIn("missing: 1", page.read_text())
        self.assertIn("What happens:", page.read_text())

        # Nobody has committed the plan, and the workload no longer reaches the bug.
        self.edit("seats.c", '{"hold", "hold", "buy", "buy", "refund"}', '{"refund", "refund", "buy", "buy", "refund"}')
        shutil.copytree(report / "farm-baseline", self.path / "farm-baseline")
        summary = self.job("night", 1)
        self.assertEqual(set(self.runs().values()), {"ok"})
        self.assertIn(f"failure  {SIGNATURE}", summary)
        self.assertRegex(summary, r"\A# Somebody must act\n\n## .*\n\n- \*\*probes never hit:\*\* `buy-after-expiry, "
                                  r"hold-of-sold-seat`\n- \*\*commands that never succeeded:\*\* `buy, look, refund`\n")

    def use_stock_programs(self):
        with open(self.path / "ci/farm.conf", "a") as file:
            print("program=''\nbuild=''", file=file)
        shutil.rmtree(self.path / "plans")
        self.shards = "1"

    def test_a_lost_shard_is_red_and_keeps_the_baseline(self):
        self.use_stock_programs()
        self.job("night", 0)
        before = self.runs()
        self.script(self.path, "build")
        self.assertIn("did not run", self.job("report", 3))
        self.assertEqual(self.runs(), before)
        self.script(self.path, "shard", "1/2")
        self.assertIn("is incomplete", self.job("report", 3))

    @unittest.skipUnless(shutil.which("cmake"), "cmake is not installed")
    def test_a_change_with_cmake(self):
        settings = (self.path / "ci/farm.conf").read_text()
        self.edit("ci/farm.conf", re.search(r"^build=.*", settings, re.M)[0],
                  f"build='{re.search(r'cmake -B.*', settings)[0]}'")
        self.edit("scenarios/seats.yaml", "seeds: 100", "seeds: 5")
        self.assertIn("- 5 runs\n", self.job("change", 0))
        self.assertIn("100% tests passed", self.command("ctest", cwd=self.path / "build"))
        self.edit("plans/anybody-can-buy-a-held-seat.plan", 'result="ok"', 'result="no"')
        self.assertIn("1 stale", self.job("change", 5))
        self.assertIn("1 tests failed", self.command("ctest", cwd=self.path / "build", status=8))

    def test_stock_programs_run_scenario_files(self):
        self.use_stock_programs()
        self.job("night", 0)
        first = self.runs()
        self.job("night", 0)
        self.assertFalse(first.keys() & self.runs().keys())
        self.edit("scenarios/seats.yaml", "mix: swarm", "mix: none\nrequire:\n  kill: 1")
        self.assertIn("\nocto-sim --scenario scenarios/seats.yaml --seed ", self.job("night", 1))
        (self.path / "known-failures.txt").write_text("non-vacuous: the scenario requires kill\nnon-vacuous: *\n")
        self.assertIn("### Known failures", self.job("night", 0))


class Package(SixNights, Project):
    @classmethod
    def provide(cls):
        source = cls.home / "octo"
        cls.command("git", "clone", "--quiet", ROOT, source)
        cls.command("dpkg-buildpackage", "-us", "-uc", "-b", cwd=source,
                    DEB_BUILD_OPTIONS="noopt nostrip noautodbgsym", DEB_CFLAGS_APPEND="-g0")
        shutil.rmtree(source)
        for package in cls.home.glob("*.deb"):
            cls.command("dpkg-deb", "--extract", package, cls.home / "root")
        return cls.use(cls.home / "root", cls.home / "root/usr/bin")


class Subproject(SixNights, Project):
    @classmethod
    def provide(cls):
        return ROOT / "examples/project"

    def setUp(self):
        super().setUp()
        self.edit("subprojects/octo.wrap", "https://example.org/octo.git", ROOT.as_uri())
        self.edit("subprojects/octo.wrap", "= main", "= " + self.command("git", "-C", ROOT, "rev-parse", "HEAD"))
        self.command(MESON, "setup", "build", "--force-fallback-for=octo", "--buildtype=plain", cwd=self.path)
        self.assertTrue((self.path / "subprojects/octo/.git").exists())


class Slurm(Project):
    def test_a_night(self):
        self.edit("seats.c", RIGHT, WRONG)
        summary = self.job("slurm", 1)
        self.assertIn(SIGNATURE, summary)
        self.assertNotIn("not the whole farm", summary)
        self.assertEqual({seed % 2 for seed in self.runs()}, {0, 1})
        self.assertEqual(len(self.plans()), 2)


class Workflows(unittest.TestCase):
    def lint(self, linter, *words):
        program = shutil.which(linter) or shutil.which(linter, path=BUILD / "linters/bin")
        if not program:
            self.skipTest(f"{linter} is not installed")
        execute(program, *words, cwd=ROOT / "examples/project", status=0)

    def test_github(self):
        self.lint("actionlint", ".github/workflows/change.yaml", ".github/workflows/night.yaml",
                  "../ci/.github/workflows/octo.yaml")

    def test_gitlab(self):
        self.lint("check-jsonschema", "--builtin-schema", "vendor.gitlab-ci", ".gitlab-ci.yml", "../ci/.gitlab-ci.yml")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[SPLIT + 1:]])
