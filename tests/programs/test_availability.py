#!/usr/bin/env python3
"""The key `availability` of programs, and their permanent faults.

usage: test_availability.py BUILD
"""
import json
import shutil
import unittest

from scenario import BUILD, Case

LATE = "availability: a client gets no answer in time although a majority of the nodes is sound"
# These keep a node from answering in time. The client needs no link between nodes, and no node's clock.
SILENCING = "node-deaf node-mute node-cut-off node-late disk-hung disk-dead disk-stays-full disk-crawls".split()
OTHERS = "node-alone partition-stays clock-runs-away".split()


class Availability(Case):
    def quorum(self, needed, fault=None, **keys):
        shutil.copy(BUILD / "tests/quorum", self.folder)
        self.scenario(**{"nodes": 3, "node": "exec $OCTO_FILES/quorum", "client": f"exec $OCTO_FILES/quorum {needed}",
                         "clients": 1, "time": "500ms", "availability": "1s",
                         "more": f"faults:\n  {fault}: on\n" if fault else "", **keys})

    def test_each_fault_stops_only_a_client_that_needs_all_nodes(self):
        for fault in SILENCING + OTHERS:
            with self.subTest(fault):
                self.quorum(2, fault)
                run = self.run_seed()
                self.assertEqual((run["verdict"], run["faults"][fault]), ("ok", 1), run["why"])
                self.assertGreater(run["availability"]["degraded_ns"], 1.5e9)
                if fault in SILENCING:
                    self.quorum(3, fault)
                    self.assertEqual(self.run_seed()["signature"], f"{LATE}, beside {fault}")

    def test_seeds_draw_from_survives(self):
        self.quorum(2, mix="all", survives="node-mute")
        kinds = SILENCING + OTHERS + ["power-loss"]
        self.assert_seeds_show({"node-mute"}, lambda seed: filter(self.run_seed(seed=seed)["faults"].get, kinds), least=4)

    def test_each_client_must_be_answered(self):
        self.quorum("$((OCTO_CLIENT + 1))", "node-mute", clients=2)
        self.assertEqual(self.run_seed()["property"], "availability")

    def test_a_link_that_holds_datagrams_is_not_sound(self):
        self.quorum(3, node="$OCTO_FILES/quorum 3 >/dev/null & exec $OCTO_FILES/quorum", time="4s")
        for hold, broken in ("", "availability"), ("network by=n1 to=n2 time=1s how=link-slow for=2s\n", None):
            (self.folder / "hand.plan").write_text(
                f"octo-plan 2\nscenario test.yaml\nrules 4\n\ncrash by=n3 time=1s fault=kill down=2s\n{hold}")
            done = self.tool("octo-sim", "--replay", "hand.plan", "--strict", "--json")
            self.assertEqual(json.loads(done.stdout)["property"], broken)

    def test_what_ends_a_wait(self):
        first = "echo 0 :invoke :read nil; sleep 0.1; echo 0 :ok :read nil"
        repeat = "for i in 1 2 3; do echo '0 :invoke :cas [1 2]'; sleep 0.5; echo '0 :fail :cas [1 2]{}'; done"
        for client, verdict in [(repeat.format(""), None), (repeat.format(" timeout"), "availability"),
                                ("sleep 2", None), ("echo 0 :invoke :read nil", None)]:
            with self.subTest(client):
                self.quorum(0, client=f"{first}; {client}", time="2s")
                self.assertEqual(self.run_seed()["property"], verdict)

    def test_a_failure_is_minimized_and_replayed(self):
        self.quorum(3, "node-deaf", time="5s", mix="swarm")
        seed = self.failing_run(f"{LATE}, beside node-deaf", besides=f"{LATE}.*")["seed"]
        self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "--for", 0, "--jobs", 1, "-o", "p.plan", status=0)
        plan = (self.folder / "p.plan").read_text()
        self.assertRegex(plan, r"\nstage fault=node-deaf (.*\n)*# .* n\d stops receiving.*\n(.*\n)*stage-ns 2000000000\n")
        self.assertIn("can send but not receive", self.tool("octo-sim", "--replay", "p.plan", "--strict", status=1).stdout)

    def test_determinism(self):
        for fault in "disk-hung", "clock-runs-away":
            self.quorum(2, fault)
            self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--check-determinism", status=0)

    def test_bad_input(self):
        for keys, error in [({"nodes": 2, "availability": "1s"}, "at least three nodes"),
                            ({"availability": "1ms"}, "100ms"),
                            ({"survives": "node-deaf"}, "needs 'availability'"),
                            ({"more": "faults:\n  disk-hung: on\n"}, "needs 'availability'")]:
            self.scenario(**{"nodes": 3, "client": "true", **keys})
            self.assertIn(error, self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)
        self.scenario(nodes=3, check="true", availability="1s")
        self.assertIn("needs a 'client'", self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)


if __name__ == "__main__":
    unittest.main()
