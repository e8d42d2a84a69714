#!/usr/bin/env python3
"""Damage that is aimed at files: the keys `rot-files` and `rot-kinds`, and the steps `corrupt` and `truncate`.

Usage: test_damage.py BUILD [TEST...]

The class Nats builds nats-server with Go, and runs the examples for it.
"""
import json
import re
import shutil
import unittest

from scenario import EXAMPLES, Case, execute

NAMES = "a", "b.blk", "wal/1.blk", "wal/sub/2 b.log", "xwal/3.log"
DATA = b"y\n" * 2500
SETUP = "mkdir -p wal/sub xwal; yes | head -c 5000 | tee " + " ".join(f"'{name}'" for name in NAMES) + " >/dev/null"
EXT4 = "disk:\n  file-system: ext4\n"


class Files(Case):
    def prepare(self, more, nodes=1, **programs):
        self.scenario(nodes=nodes, more=more, **{"setup": SETUP, "check": "true", "time": "2s", **programs})

    def damaged(self, seed=1):
        """Returns the content of each file that has changed, by node and name."""
        self.output(seed=seed)
        found = {(node.name, name): (node / name).read_bytes()
                 for node in self.folder.glob("kept/n?") for name in NAMES if (node / name).exists()}
        return {place: data for place, data in found.items() if data != DATA}


class Steps(Files):
    def test_patterns(self):
        for pattern, names in [("*.blk", {"b.blk", "wal/1.blk"}), ("wal/*", {"wal/1.blk", "wal/sub/2 b.log"}),
                               ("a", {"a"}), ("[23]*", {"wal/sub/2 b.log", "xwal/3.log"})]:
            self.prepare(f"{EXT4}steps:\n  - at 1s corrupt {pattern} of n2\n", nodes=3)
            damaged = self.damaged()
            self.assertEqual(set(damaged), {("n2", name) for name in names})
            for data in damaged.values():
                self.assertEqual(bin(int.from_bytes(data, "big") ^ int.from_bytes(DATA, "big")).count("1"), 1)

    def test_a_truncation_is_durable_and_a_running_program_sees_it(self):
        self.prepare("steps:\n  - at 500ms truncate a of n1 to 4100, truncate b.blk of n1 to 0\n"
                     "  - at 1s power off n1 for 100ms\n",
                     node="exec 3>>a; sleep .7; wc -c <a; "
                          "test -e seen || { touch seen; echo z >&3; sync; }; exec sleep 9")
        self.assertEqual(self.damaged(), {("n1", "a"): DATA[:4100] + b"z\n", ("n1", "b.blk"): b""})
        self.assertEqual((self.folder / "kept/n1.log").read_text().split()[0], "4100")

    def test_a_step_waits_for_a_synced_file(self):
        self.prepare("steps:\n  - at 100ms truncate a of n1 to 7\n",
                     node="echo z >>a; sleep 1; wc -c <a; sync; sleep 9")
        self.assertEqual(self.damaged(), {("n1", "a"): DATA[:7]})
        self.assertEqual((self.folder / "kept/n1.log").read_text(), "5002\n")

    def test_a_step_that_finds_nothing_makes_the_run_vacuous(self):
        for step in "corrupt *.dat of n1", "truncate a of n1 to 5000":
            self.prepare(f"steps:\n  - at 1s {step}\n")
            self.assertEqual(self.run_seed()["signature"],
                             "non-vacuous: a step could not damage files, because no synced file matched")
        self.prepare("steps:\n  - at 1s corrupt a of n2\n  - at 1500ms corrupt a of the leader\n", nodes=3,
                     leader="leads", node="test $OCTO_NODE = 1 && echo leads; exec sleep 99")
        self.assertIn("more than a minority would have been damaged", self.run_seed()["why"])

    def test_it_is_harm_that_excuses_an_exit(self):
        self.prepare("steps:\n  - at 1s truncate a of n1\n", nodes=3,
                     node="while cmp a b.blk; do sleep .3; done; exit 9")
        run = self.run_seed()
        self.assertEqual(run["verdict"], "ok", run["why"])
        self.assertGreater(run["checks"]["exit"]["exempted"], 0)

    def test_the_story_names_the_file_that_matters(self):
        self.prepare(f"{EXT4}steps:\n  - at 500ms corrupt a of n1\n  - at 600ms truncate *b.log of n1 to 9\n",
                     node="sleep 1; cmp -s b.blk wal/sub/* || echo octo: violated short; sleep 9")
        story = self.tool("octo-min", "--scenario", "test.yaml", "--seed", 1, "--for", 0, "--jobs", 1, status=0).stdout
        self.assertIn("n1 has wal/sub/2 b.log truncated from 5000 to 9 bytes\n", story)
        self.assertNotIn("has the sector", story)

    def test_mistakes_are_reported_with_their_line(self):
        rot = "faults:\n  disk-rot: on\n"
        for more, programs, line, message in [
                ("steps:\n  - at 1s corrupt n1\n", {}, 12, "need files and a node"),
                ("steps:\n  - at 1s corrupt /etc/* of n1\n", {}, 12, "within the working directory"),
                ("steps:\n  - at 1s corrupt a of c1\n", {}, 12, "needs a node of the scenario"),
                ("steps:\n  - at 1s corrupt a of n1 for 1s\n", {}, 12, "take no 'for'"),
                ("steps:\n  - at 1s truncate a of n1 to half\n", {}, 12, "'to' needs the size"),
                ("steps:\n  - at 1s corrupt a of all\n", {}, 12, "more than a minority"),
                ("steps:\n  - at 1s corrupt a of n1\n  - at 1s erase log of n2\n", {}, 13, "more than a minority"),
                (rot, {"rot-kinds": "flip, melt"}, 11, "some of flip, garbage, zero and truncate"),
                (rot, {"rot-files": "a, wal/"}, 11, "within the working directory"),
                (rot, {"rot-files": ","}, 11, "patterns of file names"),
                (rot, {"rot-files": "x" * 160}, 11, "at most 159 bytes"),
                ("  rot-files: *.blk\n", {}, 11, "begins with '*' needs quotes"),
                ("", {"rot-files": "a"}, 11, "'rot-files' needs 'disk-rot'"),
                ("", {"rot-kinds": "truncate"}, 11, "'rot-kinds' needs 'disk-rot'")]:
            with self.subTest(message):
                self.prepare(more, nodes=3, **programs)
                error = self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr
                self.assertIn(f"test.yaml:{line}: ", error)
                self.assertIn(message, error)


class Random(Files):
    ROT = f"{EXT4}faults:\n  disk-rot: on\n"

    def test_it_hits_the_named_files_of_a_minority(self):
        self.prepare(self.ROT, nodes=3, **{"rot-files": "*.blk, xwal/*", "rot-kinds": "truncate"})

        def names(seed):
            damaged = self.damaged(seed)
            self.assertEqual(len({node for node, _ in damaged}), 1)
            self.assertTrue(all(DATA.startswith(data) for data in damaged.values()))
            return {name for _, name in damaged}

        self.assert_seeds_show({"b.blk", "wal/1.blk", "xwal/3.log"}, names, least=6)

    def test_it_shares_the_budget_with_steps(self):
        for step in "corrupt a of n2", "erase log of n2":
            self.prepare(f"{self.ROT}steps:\n  - at 1900ms {step}\n", nodes=3)
            for seed in 1, 17, 33:
                self.assertLessEqual({node for node, _ in self.damaged(seed)}, {"n2"})

    def test_a_plan_holds_a_truncation(self):
        self.prepare(self.ROT, **{"check-node": "cmp a b.blk", "rot-files": "b.*", "rot-kinds": "truncate"})
        run = self.run_seed("--record", "plan")
        self.assertRegex((self.folder / "plan").read_text(), r"fault=disk-rot.*how=truncate")
        replay = self.tool("octo-sim", "--replay", "plan", "--json", "--strict", status=1)
        self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])


class Nats(Case):
    def test_damage_to_a_minority_loses_records_and_kills_alone_do_not(self):
        for path in EXAMPLES.glob("nats/features/nats?*"):
            shutil.copy(path, self.folder)
        version = re.search(r"nats-server/v2@\S+", (EXAMPLES / "nats/features/nats.yaml").read_text())[0]
        execute("go", "install", f"github.com/nats-io/{version}", variables={"GOBIN": str(self.folder)}, status=0,
                timeout=1800)
        steps, count = re.subn(r"corrupt \S+ of n2, ", "", (EXAMPLES / "nats/features/nats-snapshots.yaml").read_text())
        self.assertEqual(count, 1)
        (self.folder / "nats-steps.yaml").write_text(steps)
        for name, control in ("nats-blocks.yaml", "nats.yaml"), ("nats-snapshots.yaml", "nats-steps.yaml"):
            with self.subTest(name):
                done = self.tool("octo-sim", "--scenario", name, "--seeds", "1..64", status=1, timeout=3600)
                self.assertIn("  why       lost; ", done.stdout)
                self.tool("octo-sim", "--scenario", control, "--seeds", "1..8", status=0, timeout=1800)


if __name__ == "__main__":
    unittest.main()
