#!/usr/bin/env python3
"""Resets just before a call, resets that repeat or leave a link silent, and long partitions of clients.

usage: test_resets.py BUILD [Resets | Outages]
"""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case, execute

CALLS = "read write connect accept shutdown getpeername sockopt".split()
STATES = 3
ON = "faults:\n  connection-reset: on\n"


class Resets(Case):
    def write(self, first="sink", second="greet", variables="", mix="none", more=ON, **keys):
        shutil.copy(BUILD / "tests/reset-calls", self.folder)
        node = f"[ $OCTO_NODE = 1 ] && exec $OCTO_FILES/reset-calls {first}; {variables} exec $OCTO_FILES/reset-calls {second}"
        self.scenario(nodes=2, mix=mix, more=more, **{"node": node, "check": "true", "time": "8s", **keys})

    def replay(self, lines, *words):
        """Returns what n2 prints."""
        shutil.rmtree(self.folder / "kept", ignore_errors=True)
        (self.folder / "plan").write_text(
            "octo-plan 2\nscenario test.yaml\nseed 1\nrules 7\nquiet-ns 8000000000\n\n" + "\n".join(lines) + "\n")
        self.tool("octo-sim", "--replay", "plan", "--strict", "--keep", "kept", *words, status=0)
        return (self.folder / "kept/n2.log").read_text().splitlines()

    def test_each_call_gets_what_linux_returns(self):
        self.write("peer", "probe", more=ON + "schedule: {from: 0s}\n")
        lines = [f"connection-reset by=n2 to=n1 life=1 what=accepted-before-accept connection={state}" if call == "accept" else
                 f"connection-reset by=n2 to=n1 life=1 what=dialed-before-{call} connection={STATES * number + state}"
                 for number, call in enumerate(CALLS) for state in range(STATES)]
        native = execute(BUILD / "tests/reset-calls", "native").stdout.splitlines()
        self.assertEqual(len(native), len(lines))
        self.assertEqual(self.replay(lines), native)

    def test_a_line_with_a_time_takes_the_next_such_call(self):
        """Without `what=`, the write itself succeeds, and the next one fails."""
        self.write()
        for what, fault in ("what=dialed-before-write", "just before a write"), ("", None):
            self.assertEqual(self.replay([f"connection-reset by=n2 to=n1 {what} from=3s"], "--trace", "trace"),
                             ["later write: ECONNRESET"])
            found = re.search("has its connection with n1 reset (.*)", (self.folder / "trace").read_text())
            self.assertEqual(found and found[1], fault)

    def test_resets_repeat_for_their_time(self):
        self.write(more="")
        line = "network by=n2 to=n1 time=3s how=connection-reset"
        self.assertEqual(self.replay([line]), ["later write: ECONNRESET"])
        repeated = self.replay([line + " for=1100ms"])
        self.assertEqual(repeated[0], "later write: ECONNRESET")
        self.assertIn(repeated[1:], [["first write: ECONNRESET"] * count for count in (3, 4, 5)])

    def test_steps_reset_once_or_for_a_while(self):
        for step, firsts in ("at 3s reset connections of n2", False), ("when n2 starts reset connections n2 to n1 for 1s", True):
            self.write(more=f"steps:\n  - {step}\n")
            output = self.output("n2")
            self.assertIn("ECONNRESET", output)
            self.assertEqual("first write" in output, firsts, step)

    def test_seeds_draw_each_sort_and_their_plans_replay(self):
        self.write(mix="swarm")
        patterns = {"call": "^connection-reset .*-before-", "write": "^connection-reset .*what=dialed ",
                    "link": "^network (?!.*for=).*how=connection-reset",
                    "repeats": "^network (?=.*for=).*how=connection-reset.*aim=\"a reset", "silence": '^partition .*aim="a reset"'}

        def sorts(seed):
            run = self.run_seed("--record", "plan", seed=seed, status=0)
            replay = self.tool("octo-sim", "--replay", "plan", "--strict", "--json", status=0)
            self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])
            return {sort for sort, pattern in patterns.items() if re.search(pattern, (self.folder / "plan").read_text(), re.M)}

        self.assert_seeds_show(patterns, sorts)

    def test_a_failed_first_write_is_found_and_told(self):
        self.write(variables="FRAGILE=1", mix="swarm", more="")
        seed = self.failing_run(".*first-write.*")["seed"]
        story = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "--jobs", 1, "-o", "first.plan", status=0).stdout
        self.assertRegex(story, "n[12] has its connections? with n[12] reset( just before|, and again)")


class Outages(Case):
    def test_a_long_partition_cuts_the_clients_from_the_server_of_a_role(self):
        shutil.copy(BUILD / "tests/client", self.folder)
        text = ("edition: 2\nprograms:\n  workload: register\n  functions: read, write\n  invoke: exec $OCTO_FILES/client\n"
                "  clients: 1\n  load: 2/s\n  time: 3s\n  power-losses: off\n  disk-errors: off\nroles:\n"
                "  db: {count: 1, node: exec $OCTO_FILES/client serve, serves: on}\n  idle: {count: 1, node: exec sleep 9999}\n")

        def long_cuts(seed):
            self.run_seed("--record", "plan", seed=seed, status=0)
            found = re.findall(r"(?m)^partition .*cut=(\S+) for=(\d+)", (self.folder / "plan").read_text())
            return [cut for cut, length in found if int(length) > 60000]

        (self.folder / "test.yaml").write_text(text)
        for seed in self.seeds_until("a long partition"):
            if cuts := long_cuts(seed):
                break
        self.assertTrue(any("clients" in cut and "n1" in cut for cut in cuts), cuts)
        (self.folder / "test.yaml").write_text(text + "faults:\n  partition-clients: off\n")
        self.assertEqual(self.run_seed(seed=seed)["faults"]["partition-clients"], 0)


if __name__ == "__main__":
    unittest.main()
