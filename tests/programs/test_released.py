#!/usr/bin/env python3
"""The scenarios and plans of programs that earlier releases have shipped or written still work.

usage: test_released.py BUILD [CASE]...

Each tests/released/*/examples.tar.xz has the examples of a release. That release also recorded the plans in its folder
plans/, and NAME.trace has the lines of its trace that show the faults, or also requests and preemptions.
8219142/shop-compose.json is what `docker compose config` makes of the compose file of that release and the next.
bundles/kept.py replays the released bundles.
"""
import collections
import json
import re
import shutil
import tarfile
import unittest

from layouts import ImageCase, Layout, base
from scenario import HERE, Case

SAMPLES = HERE.parent / "released"
# How many scenarios and plans the examples of each release have.
COUNTS = {"2c0fe5b": (24, 12), "caebf15": (54, 41), "8219142": (61, 48), "f15df81": (67, 48),
          "1d27f10": (72, 46), "0d957e6": (76, 66)}
WITHDRAWN = {("caebf15", "disks-3"), ("8219142", "disks-3")}  # A lone append leaves zeros on btrfs.
TOLERANCE_MS = 10  # A fault at a file operation moves with the cost of the calls before it.


def faults_of(trace):
    """Returns the times of each kind of fault on each node, and of each client's requests, in milliseconds."""
    times = collections.defaultdict(list)
    for time, node, kind, detail in re.findall(
            r"(?m)^ *\d+ +([\d.]+) (\S+) \S +\S+ +(fault|boot|release|client|action|request|preempt) +(.*)",
            trace.read_text()):
        words = detail.split()[:1 if kind in ("fault", "boot", "request") else 3]
        times[" ".join([node, kind, *words, *re.findall(r"cut=\S+", detail)])].append(float(time) / 1000)
    return times


class Released(Case):
    def unpack(self, release):
        with tarfile.open(SAMPLES / release / "examples.tar.xz") as archive:
            archive.extractall(self.folder / release)
        return self.folder / release

    def replay(self, plan, *words, **how):
        done = self.tool("octo-sim", "--replay", plan, "--json", *words, **how)
        self.assertTrue(done.stdout, done.stderr)
        return json.loads(done.stdout)

    def assert_shows_its_defect(self, top, plan):
        """Today's signature may say more than the released one."""
        run = self.replay(plan, cwd=top, status=1)
        self.assertIsNone(run["stale"])
        self.assertIn(re.search(r"(?m)^expect (.*)", plan.read_text())[1], run["signature"])


class Recorded(Released):
    def test_each_plan_injects_the_same_faults(self):
        plans = sorted(SAMPLES.glob("*/plans/*.plan"))
        self.assertTrue(plans)
        for plan in plans:
            with self.subTest(f"{plan.parts[-3]}: {plan.stem}"):
                run = self.replay(self.with_own_tools(plan), "--trace", "trace")
                self.assertEqual(run["verdict"], "ok", run["why"])
                if (plan.parts[-3], plan.stem) in WITHDRAWN:
                    self.assertRegex(run["stale"], "how=zeros .*: this file system cannot lose or damage that change")
                else:
                    self.assertIsNone(run["stale"])
                then, now = faults_of(plan.with_suffix(".trace")), faults_of(self.folder / "trace")
                self.assertTrue(then)
                if run["stale"]:
                    then = {fault: times for fault, times in then.items() if "disk-size-wrong" not in fault}
                for fault, times in then.items():
                    self.assertEqual(len(now[fault]), len(times), f"{fault}: at {now[fault]}, not {times}")
                    for old, new in zip(times, now[fault]):
                        self.assertAlmostEqual(new, old, delta=TOLERANCE_MS, msg=fault)

    def test_a_plan_verifies_a_fix(self):
        shutil.copytree(SAMPLES / "8219142/verify", self.folder, dirs_exist_ok=True)
        self.assertIn("saved.plan: still fails", self.tool("octo-sim", "--verify", "saved.plan", status=1).stdout)
        script = self.folder / "save.sh"
        script.write_text(script.read_text().replace("true", "sync ."))
        self.assertIn("saved.plan: fixed", self.tool("octo-sim", "--verify", "saved.plan", status=0).stdout)

    def test_a_plan_of_a_store_verifies_a_fix(self):
        self.needs("/usr/bin/python3")
        shutil.copytree(SAMPLES / "f15df81/store", self.folder, dirs_exist_ok=True)
        self.assertIn("saved.plan: still fails", self.tool("octo-sim", "--verify", "saved.plan", status=1).stdout)
        adapter = self.folder / "store.py"
        adapter.write_text(adapter.read_text().replace("SYNC = False", "SYNC = True"))
        self.assertIn("saved.plan: fixed", self.tool("octo-sim", "--verify", "saved.plan", status=0).stdout)


class Examples(Released, ImageCase):
    def shop_install(self, folder):
        """The images have the names of the real ones, but only BusyBox."""
        layout = Layout(folder / "installed/images")
        for name in "shop-postgres", "shop-redis", "shop:celery-5.2.7":
            layout.tag(name, layout.manifest(base(), Cmd=["sleep", "1000"]))
        shutil.copyfile(SAMPLES / "8219142/shop-compose.json", folder / "installed/compose.json")

    def test_each_scenario_and_plan_opens(self):
        for release, counts in COUNTS.items():
            top = self.unpack(release)
            (top / "build-root").symlink_to("/")
            for shop in top.glob("examples/programs/shop"):
                self.shop_install(shop)
            scenarios = sorted(path for path in top.glob("examples/**/*.yaml") if ".github" not in path.parts)
            plans = sorted(top.glob("examples/**/*.plan"))
            self.assertEqual((len(scenarios), len(plans)), counts)
            for path in scenarios + plans:
                # Unlike the other commands, this one runs before the first event, and so needs its server.
                path.write_text(re.sub(r"(?m)^(\|? +)setup-once:.*\n(?:\1 .*\n|\|? *\n)*", "", path.read_text()))
                words = ("--replay", path) if path in plans else ("--scenario", path, "--seed", 1)
                with self.subTest(f"{release}: {path.name}"):
                    self.tool("octo-sim", *words, "--until", 1, cwd=top, status=0)

    def test_each_file_of_known_failures_opens(self):
        """Their `avoid` lines name plans."""
        self.scenario(check="true")
        for release in "8219142", "f15df81", "1d27f10", "0d957e6":
            files = sorted(self.unpack(release).glob("examples/**/*.known"))
            self.assertEqual(len(files), 8)
            for path in files:
                with self.subTest(f"{release}: {path.name}"):
                    self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--known", path, status=0)

    def test_the_templates_pass(self):
        """They have `edition: 2`, and the adapters of a server, a store and a client."""
        self.needs("python3")
        kinds = ["server", "store", "client"]
        for release, names in ("f15df81", kinds), ("1d27f10", [*kinds, "cluster"]), ("0d957e6", [*kinds, "cluster"]):
            top = self.unpack(release) / "examples/programs/first"
            for kind in names:
                with self.subTest(f"{release}: {kind}"):
                    self.tool("octo-sim", "--scenario", top / kind / "octo.yaml", "--seed", 1, status=0)

    def test_a_plan_of_a_cluster_verifies_a_fix(self):
        self.needs("python3")
        shutil.copytree(SAMPLES / "1d27f10/cluster-test", self.folder, dirs_exist_ok=True)
        self.assertIn("saved.plan: still fails", self.tool("octo-sim", "--verify", "saved.plan", status=1).stdout)
        server = self.folder / "server.py"
        server.write_text(server.read_text().replace("SYNC = False", "SYNC = True"))
        self.assertIn("saved.plan: fixed", self.tool("octo-sim", "--verify", "saved.plan", status=0, timeout=None).stdout)

    def test_a_folder_of_findings_keeps_its_defects_and_verifies_a_fix(self):
        def statuses(seeds):
            done = self.tool("octo-sim", "octo.yaml", "--findings", "findings", "--seeds", seeds, "--jobs", 1, "--json",
                             status=1, timeout=None)
            self.assertEqual(plans(self.folder), plans(sample))
            return sorted((one["number"], one["status"]) for one in json.loads(done.stdout)["defects"])

        def plans(top):
            return {path.parent.name: path.read_text() for path in top.glob("findings/*/failure.plan")}

        self.needs("python3")
        sample = SAMPLES / "0d957e6/findings-test"
        shutil.copytree(sample, self.folder, dirs_exist_ok=True)
        self.assertEqual(len(plans(sample)), 2)
        self.assertEqual(statuses("1..2"), [(1, "open"), (2, "open")])
        server = self.folder / "server.py"
        server.write_text(server.read_text().replace("SYNC = False", "SYNC = True"))
        self.assertEqual(statuses("1..1"), [(1, "open"), (2, "fixed")])

    def test_an_entry_takes_the_signature_that_its_failure_has_today(self):
        self.needs("python3")
        shutil.copytree(SAMPLES / "0d957e6/findings-test", self.folder, dirs_exist_ok=True)
        for path in self.folder / "findings/state.txt", *self.folder.glob("findings/1-*/failure.plan"):
            path.write_text(path.read_text().replace("ConnectionResetError: Connection reset by peer", "+--------"))
        done = self.tool("octo-sim", "octo.yaml", "--findings", "findings", "--seeds", "1..1", "--jobs", 1, "--json",
                         status=1, timeout=None)
        defects = {one["number"]: one for one in json.loads(done.stdout)["defects"]}
        self.assertEqual({number: one["status"] for number, one in defects.items()}, {1: "open", 2: "open"})
        self.assertIn("after ConnectionResetError", defects[1]["signature"])

    def test_the_example_of_ci_passes(self):
        self.needs("redis-server")
        self.tool("octo-sim", "--scenario", self.unpack("8219142") / "examples/ci/redis.yaml", "--seed", 1, status=0)

    def test_plans_of_git_and_etcd_show_their_defects(self):
        self.needs("git")
        self.needs("etcd")
        git = ["git-commit-lost", "git-objects-lost"]
        both = [*git, "clusters/etcd-creation"]
        for release, names in ("2c0fe5b", git), ("caebf15", both), ("8219142", both):
            top = self.unpack(release)
            for name in names:
                with self.subTest(f"{release}: {name}"):
                    self.assert_shows_its_defect(top, top / f"examples/programs/findings/{name}.plan")

    def test_redis_loses_a_write_and_its_control_passes(self):
        """The client of 2c0fe5b prints its own operations, and that of caebf15 serves a workload, as in 8219142."""
        self.needs("redis-server", module="redis")
        for release in "2c0fe5b", "caebf15":
            with self.subTest(release):
                folder = self.unpack(release) / "examples/programs"
                self.failing_run("linearizable: .*|consistency: lost", scenario=folder / "redis-everysec.yaml",
                                 besides="crash: .*")  # Redis also refuses zeros at the end of its log, which xfs never leaves.
                self.tool("octo-sim", "--scenario", folder / "redis-always.yaml", "--seed", 1, "--file-system", "xfs",
                          status=0)


if __name__ == "__main__":
    unittest.main()
