#!/usr/bin/env python3
"""What a user need not write, and need not read: defaults, files without a flag, and short reports.

usage: test_brevity.py BUILD [unittest arguments]
"""
import json
import re
import unittest

from scenario import Case, execute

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
                            (["b"], "unexpected argument 'b'"), (["."], "to run a scenario, give its file")):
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


class Reading(Case):
    TABLES = "properties|by function|not judged|stayed off|per second"

    def reports(self, *words, status):
        """Yields the output of a search and of a farm."""
        for tool, more in ("octo-sim", []), ("octo-farm", ["--jobs", 1]):
            yield self.tool(tool, "--scenario", "test.yaml", "--seeds", "1..2", *more, *words, status=status).stdout

    def test_a_search_that_passes_fits_a_screen(self):
        self.scenario(mix="swarm", client=CLIENT, clients=1, time="2s", more="faults: {pause: off}\n")
        for text in self.reports(status=0):
            self.assertLessEqual(len(text.splitlines()), 20, text)
            self.assertNotRegex(text, self.TABLES)
            self.assertRegex(text, r"\n  injected  .*\n(?s:.*)  clients   operations: [1-9](?s:.*)linearizab")
            self.assertNotIn("edition", text)
            self.assertNotRegex(text, r"\n  (never|refused) ")
        for text in self.reports("--counters", status=0):
            self.assertRegex(text, r"linearizable +\d+  held")
            # These are off, need a disk, or need more nodes.
            self.assertNotRegex(re.search(r"never: .*", text)[0], "pause|power-loss|symmetric|majority")

    def test_the_next_command_minimizes_the_failure(self):
        self.scenario(check="false", more="steps: [at 100ms restart n1]\n")
        single = self.tool("octo-sim", "test.yaml", "--seed", 1, status=1).stdout
        for text in *self.reports(status=1), single:
            self.assertRegex(text, r"\n +faults:? +1 kill\n")
            command, = re.findall(r"(?m)^  next      (.*)$", text)
            self.assertRegex(command, r"octo-min --scenario \S*test.yaml --seed 1 --nodes 1 -o test-1.plan$")
        execute("sh", "-c", command, cwd=self.folder, status=0)
        plan = (self.folder / "test-1.plan").read_text()
        self.assertNotRegex(plan, r"(?m)^(machine|ops) ")
        (self.folder / "old.plan").write_text(plan.replace("\nscenario ", "\nmachine kv\nscenario ").replace("\nfaults ", "\nops 1000\nfaults "))
        self.assertEqual(*(json.loads(self.tool("octo-sim", name, "--strict", "--json", status=1).stdout)["hash"]
                           for name in ("test-1.plan", "old.plan")))
        (self.folder / "known").write_text("always: *\n")
        for text in self.reports("--known", "known", status=0):
            self.assertNotIn("octo-min", text)

    def test_a_failure_says_how_to_turn_off_what_the_defaults_have_brought(self):
        keys = {"node": "while :; do echo a >>log; sync log; sleep 0.2; done", "check": "false", "time": "3s"}
        self.scenario(mix="swarm", strict=True, **keys)
        text = self.tool("octo-sim", "test.yaml", "--seeds", "1..2", status=1).stdout
        self.assertNotIn("edition", text)
        losses, errors = "power loss", "failed (write|sync|read|allocation)|full disk|to open a file"

        def remedies(seed):
            text = self.tool("octo-sim", "test.yaml", "--seed", seed, "-q").stdout
            keys = re.findall(r"write '([a-z-]+): off'", text)
            kinds = re.search(r"(?s)\n  faults    (.*?[^,])\n", text)[1]
            self.assertEqual(keys, [key for key, pattern in (("power-losses", losses), ("disk-errors", errors)) if re.search(pattern, kinds)])
            return keys
        self.assert_seeds_show({"power-losses", "disk-errors"}, remedies)
        self.scenario(more="edition: 2\nsteps: [at 100ms power off n1 for 100ms]\nfaults: {power-loss: on}\n", **{**keys, "disk-errors": "off"})
        self.assertNotIn(": off", self.tool("octo-sim", "test.yaml", "--seed", 1, status=1).stdout)

    def test_the_faults_of_a_failure_have_their_nodes_and_files(self):
        self.scenario(nodes=2, node="echo a >meta.dat; exec sleep 1000", check="false", time="1s",
                      more="steps: [at 100ms power off n2 for 100ms, at 300ms restart n1]\n")
        self.run_seed("--record", "plan")
        plan = self.folder / "plan"
        plan.write_text(re.sub(r"(?m)^file-kept .*\n", "", plan.read_text()))
        self.assertRegex(self.tool("octo-sim", "plan", status=1).stdout,
                         r"^seed 1: broken: a check fails .*\n  why .*\n  faults    1 power loss \(n2\), 1 kill \(n1\)\n"
                         r" +n2 lost unsynced changes of meta.dat\n")
        self.scenario(check="false", time="50s", more="steps: [at 100ms power off n1 for 40s]\n")
        self.assertRegex(self.tool("octo-sim", "test.yaml", "--seed", 1, status=1).stdout,
                         r"\n  faults    1 power loss\n +n1 was down for 40 s\n +no data on a disk was lost by a power loss\n")

    def test_a_test_that_does_not_start_is_not_for_the_minimizer(self):
        for keys in ({"node": "exit 1", "workload": "set", "invoke": "exec sleep 1000"},
                     {"node": "exec no-such-adapter", "workload": "store", "mix": "swarm", "more": "edition: 2\n"},
                     {"node": "exec no-such-server", "check": "true", "mix": "swarm"},
                     {"setup-once": "false", "check": "true"}):
            self.scenario(**keys)
            for text in *self.reports(status=1), self.tool("octo-sim", "test.yaml", "--seed", 1, status=1).stdout:
                self.assertRegex(text, r"\n  next      (octo-sim )?--try ")
                self.assertNotIn("octo-min", text)

    def test_a_start_that_fails_with_some_seeds_only_is_for_the_minimizer(self):
        self.scenario(setup="test $(od -N1 -An -tu1 /dev/urandom) -lt 128", check="true", time="100ms")
        verdicts = []
        for seed in self.seeds_until("a start that fails after one that works"):
            verdicts.append(self.run_seed(seed=seed)["verdict"])
            if verdicts[-2:] == ["ok", "broken"]:
                break
        for tool in "octo-sim", "octo-farm":
            text = self.tool(tool, "--scenario", "test.yaml", "--seeds", f"{seed - 1}..{seed}", "--jobs", 1, status=1).stdout
            self.assertRegex(text, rf"\n  next      \S*octo-min .* --seed {seed} ")

    def test_a_search_that_decides_nothing_does_not_suggest_more_seeds(self):
        self.scenario(workload="set", clients=1, invoke="""while read -r op; do echo '{"type": "ok"}'; done""")
        self.assertIn("\n  next      --try ", self.tool("octo-sim", "test.yaml", "--seeds", "1..2", status=4).stdout)

    def test_replaced_clients_are_counted(self):
        self.scenario(workload="set", clients=1, timeout="100ms", recovery="1s", functions="add",
                      invoke="""read op; echo '{"type": "ok"}'; exec sleep 1000""")
        self.assertRegex(self.tool("octo-sim", "test.yaml", "--seed", 1).stdout, r"replaced  \d+ clients; with 'client-recovery: on'")


class Jobs(Case):
    def test_seeds_that_share_a_start_have_the_results_of_one_job(self):
        self.scenario(nodes=2, mix="swarm", client=CLIENT, clients=1, ready="true", time="2s")
        texts = [re.sub(r'"(wall|cpu)_ns":\d+', "", self.tool("octo-sim", "test.yaml", "--seeds", "11..22", "--json", "--keep-going",
                                                        "--jobs", jobs).stdout) for jobs in (1, 2)]
        self.assertEqual(len(texts[0].splitlines()), 13)
        self.assertEqual(*texts)


if __name__ == "__main__":
    unittest.main()
