#!/usr/bin/env python3
"""What a user need not write, and need not read: defaults, files without a flag, and short reports.

usage: test_brevity.py BUILD [unittest arguments]
"""
import json
import re
import unittest

from scenario import Case

IDLE = "nodes: 1\nmix: none\nprograms:\n  node: exec sleep 1000\n  time: 1s\n  check: 'true'\n"
# The only client sets a register, and reads it.
CLIENT = """i=1
while [ $i -le 8 ]; do
    echo "0 :invoke :write $i"; echo "0 :ok :write $i"; echo "0 :invoke :read nil"; echo "0 :ok :read $i"
    i=$((i + 1)); sleep 1
done"""


class Writing(Case):
    def sim(self, *words):
        return json.loads(self.tool("octo-sim", *words, "--json", status=0).stdout.splitlines()[-1])

    def test_the_kind_of_a_file_is_detected_and_its_defaults_travel(self):
        (self.folder / "My_Test.v2.yaml").write_text(IDLE)
        run = self.sim("My_Test.v2.yaml", "--seed", 1, "--record", "saved", "--pack", "packed")
        self.assertEqual((run["scenario"], run["host"]), ("my-test-v2", "programs"))
        plan = (self.folder / "saved").read_text()
        self.assertIn("| name: my-test-v2\n| summary: My_Test.v2.yaml\n| host: programs\n", plan)
        (self.folder / "My_Test.v2.yaml").rename(self.folder / "bare")
        (self.folder / "wide").write_text(plan, encoding="utf-16")
        for file in "saved", "wide", "packed":
            self.assertEqual(self.sim(file)["hash"], run["hash"], file)
        self.assertEqual(self.sim("--seeds", "1..2", "bare")["scenario"], "bare")

    def test_a_wrong_argument(self):
        (self.folder / "a.yaml").write_text(IDLE)
        for words, said in ((["a.yaml", "a.yaml"], "give one scenario"), (["a.yaml", "--replay", "b"], "give one scenario"),
                            (["b.yaml"], "cannot read the scenario 'b.yaml'"), (["b.plan"], "cannot read 'b.plan'"),
                            (["b"], "unexpected argument 'b'")):
            self.assertIn(said, self.tool("octo-sim", *words, status=2).stderr)

    def partitions(self, faults, **more):
        self.scenario(more=f"faults: {{{faults}}}\n", check="true", time="10s", **more)
        sums = self.sim("test.yaml", "--seeds", "1..4")
        return {kind.removeprefix("partition-") for kind, count in sums["faults"].items() if count and "partition" in kind}

    def test_partition_stands_for_the_kinds_that_are_possible(self):
        self.assertEqual(self.partitions("partition: on", nodes=2), {"symmetric", "one-way", "leader", "flapping"})
        self.assertEqual(self.partitions("partition-leader: off, partition: on", nodes=3),
                         {"symmetric", "one-way", "flapping", "minority", "bridge"})
        self.assertEqual(self.partitions("partition: off", nodes=3, mix="all"), set())
        self.scenario(more="faults: {partition: on}\n", check="true")
        self.assertIn("'partition: on' needs two nodes", self.tool("octo-sim", "test.yaml", status=2).stderr)

    def test_an_action_may_be_called_partition(self):
        self.scenario(nodes=2, more="actions: {partition: 'true'}\nfaults: {partition: 100%}\n", check="true", time="5s")
        self.assertEqual(self.run_seed()["faults"]["partition-symmetric"], 0)


class Jobs(Case):
    def test_seeds_that_share_a_start_have_the_results_of_one_job(self):
        self.scenario(nodes=2, mix="swarm", client=CLIENT, clients=1, ready="true", time="2s")
        texts = [re.sub(r'"wall_ns":\d+', "", self.tool("octo-sim", "test.yaml", "--seeds", "11..22", "--json", "--keep-going",
                                                        "--jobs", jobs).stdout) for jobs in (1, 2)]
        self.assertEqual(len(texts[0].splitlines()), 13)
        self.assertEqual(*texts)


if __name__ == "__main__":
    unittest.main()
