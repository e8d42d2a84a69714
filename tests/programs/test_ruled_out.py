#!/usr/bin/env python3
"""No seed injects a fault that the scenario turns off, in any kind of test.

usage: test_ruled_out.py BUILD [TEST...]
"""
import collections
import json
import shutil
import unittest

from scenario import BUILD, Case

IDLE = "echo a > f$$; echo serving; read line </dev/ptmx"
# Neighbours bring each other or stand in for each other, so every second one is turned off at a time.
KINDS = """kill power-loss crash-at-io majority-crash disk-entry-lost terminate pause clock-offset clock-drift message-lost
    message-delayed message-duplicated partition-symmetric partition-one-way partition-leader partition-minority
    partition-bridge partition-flapping partition-clients connection-reset connection-lost connection-cut link-slow
    address-change look-up-failed disk-slow disk-write-error disk-sync-error disk-full disk-read-error open-failed
    allocation-failed disk-rot disk-unreadable disk-wipe disk-sector-lost disk-sector-torn disk-sector-garbage
    disk-size-wrong client-crash client-pause client-partition rollback upgrade clock-step""".split()
COUNTED_AS = {"connection-lost": "connection-reset", "connection-cut": "connection-reset",
              "clock-step": "clock-offset",
              "link-slow": "message-delayed", "client-pause": "pause", "client-partition": "partition-clients"}
EARLY = "crash by=n1 what=format after=0.1ms down=1ms"
CLAIMS = "address-change, look-up-failed, disk-rot, disk-unreadable, upgrade, rollback, clock-step"
OF_CLIENTS = ", client-crash, client-pause, client-partition"
TESTS = {
    "workload": {"nodes": 3, "node": "exec $OCTO_FILES/client serve", "invoke": "exec $OCTO_FILES/client",
                 "workload": "register", "functions": "read, write", "load": "10/s", "survives": CLAIMS + OF_CLIENTS},
    "own clients": {"nodes": 3, "node": IDLE, "clients": 1, "survives": CLAIMS + OF_CLIENTS,
                    "client": "while echo '0 :invoke :read nil'; do echo '0 :ok :read nil'; sleep 1; done"},
    "store": {"node": "exec $OCTO_FILES/store", "workload": "store", "time": "200ms"},
    "crash test": {"setup": "head -c 8 /dev/zero >state", "node": "exec $OCTO_FILES/linux-saver rename",
                   "check-node": "true", "time": "100ms"},
    "services": {"nodes": 3, "node": IDLE, "check": "true", "survives": CLAIMS},
}


class RuledOut(Case):
    def setUp(self):
        super().setUp()
        for guest in "client", "store", "linux-saver":
            shutil.copy(BUILD / "tests" / guest, self.folder)

    def injected(self, seeds, *words):
        """Returns the kinds that any of the seeds has."""
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", seeds, "--keep-going", "--json", *words)
        self.assertIn(done.returncode, (0, 1, 4), done.stderr)
        counts = collections.Counter()
        for run in map(json.loads, done.stdout.splitlines()[:-1]):
            counts.update({**run["faults"], **run["probes"]})
        for own, general in COUNTED_AS.items():
            counts[general] -= counts[own]
        return {kind for kind in KINDS if counts[kind] > 0}

    def write(self, test, off=(), more="", **keys):
        faults = "".join(f"  {kind}: off\n" for kind in off)
        self.scenario(mix="swarm", more=f"edition: 2\n{more}" + (faults and f"faults:\n{faults}"),
                      **{"time": "6s", "recovery": "2s", **TESTS[test], **keys})

    def test_each_kind_in_each_kind_of_test(self):
        for test in TESTS:
            for off, seeds in (KINDS[::2], "1..8"), (KINDS[1::2] + ["rollback"], "9..16"):
                with self.subTest(test=test, off=off[0]):
                    self.write(test, off)
                    seen = self.injected(seeds)
                    self.assertEqual(seen & set(off), set())
                    self.assertTrue(seen)

    def test_the_keys_for_power_losses_and_disk_errors(self):
        for test in "store", "crash test":
            self.write(test, **{"power-losses": "off", "disk-errors": "off"})
            self.assertLessEqual(self.injected("1..24"), {"kill", "terminate", "pause", "clock-offset", "clock-drift",
                                                          "disk-slow", "partition-clients"}, test)

    def test_the_pauses_of_an_existing_test(self):
        """It has no other faults, and no section `faults`."""
        for setting, kinds in ("", {"pause"}), ("  stall: 0\n", set()):
            (self.folder / "test.yaml").write_text(f"programs:\n  test: sleep 2\n{setting}")
            self.assertEqual(self.injected("1..16"), kinds)

    def test_steps_and_plans_state_their_faults(self):
        self.write("services", ["kill"], "steps:\n  - at 1s power off n1 for 1s\n", **{"power-losses": "off"})
        self.assertEqual(self.run_seed()["faults"]["power-loss"], 1)
        self.write("store", ["kill"], **{"power-losses": "off"})
        for rules, line, kind, count in ((5, "crash by=n1 time=50ms fault=kill down=1ms", "kill", 1),
                                         (5, EARLY, "power-loss", 0), (4, EARLY, "power-loss", 0)):
            (self.folder / "plan").write_text(f"octo-plan 2\nscenario test.yaml\nseed 9\nrules {rules}\n"
                                              f"quiet-ns 100000000\n\n{line}\n")
            run = json.loads(self.tool("octo-sim", "--replay", "plan", "--json").stdout)
            self.assertEqual(run["faults"].get(kind, 0), count, (rules, line, run["stale"]))


if __name__ == "__main__":
    unittest.main()
