"""Threads that wait by computing or polling. Each loop that changes its state costs seconds, so most are in Long."""
import json
import resource
import subprocess
import unittest

from scenario import BUILD, TOOLS, Case, execute

LOOPS = BUILD / "tests/thread-loops"
SPINS = BUILD / "tests/spins"
SOON = {"OCTO_PROBE_MICROSECONDS": "300"}
IMPATIENT = {"OCTO_COMPUTE_SECONDS": "2"}


class Loops(Case):
    def ends(self, check, seed=1, limit=IMPATIENT):
        """The command passes, and real time has no influence on the run."""
        self.scenario(check=check, time="100ms", recovery="10s")
        runs = [self.run_seed("--memory-hash", seed=seed, env=env) for env in (limit, {**SOON, **IMPATIENT})]
        self.assertEqual(runs[0]["verdict"], "ok", runs[0]["why"])
        for key in ("hash", "memory_hash"):
            self.assertEqual(runs[0][key], runs[1][key])
        return runs[0]

    def computes_with_steady_flags(self, way):
        """The loop takes this host about 3.5 s."""
        before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
        execute(LOOPS, way, variables={"TURNS": "50000000"})
        seconds = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - before
        self.scenario(check=f"TURNS={int(5e7 * 3.5 / seconds)} {LOOPS} {way}", time="100ms", recovery="1s")
        self.assertIn("round 3", self.output())

    def disturbed(self, change, before=""):
        """Returns the report of a run whose folder changes after a program has read it, and before a loop. The trace
        fills its buffer of 1 MiB and a pipe in between, so the run waits for the change."""
        for name in "read", "listed":
            (self.folder / name).write_text("old")
        self.scenario(check=f"{before} (cd $OCTO_FILES; ls -l . absent; cat read) 2>&1 | cksum >sum; "
                            f"seq -f 'line %0100g' 10000; {LOOPS} counting", time="100ms")
        command = [TOOLS / "octo-sim", "--scenario", "test.yaml", "--seed", "1", "--trace", "-"]
        with subprocess.Popen(command, cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as run:
            self.assertTrue(any("line 000" in line for line in run.stdout))
            change()
            return " ".join(run.stdout.read().rpartition("seed 1: ")[2].split())

    def names_change(self):
        (self.folder / "listed").rename(self.folder / "absent")


class Short(Loops):
    def test_names_on_the_host_may_change_before_a_discovery(self):
        self.assertRegex(self.disturbed(self.names_change), "^ok")

    def test_polling_lets_time_pass_quickly(self):
        for way in ("reading", "stamping", "yielding", "spinning", "calibrating", "measuring"):
            with self.subTest(way):
                self.assertLess(self.ends(f"{LOOPS} {way}")["events"], 15000)

    def test_a_loop_with_phases_is_stopped_in_the_same_one_wherever_it_was_found(self):
        """The first phase is so short that a sample hardly ever meets it."""
        self.scenario(check=f"TURNS=10000 {LOOPS} phased", time="100ms", recovery="10s")
        first, second = divmod(int(self.output(env=IMPATIENT).split()[2]), 10 ** 6)
        self.assertTrue(0 < first < 10000 and second == 0, (first, second))

    def test_a_long_computation_is_not_interrupted(self):
        self.ends(f"{LOOPS} computing")

    def computes(self, before=""):
        """The sum takes this host about 3.5 s."""
        timed = execute("/usr/bin/python3", "-Sc", "from time import process_time as t; a = t(); sum(range(10**7)); print(t() - a)")
        count = int(3.5e7 / float(timed.stdout))
        self.scenario(check=f"/usr/bin/python3 -S -c '{before}print(sum(range({count})))'", time="100ms", recovery="1s")
        self.assertEqual(int(self.output()), count * (count - 1) // 2)

    def test_seconds_of_computing_pass(self):
        self.computes()

    def test_seconds_of_computing_pass_beside_another_thread(self):
        self.computes("import _thread, time; _thread.start_new_thread(time.sleep, (99,)); ")

    def test_a_floating_point_counter_is_no_wait(self):
        self.computes_with_steady_flags("floating")

    def test_the_limit_is_undecided(self):
        self.scenario(node="i=0; while :; do i=$((i + 1)); done", check="true", time="100ms")
        run = self.run_seed(env=IMPATIENT)
        self.assertEqual(run["verdict"], "undecided")
        self.assertRegex(run["why"], "without a system call .* the limit is 2 s")

    def test_a_counting_loop_ends_and_is_discovered_once_for_all_processes(self):
        """A run can make only 16 discoveries."""
        self.scenario(check=f"for i in $(seq 17); do {LOOPS} counting; done", time="100ms", recovery="60s")
        turns = [int(line.split()[-1]) for line in self.output().splitlines()]
        self.assertEqual(len(turns), 3 * 17)
        self.assertLess(max(turns), 1000)  # Real time would give billions.


class Spins(Case):
    """The counts of events stand for CPU time. A million take several seconds."""

    def checked(self, command, verdict, recovery="10s", **how):
        self.scenario(check=command, time="100ms", recovery=recovery)
        run = self.run_seed(**how)
        self.assertEqual(run["verdict"], verdict, run["why"])
        return run

    def test_calls_in_vain_are_named(self):
        for loop, evidence, events in (("reading", "read returns 0", 20000), ("writing", "write fails with EPIPE", 20000),
                                       ("counting_reads", "read returns 0", 150000), ("polling", "poll returns 1", 150000)):
            with self.subTest(loop):
                run = self.checked(f"{SPINS} {loop}", "broken")
                self.assertEqual(run["signature"], "liveness: the command 'check' does not end")
                self.assertRegex(run["why"], rf"spins on c1 spins: {evidence} again and again in {loop} \(spins\)")
                self.assertEqual(run["spinning_programs"], {f"c1: {evidence} in {loop} (spins)": 1})
                self.assertLess(run["events"], events)

    def test_an_hour_of_spinning_is_cheap_and_does_not_depend_on_real_time(self):
        runs = [self.checked(f"{SPINS} reading", "broken", recovery="1h", env=env) for env in ({}, SOON)]
        self.assertLess(runs[0]["events"], 150000)
        self.assertEqual(runs[0]["hash"], runs[1]["hash"])

    def test_a_state_that_repeats_without_calls_is_named(self):
        for loop in ("idling", "circling"):
            with self.subTest(loop):
                run = self.checked(f"{SPINS} {loop}", "broken")
                self.assertIn(f"spins: nothing changes in {loop} (spins)", run["why"])

    def test_a_spin_that_no_check_meets_is_a_warning(self):
        for loop, evidence in ("reading", "read returns 0"), ("idling", "nothing changes"):
            with self.subTest(loop):
                self.scenario(node=f"exec {SPINS} {loop}", check="true")
                report = self.tool("octo-sim", "test.yaml", "--seeds", "1..2", status=0).stdout
                self.assertIn(f"programs that spin: n1: {evidence} in {loop} (spins) in 2 of 2 runs", " ".join(report.split()))

    def test_later_spins_of_a_run_cost_less(self):
        run = self.checked(f"for i in 1 2 3 4; do {SPINS} timing_out; done", "ok", recovery="20s")
        self.assertLess(run["events"], 200000)

    def test_loops_that_end_by_themselves_keep_their_pace(self):
        run = self.checked(f"{SPINS} giving_up && {SPINS} looking", "ok", recovery="5s")
        self.assertEqual(run["spinning_programs"], {})

    def test_progress_in_shared_memory_is_no_repeating_state(self):
        self.assertEqual(self.checked(f"{SPINS} sharing", "ok", recovery="5s")["spinning_programs"], {})

    def test_busy_waits_pass_without_a_warning(self):
        for wait in f"touch /tmp/lock; (sleep 5; rm /tmp/lock) & {SPINS} awaiting_unlock", f"{SPINS} awaiting_alarm":
            with self.subTest(wait):
                run = self.checked(wait, "ok")
                self.assertEqual(run["spinning_programs"], {})
                self.assertLess(run["events"], 20000)


class Limits(Case):
    """Without evidence of a spin, a search pays for a limit once."""
    EARLY = "an earlier run has reached the limit there"

    def search(self, check, env, *flags, status=4):
        """Returns three runs, and the lines of progress."""
        self.scenario(check=check, time="100ms", recovery="1s" if status else "10s")
        done = self.tool("octo-sim", "test.yaml", "--seeds", "1..3", "--json", *flags, status=status,
                         env={"OCTO_PROGRESS": "1h", **env})
        return [json.loads(line) for line in done.stdout.splitlines()[:3]], done.stderr

    def assert_paid_once(self, runs, reason):
        for run in runs:
            self.assertEqual(run["verdict"], "undecided")
            self.assertRegex(run["why"], reason)
        self.assertEqual([self.EARLY in run["why"] for run in runs], [False, True, True])

    def test_a_loop_without_calls(self):
        """A computation in the same code that ends by itself is not cut short."""
        runs, progress = self.search(f"STEPS=50000000 {SPINS} computing; {SPINS} computing", {**IMPATIENT, "OCTO_PROGRESS": "100ms"})
        self.assert_paid_once(runs, r"without a system call in computing\S* \(spins\)")
        self.assertRegex(" ".join(runs[0]["spinning_programs"]), "^c1: computes without end in computing")
        self.assertIn("seed 1 of 1..3, 0 broken; spins has computed for 1 s", progress)
        self.assertEqual(self.run_seed(seed=3, env=IMPATIENT)["hash"], runs[2]["hash"])

    def test_a_confirmation_does_not_pay_again(self):
        """The limit is CPU time, so paying it twice takes more than 8 s on any host."""
        self.scenario(node=f"[ -e once ] && exec sleep 99; touch once; exec {SPINS} computing", check="false",
                      more="steps:\n  - at 100ms restart n1\n")
        before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
        done = self.tool("octo-sim", "test.yaml", "--seeds", "1..1", "--json", status=1, env={"OCTO_COMPUTE_SECONDS": "4"})
        self.assertTrue(json.loads(done.stdout.splitlines()[0])["repeats"])
        self.assertLess(resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - before, 8)

    def test_calls_that_move_data(self):
        runs, progress = self.search(f"exec {SPINS} flooding", {"OCTO_CALLS_PERCENT": "1"})
        self.assert_paid_once(runs, r"system calls of all programs, lately in flooding \(spins\)")
        self.assertLess(runs[1]["events"], runs[0]["events"] / 8)
        self.assertRegex(progress, "seed 1 of 1..3, 0 broken; [0-9]+ system calls so far, lately of spins on c1")

    def test_computing_between_calls(self):
        runs, _ = self.search(f"{SPINS} crawling", {"OCTO_SECOND_PERCENT": "1"})
        self.assert_paid_once(runs, "in one second of virtual time, lately in ")

    def test_jobs_show_progress(self):
        _, progress = self.search(f"{SPINS} crawling", {"OCTO_SECOND_PERCENT": "1"}, "--jobs", 2)
        self.assertIn("spins has computed for", progress)

    def test_a_worker_shows_the_latest_counts(self):
        self.scenario(check=f"{SPINS} crawling", time="100ms", recovery="1s")
        done = self.tool("octo-sim", "test.yaml", "--findings", "found", "--seeds", "1..3", "--jobs", 1, status=4,
                         env={"OCTO_PROGRESS": "10ms", "OCTO_SECOND_PERCENT": "1"})
        self.assertRegex(done.stderr, "[12] runs, 0 broken[^;\n]*; spins has computed for")

    def test_a_busy_wait_that_needs_the_limit_passes_in_every_seed(self):
        runs, _ = self.search(f"{LOOPS} irregular", IMPATIENT, status=0)
        self.assertEqual(self.run_seed(seed=3, env=IMPATIENT)["hash"], runs[2]["hash"])


class Rounds(Case):
    """A search gives up a loop that repeats the same calls. Here it has 4,000 calls, and the full limit is 200,000."""
    FEW = {"OCTO_CALLS_PERCENT": "1"}
    GIVEN_UP = "a search gives such a loop up, and --seed runs it in full"
    STALE_READ = "for line in ':invoke :write 1' ':ok :write 1' ':invoke :read nil' ':ok :read 2'; do " \
                 "echo 0 $line; sleep 0.01; done; "

    def search(self, *flags, status, seeds="1..1", env=FEW):
        done = self.tool("octo-sim", "test.yaml", "--seeds", seeds, "--json", *flags, status=status, env=env)
        return [run for run in map(json.loads, done.stdout.splitlines()) if "verdict" in run and "seed" in run]

    def test_the_first_run_is_given_up_and_names_its_loop(self):
        for loop, deed in (("retrying", "read the same bytes of /octo/work/log"), ("complaining", "printed"),
                           ("retrying_with_pauses", "read the same bytes of /octo/work/log")):
            with self.subTest(loop):
                self.scenario(node=f"exec {SPINS} {loop}", check="true")
                run, = self.search(status=4)
                self.assertRegex(run["why"], rf"^spins on n1 repeats the same calls in \w+ \(spins\): it has {deed} \d+ times")
                self.assertIn(self.GIVEN_UP, run["why"])
                self.assertLess(run["events"], 30000)

    def test_giving_up_depends_on_no_other_run(self):
        self.scenario(node=f"exec {SPINS} retrying", check="true")
        ends = [[(run["hash"], run["why"]) for run in self.search(*flags, status=4, seeds=seeds)][-1]
                for seeds, *flags in (["1..3"], ["3..3", "--check-determinism"], ["1..3", "--jobs", 2, "--no-checkpoints"])]
        self.assertEqual(ends, ends[:1] * 3)
        self.assertRegex(ends[0][1], r"its last line: attempt \d+: a wrong header$")

    def test_findings_and_farms_give_up_too(self):
        self.scenario(node=f"exec {SPINS} retrying", check="true")
        for words in (["octo-sim", "test.yaml", "--findings", "found"], ["octo-farm", "--scenario", "test.yaml", "--ndjson", "-"]):
            with self.subTest(words[0]):
                done = self.tool(*words, "--seeds", "1..2", status=4, env=self.FEW)
                self.assertIn("spins on n1 repeats the same calls", " ".join(done.stdout.split()))

    def test_a_single_run_has_the_full_limit(self):
        self.scenario(check=f"ROUNDS=4000 {SPINS} retrying", time="100ms")
        self.assertIn(self.GIVEN_UP, self.search(status=4)[0]["why"])
        self.assertEqual(self.run_seed(env=self.FEW)["verdict"], "ok")

    def test_thousands_of_cheap_rounds_pass(self):
        self.scenario(check=f"ROUNDS=5000 {SPINS} retrying", time="100ms")
        self.search(status=0, env={})

    def test_work_is_not_given_up(self):
        for loop in "copying", "storing", "serving", "walking", "watching", "counting", "querying", "listing":
            with self.subTest(loop):
                self.scenario(check=f"ROUNDS=3000 {SPINS} {loop}", time="100ms", recovery="10s")
                self.assertGreater(self.search(status=0)[0]["events"], 12000)

    def test_numbered_tests_are_not_given_up(self):
        script = "for i in $(seq 3000); do echo \"=== RUN   Test$i\"; echo \"--- PASS: Test$i (0.00s)\"; done"
        self.tool("octo-sim", "--seeds", "1..1", "--", "sh", "-c", script, status=0, env=self.FEW)

    def test_a_loop_that_is_slowed_down_stays_a_hang(self):
        self.scenario(check="while :; do [ -e lock ] || echo waits; done", time="100ms", recovery="1s")
        self.assertEqual(self.search(status=1)[0]["signature"], "liveness: the command 'check' does not end")

    def test_a_violation_in_the_history_is_kept(self):
        self.scenario(client=f"{self.STALE_READ} exec {SPINS} retrying", clients=1)
        run, = self.search(status=1)
        self.assertEqual((run["property"], run["repeats"]), ("linearizable", True))
        self.assertRegex(" ".join(run["spinning_programs"]), "c1: repeats the same calls")
        self.assertEqual(self.run_seed(env=self.FEW)["signature"], run["signature"])
        self.tool("octo-sim", "test.yaml", "--findings", "found", "--seeds", "1..1", status=1, env=self.FEW)
        plan, = self.folder.glob("found/*/failure.plan")
        self.assertIn(run["signature"], plan.read_text())

    def test_a_client_that_hangs_is_kept(self):
        """Its first process answers only once. The node begins to loop before the run would report that."""
        self.scenario(node=f"sleep 3; exec {SPINS} retrying", workload="register", functions="read, write", clients=1,
                      invoke="""while read line; do echo '{"type": "ok", "value": null}'; sleep 99; done""",
                      recovery="1s", time="100ms", more="oracles: {linearizable: off}\n", **{"client-recovery": "on"})
        run, = self.search(status=1)
        self.assertRegex(run["why"], "^a client hangs")
        self.assertRegex(" ".join(run["spinning_programs"]), "n1: repeats the same calls")

    def test_a_failed_test_is_kept(self):
        script = f"echo '=== RUN   TestA'; echo '--- FAIL: TestA (0.00s)'; echo '=== RUN   TestB'; exec {SPINS} retrying"
        done = self.tool("octo-sim", "--seeds", "1..1", "--", "sh", "-c", script, status=1, env=self.FEW)
        self.assertIn("TestA", done.stdout)
        self.assertNotIn("TestB fails", done.stdout)


class Long(Loops):
    def source(self, name, text):
        (self.folder / name).write_text(text)
        return f"$OCTO_FILES/{name}"

    def test_c(self):
        for way in ("counting", "irregular", "lengthy"):
            with self.subTest(way):
                self.ends(f"{LOOPS} {way}", limit={})

    def test_phases_do_not_let_real_time_decide(self):
        for way, turns in ("alternating", 700), ("alternating", 60000000), ("phased", 700), ("phased", 50000):
            with self.subTest(way=way, turns=turns):
                self.ends(f"TURNS={turns} {LOOPS} {way}")

    def test_other_work_in_the_code_of_a_known_loop_is_no_wait(self):
        self.scenario(check=f"{LOOPS} ambiguous; TURNS=1000000 {LOOPS} ambiguous", time="100ms")
        self.assertEqual(self.output().count(": 1000000\n"), 3)

    def test_names_on_the_host_may_change_between_discoveries(self):
        self.assertRegex(self.disturbed(self.names_change, before=f"{LOOPS} ambiguous;"), "^ok")

    def test_a_changed_file_is_named_and_the_loop_is_not_blamed(self):
        self.assertRegex(self.disturbed(lambda: (self.folder / "read").write_text("new")),
                         "^undecided.* cannot be repeated up to that loop: /octo/files/read has changed")

    def test_a_stride_that_registers_show_only_in_a_part_of_the_turn_is_no_wait(self):
        self.computes_with_steady_flags("hiding")

    def test_a_wide_stride_is_no_wait(self):
        self.computes_with_steady_flags("striding")

    def test_ranges_and_replays_agree(self):
        self.scenario(check=f"{LOOPS} counting; {LOOPS} irregular", time="100ms")
        alone = self.run_seed("--check-determinism", seed=2, env=IMPATIENT)
        self.assertEqual(alone["verdict"], "ok", alone["why"])
        lines = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..2", "--json", status=0, env=IMPATIENT).stdout
        self.assertIn(alone["hash"], [json.loads(line).get("hash") for line in lines.splitlines()])

    def test_checkpoints_change_nothing(self):
        """One loop is found before the checkpoint and recognized after it. Then another is found."""
        self.scenario(setup=f"{LOOPS} counting", node=f"sleep 0.5; {LOOPS} counting; {LOOPS} ambiguous; exec sleep 99",
                      ready="dd if=/dev/zero of=/dev/null bs=1 count=300", check="true")
        ranges = [self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..2", "--json", *flags, status=0).stdout
                  for flags in ([], ["--no-checkpoints"])]
        self.assertEqual(*([json.loads(line)["hash"] for line in runs.splitlines()[:2]] for runs in ranges))

    def test_an_endless_computation_is_named(self):
        self.scenario(check=f"{LOOPS} overworking", time="100ms", recovery="2s")
        run = self.run_seed()
        self.assertEqual(run["verdict"], "undecided")
        self.assertRegex(run["why"], r"in (overworking|computing_for)\S* \(thread-loops\), and nothing ends that")

    def test_python(self):
        self.ends("python3 " + self.source("wait.py", """
import threading, time
stop, turns = False, 0
def later():
    global stop
    for _ in range(20):
        time.sleep(0.01)
    stop = True
threading.Thread(target=later).start()
while not stop:
    turns += 1
print(turns, sum(range(10 ** 6)))
"""))

    def test_go(self):
        self.needs("go")
        self.source("wait.go", """
package main
import ("sync/atomic"; "time")
func main() {
    var stop atomic.Bool
    time.AfterFunc(100*time.Millisecond, func() { stop.Store(true) })
    turns := 0
    for !stop.Load() { turns++ }
    println(turns)
}""")
        built = execute("go", "build", "wait.go", cwd=self.folder)
        self.assertEqual(built.returncode, 0, built.stderr)
        self.ends("$OCTO_FILES/wait")

    def test_java(self):
        self.needs("javac")
        self.source("Wait.java", """
public class Wait {
    static volatile boolean stop;
    public static void main(String[] words) {
        new Thread() { public void run() {
            try { sleep(100); } catch (InterruptedException e) { }
            stop = true;
        } }.start();
        long turns = 0;
        while (!stop) turns++;
        System.out.println(turns);
    }
}""")
        built = execute("javac", "Wait.java", cwd=self.folder)
        self.assertEqual(built.returncode, 0, built.stderr)
        for flags in ("", "-Xbatch"):  # With that, the loop is compiled before it runs on.
            with self.subTest(flags):
                self.ends(f"java {flags} -cp $OCTO_FILES Wait")

    def test_node(self):
        self.needs("node")
        self.ends("node " + self.source("wait.js", """
const {Worker, isMainThread, workerData} = require("worker_threads");
if (isMainThread) {
    const stop = new Int32Array(new SharedArrayBuffer(4));
    new Worker(__filename, {workerData: stop}).on("online", () => {
        let turns = 0;
        while (!Atomics.load(stop, 0)) turns++;
        console.log(turns);
    });
} else {
    setTimeout(() => Atomics.store(workerData, 0, 1), 100);
}"""))


if __name__ == "__main__":
    unittest.main()
