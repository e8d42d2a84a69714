"""The work of a search: faults that meet data, the run without faults, step runs, and "Not tested"."""
import json
import re
import unittest

from test_findings import Findings

# This start replaces the journal in two steps, between which it does not exist.
MIGRATES = """if [ -e journal ]; then cp journal copy && sync copy && rm journal && mv copy journal && sync . || exit 1; fi"""


class Untested(Findings):
    def server(self, before="", more="", mix="swarm", **keys):
        self.system()
        self.scenario(1, "edition: 2\n" + more, mix, **{
            "node": f"{before}\nread list <$OCTO_FILES/list; exec $OCTO_FILES/mistakes 1 $list",
            "invoke": "exec $OCTO_FILES/workloads invoke", "workload": "set", "functions": "add, read", "load": "20/s",
            "time": "1s", "recovery": "5s", "long-outage": "off", **keys})

    def gap(self, pattern):
        return next(filter(None, (re.search(pattern, text) for text in self.summary["not_tested"])), None)

    def steps_left(self):
        found = self.gap(r"^(\d+) of the \d+ faults at the programs' \d+ steps")
        return int(found[1]) if found else 0

    def test_the_run_without_faults_acts_restarts_and_replays(self):
        self.server(more="actions:\n  look: 'true'\n")
        run = self.run_seed("--record", "plan", "--trace", "trace", seed=0, status=0)
        self.assertEqual({kind for kind, count in run["faults"].items() if count} - {"clock-offset", "clock-drift"}, {"terminate"})
        self.assertIn("look", (self.folder / "plan").read_text())
        replay = self.tool("octo-sim", "plan", "--strict", "--json", status=0)
        self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])

    def test_the_run_without_faults_need_not_have_what_seeds_must(self):
        self.server(more="faults:\n  kill: on\nrequire:\n  kill: 1\n")
        self.run_seed(seed=0, status=0)

    def test_step_runs_keep_to_the_schedule(self):
        """The node gives up if a write takes 2 s. The restart would come after `to`."""
        self.server(node="""while :; do read a rest </proc/uptime; echo x >beat; read b rest </proc/uptime
                [ $((${b%.*} - ${a%.*})) -lt 2 ] || { echo 'fatal: too slow'; kill -ABRT $$; }; sleep 0.3; done &
                exec $OCTO_FILES/mistakes 1""", more="faults:\n  disk-slow: off\nschedule:\n  pause: 100ms\n  to: 900ms\n",
                    **{"disk-errors": "off"})
        self.find("1..40", status=0)
        self.assertEqual(self.steps_left(), 0)
        self.assertTrue(self.gap("^faults at the steps of a stop and a start"))

    def test_a_failure_without_faults_is_the_first_entry(self):
        self.server()
        self.mistakes("drops")
        first = self.find("1..2")[0]
        self.assertEqual((first["title"], first["needs"]), ("an acknowledged write is lost", "a SIGTERM"))
        self.assertTrue(self.gap("need a run without faults that passes"))

    def test_a_step_run_finds_a_short_window_and_its_plan_replays(self):
        """Seeds may find it too. Only their failures count as `broken`."""
        self.server(MIGRATES, **{"disk-errors": "off"})
        (defect,) = self.find("1..6")
        self.assertEqual(defect["title"], "an acknowledged write is lost")
        self.assertFalse(self.gap("need a run without faults that passes"))
        self.assertGreater(defect["runs"], self.summary["broken"])
        self.tool("octo-sim", defect["plan"], "--strict", status=1)

    def test_step_runs_resume_are_shared_and_begin_again_after_a_change(self):
        self.server(more="faults:\n  pause: off\n  terminate: off\n", **{"disk-errors": "off"})
        self.find("1..4", status=0)
        left = self.steps_left()
        self.assertEqual(self.summary["step_runs"], 3)
        self.find("5..8", status=0)
        self.assertEqual(self.steps_left(), left - 3)
        runs = 0
        for share in 1, 2:
            self.find(f"9..{9 + 2 * left}", "--baseline", "found", "--shard", f"{share}/2", status=0, folder=f"shard-{share}")
            runs += self.summary["step_runs"]
        self.assertEqual(runs, left - 3)
        merged = self.tool("octo-sim", "--findings", "found", "--merge", "shard-1", "shard-2", status=0)
        self.assertIn("Not tested: Octo knows of no gap.", merged.stdout)
        self.mistakes("none")
        self.find("201..202", status=0)
        self.assertGreater(self.steps_left(), left / 2)

    def test_an_action_that_never_succeeds_leaves_the_search_undecided(self):
        actions = "actions:\n  backup: exit 1\n  flush: test $(od -An -N1 -tu1 /dev/urandom) -lt 128\n"
        self.server(more=actions)
        self.assertEqual(self.find("1..8", "--markdown", "summary.md", "--junit", "junit.xml", status=4), [])
        self.assertTrue(self.gap("^actions that have never succeeded, and fail even without faults: backup;"))
        for name in "summary.md", "found/index.html":
            self.assertRegex((self.folder / name).read_text(), "(?s)Not tested.*without faults: backup;")
        self.assertIn("has never succeeded", (self.folder / "junit.xml").read_text())
        self.tool("octo-sim", "--findings", "other", "--merge", "found", status=4)
        self.server(more=actions, **{"meant-to-fail": "backup"})
        self.find("9..12", status=0)
        self.assertFalse(self.gap("^actions"))
        self.server(more=actions, **{"meant-to-fail": "remove, backups"})
        self.assertIn("'backups', which is no action or function", self.refusal("test.yaml"))

    def test_neither_a_merge_nor_a_farm_hides_such_an_action(self):
        def farm(folder):
            return self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "7..7", "--findings", folder, status=4).stdout
        for command, folder, status in ("'true'", "old", 0), ("exit 1", "new", 4):
            self.server(mix="none", more=f"actions:\n  backup: {command}\nsteps:\n  - at 500ms run backup\n")
            self.find("1..1", status=status, folder=folder)
        self.tool("octo-sim", "--findings", "old", "--merge", "new", status=4)
        self.assertIn("fail even without faults: backup", farm("farmed"))
        self.server(more="actions:\n  backup: exit 1\n")
        self.find("1..1", status=4)
        self.assertRegex(farm("found"), "(?s)without faults: backup.* faults at the programs' \\d+ steps")

    def test_a_list_without_a_record_does_not_claim_to_have_no_gap(self):
        self.server()
        self.find("1..1", status=0)
        state = self.folder / "found/state.txt"
        state.write_text(re.sub(r"(?m)^tested.*\n", "", state.read_text()))
        self.assertIn("- unknown, because", self.tool("octo-sim", "--findings", "other", "--merge", "found", status=0).stdout)

    def test_an_operation_that_never_succeeds_does_too(self):
        keys = {"functions": "add, read, remove", "invoke": """while read line; do case $line in
            *'"remove"'*) echo '{"type":"fail"}' ;; *) echo "$line" | $OCTO_FILES/workloads invoke || exit 1 ;; esac; done"""}
        self.server(**keys)
        self.find("1..2", status=4)
        self.assertTrue(self.gap("^operations that have never succeeded, and fail even without faults: remove;"))
        self.server(**keys, **{"meant-to-fail": "remove"})
        self.find("3..4", status=0)

    def test_a_search_without_step_runs_says_what_it_leaves_out(self):
        self.server(mix="none")
        self.find("1..1", status=0)
        self.assertTrue(self.gap("^faults that the scenario does not state"))
        self.server()
        self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--findings", "farmed", status=0)
        self.assertIn("the run without faults", (self.folder / "farmed/index.html").read_text())
        self.scenario(mix="swarm", node="echo x >>log", time="100ms", **{"check-node": "true"})
        self.find("1..1", status=0, folder="stored")
        self.assertTrue(self.gap("run --sweep$"))
        done = self.tool("octo-sim", "--findings", "tested", "--seeds", "1..1", "--", "true", status=0)
        self.assertRegex(done.stderr, "Not tested:\n  - faults other than delays")

    def test_cheap_seeds_get_a_share_of_a_timed_search(self):
        self.server()
        summary = json.loads(self.tool("octo-sim", "test.yaml", "--findings", "found", "--for", "1h", "--seeds", "1..24",
                                       "--jobs", 1, "--json", status=0).stdout)
        self.assertGreater(summary["cheap_runs"], 0)
        self.assertLess(summary["cheap_runs"], summary["runs"])

    def test_faults_wait_for_the_first_write(self):
        """The adapter refuses to write for 4 s, and the node keeps nothing."""
        self.server("rm -f journal", "steps:\n  - at 3s restart n1\n", "none", time="5s", recovery="10s", clients=1, invoke="""
            while read line; do read up rest </proc/uptime; : ${first:=${up%.*}}
                case $line in *'"add"'*) [ ${up%.*} -lt $((first + 4)) ] && { echo '{"type":"fail"}'; continue; } ;; esac
                echo "$line" | $OCTO_FILES/workloads invoke
            done""")
        run = self.run_seed("--record", "plan", status=1)
        self.assertEqual(run["signature"], "consistency: lost")
        replay = self.tool("octo-sim", "plan", "--strict", "--json", status=1)
        self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])


if __name__ == "__main__":
    unittest.main()
