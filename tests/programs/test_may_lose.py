"""The key `may-lose`, and the age of a lost write in reports (docs/programs/checks.md).

usage: test_may_lose.py BUILD [Ages | Survivors | Workloads | Reports | Redis]

The server is that of workloads.c. With the flaw `truncates`, each restart loses the latest change.
"""
import json
import shutil
import unittest

from scenario import BUILD, Case, example

LOST = "consistency: lost"
EXCUSE = "writes that 'may-lose' lets a crash take"
HINT = "add 'may-lose' under 'programs'"


def crash(time, fault="kill", node=1):
    return f"crash by=n{node} time={time} fault={fault} down=50ms"


def op(time, command):
    return f'op time={time} command="{command}"'


ADDS = op("100ms", "add 1"), op("1s", "add 2")


class Served(Case):
    def setUp(self):
        super().setUp()
        shutil.copy(BUILD / "tests/workloads", self.folder)

    def served(self, may_lose, workload="set", flaws="truncates", steps=(), **keys):
        if may_lose is not None:
            keys["may-lose"] = may_lose
        keys["more"] = keys.get("more", "schedule: {from: 10ms, to: 5s}\n") + f"steps: {json.dumps(steps)}\n" * bool(steps)
        self.scenario(**{"workload": workload, "time": "5s", "recovery": "2s", "clients": 1, "invoke": "exec $OCTO_FILES/workloads invoke",
                         "node": f"exec $OCTO_FILES/workloads serve {workload} {flaws}", **keys})

    def replay(self, *lines, expect="ok"):
        """octo-check has to judge the history in the same way."""
        (self.folder / "hand.plan").write_text("\n".join(["octo-plan 2", "scenario test.yaml", "rules 6", "", *lines, ""]))
        done = self.tool("octo-sim", "--replay", "hand.plan", "--strict", "--json", "--history", "run.edn")
        self.assertTrue(done.stdout, done.stderr)
        self.assertIn(done.returncode, (0, 1), done.stdout)
        run = json.loads(done.stdout)
        self.assertRegex(run["signature"] if run["verdict"] == "broken" else run["verdict"], f"^({expect})$", run["why"])
        self.tool("octo-check", "run.edn", status=int(expect != "ok"))
        return run

    def report(self):
        return self.tool("octo-sim", "--replay", "hand.plan").stdout

    def search(self, scenario, seeds, *words, status):
        done = self.tool("octo-sim", scenario, "--seeds", f"1..{seeds}", "--jobs", 1, "--json", *words, status=status, timeout=None)
        return [json.loads(line) for line in done.stdout.splitlines()[:-1]]


class Ages(Served):
    def test_a_crash_may_take_only_young_writes(self):
        self.served("1s")
        self.assertEqual(self.replay(*ADDS, crash("1900ms"))["excused_cases"], {EXCUSE: 1})
        self.replay(*ADDS, crash("2100ms"), expect=LOST)
        self.served("1s", flaws="forgets")
        self.replay(*ADDS, crash("1900ms"), expect=LOST)

    def test_a_power_loss_is_a_crash_and_sigterm_is_not(self):
        self.served("1s", setup="touch journal", **{"power-losses": "on"})
        self.replay(ADDS[0], crash("500ms", "power-loss"))
        self.served("1s")
        self.replay(*ADDS, crash("1100ms", "terminate"), expect=LOST)
        self.assertIn("'may-lose' does not apply", self.report())

    def test_the_kill_that_follows_sigterm_is_a_crash(self):
        """A server may be unable to stop while its disk is full."""
        for steps, expect in (["at 1050ms fill disk of n1 for 12s"], "ok"), ([], LOST):
            self.served("1s", node="trap '' TERM; exec $OCTO_FILES/workloads serve set truncates", steps=steps, time="14s")
            run = self.replay(*ADDS, *["step of=1"] * len(steps), crash("1100ms", "terminate"), op("13s", "read"), expect=expect)
            self.assertEqual(run["killed_shutdowns"], {"n1": 1})
        self.assertRegex(self.report(), r"was 10\d{3} ms old when n1 was killed")

    def test_an_earlier_crash_excuses_nothing(self):
        self.served("1s")
        self.replay(ADDS[0], op("700ms", "read"), ADDS[1], crash("500ms"), crash("1100ms", "terminate"), expect=LOST)

    def test_pauses_and_faults_of_disks_do_not_count(self):
        for step in "pause n1", "pause n2", "slow disk of n1", "fail disk of n1", "fill disk of n1":
            with self.subTest(step):
                self.served("1s", nodes=2, steps=[f"at 1200ms {step} for 2s"])
                self.replay(*ADDS, "step of=1", crash("3500ms"))
                self.replay(*ADDS, "step of=1", crash("4900ms"), expect=LOST)
                self.assertRegex(self.report(), r"was 3\d{3} ms old .*, or 1\d{3} ms without pauses")

    def test_an_error_that_goes_on_does_not_count(self):
        self.served("1s", node="(sleep 1.2; echo >other; sleep 9) & exec $OCTO_FILES/workloads serve set truncates", **{"disk-errors": "on"})
        for operations, expect in (1, LOST), (100, "ok"):
            self.replay(*ADDS, f"io-fault by=n1 life=1 what=write path=other nth=1 how=write-failed operations={operations}",
                        crash("3500ms"), expect=expect)

    def test_zero_allows_only_the_loss_of_what_was_never_acknowledged(self):
        """The server gives no outcome for the value 6."""
        for consistency in "eventual", "linearizable":
            for may_lose, value, fault, passes in ((None, 6, "kill", False), ("0s", 6, "kill", True),
                                                   ("0s", 6, "terminate", False), ("0s", 7, "kill", False)):
                with self.subTest(consistency, may_lose=may_lose, value=value, fault=fault):
                    self.served(may_lose, flaws="truncates doubts", consistency=consistency)
                    self.replay(ADDS[0], op("1s", f"add {value}"), op("1100ms", "read"), crash("3s", fault),
                                expect="ok" if passes else "consistency: (lost|stale-read)")


class Survivors(Served):
    """With the flaw `replaces`, a write survives one restart, but not a second."""
    WRITES = {"set": ("add 1", "read"), "log": ("send 1", "poll 0")}

    def lines(self, workload="set"):
        """The first read finds its connection closed."""
        write, read = self.WRITES[workload]
        return op("100ms", write), crash("500ms"), op("600ms", read), op("1s", read)

    def test_a_write_that_has_survived_is_no_longer_excused(self):
        for workload in self.WRITES:
            with self.subTest(workload):
                self.served("1s", workload, "replaces")
                self.replay(*self.lines(workload), crash("1100ms", "terminate"), expect=LOST)
                self.assertIn("'may-lose' does not apply", self.report())
                self.replay(*self.lines(workload), crash("2100ms"), expect=LOST)
                self.assertRegex(self.report(), r"was (1999|2000) ms old when n1 was killed at 2100 ms\n")

    def test_its_age_begins_again(self):
        self.served("1s", flaws="replaces")
        self.assertEqual(self.replay(*self.lines(), crash("1900ms"))["excused_cases"], {EXCUSE: 2})

    def test_the_final_reads_show_it_before_the_last_restart(self):
        for workload in self.WRITES:
            with self.subTest(workload):
                self.served("1s", workload, "replaces", **{"last-restart": "on"})
                self.replay(*self.lines(workload)[:2], "engine what=last-restart how=terminate",
                            expect=f"{LOST}|consistency: two-values-at-one-offset")

    def test_a_write_without_an_outcome_may_be_taken_by_each_crash(self):
        self.served("0s", flaws="replaces doubts")
        lines = op("100ms", "add 6"), *self.lines()[1:]
        self.replay(*lines, crash("3s"))
        self.replay(*lines, crash("3s", "terminate"), expect=LOST)

    def test_every_node_has_to_show_it(self):
        self.served("1s", flaws="replaces", nodes=2)
        lines = op("100ms", "add 1"), crash("500ms"), *(f"{line} node=n1" for line in self.lines()[2:])
        self.replay(*lines, crash("3s", "terminate"))
        self.replay(*lines, op("2s", "read") + " node=n2", crash("3s", "terminate"), expect=LOST)

    def test_a_replica_that_was_late_with_it_is_not_blamed(self):
        for workload in self.WRITES:
            with self.subTest(workload):
                self.served("1s", workload, "converges", nodes=2)
                self.replay(*self.lines(workload)[:2])


class Workloads(Served):
    def test_each_kind_of_change_may_be_undone(self):
        for workload, lines, anomaly in (
                ("log", [op("100ms", "send 1"), op("1s", "send 2"), op("1100ms", "poll 0")], "lost"),
                ("log", [op("100ms", "send 1"), op("1s", "send 2"), op("3s", "send 3"), op("3500ms", "send 4")], "two-values-at-one-offset"),
                ("queue", [op("100ms", "enqueue 1"), op("1s", "enqueue 2")], "lost")):
            with self.subTest(lines):
                self.served("1s", workload, recovery="30s")
                self.assertLess(self.replay(*lines, crash("1500ms"))["virtual_ns"], 30e9, "the final reads have waited")
                self.replay(*lines, crash("2500ms"), expect=f"consistency: {anomaly}")
                self.assertIn("that is more than 'may-lose: 1s' allows", self.report())

    def test_a_server_that_writes_in_time_passes_and_a_later_one_fails(self):
        for workload, keys in ("set", {"consistency": "linearizable"}), ("log", {}), ("queue", {}):
            with self.subTest(workload):
                keys = {"flaws": "buffers", "mix": "swarm", "time": "3s", "load": "40/s", "clients": 2, "more": "faults: {kill: on}\n", **keys}
                self.served("500ms", workload, **keys)
                self.assertTrue(any(EXCUSE in run["excused_cases"] for run in self.search("test.yaml", 12, status=0)))
                self.served("20ms", workload, **keys)
                self.assertEqual(self.search("test.yaml", 32, status=1)[-1]["property"], "consistency")

    def test_the_others_refuse_the_key(self):
        for workload in "register", "list-append", "bank", "lock":
            self.served("1s", workload)
            self.assertIn(f"'may-lose' applies to set, log and queue, not to '{workload}'", self.tool("octo-sim", "test.yaml", status=2).stderr)
        for keys in {"workload": "store"}, {"client": "true"}, {"check": "true"}, {"workload": "set", "invoke": "cat", "may-lose": "soon"}:
            self.scenario(**{"may-lose": "1s", **keys})
            self.assertIn("'may-lose'", self.tool("octo-sim", "test.yaml", status=2).stderr)


class Reports(Served):
    def test_a_loss_has_an_age_and_the_key_is_named_where_it_applies(self):
        for workload, write in (("set", "add {}"), ("log", "send {}"), ("queue", "enqueue {}"),
                                ("list-append", "txn append 1 {}"), ("register", "write 1 {}")):
            with self.subTest(workload):
                self.served(None, workload)
                self.replay(op("100ms", write.format(1)), op("1s", write.format(2)), crash("1500ms"), expect=f"{LOST}|linearizable: .*")
                self.assertRegex(self.report(), r"(?m)^  age +the write was 4\d\d ms old when n1 was killed at 15\d\d ms$")
                self.assertEqual(HINT in self.report(), workload in ("set", "log", "queue"))

    def test_the_transfers_of_a_bank_have_an_age_if_they_explain_all_balances(self):
        wrong, transfers = "consistency: wrong-balance", (op("100ms", "transfer 2 3 1"), op("1s", "transfer 0 1 5"))
        self.served(None, "bank")
        self.replay(*transfers, crash("1500ms"), op("2s", "read"), op("3s", "transfer 0 1 5"), expect=wrong)
        self.assertRegex(self.report(), r"without the transfer of 5 from account 0 to 1\n"
                                        r"  age +the write was 4\d\d ms old when n1 was killed at 1500 ms\n")
        self.assertNotIn("may-lose", self.report())
        self.replay(*transfers, crash("1500ms", "terminate"), expect=wrong)
        self.assertNotIn("  age ", self.report())
        self.served(None, "bank", "forgets")
        self.replay(*transfers, crash("1500ms"), expect=wrong)
        self.assertRegex(self.report(), r"transfer of 1 from account 2 to 3 and the next 1\n  age +the write was 13\d\d ms old")

    def test_a_transfer_that_either_of_two_crashes_may_have_taken_has_no_age(self):
        self.served(None, "bank", node="if test -s journal && ! test -e once; then : >once; : >journal; fi; "
                                       "exec $OCTO_FILES/workloads serve bank")
        self.replay(op("1s", "transfer 0 1 5"), crash("1500ms"), op("2s", "read"), op("3s", "transfer 0 1 5"), crash("4s"),
                    expect="consistency: wrong-balance")
        self.assertNotIn("  age ", self.report())

    def stored(self, node, **keys):
        shutil.copy(BUILD / "tests/store", self.folder)
        self.scenario(node=node, workload="store", functions="put, get, delete, scan", time="5s",
                      more="schedule: {from: 10ms, to: 5s}\nfaults: {kill: on}\n", **keys)

    def test_the_changes_of_a_store_have_an_age(self):
        self.stored("MISTAKE=logs-no-deletes exec $OCTO_FILES/store", **{"power-losses": "off"})
        lines = op("100ms", "put 2 1 4"), op("1s", "delete 2")
        self.replay(*lines, crash("1500ms"), op("2s", "get 2"), expect="consistency: resurrected")
        self.assertRegex(self.report(), r"(?m)^  age +the write was 4\d\d ms old when n1 was killed at 1500 ms$")
        self.assertNotIn("may-lose", self.report())
        self.replay(*lines, op("1500ms", "reopen"), expect="consistency: resurrected")
        self.assertNotIn("  age ", self.report())
        for power, crashed in ("off", "was killed"), ("on", "lost power"):  # This crash precedes the last reads.
            self.stored("MISTAKE=logs-no-deletes exec $OCTO_FILES/store", **{"power-losses": power})
            self.replay(*lines, expect="consistency: resurrected")
            self.assertRegex(self.report(), rf"  age +the write was \d+ ms old when n1 {crashed} at")

    def test_a_store_is_blamed_for_the_crash_after_the_last_read_of_the_write(self):
        self.stored("test -e twice && rm log; test -e once && : >twice; : >once; exec $OCTO_FILES/store")
        self.replay(op("100ms", "put 2 1 4"), crash("500ms"), crash("1500ms"), op("2s", "get 2"), expect=LOST)
        self.assertRegex(self.report(), r"was 13\d\d ms old when n1 was killed at 1500 ms\n")

    def test_a_write_that_was_only_read(self):
        self.served(None, flaws="truncates doubts")
        self.replay(ADDS[0], op("1s", "add 6"), op("1100ms", "read"), crash("3s"), expect=LOST)
        self.assertRegex(self.report(), f"the write had not been acknowledged when n1 was killed.*\n.*{HINT}")

    def test_a_crash_that_the_write_has_survived_is_not_blamed(self):
        self.served(None, nodes=2)
        self.replay(*ADDS, crash("1100ms", node=2), op("2s", "read"), crash("3s", "terminate"), expect=LOST)
        self.assertNotRegex(self.report(), "  age |may-lose")


class Redis(Served):
    def test_everysec_keeps_its_promise_and_no_does_not(self):
        self.needs("redis-server", module="redis")
        scenario = example("redis-may-lose.yaml")
        runs = self.search(scenario, 32, status=0)
        self.assertEqual([run["verdict"] for run in runs], ["ok"] * 32)
        self.assertTrue(all(run["faults"]["power-loss"] for run in runs))
        self.assertEqual(self.search(scenario, 32, "--env", "APPENDFSYNC=no", status=1)[-1]["signature"], LOST)


if __name__ == "__main__":
    unittest.main(defaultTest=["Ages", "Survivors", "Workloads", "Reports"])
