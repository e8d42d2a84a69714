#!/usr/bin/env python3
"""Uses an installed Octo as a new project does: plays the CI jobs of examples/project, and builds what --init writes.

usage: test_project.py BUILD MESON COMPILER... -- CLASS...

`First` and `Installed` install BUILD into a folder. `Package` builds the Debian packages of HEAD and unpacks them, and
`Subproject` lets Meson clone HEAD; both take minutes. `Workflows` needs the validators that `tools/check --only project`
installs.
"""
# Reads: examples/project/ examples/first/ README.md tools/sdk/ meson.build docs/meson.build sim/farm/meson.build
import json
import os
import pathlib
import re
import shlex
import shutil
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
SYMPTOM = "a customer has lost a sold seat"


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.home = pathlib.Path(folder.name).resolve()
        flags = shlex.join(word for word in COMPILER if word.startswith("-"))
        cls.environment = {**os.environ, "CC": shlex.join(word for word in COMPILER if not word.startswith("-")),
                           "CFLAGS": flags, "LDFLAGS": flags, "OCTO_PROGRESS": "off"}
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


class First(Case):
    def folder(self):
        return pathlib.Path(tempfile.mkdtemp(dir=self.home))

    def test_the_commands_that_init_prints_pass(self):
        for kind in "machine", "engine":
            with self.subTest(kind):
                folder = self.folder()
                printed = self.command("octo-sim", "--init", kind, cwd=folder)
                self.assertEqual(sorted(os.listdir(folder)), ["Makefile", f"{kind}.c"])
                self.assertIn("EDIT", (folder / f"{kind}.c").read_text())
                self.assertTrue((ROOT / re.search(r"docs/\w+/\w+.md", printed)[0]).is_file())
                build, run, search = re.findall(r"(?m)^  (.*)", printed)
                self.assertNotIn("warning", self.command(build, cwd=folder))
                self.assertIn("seed 1: ok", self.command(*run.split(), cwd=folder))
                self.command(*search.replace("--for 10m", "--seeds 1..8").split(), cwd=folder)
                self.assertTrue((folder / "findings/index.html").is_file())
                self.assertIn("exists", self.command("octo-sim", "--init", kind, cwd=folder, status=2))

    def test_the_test_of_the_engine_sees_a_quorum_that_is_too_small(self):
        folder = self.folder()
        self.command("sh", "-ec", "octo-sim --init engine; sed -i 's|> node->nodes / 2|> 0|' engine.c; make", cwd=folder)
        self.assertIn("broken: linearizable", self.command("./engine", "--seeds", "1..200", cwd=folder, status=1))

    def test_the_readme_shows_the_list_of_a_state_machine(self):
        sample = (ROOT / "README.md").read_text().split("test_project.py -->\n```console\n")[1].split("```")[0]
        *setup, search = re.findall(r"(?m)^\$ (.*?)(?: +#.*)?$", sample)
        folder = self.folder()
        self.command("sh", "-ec", "\n".join(setup), cwd=folder)
        folder, = folder.iterdir()
        shown = re.sub(r"(?m)^\$ .*\n", "", sample)
        printed = self.command(*search.split(), "--jobs", 1, cwd=folder, status=1)
        numbers = re.compile(r" *\d+( runs?)?")
        self.assertIn(numbers.sub("#", shown), numbers.sub("#", printed))


class Project(Case):
    """Each job has a new clone, always in the same place, as on a CI service."""

    def setUp(self):
        self.path, self.origin, self.runner, self.artifacts = (
            self.home / self._testMethodName / name for name in ("developer", "origin", "a runner's", "artifacts"))
        shutil.copytree(self.example, self.path)
        self.git("init", "--bare", self.origin)
        self.git("init", "--initial-branch=main")
        self.only("seats:build/seats")

    def git(self, *words):
        return self.command("git", "-c", "user.name=Ada", "-c", "user.email=ada@example.org", *words, cwd=self.path)

    def push(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=A change")
        self.git("push", self.origin, "main")

    def edit(self, name, old, new):
        text = (self.path / name).read_text()
        self.assertEqual(text.count(old), 1)
        (self.path / name).write_text(text.replace(old, new))
        self.push()

    def only(self, tests):
        self.edit("ci/octo", re.search(r"(?m)^tests=.*", (self.path / "ci/octo").read_text())[0], f"tests='{tests}'")

    def checkout(self):
        """The build stays, which saves time."""
        for old in self.runner.glob("*"):
            if old.name not in ("build", "subprojects"):
                self.command("rm", "-rf", old)
        self.git("clone", "--depth=1", "--branch=main", self.origin.as_uri(), self.home / "clone")
        shutil.copytree(self.home / "clone", self.runner, dirs_exist_ok=True)
        shutil.rmtree(self.home / "clone")

    def job(self, *words, status=0):
        """Returns the output and the summary."""
        summary = self.home / "summary.md"
        summary.write_text("")
        return self.command(self.runner / "ci/octo", *words, status=status, GITHUB_STEP_SUMMARY=str(summary)), summary.read_text()

    def change(self, status):
        self.checkout()
        summary = self.job("change", "--seeds", "1..4", status=status)[1]
        self.assertEqual(self.command("git", "status", "--porcelain", cwd=self.runner), "")
        return summary

    def shards(self, *indexes):
        """Leaves the merge's runner with the artifacts, which have neither modes nor empty folders."""
        shutil.rmtree(self.artifacts, ignore_errors=True)
        for index in indexes:
            self.checkout()
            self.job("shard", f"{index}/2", "--seeds", "1..4")
            for file in (self.runner / "octo-out").rglob("[!.]*"):
                if file.is_file():
                    copy = self.artifacts / file.relative_to(self.runner)
                    copy.parent.mkdir(parents=True, exist_ok=True)
                    copy.write_bytes(file.read_bytes())
        self.checkout()
        if indexes:
            shutil.copytree(self.artifacts, self.runner, dirs_exist_ok=True)

    def merge(self, status):
        output, summary = self.job("merge", "main", status=status)
        self.git("pull", "--ff-only", self.origin, "main")
        return output + summary

    def night(self, status):
        self.shards(1, 2)
        return self.merge(status)

    def reports(self, name):
        """Returns the numbers of JUnit's failures and of SARIF's results."""
        report = self.runner / "octo-out/reports" / name
        run, = json.loads(report.with_suffix(".sarif").read_text())["runs"]
        return len(list(xml.etree.ElementTree.parse(report.with_suffix(".xml")).iter("failure"))), len(run["results"])

    def entries(self, name):
        return sorted(plan.parent.name for plan in (self.path / "findings" / name).glob("[1-9]*/failure.plan"))


class LifeOfADefect:
    def test_the_life_of_a_defect(self):
        self.change(0)
        self.assertEqual(self.reports("seats"), (0, 0))

        self.edit("seats.c", RIGHT, WRONG)
        self.assertIn(SYMPTOM, self.change(1))
        self.assertEqual(self.reports("seats"), (1, 1))
        self.assertIn(SYMPTOM, self.night(1))
        entry, = self.entries("seats")
        self.assertIn(SYMPTOM, self.change(0))

        self.shards(1, 2)
        self.command(BUILD / "tools/octo-sim", "--findings", "findings/seats", "--mark", "1=known", "--why", "marked at night", cwd=self.path)
        self.push()
        self.assertIn("marked at night", self.merge(0))

        self.edit("seats.c", WRONG, RIGHT)
        self.assertIn("fixed", self.night(0))
        self.command(MESON, "test", "-C", self.runner / "build")
        self.edit("seats.c", RIGHT, WRONG)
        self.change(1)
        self.assertEqual(self.entries("seats"), [entry])


class Installed(LifeOfADefect, Project):
    def test_a_lost_shard_is_named_and_the_list_is_kept(self):
        self.shards(2)
        self.assertIn("shard 1/2 is missing", self.merge(4))
        self.edit("seats.c", RIGHT, WRONG)
        self.shards(1)
        self.merge(1)
        entry, = self.entries("seats")
        self.shards()
        self.merge(2)
        self.assertEqual(self.entries("seats"), [entry])

    @unittest.skipUnless(shutil.which("cmake"), "cmake is not installed")
    def test_a_change_with_cmake(self):
        script = (self.path / "ci/octo").read_text()
        self.edit("ci/octo", re.search(r"(?s)build\(\) \{\n(.*?)\n\}", script)[1], re.search(r"`(cmake.*)`", script)[1])
        self.change(0)
        self.assertIn("100% tests passed", self.command("ctest", cwd=self.runner / "build"))


class Programs(Project):
    def test_programs_beside_linked_code(self):
        self.only("seats:build/seats redis:octo-sim")
        self.edit("scenarios/redis.conf", "always", "everysec")
        self.assertIn("acknowledged write is lost", self.night(1))
        self.assertEqual((len(self.entries("seats")), len(self.entries("redis"))), (0, 1))
        self.change(0)
        uploaded = re.findall(r"sarif_file: (.*?),", (self.path / ".github/workflows/change.yaml").read_text())
        self.assertCountEqual([self.runner / name for name in uploaded], self.runner.glob("octo-out/reports/*.sarif"))
        self.edit("scenarios/redis.conf", "everysec", "always")
        self.assertIn("fixed", self.night(0))


class Package(LifeOfADefect, Project):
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


class Subproject(LifeOfADefect, Project):
    @classmethod
    def provide(cls):
        return ROOT / "examples/project"

    def setUp(self):
        super().setUp()
        self.edit("subprojects/octo.wrap", "https://example.org/octo.git", ROOT.as_uri())
        self.edit("subprojects/octo.wrap", "= main", "= " + self.command("git", "-C", ROOT, "rev-parse", "HEAD"))
        self.checkout()
        self.command(MESON, "setup", "build", "--force-fallback-for=octo", "--buildtype=plain", cwd=self.runner)
        self.assertTrue((self.runner / "subprojects/octo/.git").exists())


class Workflows(unittest.TestCase):
    def validate(self, *words):
        path = f"{BUILD}/validators/bin:{BUILD}/linters/bin:{os.environ['PATH']}"
        return execute(*words, cwd=ROOT / "examples/project", variables={"PATH": path}, status=0).stdout

    def test_github(self):
        workflows = ".github/workflows/change.yaml", ".github/workflows/night.yaml"
        self.validate("actionlint", *workflows)
        self.validate("check-jsonschema", "--builtin-schema", "vendor.github-workflows", *workflows)

    def test_gitlab(self):
        self.validate("check-jsonschema", "--builtin-schema", "vendor.gitlab-ci", ".gitlab-ci.yml")

    def test_kubernetes(self):
        self.assertEqual(self.validate("kubernetes-validate", "--strict", "ci/kubernetes.yaml").count("passed for resource"), 2)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[SPLIT + 1:]])
