#!/usr/bin/env python3
"""Tests what follows a failure: its verdict, its signature, its confirmation and its story.

usage: test_verdicts.py FAILING_ENGINE OCTO_VIEW [unittest's arguments]
"""
import json
import pathlib
import re
import shlex
import signal
import unittest

from harness import FolderCase, execute, take_paths

PROGRAM, VIEW = take_paths(2)
SANITIZED = b"__asan_init" in pathlib.Path(PROGRAM).read_bytes()
NO_LEADER = "liveness: there is no leader"
FORGETS = "--scenario snapshots.yaml --seeds 1..4"
SNAPSHOTS = "name: snapshots\nsummary: s\nhost: kernel\nnodes: 3\noperations: 300\nstorage:\n  snapshot-entries: 20\nfaults:\n  kill: on\n"


class Case(FolderCase):
    def setUp(self):
        (self.home / "snapshots.yaml").write_text(SNAPSHOTS)

    def run_it(self, mistake, words, status=1, **variables):
        return execute(PROGRAM, *shlex.split(words), cwd=self.home,
                       variables={"WRONG": mistake, "ASAN_OPTIONS": "symbolize=0", **variables}, status=status)

    def failures(self, mistake, words="--seeds 1..6 --keep-going", **variables):
        runs = map(json.loads, self.run_it(mistake, words + " --json", **variables).stdout.splitlines())
        return [run for run in runs if run.get("verdict") == "broken"]

    def signatures(self, mistake, *words, **variables):
        """Returns them without the offsets in their sites. The first run of each must have been confirmed."""
        firsts = {run["signature"]: run for run in reversed(self.failures(mistake, *words, **variables))}
        self.assertTrue(all(run["repeats"] for run in firsts.values()), firsts)
        return {re.sub(r"(\.\w+)*\+0x\w+", "", signature) for signature in firsts}

    def story(self, mistake, words):
        self.run_it(mistake, words + " --trace trace")
        return execute(VIEW, self.home / "trace", "--story", "-", status=0).stdout


class Signatures(Case):
    def test_a_bad_free_names_the_caller_of_the_wrapper(self):
        self.assertEqual(self.signatures("double-free"),
                         {f"heap: # frees a block that is already free at <pool_free from {caller}>"
                          for caller in ("drop_batch", "drop_request")})

    @unittest.skipIf(SANITIZED, "a sanitizer stops the write")
    def test_an_overrun_names_the_allocation(self):
        self.assertEqual(self.signatures("overrun"), {"heap: a node has written outside a block, allocated at <make_batch>"})

    def test_a_damaged_header_is_not_believed(self):
        self.assertEqual({run["why"] for run in self.failures("underrun")},
                         {"a node has written outside a block, before its start; the block is one of n1"})

    def test_a_panic_names_the_frame_below_the_runtime_of_rust(self):
        self.assertEqual(self.signatures("panic"), {f"crash: # crashes (abort) in 'wake' at <{function}>"
                                                    for function in ("store::log::Log::append", "store::Log::drop")})

    def test_no_leader_says_how_elections_fail_and_what_is_pending(self):
        for mistake, causes in [("leader-idle", ["nobody campaigns"]), ("leader-refused", ["votes are refused"]),
                                ("leader-losing", ["candidates keep losing"]),
                                ("leader-pending", ["nobody campaigns, pending: the log is being loaded",
                                                    "nobody campaigns, pending: no peer is known"])]:
            self.assertEqual(self.signatures(mistake), {f"{NO_LEADER}: {cause}" for cause in causes})

    def test_a_node_that_keeps_exiting_says_why(self):
        self.assertEqual(self.signatures("exits"),
                         {"liveness: # keeps exiting: segment # is torn", "liveness: # keeps exiting: no manifest"})

    def test_an_endless_run_names_its_node_and_its_events(self):
        timers, = self.failures("timers", "--seed 1")
        self.assertEqual(timers["signature"], "liveness: the run does not end: timers of # fill it")
        self.assertRegex(timers["why"], "timers of n2 fill it; .* virtual time stands still")
        self.assertRegex(self.failures("messages", "--seed 1")[0]["why"], "messages of n3 fill it")

    def test_commands_and_results_are_left_out(self):
        forgets = self.failures("machine-forgets", FORGETS + " --keep-going")
        self.assertGreater(len({re.search("say .*?, hear .", run["why"])[0] for run in forgets}), 1)
        self.assertEqual({run["signature"] for run in forgets},
                         {"machine: # was restored from a snapshot at event #, and now differs from a replica with the same digest"})
        self.assertEqual(self.signatures("machine-result", "--seeds 1..4 --ops 5 --keep-going"),
                         {"machine: apply writes # bytes where # fit (command #)"})


class StoredSignatures(Case):
    OLD = f"{NO_LEADER}, # ms after faults stopped and # ms after the last progress"

    def test_a_known_failure_with_an_old_one_is_unused(self):
        (self.home / "known").write_text(self.OLD)
        for words in "--seeds 1..2 --keep-going", "farm --seeds 1..2 --jobs 1":
            self.assertIn("unused", self.run_it("leader-refused", f"{words} --known known").stdout)

    def test_a_plan_with_an_old_one_replays_and_names_that_of_today(self):
        plan = self.home / "plan"
        self.run_it("leader-refused", "--record plan")
        plan.write_text(re.sub(r"(?m)^expect .*", f"expect {self.OLD}", plan.read_text()))
        self.assertIn(f"expects '{self.OLD}'; this run: '{NO_LEADER}: votes are refused'",
                      self.run_it("leader-refused", "--replay plan").stderr)

    def test_a_plan_may_leave_out_the_site(self):
        plan = self.home / "plan"
        self.run_it("double-free", "--record plan")
        plan.write_text(re.sub(r"(?m)^(expect .*) at <.*", r"\1", plan.read_text()))
        self.assertNotIn("the plan expects", self.run_it("double-free", "--replay plan").stderr)


class Repetition(Case):
    def test_a_failure_that_needs_earlier_runs_says_so(self):
        warning = "does not repeat: its replay command passes .* state outside the heap"
        self.assertRegex(self.run_it("global", "--seeds 1..9").stdout, warning)
        self.assertEqual([run["repeats"] for run in self.failures("global", "--seeds 1..9")], [False])
        self.assertRegex(self.run_it("global", "farm --seeds 1..9 --jobs 1").stdout, warning)
        self.assertIn("state outside the heap", self.run_it("global", "min --seed 4").stderr)

    def test_a_failure_that_repeats_has_no_warning(self):
        for words in "--seeds 1..2", "farm --seeds 1..2 --jobs 1":
            self.assertNotIn("this failure", self.run_it("exits", words).stdout)

    def test_a_command_that_cannot_start_confirms_nothing(self):
        self.assertIn("is not confirmed", self.run_it("exits", "--seeds 1..2", NAME="./missing").stdout)

    def test_a_crash_that_needs_a_trace_has_it_in_its_command(self):
        self.run_it("describe", "--seed 1 --record plan", 0)
        for words in "--seed 1", "--replay plan":
            run, = self.failures("describe", words + " --html page")
            self.assertRegex(run["why"], r"n1 crashes \(abort\) in 'describe' at <describe")
            self.assertIn(run["why"], self.run_it("describe", run["replay"].split(" ", 1)[1]).stdout)

    def test_any_signal_is_a_verdict(self):
        for number in signal.SIGPIPE, signal.SIGKILL, signal.SIGTERM:
            self.assertEqual(self.signatures("signal", SIGNAL=str(number.value)), {f"crash: # crashes ({number.name}) in 'wake'"})

    def test_a_signal_that_does_not_come_again_is_none(self):
        self.run_it("killed-once", "--seeds 1..2", 0)
        self.assertTrue((self.home / "killed").exists())

    def test_mistakes_of_a_model_are_named(self):
        self.run_it("model-right", "--seeds 1..3", 0)
        for mistake, why in [("near", "`apply` of the model writes beyond `state_bytes`"),
                             ("far", "`apply` of the model writes beyond `state_bytes`"),
                             ("result", "`apply` of the model writes a result of more than"),
                             ("command", "`generate` of the model writes more than"),
                             ("impure", "`apply` of the model is not pure"), ("parts", "`part` of the model separates")]:
            with self.subTest(mistake):
                self.assertRegex(self.failures(f"model-{mistake}", "--seed 1")[0]["signature"], f"^assert: {why}")


class Stories(Case):
    def test_rounds_are_folded_and_one_is_whole(self):
        failure, faults, place, story = self.story("leader-losing", "--seed 1").split("\n", 3)
        self.assertRegex(f"{failure}\n{faults}\n{place}", r"^  Failure: liveness: .*\n  Faults: .*\n  Look at: the step that repeats")
        self.assertRegex(story, r"n1 has a timer expire; votes for n1 in term (\d+); sends ask to n2, n3 \[\d\d+ times since")
        term = re.search(r"votes for n1 in term (\d+); sends ask", story)[1]
        for line in ("n2 gets from n1 ask", "n3 gets from n1 ask", "n1 gets from n2 grant", "n1 gets from n3 refusal"):
            self.assertEqual(re.findall(line + r" \(term=(\d+)\)", story), [term])
        self.assertLessEqual(len(story.splitlines()), 9)

    def test_the_story_follows_the_node_of_the_verdict(self):
        story = self.story("exits", "--seed 1")
        self.assertRegex(story, r"n2 restarts; exits: .* \[\d+ times since")
        self.assertLessEqual(story.count("exits"), 4)

    def test_a_restore_comes_first(self):
        run = self.failures("machine-forgets", FORGETS)[0]
        story = self.story("machine-forgets", run["replay"].split(" ", 1)[1])
        self.assertRegex(story, rf"\A  Failure: .*\n  Faults: .*\n  Look at: how {run['why'][:2]} restores its state from a snapshot")
        self.assertNotIn("deterministic", story)

    def test_the_subject_decides_and_the_sentence_does_not(self):
        story = self.story("machine-forgets", self.failures("machine-forgets", FORGETS)[0]["replay"].split(" ", 1)[1])
        trace = self.home / "trace"
        self.assertRegex(trace.read_text(), r" subject  nodes=n\d\+n\d events=\d+\+\d+ about=restore\+apply\n")
        trace.write_text(re.sub(r"( verdict  broken \S+ \S+ ).*", r"\1other words", trace.read_text()))
        again = execute(VIEW, trace, "--story", "-", status=0).stdout
        self.assertEqual(again.splitlines(), ["  Failure: other words", *story.splitlines()[1:]])


if __name__ == "__main__":
    unittest.main()
