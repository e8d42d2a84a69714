#!/usr/bin/env python3
"""Searches of programs: their limit of time, the CPU time of their runs, and the groups of their failures.

usage: test_searches.py BUILD
"""
import json
import re
import resource
import shutil
import signal
import subprocess
import time
import unittest

from scenario import TOOLS, Case

BUSY = "i=0; while [ $i -lt 20000 ]; do i=$((i + 1)); done"


class SearchCase(Case):
    def search(self, *words, status=0):
        """Returns the runs and the summary."""
        *runs, summary = map(json.loads, self.tool("octo-sim", "--json", *words, status=status).stdout.splitlines())
        return runs, summary


class Time(SearchCase):
    def test_seeds_go_on_until_the_time_is_over(self):
        self.scenario(check="true", more="seeds: 1\n")
        for words in ["test.yaml"], ["test.yaml", "--jobs", 2], ["--nodes", 1, "--ops", 20], ["--", "true"]:
            with self.subTest(words):
                began = time.monotonic()
                runs, summary = self.search("--for", "1s", *words)
                self.assertGreaterEqual(time.monotonic() - began, 1)
                self.assertEqual([run["seed"] for run in runs], list(range(1, summary["last"] + 1)))
                self.assertTrue(summary["complete"])

    def test_a_range_or_a_failure_ends_the_search_sooner(self):
        self.scenario(check="true")
        self.assertEqual([run["seed"] for run in self.search("test.yaml", "--for", "1h", "--seeds", "5..6")[0]], [5, 6])
        self.assertNotIn("stopped", self.tool("octo-sim", "test.yaml", "--for", "1s", status=0).stdout)
        self.scenario(check="false")
        self.assertIn("stopped at the first failure, before seed 2", self.tool("octo-sim", "test.yaml", "--for", "1h", status=1).stdout)
        self.assertTrue(self.search("test.yaml", "--for", "1s", "--keep-going", status=1)[1]["complete"])

    def test_a_sweep_says_how_far_it_has_come(self):
        self.scenario(node="exec 3>file; for i in $(seq 3000); do echo $i >&3; done; echo saved",
                      more="faults:\n  crash-at-io: on\n", **{"check-node": "true"})
        words = "test.yaml", "--sweep", "plans", "--for", "1s"
        self.assertRegex(self.tool("octo-sim", *words, "--seed", 3, status=0).stdout,
                         r"the time was over in the sweep of seed 3, after a sample of \d+ of its 300\d points")
        summary = self.search(*words)[1]
        self.assertTrue(summary["out_of_time"] and summary["points"] > 0, summary)

    def test_flags_for_one_run_are_refused(self):
        self.scenario(check="true")
        self.run_seed("--record", "a.plan")
        for words in (["test.yaml", "--seed", 1], ["test.yaml", "--try"], ["a.plan"], ["--verify", "a.plan"],
                      ["test.yaml", "--trace", "trace"], ["test.yaml", "--record", "b.plan"], ["test.yaml", "--until", "1s"]):
            self.assertRegex(self.tool("octo-sim", "--for", "1s", *words, status=2).stderr, "^octo-sim: --for ")
        for time_given in "0s", "5", "soon":
            self.assertIn("a time as 90s", self.tool("octo-sim", "test.yaml", "--for", time_given, status=2).stderr)

    def test_the_runs_have_most_of_the_cpu_time_of_a_search(self):
        """The node computes before and after the end of the start that the seeds share."""
        self.scenario(node=f"{BUSY}; sleep 0.5; {BUSY}; exec sleep 1000", ready="true", check="true",
                      more="edition: 2\n")
        for words in [], ["--no-checkpoints"]:
            with self.subTest(words):
                before = resource.getrusage(resource.RUSAGE_CHILDREN)
                runs, _ = self.search("test.yaml", "--seeds", "1..6", *words)
                after = resource.getrusage(resource.RUSAGE_CHILDREN)
                used = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
                share = sum(run["cpu_ns"] for run in runs) / 1e9 / used
                self.assertTrue(0.6 < share <= 1.01, share)


class Groups(SearchCase):
    def forgets(self, faults):
        """The node fails whenever it starts again, without a message that would name its mistake."""
        self.scenario(node="mkdir ran 2>/dev/null || exit 9; sync .; for i in 1 2 3 4 5 6 7 8; do echo $i >>file; sleep 0.1; done; "
                      "exec sleep 1000", mix="swarm", more=faults, **{"check-node": "true"})

    def test_a_failure_after_a_kill_is_not_among_those_after_power_losses(self):
        self.forgets("")
        for last in (16, 64):
            runs, summary = self.search("test.yaml", "--seeds", f"1..{last}", "--keep-going", status=1)
            sorts = [group["harshest_fault"] for group in summary["failures"]]
            if {"kill or restart", "power loss"} <= set(sorts):
                break
        self.assertLess(sorts.index("kill or restart"), sorts.index("power loss"))
        self.assertEqual(sum(group["runs"] for group in summary["failures"]), summary["broken"])
        mildest, harsher = (summary["failures"][sorts.index(sort)] for sort in ("kill or restart", "power loss"))
        self.assertEqual(mildest["signature"], harsher["signature"])
        for group, cuts_power in (mildest, False), (harsher, True):
            faults = runs[group["seed"] - 1]["faults"]
            self.assertEqual(faults["power-loss"] + faults["crash-at-io"] > 0, cuts_power)

        words = "test.yaml", "--seeds", f"1..{last}", "--keep-going"
        report = self.tool("octo-sim", *words, status=1).stdout
        self.assertRegex(report, rf"(?s)harshest fault\n.* {mildest['seed']}  kill or restart .* {harsher['seed']}  power loss ")
        self.assertRegex(report, rf"(?m)^seed {mildest['seed']}: broken")
        self.assertRegex(report, rf"octo-min .*--seed {summary['failures'][0]['seed']} ")
        entry, = (line for line in report.splitlines() if "; faults power-loss" in line and "kill" not in line)
        (self.folder / "known").write_text(entry)
        known = {group["harshest_fault"]: group["known"] for group in self.search(*words, "--known", "known", status=1)[1]["failures"]}
        self.assertEqual((known["kill or restart"], known["power loss"]), (False, True))

    def test_only_full_reports_and_new_signatures_are_confirmed(self):
        self.forgets("")
        _, summary = self.search("test.yaml", "--seeds", "1..64", "--keep-going", status=1)
        first = next(group["seed"] for group in summary["failures"] if group["harshest_fault"] == "power loss")
        words = "test.yaml", "--seeds", f"{first}..64", "--keep-going", "--cost"
        (*runs, summary), last = self.search(*words, status=1)
        signatures = {run["signature"]: run["seed"] for run in reversed(runs) if run["verdict"] == "broken"}
        self.assertEqual({run["seed"]: run["repeats"] for run in runs if "repeats" in run},
                         dict.fromkeys(signatures.values(), True))
        self.assertEqual(last["cost"]["confirming_runs"], len(signatures))

        report = self.tool("octo-sim", *words, status=1).stdout
        in_full = len(re.findall(r"(?m)^seed \d+: broken", report))
        self.assertTrue(len(signatures) < in_full < summary["broken"], "no milder failure follows a power loss")
        self.assertRegex(report, rf" {in_full}  \(confirming failures\)")

    def test_a_crash_with_its_own_message_is_one_group(self):
        """Neither the faults nor the text around the message tell two defects apart."""
        self.scenario(node="mkdir ran 2>/dev/null || { echo fatal: $(shuf -n1 -e opening loading): it has run before; exit 9; }; "
                      "sync .; exec sleep 1000", mix="swarm", **{"check-node": "true"})
        words = "test.yaml", "--seeds", "1..32", "--keep-going"
        runs, summary = self.search(*words, status=1)
        failed = [run for run in runs if run["verdict"] == "broken"]
        self.assertEqual(len({run["signature"] for run in failed}), 2)
        self.assertEqual([group["runs"] for group in summary["failures"]], [len(failed)])
        report = self.tool("octo-sim", *words, status=1).stdout
        (self.folder / "known").write_text("\n".join(re.findall(r"(?m)^  (crash: .*; scenario .*)", report)))
        self.search(*words, "--known", "known", status=0)

    def test_a_sweep_writes_a_plan_for_each_group(self):
        self.forgets("faults:\n  crash-at-io: on\n  kill: on\n")
        runs, summary = self.search("test.yaml", "--sweep", "plans", "--keep-going", status=1)
        self.assertEqual([group["harshest_fault"] for group in summary["failures"]], ["kill or restart", "power loss"])
        self.assertEqual((len(runs), len(list((self.folder / "plans").iterdir()))), (2, 2))


class Jobs(SearchCase):
    def alike(self, *words):
        """Returns the output and the plans, which three jobs must repeat."""
        results = []
        for jobs in 1, 3:
            shutil.rmtree(self.folder / "plans", ignore_errors=True)
            done = self.tool("octo-sim", *words, "--jobs", jobs, status=1)
            results.append((re.sub(r'"(wall|cpu)_ns":\d+', "", done.stdout + done.stderr),
                            {path.name: path.read_text() for path in self.folder.glob("plans/*")}))
        self.assertEqual(*results)
        return results[0]

    def test_a_sweep_has_the_trials_of_one_job(self):
        """Only a torn write fails, and where it is torn depends on the number of its run."""
        self.scenario(node="printf %01500d 1 >file; echo saved", time="100ms",
                      more="disk: {file-system: posix}\nfaults: {crash-at-io: on, kill: on}\n",
                      **{"check-node": "read text <file; case ${#text} in 0 | 1500) ;; *) exit 1; esac"})
        words = "test.yaml", "--sweep", "plans", "--json"
        self.assertEqual(len(self.alike(*words)[1]), 1)
        self.assertRegex("".join(self.alike(*words, "--keep-going")[1].values()), "how=torn")

    def test_near_has_the_tries_of_one_job(self):
        self.scenario(check="case $(($(od -An -N1 -tu1 /dev/urandom) % 3)) in 1) exit 1;; 2) kill -SEGV $$; esac",
                      time="100ms")
        next(seed for seed in self.seeds_until("a failure") if self.run_seed("--record", "a.plan", seed=seed)["verdict"] != "ok")
        self.assertRegex(self.alike("a.plan", "--near", 24)[0], r"(?s)^[1-9]\d* of 24 tries .*  first  .*  other  ")


class Files(SearchCase):
    def test_a_page_replaces_a_file_completely_or_not_at_all(self):
        def files_limit():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (200, 200))

        run = "--seed", 1, "--nodes", 1, "--ops", 20
        self.tool("octo-sim", *run, "--trace", "trace", status=0)
        (self.folder / "history").write_text("{:process 0 :type :invoke :f :write :value 1}\n"
                                             "{:process 0 :type :ok :f :write :value 1}\n")
        page = self.folder / "page.html"
        for status, *words in ([2, "octo-sim", *run, "--html"], [2, "octo-view", "trace", "-o"],
                               [3, "octo-check", "history", "--html"]):
            with self.subTest(words):
                page.write_text("an earlier page")
                self.assertIn("File too large", self.tool(*words, page, status=status, preexec_fn=files_limit).stderr)
                self.assertEqual((page.read_text(), list(self.folder.glob("*.new"))), ("an earlier page", []))
                self.tool(*words, page, status=0)
                self.assertIn("</html>", page.read_text())

    def test_a_run_that_is_killed_leaves_no_bundle_or_page(self):
        """The trace is larger than the pipe, so the run cannot end."""
        self.scenario(check="yes a line of the trace | head -n 20000", time="100ms")
        words = TOOLS / "octo-sim", "test.yaml", "--seed", "1", "--pack", "a.bundle", "--html", "a.html", "--trace", "-"
        with subprocess.Popen(words, cwd=self.folder, stdout=subprocess.PIPE) as process:
            began = process.stdout.read(1)
            process.kill()
        self.assertTrue(began)
        self.assertEqual(list(self.folder.glob("a.*")), [])


if __name__ == "__main__":
    unittest.main()
