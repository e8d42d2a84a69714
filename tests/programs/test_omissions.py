#!/usr/bin/env python3
"""A seed leaves out the classes of fault that its request names, and its recording replays without them.

usage: test_omissions.py BUILD [TEST...]
"""
import json
import shutil
import unittest

from scenario import BUILD, Case
from harness import Process
from test_replicas import StoreCase as ClusterCase
from test_stores import StoreCase

LAST = {"last-sigterm", "last-kill", "last-power-loss"}
FINAL = "final-power-loss"
# The counters of a result are independent evidence. Each of these stays at 0 if all of its classes are left out.
COUNTERS = {
    "kill": {"kill", "last-kill"}, "terminate": {"sigterm", "last-sigterm"}, "crash-at-io": {"power-loss"},
    "power-loss": {"power-loss", "last-power-loss"}, "partition-symmetric": {"partition"},
    "partition-leader": {"partition"}, "pause": {"pause", "thread", "client"}, "client-crash": {"client"},
    "connection-reset": {"reset", "link-reset", "connection"}, "message-lost": {"message"},
    "message-delayed": {"message"}, "clock-offset": {"clock-step", "clock-skew"}, "clock-drift": {"clock-skew"},
    "disk-write-error": {"failed-write"}, "disk-sync-error": {"failed-sync"}, "disk-read-error": {"disk-error"},
    "open-failed": {"disk-error"}, "disk-full": {"full-disk"}, "disk-slow": {"slow-disk"}, "disk-rot": {"damage"},
    "node-mute": {"partition"},
}


class Omitting(Case):
    def start(self):
        self.run_seed("--until", 1)  # This skips the test on a host that cannot simulate programs.
        self.driver = self.enterContext(Process(BUILD / "tests/omissions", "test.yaml", cwd=self.folder))

    def run_without(self, seed, classes=(), plan=""):
        """Returns a run, after checking that a checkpoint and a replay give the same."""
        print(seed, ",".join(classes) or "-", plan, file=self.driver.stdin, flush=True)
        run = json.loads(self.driver.stdout.readline())
        what = f"seed {seed} without {sorted(classes)}"
        self.assertEqual((len(set(run["hashes"])), run["stale"]), (1, 0), what)
        self.assertEqual([run["cached"], run["replayed"]], [run["had"]] * 2, what)
        for name in (set(run["had"]) | set(run["lines"])) - {FINAL}:
            # A recording also has the early power losses that were decided, but never came.
            compare = self.assertLessEqual if name == "power-loss" else self.assertEqual
            compare(run["had"].get(name, 0), run["lines"].get(name, 0), f"{name} in {what}")
        return run

    def assert_left_out(self, wanted, final=False):
        """Each class is left out of a seed that has it, while that seed still has other faults."""
        missing = set(wanted)

        def left_out(seed):
            usual = self.run_without(seed)
            classes = set(sorted(missing & set(usual["had"]))[seed % 2::2] or missing & set(usual["had"]))
            if not classes:
                return []
            classes = classes.union(*(group for group in COUNTERS.values() if group & classes))
            run = self.run_without(seed, classes)
            self.assertEqual(classes & set(run["had"]), set(), f"seed {seed}")
            self.assertEqual(run["status"], 0, f"seed {seed} without {classes}")
            for counter, group in COUNTERS.items():
                if group <= classes and not (final and counter == "power-loss"):
                    self.assertEqual(run["kinds"][counter], 0, f"{counter} in seed {seed}")
            shown = classes & set(usual["had"]) if run["had"] else set()
            missing.difference_update(shown)
            return shown

        self.start()
        self.assert_seeds_show(wanted, left_out, only=False)


class Clusters(Omitting, ClusterCase):
    def test_each_class(self):
        path = self.folder / "test.yaml"
        path.write_text(path.read_text().replace("survives: clock-step", "survives: clock-step, client-crash"))
        self.assert_left_out({"kill", "power-loss", "sigterm", "pause", "partition", "action", "client", "clock-step",
                              "clock-skew", "reset", "link-reset", "connection", "message", "slow-disk", *LAST})

    def test_the_last_restart_takes_another_way(self):
        self.start()
        seed = next(seed for seed in self.seeds_until("a last restart") if "last-sigterm" in self.run_without(seed)["had"])
        self.assertEqual(len(LAST & set(self.run_without(seed, ["last-sigterm"])["had"]) - {"last-sigterm"}), 1)
        self.assertEqual(LAST & set(self.run_without(seed, LAST)["had"]), set())


class Stores(Omitting, StoreCase):
    def test_each_class(self):
        self.store()
        self.assert_left_out({"kill", "power-loss", "failed-write", "failed-sync", "disk-error", "full-disk"}, final=True)


class Others(Omitting):
    def test_threads(self):
        self.scenario(node="for i in 1 2 3; do (for k in 1 2 3 4 5 6; do echo >>shared; done) & done; exec sleep 9",
                      mix="swarm", check="true", preemption="on")
        self.assert_left_out({"thread"})

    def test_a_permanent_fault(self):
        shutil.copy(BUILD / "tests/quorum", self.folder)
        self.scenario(nodes=3, node="exec $OCTO_FILES/quorum", client="exec $OCTO_FILES/quorum 2", clients=1,
                      time="500ms", availability="1s", more="faults:\n  node-mute: on\n")
        self.start()
        self.assertEqual(self.run_without(1)["had"], {"partition": 1})
        run = self.run_without(1, ["partition"])
        self.assertEqual((run["had"], run["kinds"]["node-mute"], run["status"]), ({}, 0, 0))

    def test_the_final_power_loss_loses_nothing(self):
        self.scenario(node="test -e begun || { touch begun; sync . begun; echo x >state; echo saved; }", time="100ms",
                      more="faults:\n  power-loss: on\n", **{"check-node": "if grep -q saved; then test -s state; fi"})
        self.start()
        seed = next(seed for seed in self.seeds_until("a loss") if self.run_without(seed, ["power-loss"])["status"] == 1)
        self.assertEqual(self.run_without(seed, ["power-loss"])["had"].get(FINAL), 1)
        run = self.run_without(seed, ["power-loss", FINAL])
        self.assertEqual((FINAL in run["had"], run["kinds"]["power-loss"], run["status"]), (False, 1, 0))

    def test_steps_and_requirements_win(self):
        self.scenario(check="true", time="5s", more="faults:\n  kill: on\n  pause: on\nrequire:\n  pause: 1\n"
                                                    "steps:\n  - at 1s restart n1\n")
        self.start()
        run = self.run_without(1, ["kill", "pause"])
        self.assertEqual((run["had"], run["status"]), ({"kill": 1, "pause": 1}, 0))

    def test_a_kind_that_is_on_gives_no_warning(self):
        self.scenario(ready="true", check="true", time="5s", more="faults:\n  kill: on\n  clock-step: on\n")
        self.start()
        usual, run = self.run_without(1), self.run_without(1, ["kill", "clock-step"])
        self.assertEqual((set(usual["had"]), usual["warns"]), ({"kill", "clock-step"}, 0))
        self.assertEqual((run["had"], run["status"], run["warns"]), ({}, 0, 0))

    def test_a_rule_holds_for_one_run(self):
        self.scenario(ready="true", check="true", time="20s", more="faults:\n  kill: on\n")
        (self.folder / "a.plan").write_text("octo-plan 2\nscenario test.yaml\nexpect crash: x\n" + "".join(
            f"crash by=n1 time={second}s fault=kill down=10ms\n" for second in (1, 2)))
        self.start()
        seed = next(seed for seed in self.seeds_until("two kills") if self.run_without(seed)["had"]["kill"] > 1)
        self.assertEqual(self.run_without(seed, plan="a.plan")["had"], {"kill": 1})
        self.assertGreater(self.run_without(seed)["had"]["kill"], 1)


if __name__ == "__main__":
    unittest.main()
