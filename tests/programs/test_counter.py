"""A hot reading of the time-stamp counter costs no stop, and its patch changes nothing else."""
import json
import signal
import unittest

from scenario import BUILD, Case

COUNTER = BUILD / "tests/counter"


class Counter(Case):
    def passes(self, command, seed=1):
        """Probes and the way of cpuid have no influence, and the plan replays."""
        self.scenario(check=f"exec {command}", time="100ms", recovery="10s")
        run = self.run_seed("--memory-hash", "--record", "plan", seed=seed)
        self.assertEqual(run["verdict"], "ok", run["why"])
        again = self.replay(env={"OCTO_PROBE_MICROSECONDS": "100", "OCTO_CPUID": "patch"})
        self.assertEqual((run["hash"], run["memory_hash"]), (again["hash"], again["memory_hash"]))
        return run

    def replay(self, **how):
        return json.loads(self.tool("octo-sim", "--replay", "plan", "--memory-hash", "--json", **how).stdout)

    def test_few_of_16000_readings_are_stops(self):
        for program in COUNTER, f"{COUNTER}-fixed":
            with self.subTest(program):
                self.assertLess(self.passes(f"{program} shapes")["events"], 2500)

    def test_the_next_instruction_may_have_a_patch(self):
        self.passes(f"{COUNTER} neighbours")

    def test_the_next_instruction_may_have_a_breakpoint(self):
        for seed in range(1, 4):
            self.assertLess(self.passes(f"{COUNTER} atomics", seed)["events"], 2500)

    def test_a_program_may_change_its_maps_and_its_code(self):
        self.passes(f"{COUNTER} changes")

    def test_a_loop_of_pauses_takes_the_time_of_its_turns(self):
        self.scenario(check=f"exec {COUNTER} pauses", time="100ms")
        at_once, one_by_one = self.output().splitlines()
        self.assertEqual(at_once, one_by_one)
        self.assertRegex(at_once, "^540 2040 .* 40 $")

    def test_a_race_around_a_hot_reading_is_found(self):
        self.scenario(check=f"exec {COUNTER} race", time="100ms", recovery="10s")
        self.failing_run(".*")

    def test_seeds_from_a_checkpoint_equal_those_from_the_start(self):
        self.scenario(node=f"exec {COUNTER} serve", check="true", time="1s",
                      more="steps:\n  - at 600ms pause n1 for 100ms\n")
        lines = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..4", "--json", status=0).stdout
        runs = [run for run in map(json.loads, lines.splitlines()) if "seed" in run and "hash" in run]
        self.assertEqual([run["hash"] for run in runs], [self.run_seed(seed=seed)["hash"] for seed in range(1, 5)])

    def test_the_simulator_reads_its_own_clock_with_faults_blocked(self):
        self.scenario(check="true", time="100ms")
        self.addCleanup(signal.pthread_sigmask, signal.SIG_SETMASK, signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGSEGV]))
        self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--dump", 1, status=0)

    def test_the_debugger_stops_at_the_next_instruction(self):
        self.needs("gdb")
        self.scenario(node=f"exec {COUNTER} serve", check="true", time="300ms")
        commands = ["break *plain", "continue", "stepi", "delete", "break *entered", "continue", "delete", "continue"]
        text = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--until", "200ms", "--gdb", "n1", "--",
                         "-batch", "-nx", *(word for command in commands for word in ("-ex", command)), status=0).stdout
        self.assertRegex(text, r"(?s)Breakpoint 1, \S+ in plain \(\)\n\S+ in entered .*Breakpoint 2, \S+ in entered")


if __name__ == "__main__":
    unittest.main()
