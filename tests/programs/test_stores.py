#!/usr/bin/env python3
"""`workload: store`, aimed disk errors, and the checks of crash tests.

usage: test_stores.py BUILD [Mistakes | Stores | Callers | CrashTests | Long]
"""
import itertools
import json
import pathlib
import re
import shutil
import subprocess
import unittest

from scenario import BUILD, Case

LOSS = "consistency: (lost|stale|resurrected|corrupt|half-batch).*"
FUNCTIONS = "put, get, delete, batch, scan, compact"
# A mistake of store.c, the keys that keep other defects of it out of the way, and its signature.
NO_ERRORS = {"disk-errors": "off"}
NO_POWER = {"power-losses": "off"}
POSIX = {**NO_ERRORS, "more": "disk: {file-system: posix}\n"}  # The named file systems hide or seldom show these.
ODD = {"odd-inputs": "empty-values, long-keys, repeated-keys"}
TEMPLATE = {"concurrency": 4, "deadlines": "on", **ODD}
MISTAKES = {
    "syncs-nothing": (NO_ERRORS, LOSS),
    "syncs-no-folder": (POSIX, LOSS),
    "renames-before-sync": (NO_ERRORS, LOSS),
    "has-no-checksums": (POSIX, LOSS),
    "appends-behind-torn-records": (NO_ERRORS, LOSS),
    "compacts-in-place": ({**NO_ERRORS, **NO_POWER}, LOSS),
    "splits-batches": ({}, "consistency: half-batch"),
    "logs-no-deletes": ({}, "consistency: resurrected"),
    "compacts-deleted-keys": ({}, "consistency: resurrected"),
    "reads-old-values": ({}, "consistency: stale"),
    "cuts-long-values": ({}, "consistency: corrupt"),
    "ignores-write-errors": ({}, LOSS),
    "ignores-short-writes": ({}, LOSS),
    "ignores-sync-errors": ({}, LOSS),
    "ignores-errors-of-compaction": ({}, LOSS),
    "goes-on-after-errors": ({}, LOSS),
    "takes-open-errors-for-no-log": ({}, LOSS),
    "takes-read-errors-for-the-end": ({}, LOSS),
    "takes-map-errors-for-no-log": ({}, LOSS),
    "answers-errors-with-fail": ({}, "consistency: failed-but-present"),
    "refuses-torn-records": ({}, "crash: the store does not open.*damaged"),
    "leaves-a-lock-file": ({}, "crash: the store does not open.*"),
    "keeps-its-lock-after-errors": ({}, "liveness: the store hangs after an error"),
    "never-closes": (NO_ERRORS, "liveness: the store hangs"),
    "ends-compaction-at-sigterm": ({**NO_ERRORS, **NO_POWER}, LOSS),
    "holds-2000-keys": ({}, "consistency: lost"),
    "loses-its-second-segment": (NO_ERRORS, LOSS),
    "takes-empty-for-deleted": (ODD, "consistency: lost"),
    "cuts-long-keys": (ODD, LOSS),
    "skips-repeated-keys": (ODD, LOSS),
}
# These need the keys of the template.
MISTAKES_OF_CALLERS = {
    "compacts-without-lock": LOSS,
    "shares-a-running-sync": LOSS,
    "applies-out-of-order": LOSS,
    "answers-timeouts-with-fail": "consistency: (failed-but-present|lost)",
    "breaks-after-timeouts": "liveness: the store refuses work on a sound disk",
}


class StoreCase(Case):
    def store(self, variables="", more="", functions=FUNCTIONS, **keys):
        shutil.copy(BUILD / "tests/store", self.folder)
        self.scenario(mix="swarm", node=f"{variables} exec $OCTO_FILES/store", workload="store", functions=functions,
                      time="20s", more="edition: 2\n" + more, **keys)

    def search(self, *words, status=None):
        """Returns the runs and the summary."""
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--json", *words)
        *runs, summary = map(json.loads, done.stdout.splitlines() or ["{}"])
        self.assertEqual(done.returncode, status, [done.stderr, *(run["why"] for run in runs if run["why"])])
        return runs, summary

    def finds(self, signature, seeds=64):
        run = self.search("--seeds", f"1..{seeds}", status=1)[0][-1]
        self.assertRegex(run["signature"], f"^{signature}$", run["why"])
        return run


class Mistakes(StoreCase):
    def test_each_mistake_is_found(self):
        for mistake, (keys, signature) in MISTAKES.items():
            with self.subTest(mistake):
                self.store(f"MISTAKE={mistake}", **keys)
                self.finds(signature)

    def test_each_mistake_of_callers_is_found(self):
        for mistake, signature in MISTAKES_OF_CALLERS.items():
            with self.subTest(mistake):
                self.store(f"THREADS=1 MISTAKE={mistake}", **TEMPLATE, **NO_ERRORS)
                self.finds(signature)

    def test_the_correct_store_passes_with_concurrent_callers(self):
        self.store("THREADS=1", **TEMPLATE)
        self.search("--seeds", "1..12", "--fail-on-warning", status=0)

    def test_the_correct_store_passes_with_every_kind_of_fault(self):
        self.store()
        runs, _ = self.search("--seeds", "1..16", "--fail-on-warning", status=0)
        kinds = {kind for run in runs for kind, count in run["faults"].items() if count}
        self.assertLessEqual({"kill", "power-loss", "crash-at-io", "disk-write-error", "disk-sync-error", "disk-full",
                              "open-failed"}, kinds)

    def test_a_sweep_tries_errors_but_only_the_kinds_that_are_enabled(self):
        self.store("MISTAKE=ignores-errors-of-compaction", **NO_POWER)
        runs, summary = self.search("--sweep", "plans", status=1)
        self.assertEqual(summary["points"], 0)
        self.assertRegex(runs[0]["signature"], LOSS)
        self.assertRegex(next((self.folder / "plans").iterdir()).read_text(), r"(?m)^io-fault .*path=/?new")
        self.store("MISTAKE=ignores-errors-of-compaction", **NO_POWER, **NO_ERRORS)
        self.assertGreater(self.search("--sweep", "plans", status=0)[1]["error_points"], 30, "those are kills")


class Stores(StoreCase):
    def test_a_write_is_durable_only_at_a_sync_if_the_store_has_that_function(self):
        self.store("SYNCS_ON_REQUEST=1", functions=FUNCTIONS + ", sync")
        self.search("--seeds", "1..2", status=0)
        self.store("SYNCS_ON_REQUEST=1")
        self.finds(LOSS)

    def warns(self, key, evidence):
        """Returns the first seed with that warning. All up to it pass."""
        for seed in self.seeds_until(key):
            run = self.run_seed(seed=seed)
            self.assertEqual(run["verdict"], "ok", run["why"])
            if run[key]:
                self.assertRegex("".join(run[key]), f"^{evidence}$")
                return seed

    def test_an_error_on_a_sound_disk_is_a_warning(self):
        self.store("MISTAKE=refuses-large-writes")
        self.warns("store_errors", "(put|batch): page overflow")

    def test_a_loss_in_an_orderly_close_is_a_warning(self):
        for functions in "put, get, sync", "put, delete, batch, scan, sync":
            with self.subTest(functions):
                self.store("SYNCS_ON_REQUEST=1 MISTAKE=drops-its-buffer-at-close", functions=functions, **NO_ERRORS)
                seed = self.warns("lost_at_close", r"k\d+ (is missing|has an old value|is back after its delete)")
                self.store("SYNCS_ON_REQUEST=1", functions=functions, **NO_ERRORS)
                runs, _ = self.search("--seeds", f"{seed}..{seed + 3}", status=0)
                self.assertEqual([run["lost_at_close"] for run in runs], [{}] * 4)

    def test_a_store_has_to_go_on_after_an_error_only_on_request(self):
        self.store("REPAIRS=1", **{"after-error": "continues"})
        self.search("--seeds", "1..6", status=0)
        self.store(**{"after-error": "continues"})
        self.finds("liveness: the store does not go on after an error")

    def test_a_failure_is_replayed_checked_minimized_and_verified(self):
        self.store("MISTAKE=$(cat $OCTO_FILES/mistake)")
        (self.folder / "mistake").write_text("ignores-write-errors")
        seed = self.finds(LOSS)["seed"]
        run = self.run_seed("--record", "all.plan", "--history", "history.edn", seed=seed)
        replay = json.loads(self.tool("octo-sim", "--replay", "all.plan", "--strict", "--json", status=1).stdout)
        self.assertEqual(replay["hash"], run["hash"])
        self.assertIn(run["signature"].split()[1], self.tool("octo-check", "history.edn", status=1).stdout)
        story = self.tool("octo-min", "all.plan", "-o", "small.plan", status=0).stdout
        report = self.tool("octo-sim", "small.plan", status=1).stdout
        for text in story, report:
            self.assertRegex(text, r'(put|batch) [^\n]*k\d+ = "v\d+-\.\.\."')
            self.assertNotRegex(text, r"key \d|(put|get|batch|scan) \[")
        self.assertRegex(report, r"\n +on n1, \w+ of \w+ (failed with E|took ).* in \w+, called from \w+")
        lines = re.findall(r"(?m)^(op|io-fault|crash\S*) ", (self.folder / "small.plan").read_text())
        self.assertLessEqual(len(lines), 6, lines)
        self.tool("octo-sim", "--verify", "small.plan", status=1)
        (self.folder / "mistake").write_text("none")
        self.tool("octo-sim", "--verify", "small.plan", "--no-search", status=0)

    def test_a_store_that_opens_slowly_gets_its_operations_or_a_warning(self):
        for seconds, missing in (3, {}), (25, {"an answer of the store within 'time'": 1}):
            self.store(f"sleep {seconds};")
            run = self.run_seed(seed=4)
            self.assertEqual([run["verdict"], run["missing_evidence"]], ["ok", missing])
            self.assertEqual(run["operations"]["put"]["ok"] > 10, not missing, run["operations"])

    def test_a_search_names_the_claimed_kinds_that_it_never_injected(self):
        self.store(survives="allocation-failed, disk-write-error")
        report = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..6", status=0).stdout
        self.assertRegex(report, r"(?m)claimed, but were not injected: allocation-failed$")


class Callers(StoreCase):
    def replay(self, lines, *words, status):
        (self.folder / "plan").write_text(f"octo-plan 2\nscenario test.yaml\nseed 2\nrules 5\nquiet-ns 500000000\n\n{lines}\n")
        return json.loads(self.tool("octo-sim", "--replay", "plan", "--strict", "--json", *words, status=status).stdout)

    def most_under_way(self, seed):
        self.run_seed("--history", "history.edn", seed=seed)
        kinds = re.findall(r":type :(\w+)", (self.folder / "history.edn").read_text())
        return max(itertools.accumulate(1 if kind == "invoke" else -1 for kind in kinds))

    def test_seeds_differ_in_their_callers_and_keep_to_the_limit(self):
        self.store("THREADS=1", concurrency=3)
        seen = set()
        for seed in self.seeds_until("one caller, and three"):
            seen.add(self.most_under_way(seed))
            self.assertLessEqual(seen, {1, 2, 3})
            if {1, 3} <= seen:
                break

    def test_an_early_seed_has_all_callers_and_no_fault(self):
        def faults(*words):
            run = json.loads(self.tool("octo-sim", "--json", *words, status=0).stdout)
            return {kind: count for kind, count in run["faults"].items() if count}, run["hash"]

        self.store("THREADS=1", **TEMPLATE)
        for seed in 3, 19:
            drawn = faults("test.yaml", "--seed", seed, "--record", "all.plan")
            self.assertEqual(drawn[0], {"power-loss": 1}, "that of the final check")
            self.assertEqual(faults("--replay", "all.plan", "--strict"), drawn)
            self.assertNotIn("timeout=", (self.folder / "all.plan").read_text())
            self.assertEqual(self.most_under_way(seed), 4)
        self.store("THREADS=1", more="faults: {kill: on}\n", **TEMPLATE)
        self.assertIn("kill", faults("test.yaml", "--seed", 3)[0])

    def test_an_unknown_or_repeated_id_is_undecided(self):
        for mistake in "invents-ids", "answers-twice":
            self.store(f"MISTAKE={mistake}", concurrency=2)
            run = self.replay('op time=10ms id=1 command="put 1 1 4"\nop time=10ms slot=2 id=2 command="put 2 2 4"', status=4)
            self.assertRegex(run["why"], "n1 answers .*, but .*id")

    def test_a_small_operation_waits_behind_one_that_fills_the_pipe(self):
        self.store("sleep 0.1;", concurrency=2)
        run = self.replay('op time=10ms command="put 1 1 70000"\nop time=10ms slot=2 command="put 2 2 4"\n'
                          'op command="reopen"', status=0)
        self.assertEqual(run["operations"]["put"]["ok"], 4, "two are those of the end")

    def test_a_race_is_replayed_minimized_told_and_verified(self):
        self.store("THREADS=1 MISTAKE=$(cat $OCTO_FILES/mistake)", **TEMPLATE, **NO_ERRORS, **NO_POWER)
        (self.folder / "mistake").write_text("compacts-without-lock")
        run = self.run_seed("--record", "all.plan", "--history", "history.edn", seed=self.finds(LOSS)["seed"])
        replay = json.loads(self.tool("octo-sim", "--replay", "all.plan", "--strict", "--json", status=1).stdout)
        self.assertEqual(replay["hash"], run["hash"])
        self.assertIn(run["signature"].split()[1], self.tool("octo-check", "history.edn", status=1).stdout)
        report = self.tool("octo-min", "all.plan", "-o", "small.plan", status=0).stdout
        lines = re.findall(r"(?m)^op .*", (self.folder / "small.plan").read_text())
        self.assertLessEqual(len(lines), 8, lines)
        self.assertRegex("".join(lines), "slot=")
        self.assertIn("compact", report.split("What happens:")[1])
        (self.folder / "mistake").write_text("none")
        self.tool("octo-sim", "--verify", "small.plan", "--no-search", status=0)

    def test_sigterm_comes_before_a_file_operation_and_excuses_no_crash(self):
        lines = ('op time=10ms command="put 1 1 4"\nop time=50ms command="compact"\n'
                 "io-fault by=n1 life=1 what=write path=new nth=1 how=terminate")
        for mistake, broken in (("ends-compaction-at-sigterm", "consistency"), ("aborts-at-sigterm", "crash"),
                                ("segfaults-at-sigterm", "crash"), ("fails-at-sigterm", None), ("none", None)):
            self.store(f"MISTAKE={mistake}")
            run = self.replay(lines, status=int(broken is not None))
            self.assertEqual((run["faults"]["terminate"], run["property"]), (1, broken), mistake)

    def test_a_sweep_sends_sigterm_unless_that_or_kills_are_off(self):
        for more, status in ("", 1), ("faults: {terminate: off}\n", 0):
            self.store("MISTAKE=ends-compaction-at-sigterm", more=more, functions="put, get, compact", **NO_POWER, **NO_ERRORS)
            self.search("--sweep", "plans", status=status)
        self.store(more="faults: {kill: off}\n", **NO_POWER, **NO_ERRORS)
        self.assertIn("sweep", self.tool("octo-sim", "test.yaml", "--sweep", "plans", status=2).stderr)

    def test_verify_searches_large_and_odd_seeds(self):
        self.store("MISTAKE=$(cat $OCTO_FILES/mistake)", **ODD)
        (self.folder / "mistake").write_text("logs-no-deletes")
        self.replay('op command="put 1 1 4"\nop command="put 2 2 4"\nop command="delete 2"', "--record", "all.plan", status=1)
        self.tool("octo-min", "all.plan", "-o", "small.plan", status=0)
        for mistake in "holds-2000-keys", "takes-empty-for-deleted":
            (self.folder / "mistake").write_text(mistake)
            done = self.tool("octo-sim", "--verify", "small.plan")
            self.assertNotEqual(done.returncode, 0, done.stdout)
            self.assertIn("lost", done.stdout)

    def test_odd_inputs_are_known_words(self):
        self.store(**{"odd-inputs": "empty-keys"})
        self.assertIn("empty-values, long-keys and repeated-keys", self.tool("octo-sim", "test.yaml", status=2).stderr)


class CrashTests(StoreCase):
    def test_a_check_on_a_copy_leaves_the_disk_to_the_node(self):
        for copies, status in ("on", 0), ("off", 1):
            self.scenario(setup="echo data >data", node="test ! -e repaired || exit 3; echo ok", time="300ms",
                          more="steps:\n  - at 100ms restart n1\n",
                          **{"check-node": "grep -q data data && touch repaired", "check-on-copy": copies})
            self.search("--seeds", "1..1", status=status)

    def test_the_copy_keeps_the_times_of_files(self):
        self.scenario(setup="mkdir d; touch -d @1000 d/old; touch -d @2000 new d", node="echo ok", time="100ms",
                      **{"check-node": 'test "$(stat -c %Y d d/old new | xargs)" = "2000 1000 2000"', "check-on-copy": "on"})
        self.search("--seeds", "1..1", status=0)

    def test_a_sweep_warns_of_a_hang(self):
        self.scenario(node="echo x >file || exec sleep 9999; echo saved", time="100ms", recovery="5s",
                      survives="disk-write-error", **{"check-node": "true"})
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--sweep", "plans", "--fail-on-warning", status=1)
        self.assertEqual(done.stderr.count("warning: nodes that hang after a disk error"), 1, done.stderr)

    def test_a_hang_after_an_error_counts_only_if_the_node_ends_without_faults(self):
        def run(end, more=""):
            self.scenario(node=f"sleep 0.2; echo x >file || exec sleep 9999; echo saved; {end}", recovery="5s",
                          more=more + "steps:\n  - at 100ms fail disk of n1 for 300ms\n", **{"check-node": "true"})
            return self.run_seed()

        self.assertEqual([(found := run("true"))["verdict"], found["hung_nodes"]], ["ok", {"n1": 1}])
        self.assertEqual(run("true", "edition: 2\n")["signature"], "liveness: the command 'node' hangs after a disk error")
        self.assertEqual([(found := run("exec sleep 9999", "edition: 2\n"))["verdict"], found["hung_nodes"]], ["ok", {}])

    def test_processes_that_share_files_are_stalled(self):
        self.scenario(setup="echo 0 >count", check="true", time="200ms", node="""
            add() { for i in 1 2 3 4 5 6; do read -r n <count; echo $((n + 1)) 1<>count; done; }
            add & add; wait; exec sleep 1000""")
        for seed in self.seeds_until("a stall", 8):
            if re.search(r"preempt .* is preempted for", self.tool("octo-sim", "--scenario", "test.yaml", "--seed", seed, "--trace", "-").stdout):
                break


class Long(StoreCase):
    def test_the_correct_store_passes_many_seeds_and_a_sweep(self):
        self.store()
        self.search("--seeds", "1..2000", status=0)
        self.search("--sweep", "plans", status=0)

    def test_the_correct_store_passes_many_seeds_with_concurrent_callers(self):
        self.store("THREADS=1", **TEMPLATE)
        self.search("--seeds", "1..500", status=0)

    def test_sqlite_passes_in_wal_mode_with_four_callers(self):
        shutil.copytree(pathlib.Path(__file__).parents[2] / "examples/programs/stores", self.folder, dirs_exist_ok=True)
        self.tool("octo-sim", "sqlite-wal.yaml", "--seeds", "1..50", status=0)

    def test_sqlite_passes_many_seeds_and_a_sweep(self):
        source = pathlib.Path(__file__).with_name("sqlite_store.c")
        subprocess.run(["cc", "-O1", "-static", "-o", self.folder / "adapter", source, "-lsqlite3", "-lm"], check=True,
                       capture_output=True)
        self.scenario(mix="swarm", node="exec $OCTO_FILES/adapter", workload="store", functions=FUNCTIONS, time="20s",
                      more="edition: 2\n")
        self.search("--seeds", "1..500", status=0)
        self.search("--sweep", "plans", status=0)


if __name__ == "__main__":
    unittest.main()
