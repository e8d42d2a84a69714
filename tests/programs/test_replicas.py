#!/usr/bin/env python3
"""The scenario of `--init cluster` finds each mistake of the tiny store in replicas/, and raises no false alarm.

usage: test_replicas.py BUILD [Mistakes | Long | Examples]

Examples needs `examples/programs/install etcd-cluster`.
"""
import json
import re
import shutil
import unittest

from scenario import BUILD, EXAMPLES, Case

DIFFERS, NOT_READY, STALLS = "convergence: the replicas differ", "liveness: the command 'ready' does not pass again", "liveness: .*"
# Each has the part of the scenario that it is meant for, and patterns for the signatures that may show it.
MISTAKES = {
    # A node that starts half an hour after its last write drops its data.
    "old-files-expire": ("clock-step", f"consistency: .*|{DIFFERS}.*"),
    # A follower refuses a leader whose clock differs by a quarter of an hour.
    "distant-clocks-are-refused": ("clock-step", f"{STALLS}|{DIFFERS}.*"),
    # A leader takes no write while its clock is that far behind the latest entry.
    "writes-wait-for-the-clock": ("clock-step", STALLS),
    # The element in the last place is not removed.
    "last-element-stays": ("remove", "consistency: resurrected"),
    # Only the leader applies a removal.
    "followers-skip-removals": ("remove", f"consistency: resurrected|{DIFFERS}.*"),
    # A follower keeps its old elements beside those of a snapshot.
    "snapshot-is-merged": ("remove", f"consistency: .*|{DIFFERS}.*"),
    # A follower keeps its old revision beside the elements of a snapshot.
    "snapshot-lacks-revision": ("local", f"{DIFFERS}.*"),
    # The operator's snapshot raises the revision of one node.
    "compaction-counts-as-a-change": ("local", f"{DIFFERS}.*"),
    # After a snapshot, a node serves, but never reports that it is ready.
    "stays-loading": ("ready-again", f"{NOT_READY}.*"),
    # The answer to `local` empties the node's file.
    "dump-replaces-the-state": ("last-restart", "crash: .*"),
    # A restarted node does not campaign until it has known a leader.
    "waits-for-a-leader": ("last-restart", STALLS),
    # A node hangs if the first write on a new connection fails.
    "first-write-must-succeed": ("connection-reset", STALLS),
    # A node exits if getpeername fails on a connection that has just been established.
    "peer-must-have-a-name": ("connection-reset", "crash: .*getpeername.*"),
}


class SearchCase(Case):
    def search(self, scenario, last, status, *words):
        done = self.tool("octo-sim", scenario, "--seeds", f"1..{last}", "--json", *words, status=status, timeout=None)
        return [run for run in map(json.loads, done.stdout.splitlines()) if not run.get("summary")]

    def assert_passes(self, scenario, last, *probes, known=None):
        runs = self.search(scenario, last, 0, *(["--known", known] if known else []))
        self.assertEqual(len(runs), last)
        self.assertLessEqual({run["verdict"] for run in runs}, {"ok", "broken"} if known else {"ok"})
        wanted = {"action-snapshot", "action-transfer", "action-join", "action-leave", *probes}
        self.assertEqual(wanted - {probe for run in runs for probe in run["probes"]}, set())


class StoreCase(SearchCase):
    def setUp(self):
        """Only the commands differ from those of the template."""
        super().setUp()
        shutil.copy(BUILD / "tests/replicas", self.folder)
        text = (EXAMPLES / "first/cluster/octo.yaml").read_text()
        for script, words in ("server", " serve"), ("client", " invoke"), ("admin", ""):
            text = re.sub(rf"(exec )?python3 \$OCTO_FILES/{script}.py", f"exec $OCTO_FILES/replicas{words}", text)
        (self.folder / "test.yaml").write_text(text)


class Mistakes(StoreCase):
    def test_each_is_found(self):
        for mistake, (_, signature) in MISTAKES.items():
            with self.subTest(mistake):
                run = self.search("test.yaml", 64, 1, "--env", f"MISTAKE={mistake}")[-1]
                self.assertRegex(run["signature"], f"^({signature})$", run["why"])
                print(f"{mistake}: seed {run['seed']}: {run['signature']}", flush=True)

    def test_the_correct_store_passes(self):
        self.assertEqual([run["verdict"] for run in self.search("test.yaml", 8, 0)], ["ok"] * 8)


class Long(StoreCase):
    def test_the_correct_store_passes(self):
        self.assert_passes("test.yaml", 500, "snapshot-installed")


class Examples(SearchCase):
    def test_octod(self):
        self.assert_passes(EXAMPLES / "octod-cluster/octod-cluster.yaml", 64)

    def test_etcd(self):
        self.assert_passes(EXAMPLES / "etcd-cluster/etcd-cluster.yaml", 16, known=EXAMPLES / "etcd-cluster/known-failures.txt")


if __name__ == "__main__":
    unittest.main(defaultTest="Mistakes")
