"""`remove` and `delete` (docs/programs/workloads.md), against replicated_set.c and the servers of workloads.c."""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

RESURRECTED = "consistency: resurrected"
FAULTS = "faults:\n  kill: on\n  partition: on\nschedule:\n  down: 20ms\n"


class Removes(Case):
    def replicas(self, flaw="", **keys):
        for program in "workloads", "replicated-set":
            shutil.copy(BUILD / "tests" / program, self.folder)
        self.scenario(**{"nodes": 3, "workload": "set", "functions": "add, remove, read", "time": "600ms", "recovery": "2s",
                         "invoke": "exec $OCTO_FILES/workloads invoke", "node": f"exec $OCTO_FILES/replicated-set {flaw}", **keys})

    def registers(self, flaw="", **keys):
        self.replicas(**{"nodes": 1, "workload": "register", "functions": "read, write, cas, delete", "time": "400ms",
                         "node": f"exec $OCTO_FILES/workloads serve register {flaw}", **keys})

    def events(self, kind, function):
        """Returns the values of such events in run.edn."""
        return re.findall(rf":type :{kind}, :f :{function}, :value (\[.*?\]|\w+)", (self.folder / "run.edn").read_text())

    def replay(self, *lines, status=0):
        (self.folder / "hand.plan").write_text("octo-plan 2\nscenario test.yaml\n\n" + "".join(f"{line}\n" for line in lines))
        return self.tool("octo-sim", "--replay", "hand.plan", "--history", "run.edn", status=status).stdout

    def test_a_correct_replicated_set_passes_with_faults_and_replays(self):
        def shown(seed):
            run = self.run_seed("--history", "run.edn", "--record", "run.plan", seed=seed)
            self.assertEqual(run["verdict"], "ok", run["why"])
            self.tool("octo-check", "run.edn", status=0)
            self.last = run
            return {"removes"} if self.events("ok", "remove") else set()

        self.replicas(more=FAULTS)
        self.assert_seeds_show({"removes"}, shown, least=3)
        again = json.loads(self.tool("octo-sim", "--replay", "run.plan", "--strict", "--json", status=0).stdout)
        self.assertEqual(again["hash"], self.last["hash"])

    def test_nothing_is_removed_without_a_request(self):
        self.replicas(functions="add, read")
        self.run_seed("--history", "run.edn")
        self.assertTrue(self.events("ok", "add"))
        self.assertFalse(self.events("invoke", "remove"))

    def test_an_element_that_comes_back_is_minimized_to_its_add_read_and_remove(self):
        self.replicas("no-tombstones", recovery="500ms")
        seed = self.failing_run(RESURRECTED, "--history", "run.edn")["seed"]
        self.assertIn("resurrected", self.tool("octo-check", "run.edn", status=1).stdout)
        text = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "--for", 0, "--jobs", 1, "-o", "min.plan", status=0).stdout
        self.assertRegex(text, r"(?s)adds (\d+)\b.*returns \1\b.*removes \1\b.*is a final read, and has \1\b")
        self.assertEqual(re.findall(r'^op .*command="(\w+)', (self.folder / "min.plan").read_text(), re.M), ["add", "read", "remove"])
        (self.folder / "fixed.plan").write_text((self.folder / "min.plan").read_text().replace(" no-tombstones", ""))
        self.tool("octo-sim", "--replay", "fixed.plan", status=0)

    def test_a_replica_that_misses_a_remove_is_found(self):
        lines = ['op time=100ms command="add 1"', 'op time=600ms command="read"', 'op time=800ms command="remove 1"']
        lines.append("partition time=700ms cut=n3/n1+n2 for=1300ms")
        self.replicas("expires", time="2500ms")
        self.assertRegex(self.replay(*lines, status=1), r"(?s)1 was removed, but a final read has it.* on n3 at .*is a final read")
        self.replicas(time="2500ms")
        self.replay(*lines)

    def test_a_plan_removes_only_where_the_element_was_read(self):
        self.replicas(clients=1)
        add, read, remove = (f'op node={{}} command="{command}"' for command in ("add 1", "read", "remove 1"))
        for lines, removed in [([add.format("n1"), remove.format("n2")], []), ([remove.format("n1")], []),
                               ([add.format("n1"), read.format("n1"), remove.format("n2")], []),
                               ([add.format("n1"), read.format("n1"), remove.format("n1"), remove.format("n1")], ["1"])]:
            with self.subTest(lines=lines):
                self.replay(*lines)
                self.assertEqual(self.events("invoke", "remove"), removed)

    def test_a_node_that_has_restarted_may_not_have_the_element(self):
        lines = 'op time=100ms command="add 1"', 'op time=500ms node=n2 command="read"', 'op time=900ms node=n2 command="remove 1"'
        self.replicas(time="1s")
        self.replay(*lines)
        self.assertEqual(self.events("ok", "remove"), ["1"])
        self.replay("crash by=n2 time=600ms fault=kill down=10ms", *lines)
        self.assertEqual(self.events("invoke", "remove"), [])
        # This client makes a connection for each operation, and is slow to send a remove.
        self.replicas(time="2s", invoke='while read -r op; do case $op in *remove*) sleep 0.5;; esac; '
                                        'echo "$op" | $OCTO_FILES/workloads invoke; done')
        self.replay("crash by=n2 time=1s fault=kill down=10ms", *lines)
        self.assertEqual(self.events("info", "remove"), ["1"])

    def test_a_trial_removes_and_deletes(self):
        self.replicas()
        self.assertRegex(self.tool("octo-sim", "test.yaml", "--try", status=0).stdout, r'(?s)"add","value":(\d+),.*"read".*"remove","value":\1,.*"add"')
        self.registers()
        self.assertIn('{"f":"delete","value":null,"key":2,', self.tool("octo-sim", "test.yaml", "--try", status=0).stdout)

    def test_a_client_that_takes_a_removal_for_a_read_is_undecided(self):
        self.replicas(invoke="sed -u s/remove/read/ | $OCTO_FILES/workloads invoke")
        text = self.replay('op command="add 1"', 'op command="read"', 'op command="remove 1"', status=4)
        self.assertRegex(text, r"answers \{'type':'ok','value':\[1\b.* to \{'f':'remove','value':1,")
        self.registers(invoke="sed -u s/delete/read/ | $OCTO_FILES/workloads invoke")
        text = self.replay('op command="write 1 5"', 'op command="delete 1"', status=4)
        self.assertRegex(text, r"answers \{'type':'ok','value':5\} to \{'f':'delete',")

    def test_a_client_that_refuses_every_remove_fails_its_trial(self):
        self.replicas(invoke='while read -r op; do case $op in *remove*) echo \'{"type":"fail","error":"unknown function"}\';; '
                             '*) echo "$op" | $OCTO_FILES/workloads invoke;; esac; done')
        self.assertRegex(self.tool("octo-sim", "test.yaml", "--try", status=1).stdout, r"'remove'.*unknown function")

    def test_a_deleted_key_stays_absent(self):
        restart = "steps:\n  - at 390ms restart n1\n"
        self.registers(more=restart)

        def shown(seed):
            self.assertEqual(self.run_seed("--history", "run.edn", seed=seed)["verdict"], "ok")
            self.assertIn("cas-register", self.tool("octo-check", "run.edn", status=0).stdout)
            return {"deletes"} if self.events("ok", "delete") else set()

        self.assert_seeds_show({"deletes"}, shown)
        self.registers("undeletes")
        text = self.replay("crash by=n1 time=300ms fault=kill down=10ms", 'op time=100ms command="write 1 5"', 'op command="delete 1"', status=1)
        self.assertRegex(text, r"c\d read 5 from key 1, but c\d had deleted it")
        self.assertRegex(self.tool("octo-check", "run.edn", status=1).stdout, r"(?s)client \d+ +delete\n.*read -> 5")

    def test_a_client_prints_its_own_removes(self):
        lines = ["0 :invoke :add 1", "0 :ok :add 1", "0 :invoke :remove 1", "0 :ok :remove 1", "0 :invoke :read nil", "0 :ok :read [1] :final"]
        self.scenario(clients=1, client="".join(f"echo '{line}'; sleep 0.01; " for line in lines))
        self.assertEqual(self.run_seed()["signature"], RESURRECTED)

    def test_a_removal_needs_its_companions(self):
        for workload, functions, why in [("set", "remove, read", "add and read with remove"), ("set", "add, remove", "add and read with remove"),
                                         ("register", "read, cas, delete", "write and read with delete")]:
            self.scenario(workload=workload, functions=functions, invoke="true")
            self.assertIn(why, self.tool("octo-sim", "test.yaml", status=2).stderr)


if __name__ == "__main__":
    unittest.main()
