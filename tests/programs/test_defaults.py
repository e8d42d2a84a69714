#!/usr/bin/env python3
"""A scenario gets the strict choice of each key, and a stored plan keeps what its scenario meant."""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

DEAF = "trap '' TERM; exec sleep 999"
UNSTOPPED = "liveness: a node does not stop after SIGTERM"
LINES = "test -e lost\necho all is well\n"
LOCKS = {"node": "test ! -e lock || exit 1; touch lock; exec sleep 999", "check-node": "rm -f lock"}
ONCE = "[ ! -e passed ] && : >passed"


class Defaults(Case):
    def write(self, *steps, more="", **keys):
        self.scenario(strict=True, more=more + (f"steps: {json.dumps(steps)}\n" if steps else ""), **keys)

    def served(self, **keys):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        self.write(**{"workload": "set", "node": "exec $OCTO_FILES/workloads serve set", "time": "300ms", "recovery": "1s",
                      "invoke": "exec $OCTO_FILES/workloads invoke", "clients": 1, "load": "20/s", **keys})

    def report(self, status, *words):
        done = self.tool("octo-sim", *(words or ("test.yaml", "--seed", 1)), status=status)
        return done.stdout + done.stderr

    def relaxed_by(self, key, value, why, *steps, **keys):
        """The run fails, its report names the key, and with that it passes."""
        self.write(*steps, **keys)
        text = self.report(1)
        self.assertRegex(text, why)
        self.assertIn(f"'{key}: {value}'", text)
        self.write(*steps, **keys, **{key: value})
        self.report(0)


class Demands(Defaults):
    def test_seeds_lose_power(self):
        self.write(mix="swarm", node="test -e data || echo 1 >data; exec sleep 999", check="true")
        self.assert_seeds_show({"power-loss"}, lambda seed: [
            kind for kind, count in self.run_seed(seed=seed)["faults"].items() if count], only=False)

    def test_edition_2_changes_nothing_and_edition_1_has_no_power_loss(self):
        def runs(edition):
            self.write(mix="swarm", check="true", more=edition)
            return [self.run_seed(seed=seed) for seed in range(1, 5)]
        self.assertEqual(*([run["hash"] for run in runs(edition)] for edition in ("", "edition: 2\n")))
        self.assertFalse(any(run["faults"].get("power-loss") for run in runs("edition: 1\n")))

    def test_ready_has_to_pass_again(self):
        self.relaxed_by("ready-again", "off", "'ready' does not pass again", ready=ONCE, check="true", recovery="1s")

    def test_a_check_cannot_repair_what_the_node_finds(self):
        self.relaxed_by("check-on-copy", "off", "the command 'node' on n1 exits", "at 500ms restart n1", **LOCKS)

    def test_a_check_in_a_container_has_to_waive_its_copy(self):
        (self.folder / "test.yaml").write_text("roles:\n  db: {command: [sleep, '9'], volumes: ['data:/data'], check-node: 'true'}\n")
        self.assertIn("write 'check-on-copy: off'", self.report(2))

    def test_a_command_fails_at_its_first_failing_line(self):
        for key, why in ("check", "a check fails"), ("check-node", "a check fails"), ("ready", "'ready' has not passed"):
            with self.subTest(key):
                self.relaxed_by("errexit", "off", why, **{"check": "true", key: LINES})

    def test_so_does_an_action(self):
        for errexit, failed in ({}, ["act"]), ({"errexit": "off"}, []):
            self.write("at 100ms run act on n1", check="true", more=f"actions: {{act: {json.dumps(LINES)}}}\n", **errexit)
            self.assertEqual(list(self.run_seed()["failed_actions"]), failed)

    def test_node_and_a_single_line_go_on(self):
        self.write(node="false\nexec sleep 999\n", check="false; true\n")
        self.report(0)

    def test_a_node_has_to_stop(self):
        self.relaxed_by("hangs", "warn", r"(?s)does not stop after SIGTERM; n1 had to be killed.*where the programs wait",
                        "at 100ms terminate n1", node=DEAF, check="true", time="12s")

    def test_a_fault_may_explain_that_it_does_not(self):
        for step, signature in (("at 2s fill disk of n1 for 1s", None), ("at 2s stop n2 for 1s", None),
                                ("at 100ms stop n2 for 100ms", UNSTOPPED)):
            with self.subTest(step):
                self.write("at 1s terminate n1", step, nodes=2, node=DEAF, check="true", time="13s")
                run = self.run_seed()
                self.assertEqual((run["signature"] or None, run["killed_shutdowns"]), (signature, {"n1": 1}))

    def test_another_failure_comes_first(self):
        self.write("at 100ms terminate n1", node=DEAF, check="false", time="12s")
        self.assertEqual(self.run_seed()["property"], "always")

    def test_seeds_restart_last_unless_they_have_only_stated_faults(self):
        def restarts(seed):
            self.run_seed("--record", "plan", seed=seed)
            return {"what=last-restart" in (self.folder / "plan").read_text()}
        self.served(mix="swarm", **{"long-outage": "off"})
        self.assert_seeds_show({True}, restarts, only=False)
        self.served()
        self.assert_seeds_show({False}, restarts, least=4)

    def test_min_serving_is_checked_for_readers(self):
        for least, status in (3, 1), (2, 0):
            self.served(nodes=3, functions="read", **{"min-serving": least},
                        node="test $OCTO_NODE != 3 || exec sleep 999; exec $OCTO_FILES/workloads serve set")
            self.assertEqual("2 of 3, without n3" in self.report(status), status == 1)

    def test_min_serving_is_refused_if_it_cannot_be_checked(self):
        for keys, words in (({"nodes": 2}, ()), ({"nodes": "[2, 3]"}, ()), ({"nodes": 3, "spares": 1}, ()),
                            ({"nodes": 3}, ("--nodes", 2)), ({"nodes": 3, "more": "oracles: {liveness: off}\n"}, ())):
            with self.subTest(keys):
                self.served(**keys, **{"min-serving": 3})
                self.assertIn("'min-serving'", self.report(2, "test.yaml", "--seed", 1, *words))


class StoredPlans(Defaults):
    def store(self, before="", after=""):
        lines = re.sub(r"(?m)^(?=.)", "| ", (self.folder / "test.yaml").read_text())
        (self.folder / "stored.plan").write_text(
            f"octo-plan 2\n{before}scenario test.yaml\n{lines}{after}quiet-ns 1000000000\n\n"
            "crash by=n1 time=500ms fault=kill down=10ms\n")

    def test_they_keep_their_meaning_when_they_are_written_again(self):
        for edition in "", "edition: 2\n":
            for keys in {"check": LINES}, {"check": "true", "ready": ONCE, "recovery": "1s"}, LOCKS:
                with self.subTest(edition=edition, keys=keys):
                    self.write(more=edition, **keys)
                    self.store(before="rules 7\n")
                    self.report(1, "stored.plan")
                    self.store(after="rules 6\n")
                    self.report(0, "stored.plan", "--record", "again.plan")
                    self.assertNotIn("earlier release", self.report(0, "again.plan", "--strict"))

    def test_a_scenario_in_a_file_is_that_of_today(self):
        self.write(check=LINES)
        (self.folder / "stored.plan").write_text("octo-plan 2\nscenario test.yaml\nrules 6\n")
        self.report(1, "stored.plan")

    def test_new_rules_cannot_follow_the_scenario(self):
        self.write(check=LINES)
        self.store(after="rules 7\n")
        self.assertIn("have to precede", self.report(2, "stored.plan"))


if __name__ == "__main__":
    unittest.main()
