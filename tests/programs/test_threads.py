"""Preemptions, stalls and deadlocks. The classes other than Short need g++, Go, Rust and Java, and take minutes.

The variables SEEDS and CORRECTED replace the numbers of seeds for bugs and for their corrected forms."""
import json
import os
import re
import resource
import shutil
import subprocess
import sys
import textwrap
import unittest

from scenario import BUILD, HERE, Case, execute

RACES = BUILD / "tests/thread-races"
CLASSIC = ("opposite-order", "split-update", "check-then-act", "lost-wake-up")
SEEDS = int(os.environ.get("SEEDS", 200))
CORRECTED = int(os.environ.get("CORRECTED", 1000))

# Both threads win if one is preempted at `site`, unless standard input has a byte.
RACE_AT_A_SITE = r"""
#include <pthread.h>
#include <stdio.h>
static int taken, winners, corrected;
static void *claim(void *unused)
{
    int was = taken, old = 1;
    __asm__ volatile("site: xchg %0, %1" : "+r"(old), "+m"(taken));
    winners += !(corrected ? old : was);
    return unused;
}
int main(void)
{
    pthread_t other;
    corrected = getchar() != EOF;
    pthread_create(&other, NULL, claim, NULL);
    claim(NULL);
    pthread_join(other, NULL);
    return winners != 1;
}
"""


def cpu_seconds():
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class Threads(Case):
    def checks(self, command, **keys):
        self.scenario(check=f"exec {command}", time="100ms", recovery="5s", **keys)

    def search(self, last, *words):
        """Returns the runs that fail. None is undecided."""
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", f"1..{last}", "--json", *words, timeout=None)
        runs = [run for run in map(json.loads, done.stdout.splitlines()) if "seed" in run and "verdict" in run]
        self.assertIn(done.returncode, (0, 1), done.stdout[-2000:] + done.stderr)
        self.assertTrue(runs)
        return [run for run in runs if run["verdict"] != "ok"]

    def build(self, *words, **how):
        self.needs(words[0])
        done = execute(*words, **{"cwd": self.folder, **how})
        self.assertEqual(done.returncode, 0, done.stderr)

    def lucky_race(self, command, **keys):
        """Records a run that has a race. The command then also fails for the random number of that one schedule, so
        no preemption is needed there. Returns the plan of the minimizer, whose fix --verify has to judge."""
        self.scenario(check=f"read id </proc/sys/kernel/random/uuid; echo $id; read words <$OCTO_FILES/words; "
                            f"read own <$OCTO_FILES/own; {command} $words 2>/dev/null && [ $id != $own ] || exit 1",
                      time="100ms", recovery="5s", **keys)
        (self.folder / "words").write_text("\n")
        (self.folder / "own").write_text("none\n")
        self.run_seed("--record", "given", "--keep", "kept", seed=self.search(200)[0]["seed"])
        (self.folder / "own").write_text(re.search(r"[-\w]{36}\n", (self.folder / "kept/c1.log").read_text())[0])
        report = self.tool("octo-min", "given", "-o", "plan", status=0).stdout
        self.assertIn("a smaller plan was not kept", report)
        self.assertNotIn("cannot show a fix", report)
        (self.folder / "own").write_text("none\n")
        self.assertIn("still fails", self.tool("octo-sim", "--verify", "plan", "--no-search", status=1).stdout)
        (self.folder / "words").write_text("corrected\n")
        self.assertIn(": fixed: ", self.tool("octo-sim", "--verify", "plan", "--no-search", status=0).stdout)
        return (self.folder / "plan").read_text()


class Short(Threads):
    def test_races_are_found_in_a_stripped_program_and_replay(self):
        self.build("strip", "-o", "races", RACES)
        for bug in CLASSIC:
            with self.subTest(bug):
                self.checks(f"$OCTO_FILES/races {bug}")
                [failure] = self.search(200)
                again = self.run_seed("--record", "plan", seed=failure["seed"])
                self.assertEqual((again["verdict"], again["hash"]), ("broken", failure["hash"]))
                replay = self.tool("octo-sim", "--replay", "plan", "--strict", "--json", status=1)
                self.assertEqual(json.loads(replay.stdout)["hash"], failure["hash"])
                self.checks(f"$OCTO_FILES/races {bug} corrected")
                self.assertEqual(self.search(10), [])

    def test_a_program_may_copy_its_code(self):
        self.checks(f"{RACES} copied-code")
        self.assertEqual(self.search(10), [])

    def test_a_race_in_generated_code_is_found_and_replays(self):
        self.checks(f"{RACES} generated-code")
        [failure] = self.search(200)
        self.run_seed("--record", "plan", seed=failure["seed"])
        self.assertIn(f" site={0x10000140} ", (self.folder / "plan").read_text())
        replay = self.tool("octo-sim", "--replay", "plan", "--strict", "--json", status=1)
        self.assertEqual(json.loads(replay.stdout)["hash"], failure["hash"])
        self.checks(f"{RACES} generated-code corrected")
        self.assertEqual(self.search(10), [])

    def test_the_minimizer_leaves_the_preemption_that_matters(self):
        self.checks(f"{RACES} opposite-order")
        told = self.tool("octo-min", "--scenario", "test.yaml", "--seed", self.search(200)[0]["seed"]).stdout
        self.assertIn(len(re.findall(r"(?m)^preemption ", told)), (1, 2), told)
        self.assertRegex(told, r"c1 thread \d+ \(thread-races\) is delayed for .* in opposite_order\b")

    def test_a_minimized_race_survives_a_rebuild(self):
        def verify(program, words, plan="plan"):
            (self.folder / "races").unlink(missing_ok=True)
            shutil.copy(program, self.folder / "races")
            (self.folder / "words").write_text(words)
            return self.tool("octo-sim", "--verify", plan, "--no-search").stdout if plan else None

        self.scenario(check="read w <$OCTO_FILES/words; exec $OCTO_FILES/races $w", time="100ms", recovery="5s")
        verify(RACES, "check-then-act", plan=None)
        self.run_seed("--record", "recorded", seed=self.search(200)[0]["seed"])
        self.tool("octo-min", "recorded", "-q", "-o", "plan", "--for", "10m", status=0)
        self.assertRegex((self.folder / "plan").read_text(), r'(?m)^preemption .*"check_then_act"')
        self.assertIn("still fails", verify(f"{RACES}-moved", "check-then-act"))
        self.assertIn(": fixed: ", verify(f"{RACES}-moved", "check-then-act corrected"))
        self.build("strip", "-o", "stripped", RACES)
        self.assertIn("cannot tell: the line never matched", verify(self.folder / "stripped", "check-then-act"))

    def test_a_race_that_needs_no_preemption_in_its_own_schedule_keeps_one(self):
        self.assertRegex(self.lucky_race(f"{RACES} check-then-act"), r'(?m)^preemption .*"check_then_act"')

    def test_a_preemption_by_address_holds_while_its_file_is_unchanged(self):
        (self.folder / "race.c").write_text(RACE_AT_A_SITE)
        self.build("gcc", "-no-pie", "-pthread", "-o", "named", "race.c")
        self.build("strip", "-o", "race", "named")
        site = int(re.search(r"(\w+) t site", execute("nm", self.folder / "named").stdout)[1], 16)
        self.checks("$OCTO_FILES/race <$OCTO_FILES/mode")
        (self.folder / "mode").write_text("")
        (self.folder / "given").write_text("octo-plan 2\nscenario test.yaml\nrules 4\n" + "".join(
            f"preemption by=c0 life=1 what=atomic site={site} period={100000000 + n} how=stall delay=5ms steps=0\n"
            for n in range(3)))
        self.assertIn("preempts by address", self.tool("octo-min", "given", "-o", "plan", status=0).stdout)
        (self.folder / "mode").write_text("corrected")
        self.tool("octo-sim", "--verify", "plan", "--no-search", status=0)
        with (self.folder / "race").open("ab") as program:
            program.write(b"changed")
        self.assertIn("names no function", self.tool("octo-sim", "--verify", "plan", "--tries", 2, status=4).stdout)

    def test_a_preemption_by_number_shows_no_fix(self):
        self.checks(f"{RACES} split-update corrected")
        for seed in self.seeds_until("a preemption that other schedules have too"):
            self.run_seed("--record", "plan", seed=seed)
            if "names no function" in self.tool("octo-sim", "--verify", "plan", "--tries", 1, status=4).stdout:
                break

    def test_a_plan_without_preemptions_gets_none(self):
        self.checks(f"{RACES} split-update")
        self.run_seed("--record", "plan", seed=self.search(200)[0]["seed"])
        plan = self.folder / "plan"
        plan.write_text(re.sub(r"(?m)^(preemption|expect) .*\n", "", plan.read_text()))
        self.tool("octo-sim", "--replay", "plan", "--trace", "trace", status=0)
        self.assertNotIn(" preempt ", (self.folder / "trace").read_text())

    def test_a_scenario_can_turn_them_off(self):
        self.checks(f"{RACES} split-update", preemption="off")
        self.assertEqual(self.search(20), [])

    def test_a_deadlock_is_named_with_stacks(self):
        self.checks(f"{RACES} certain-deadlock")
        report = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=1).stdout
        self.assertRegex(report, r"thread-races on c1 has a deadlock: thread (\d+) waits for the lock at \w+, which "
                                 r"thread (\d+) holds, and thread \2 waits for the lock at \w+, which thread \1 holds")
        holds = r".* waits for a lock that thread \d+ holds\n +certain_deadlock \(thread-races\)\n(      .*\n)*"
        self.assertRegex(report, holds + holds + r".* waits for thread \d+ to end\n +main \(thread-races\)")
        self.assertEqual(self.run_seed()["signature"], "liveness: the command 'check' does not end")

    def test_setup_and_ready_get_their_stacks_too(self):
        for command, status in ("setup", 4), ("ready", 1):
            with self.subTest(command):
                self.scenario(check="true", **{command: f"exec {RACES} certain-deadlock"})
                report = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=status).stdout
                self.assertIn("has a deadlock", report)
                self.assertIn("certain_deadlock (thread-races)\n", report)

    def test_a_deadlock_of_a_node_is_named(self):
        self.scenario(node=f"exec {RACES} no-signal", clients=1, recovery="1s",
                      client="echo 0 :invoke :read nil; sleep 99")
        self.assertIn("thread-races on n1 has a deadlock: every thread waits for a futex", self.run_seed()["why"])

    def stalls(self, more, seeds):
        """Returns the start and the length of each delay, in milliseconds."""
        self.scenario(node=f"exec {RACES} stalls", check="sleep 0.2", time="1s", more=more)
        for seed in seeds:
            run = self.run_seed("--trace", "trace", seed=seed)
            pauses = re.findall(r" fault +pause ", (self.folder / "trace").read_text())
            self.assertEqual((run["verdict"], run["faults"].get("pause", 0)), ("ok", len(pauses)))
            for line in (self.folder / "trace").read_text().splitlines():
                if found := re.search(r"^ *\d+ +([\d.]+) .* is preempted for ([\d.]+) ms", line):
                    yield float(found[1]) / 1000, float(found[2])

    def test_only_faults_stall_a_thread_for_long(self):
        for seed in self.seeds_until("a stall of more than 3 ms"):
            longest = max((length for _, length in self.stalls("", [seed])), default=0)
            self.assertLessEqual(longest, 10)
            if longest > 3 and seed >= 3:
                break
        long = (delay for delay in self.stalls("faults:\n  pause: on\n", self.seeds_until("a long stall", most=200))
                if delay[1] > 10)
        start, length = next(long)
        self.assertLessEqual(start + length, 1000.001)


class Classic(Threads):
    def test_each_is_found_and_its_correction_passes(self):
        for bug in CLASSIC:
            with self.subTest(bug):
                self.checks(f"{RACES} {bug}")
                self.assertTrue(self.search(SEEDS))
                self.checks(f"{RACES} {bug} corrected")
                self.assertEqual(self.search(CORRECTED), [])


class Go(Threads):
    def test_a_deadlock_beside_clients_minimizes_to_a_plan_that_repeats_it(self):
        """With a client, the cuts come before any preemption names a function."""
        self.build("go", "build", "-ldflags=-s -w", shutil.copy(HERE / "threads/published/bugs.go", self.folder))
        plan = self.lucky_race("$OCTO_FILES/bugs nats-expiry", clients=1,
                               client="echo 0 :invoke :read nil; echo 0 :ok :read nil")
        self.assertRegex(plan, r'(?m)^preemption .*"main\.')

    def test_each_shape_is_found(self):
        """Most need few seeds. The rarest fail in about one of 200, so they get more."""
        binary = self.folder / "shapes"
        self.build("go", "test", "-c", "-ldflags=-s -w", "-o", binary, cwd=HERE / "threads/shapes")
        seeds = []
        for name in execute(binary, "-test.list", ".").stdout.split():
            self.checks(f"$OCTO_FILES/shapes -test.run {name}")
            [failure] = self.search(10 * SEEDS)
            print(f"{name}: seed {failure['seed']}")
            seeds.append(failure["seed"])
            self.assertEqual(self.run_seed("--check-determinism", seed=failure["seed"])["hash"], failure["hash"])
        self.assertLessEqual(sum(seed > SEEDS for seed in seeds), 2, seeds)


class LostUpdate(Threads):
    """Two threads read and then write a counter, each time under its lock."""

    def found(self, name, text, build, *command):
        (self.folder / name).write_text(text)
        if build:
            self.build(*build, name)
        done = self.tool("octo-sim", "--seeds", "1..24", "--stall", 0, "--keep-going", "--json", "--", *command, status=1,
                         env={"OCTO_CACHE": str(self.folder / "cache")})
        self.assertEqual({run["verdict"] for run in map(json.loads, done.stdout.splitlines()) if "verdict" in run},
                         {"ok", "broken"})

    def test_c(self):
        self.found("count.c", """#include <pthread.h>
            static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
            static int count;
            static void *add(void *unused) {
                pthread_mutex_lock(&lock); int seen = count; pthread_mutex_unlock(&lock);
                pthread_mutex_lock(&lock); count = seen + 1; pthread_mutex_unlock(&lock);
                return unused;
            }
            int main(void) { pthread_t other; pthread_create(&other, 0, add, 0); add(0); pthread_join(other, 0); return count != 2; }
            """, ("cc", "-pthread", "-o", "count"), "./count")

    def test_go(self):
        self.found("count.go", """package main
            import "sync"
            var lock sync.Mutex
            var count int
            func add() { lock.Lock(); seen := count; lock.Unlock(); lock.Lock(); count = seen + 1; lock.Unlock() }
            func main() { var group sync.WaitGroup; group.Go(add); add(); group.Wait(); if count != 2 { panic(count) } }
            """, ("go", "build"), "./count")

    def test_rust(self):
        self.found("count.rs", """static COUNT: std::sync::Mutex<u32> = std::sync::Mutex::new(0);
            fn add() { let seen = *COUNT.lock().unwrap(); *COUNT.lock().unwrap() = seen + 1; }
            #[test]
            fn counts() { let other = std::thread::spawn(add); add(); other.join().unwrap(); assert_eq!(*COUNT.lock().unwrap(), 2); }
            """, ("rustc", "--test"), "./count")

    def test_java(self):
        self.found("Count.java", """public class Count {
                static final Object lock = new Object();
                static int count;
                static void add() { int seen; synchronized (lock) { seen = count; } synchronized (lock) { count = seen + 1; } }
                public static void main(String[] words) throws Exception {
                    Thread other = new Thread(Count::add); other.start(); add(); other.join();
                    if (count != 2) throw new AssertionError(count);
                }
            }""", ("javac",), "java", "Count")

    def test_python(self):
        self.found("count.py", textwrap.dedent("""
            import threading
            lock, count = threading.Lock(), 0
            def add():
                global count
                with lock:
                    seen = count
                with lock:
                    count = seen + 1
            other = threading.Thread(target=add)
            other.start(), add(), other.join()
            assert count == 2
            """), None, sys.executable, "-S", "count.py")


class Published(Threads):
    def rerun(self, words, seconds, limit):
        """Returns how often a program has run and failed in that much CPU time."""
        end, runs, failures = cpu_seconds() + seconds, 0, 0
        while cpu_seconds() < end and failures < 10:
            runs += 1
            try:
                failures += subprocess.run(words, cwd=self.folder, capture_output=True, timeout=limit).returncode != 0
            except subprocess.TimeoutExpired:
                failures += 1
        return runs, failures

    def compare(self, bugs, *words, dear=1):
        """A program that is `dear` times as costly as the others gets fewer seeds."""
        for bug in bugs:
            with self.subTest(bug):
                command = " ".join(words).replace("./", "$OCTO_FILES/")
                self.checks(f"{command} {bug}")
                before, seeds = cpu_seconds(), SEEDS // dear
                found = len(self.search(seeds, "--keep-going"))
                seconds = cpu_seconds() - before
                runs, failures = self.rerun([*words, bug], seconds, 2 * dear)
                print(f"{bug}: {found} of {seeds} seeds in {seconds:.1f} s; natively {failures} of {runs} runs")
                self.assertTrue(found or self.search(SEEDS))
                self.checks(f"{command} {bug} corrected")
                self.assertEqual(self.search(CORRECTED // dear // dear), [])

    def source(self, name):
        return shutil.copy(HERE / "threads/published" / name, self.folder)

    def test_cxx(self):
        self.build("g++", "-O2", "-s", "-pthread", "-o", "bugs", self.source("bugs.cpp"))
        self.compare(("rocksdb", "jubatus", "reactor"), "./bugs")

    def test_go(self):
        self.build("go", "build", "-ldflags=-s -w", self.source("bugs.go"))
        self.compare(("nats-expiry", "nats-consumer", "etcd"), "./bugs")

    def test_rust(self):
        self.build("rustc", "--edition=2024", "-O", "-Cstrip=symbols", self.source("bugs.rs"))
        self.compare(("tikv", "turso"), "./bugs")

    def test_java(self):
        self.build("javac", self.source("Bugs.java"))
        self.compare(("pulsar-dispatcher", "pulsar-tracker"), "java", "-cp", "./", "Bugs", dear=5)


if __name__ == "__main__":
    unittest.main()
