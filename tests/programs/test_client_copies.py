#!/usr/bin/env python3
"""A client starts once, and its later processes are copies. Usage: test_client_copies.py BUILD"""
import json
import re
import unittest

from scenario import TOOLS, Case
from harness import execute

# The set is in files of the only client. It drops a request whose ID it has seen, as an idempotent server does.
CLIENT = r"""
{start}
for number in 1 2 3; do
  read -r op
  echo "id $id" >&2
  case $op in
  *'"add"'*)
    value=${{op#*'"value":'}}
    [ -e "seen-{key}" ] || {drops} || printf ,%s "${{value%%,*}}" >>set
    : >"seen-{key}"
    echo '{{"type":"ok"}}' ;;
  *)
    : >>set
    read -r all <set
    echo "{{\"type\":\"ok\",\"value\":[${{all#,}}]}}" ;;
  esac
done
"""
RANDOM = "read -r id </proc/sys/kernel/random/uuid"
UNIQUE, REPEATED = "${value%%,*}", "$id-$number"
ASSERTS_UNIQUE = '[ ! -e $id-$number ] || echo "octo: violated unique" >&2; : >$id-$number'
CLOCK = "IFS='. ' read -r s c _ </proc/uptime"
NOTES_TIME, IS_OLD = f"sleep 0.001; {CLOCK}; began=$s$c", f"{CLOCK}; [ $number = 1 ] && [ $(($s$c - began)) -gt 4 ]"

# Its threads wait in a lock, a sleep and epoll when it is copied. It has a half-read file and pipe.
THREADS = r"""
import _socket, _thread, mmap, posix as os, select, sys, time
_socket.socket().close()
near, far = _socket.socketpair()
source = os.open(__file__, os.O_RDONLY)
os.read(source, 1)
reader, writer = os.pipe()
os.write(writer, b"ab")
os.read(reader, 1)
pages = [mmap.mmap(-1, 4096, mmap.MAP_PRIVATE) for _ in range(2)]
for page, advice in zip(pages, (mmap.MADV_DONTFORK, 18)):  # MADV_WIPEONFORK
    page.madvise(advice)
    page[0] = 7
event, poller, lock, done = os.eventfd(0), select.epoll(), _thread.allocate_lock(), []
poller.register(event, select.EPOLLIN)
lock.acquire()
for wait in (lock.acquire, poller.poll, lambda: time.sleep(0.02)):
    _thread.start_new_thread(lambda wait=wait: done.append(wait()), ())
time.sleep(0.005)
sys.stdin.readline()
early = len(done)
near.send(b"c")
assert far.recv(9) == b"c"
lock.release()
os.eventfd_write(event, 1)
time.sleep(0.06)
print("state", early, len(done), os.read(source, 6), os.read(reader, 9), pages[0][0], pages[1][0], file=sys.stderr)
print('{"type":"ok","value":[]}')
"""


class CopiesCase(Case):
    def client(self, start=RANDOM, key=UNIQUE, drops="false", invoke="sh $OCTO_FILES/client.sh; exit", **keys):
        (self.folder / "client.sh").write_text(CLIENT.format(start=start, key=key, drops=drops))
        self.scenario(workload="set", functions="add", clients=1, invoke=invoke, recovery="150ms",
                      **{"time": "150ms", **keys})

    def printed(self, word):
        return re.findall(rf"\b{word} (.*)", self.output())

    def starts(self):
        run = self.run_seed()
        self.assertEqual((run["verdict"], run["vanished_failures"]), ("ok", {}), run["why"])
        return run["client_starts"]


class Starts(CopiesCase):
    def test_a_shell_and_its_child_start_once(self):
        self.client()
        starts = self.starts()
        self.assertGreater(starts.pop("copied"), 3)
        self.assertEqual(starts, {"real: the first on its computer": 1})
        self.assertEqual(len(set(self.printed("id"))), 1)

    def test_each_client_has_its_own_variables(self):
        self.scenario(workload="set", functions="read", clients=2, time="400ms",
                      invoke="""me=$OCTO_CLIENT; read op; echo "is $me" >&2; echo '{"type":"ok","value":[]}'""")
        self.assertGreater(self.run_seed("--keep", "kept")["client_starts"]["copied"], 3)
        for number in "12":
            self.assertEqual(set(re.findall(r"is (\d)", (self.folder / f"kept/c{number}.log").read_text())), {number})

    def test_real_starts_have_the_same_times_and_later_random_bytes(self):
        runs = []
        for copies in ("on", "off"):
            self.client(start=RANDOM + "; sleep 0.01", **{"client-copies": copies},
                        drops='! { read -r late </proc/sys/kernel/random/uuid; echo "late $late" >&2; }')
            self.run_seed("--history", "history.edn")
            runs.append(((self.folder / "history.edn").read_text(), self.printed("late")))
        self.assertEqual(runs[0], runs[1])
        self.assertGreater(len(runs[0][1]), 3)
        self.assertEqual(len(set(runs[0][1])), len(runs[0][1]))
        self.assertGreater(len(set(self.printed("id"))), 3)

    def test_real_starts_leave_the_order_of_dns_answers(self):
        orders = []
        for copies in ("on", "off"):
            self.client(drops="! getent -A ahosts n1 >/dev/null", **{"client-copies": copies})
            self.run_seed("--trace", "trace", "--calls")
            orders.append(re.findall(r"getent\S* recvfrom\(.*\) = (\d+)", (self.folder / "trace").read_text()))
        self.assertEqual(len(set(orders[0])), 2)
        self.assertEqual(*orders)

    def test_a_kill_during_a_real_start_changes_no_later_time(self):
        (self.folder / "kill.plan").write_text("octo-plan 2\nscenario test.yaml\nrules 3\n\n" + "".join(
            f'op time={200 if value <= 3 else 300}ms command="add {value}"\n' for value in range(1, 9)
        ) + "client-fault by=c1 time=305ms how=kill for=1ms\n")
        histories = []
        for copies in ("on", "off"):
            self.client(start="sleep 0.01; sleep 0.001", time="500ms", **{"client-copies": copies})
            self.tool("octo-sim", "--replay", "kill.plan", "--history", "history.edn", status=0)
            histories.append((self.folder / "history.edn").read_text())
        self.assertRegex(histories[0], r"(?s):time 305000000.{,30}:type :info.*:type :ok")
        self.assertEqual(*histories)

    def test_real_starts_leave_the_inode_numbers_of_nodes(self):
        numbers = []
        for copies in ("on", "off"):
            self.client(node="sleep 0.1; : | readlink /proc/self/fd/0; exec sleep 9", **{"client-copies": copies})
            numbers.append(self.output("n1"))
        self.assertIn("pipe:", numbers[0])
        self.assertEqual(*numbers)

    def test_threads_and_open_files_are_copied(self):
        (self.folder / "client.py").write_text(THREADS)
        self.scenario(workload="set", functions="read", clients=1, time="300ms", invoke="python3 -S $OCTO_FILES/client.py")
        copied = self.run_seed("--keep", "kept")["client_starts"]["copied"]
        states = re.findall("state (.*)", (self.folder / "kept/c1.log").read_text())
        self.assertGreaterEqual(min(copied, len(states)), 2)
        self.assertEqual(set(states), {"0 3 b'import' b'b' 7 7"})

    def test_what_a_start_writes_is_written_each_time(self):
        slow = "i=0; while [ $i != 400 ]; do [ -e /etc ]; i=$((i + 1)); done; "
        for before, how in (("", "real: it calls openat on starts"), (slow, "copied until it calls openat on starts")):
            self.client(start=before + "printf x >>starts; read -r id <starts")
            self.assertGreater(self.starts()[how], 3)
            self.assertLessEqual({"x", "xx", "xxx", "xxxx"}, set(self.printed("id")))

    def test_a_start_sees_what_earlier_processes_wrote(self):
        self.client(start="id=; [ ! -e set ] || read -r id <set")
        self.assertIn("real: it reads set, which has changed", self.starts())
        self.assertGreater(len(set(self.printed("id"))), 2)

    def test_plans_of_earlier_rules_have_real_starts(self):
        self.client()
        recorded = self.run_seed("--record", "run.plan")
        plan = self.folder / "run.plan"
        replay = lambda: json.loads(self.tool("octo-sim", "--replay", plan, "--json", status=0).stdout)  # noqa: E731
        self.assertEqual(replay()["hash"], recorded["hash"])
        plan.write_text(plan.read_text().replace("\nrules 3\n", "\nrules 2\n"))
        self.assertEqual(list(replay()["client_starts"]), ["real: the plan has earlier rules"])

    def test_checkpoints_change_nothing(self):
        self.client()
        hashes = [re.findall(r'"hash":"\w+"', self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..3", "--json",
                                                         *words, status=0).stdout) for words in ([], ["--no-checkpoints"])]
        self.assertEqual(len(hashes[0]), 3)
        self.assertEqual(*hashes)
        self.run_seed("--check-determinism", status=0)

    def test_a_copy_can_be_inspected(self):
        self.needs("gdb")
        self.client(invoke="exec sh $OCTO_FILES/client.sh")
        self.run_seed("--history", "history.edn")
        second_process = re.findall(r":time (\d+).*:type :ok", (self.folder / "history.edn").read_text())[3]
        said = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--until", f"{second_process}ns",
                         "--exec", "c1: echo runs $(cat /proc/100/comm)", "--gdb", "c1:sh", "--", "-nx", "-batch",
                         "-ex", "break read", "-ex", "continue", "-ex", "reverse-continue", status=0).stdout
        self.assertIn("runs sh", said)
        self.assertEqual(len(re.findall(r"Breakpoint 1[.\d]*, ", said)), 2, said)


class Verdicts(CopiesCase):
    def assert_warns(self, tool, *words, status=0):
        done = self.tool(tool, *words, status=status)
        self.assertRegex(done.stdout + done.stderr, r"'client-copies:\s+off'")
        return done.stdout + done.stderr

    def test_no_command_blames_a_repeated_id(self):
        self.client(key=REPEATED)
        seed = ("--scenario", "test.yaml", "--seed", 1)
        said = self.assert_warns("octo-sim", *seed)
        [plan] = self.folder.glob("vanished-1-*.plan")
        self.assertIn(plan.name, said)
        self.assertIn("only with copies of clients: consistency: lost", said)
        self.assert_warns("octo-sim", "--replay", plan)
        self.assert_warns("octo-sim", "--replay", ".")
        self.assert_warns("octo-sim", *seed, "--dump", 1)
        self.assert_warns("octo-sim", *seed, "--check-determinism")
        self.assert_warns("octo-sim", *seed, "--fail-on-warning", status=1)
        self.assert_warns("octo-sim", "--scenario", "test.yaml", "--seeds", "1..2")
        self.assert_warns("octo-sim", "--scenario", "test.yaml", "--seeds", "1..2", "-q")
        self.assert_warns("octo-sim", *seed, "-q")
        self.assert_warns("octo-farm", "--scenario", "test.yaml", "--seeds", "1..2", "--jobs", 1, "--db", "farm.db")
        self.assertIn("nothing to minimize", self.assert_warns("octo-min", *seed, status=None))
        self.client(key=REPEATED, **{"client-copies": "off"})
        self.assertEqual(list(self.starts()), ["real: 'client-copies' is off"])

    def test_process_ids_and_times_are_not_blamed_either(self):
        for start in ("id=$$", "id=$(date +%s%2N)"):
            self.client(start=start, key=REPEATED)
            self.assert_warns("octo-sim", "--scenario", "test.yaml", "--seed", 1)

    def test_a_repeated_id_leaves_no_run_undecided(self):
        self.client(drops="""! { [ ! -e $id-$number ] || echo '{"type":"ok"}'; : >$id-$number; }""")
        self.assertIn("copies of clients: undecided", self.assert_warns("octo-sim", "--scenario", "test.yaml", "--seed", 1))

    def test_a_real_failure_stays_and_its_fix_is_not_blamed(self):
        self.client(key=REPEATED, drops='[ $number = 3 ]')
        run = self.failing_run("consistency: lost", "--record", "lost.plan")
        self.assertEqual(run["vanished_failures"], {})
        self.assertIn("copied", run["client_starts"])
        self.tool("octo-sim", "--verify", "lost.plan", status=1)
        self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..3", "--jobs", 1, status=1)
        self.client(key=REPEATED)
        self.assert_warns("octo-sim", "--replay", "lost.plan")
        self.assert_warns("octo-sim", "--verify", "lost.plan", "--tries", 1, status=4)

    def test_the_age_of_a_copy_excuses_a_stall_but_no_loss(self):
        self.client(start=NOTES_TIME, drops=f"{{ {IS_OLD}; }}")
        self.assertEqual(self.failing_run("consistency: lost")["vanished_failures"], {})
        self.client(start=NOTES_TIME)
        script = self.folder / "client.sh"
        script.write_text(script.read_text().replace("read -r op", f"read -r op; {IS_OLD} && exit"))
        self.assertIn("copies of clients: liveness", self.assert_warns("octo-sim", "--scenario", "test.yaml", "--seed", 1))

    def test_the_age_of_a_copy_excuses_only_its_own_assertions(self):
        self.client(start=NOTES_TIME, drops=f"{{ {IS_OLD} && : >harm; false; }}", check="[ ! -e harm ]")
        self.assertEqual(self.run_seed()["property"], "always")
        self.client(start=NOTES_TIME, drops=f"{{ {IS_OLD} && echo 'octo: violated young' >&2; false; }}")
        self.assert_warns("octo-sim", "--scenario", "test.yaml", "--seed", 1)

    def test_a_search_is_judged_by_what_the_real_starts_reached(self):
        """The run with copies ends before the node prints."""
        for more, status in (("steps:\n  - when n1 reaches late pause it for 1ms\nrequire:\n  late: 1 in 2 seeds\n", 0),
                             ("require:\n  late: ..1 in 2 seeds\n", 1)):
            self.client(drops=f"! {{ {ASSERTS_UNIQUE}; }}", node="sleep 0.14; echo octo: reached late; exec sleep 9", more=more)
            said = self.assert_warns("octo-sim", "--scenario", "test.yaml", "--seeds", "1..2", status=status)
            self.assertRegex(said, r"consistency +\d+ +held")

    def test_seeds_that_fail_in_their_shared_start_are_confirmed_apart(self):
        """The first copy repeats an ID before the cluster serves. Later, half of the seeds lose values."""
        self.client(drops="{ read -r coin </proc/sys/kernel/random/uuid; [ ${value%%,*} = 6 -a ${coin#[0-7]} = $coin ]; }")
        script = self.folder / "client.sh"
        script.write_text(script.read_text().replace("read -r op", f"read -r op; {ASSERTS_UNIQUE}; [ -e up ] || exec touch up"))
        alone = []
        for seed in self.seeds_until("a seed that passes and one that fails", most=15):
            alone.append(self.run_seed(seed=seed)["verdict"])
            if set(alone) == {"ok", "broken"}:
                break
        for words in ([], ["--no-checkpoints"]):
            said = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", f"1..{seed}", "--keep-going", "--json", *words).stdout
            self.assertEqual([json.loads(line)["verdict"] for line in said.splitlines()[:seed]], alone, words)

    def test_a_repeated_id_hides_no_other_failure(self):
        self.client(drops=f"{{ {ASSERTS_UNIQUE}; }}")
        self.assertTrue(self.failing_run("consistency: lost")["vanished_failures"])

    def test_a_known_failure_vouches_for_no_other_seed(self):
        """Every seed loses values with copies, but only some do with real starts."""
        self.client(key=REPEATED, drops="[ $DROPS = $number ]", more="vary:\n  DROPS: [3, 4]\n")
        (self.folder / "known").write_text("consistency: lost\n")
        for group in self.seeds_until("a correct seed after a failing one"):
            words = "--scenario", "test.yaml", "--seeds", f"{16 * group}..{16 * group + 1}", "--known", "known"
            runs = [json.loads(line) for line in self.tool("octo-sim", *words, "--json", status=0).stdout.splitlines()[:2]]
            if [run["vary"]["DROPS"] for run in runs] == ["3", "4"]:
                break
        self.assertEqual([run["verdict"] for run in runs], ["broken", "ok"])
        self.assertIn(f"vanished-{runs[1]['seed']}-", self.assert_warns("octo-farm", *words, "--jobs", 1))

    def confirmations(self, known, seeds):
        (self.folder / "known").write_text(known)
        said = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", seeds, "--keep-going", "--known", "known",
                         "--cost", "--json").stdout
        return [json.loads(line) for line in said.splitlines()][-1]["cost"]["confirming_runs"]

    def test_a_known_failure_is_confirmed_until_real_starts_have_changed_nothing(self):
        self.client(start=RANDOM + "; id=unused", drops="[ $number = 3 ]")
        self.assertLess(self.confirmations("consistency: lost", "1..5"), 5)
        self.assertEqual(self.confirmations("consistency: lost", "16..17"), 2)
        self.assertEqual(self.confirmations("consistency: lost; faults kill", "1..3"), 3)

    def test_any_use_of_an_id_keeps_known_failures_confirmed(self):
        for use in ("echo $mine >&2", "echo $mine >file", ": >$mine"):
            self.client(start=RANDOM + "; mine=$id; id=", drops=f"{{ {use}; [ $number = 3 ]; }}")
            self.assertEqual(self.confirmations("consistency: lost", "1..3"), 3, use)

    def test_a_plan_vouches_only_for_its_own_run(self):
        self.client(key=REPEATED, drops="[ $1 = $number ]", invoke="sh $OCTO_FILES/client.sh 3")
        self.failing_run("consistency: lost", "--record", "lost.plan")
        plan = self.folder / "lost.plan"
        self.assertIn('"confirming_ns":0,', self.tool("octo-sim", "--replay", plan, "--cost", "--json", status=1).stdout)
        plan.write_text(plan.read_text().replace("client.sh 3", "client.sh 4"))
        self.assert_warns("octo-sim", "--replay", plan)

    def test_a_failure_in_any_run_with_real_starts_counts(self):
        drops = '{ [ ! -e $id-$number ] || echo "octo: violated unique" >&2; : >$id-$number; [ ${id#0} != $id ]; }'
        for seed in self.seeds_until("a loss that needs other IDs than those without copies"):
            self.client(drops=drops, **{"client-copies": "off"})
            passes = self.run_seed(seed=seed)["verdict"] == "ok"
            self.client(drops=drops)
            if passes and self.run_seed(seed=seed)["signature"] == "consistency: lost":
                break

    def test_a_tolerated_verdict_hides_no_failure_of_another_confirming_run(self):
        def ends(copied, without_copies, others):
            """The client tells the runs of a seed apart by its ID."""
            (self.folder / "ending").write_text(f"case $id in {ids['on']}) {copied};; {ids['off']}) {without_copies};; *) {others};; esac")

        old, new, third = (f"echo octo: violated {name} >&2" for name in ("old", "new", "third"))
        answers_twice = """echo '{"type":"ok"}'"""
        known, ids = ("--known", "known"), {}
        (self.folder / "known").write_text("always: old; scenario test\n")
        (self.folder / "ending").write_text("echo drew $id >&2")
        for copies in ("off", "on"):
            self.client(drops="! { [ ${value%%,*} != 5 ] || . $OCTO_FILES/ending; }", **{"client-copies": copies})
            [ids[copies]] = self.printed("drew")

        ends(old, new, old)
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..1", *known, status=1)
        self.assertRegex(done.stdout, r"replay .* --seed 1 .* --known known\n")
        done = self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--jobs", 1, *known, status=1)
        self.assertRegex(done.stdout, r"--seed 1 .* --known /\S+/known")
        self.assertNotIn("does not repeat", done.stdout + done.stderr)
        [plan] = self.folder.glob("vanished-*.plan")
        self.assertIn("that vanish", self.tool("octo-sim", "--replay", ".", *known, status=1).stdout)
        self.assertEqual(json.loads(self.tool("octo-sim", "--replay", plan, "--json", status=1).stdout)["signature"], "always: new")
        self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--check-determinism", *known, status=1)
        self.assertIn("still fails: in the plan's own run", self.tool("octo-sim", "--verify", plan, *known, status=1).stdout)
        plan.write_text(plan.read_text().replace("expect always: new", "expect always: old"))
        ends(new, old, new)
        self.assertIn(f"{plan.name} --known known", self.tool("octo-sim", "--replay", ".", *known, status=1).stdout)
        self.assertIn('"signature":"always: new"', self.tool("octo-sim", "--replay", plan, *known, "--json", status=1).stdout)
        self.assertIn("ends differently: new", self.tool("octo-sim", "--replay", plan, status=1).stderr)
        report = self.tool("octo-sim", "--replay", ".", status=1).stdout
        self.assertNotIn("that vanish", report)
        self.assertRegex(report, r"ends\s+differently:\s+new")
        self.assertEqual(list(self.folder.glob("*.plan")), [plan])
        for endings in (third, old, new), (new, new, old), (answers_twice, answers_twice, new):
            ends(*endings)
            self.assertEqual(self.run_seed(*known)["signature"], "always: new", endings)

    def test_a_confirming_run_that_dies_is_no_pass(self):
        """A fork of the simulator kills itself if it has lost its parent. A wrong result of getpid makes it think so."""
        self.needs("strace")
        self.client(key=REPEATED)

        def traced(*words):
            return json.loads(execute("strace", "-o", "calls", "-e", "trace=getpid,clone", *words, TOOLS / "octo-sim",
                                      "--scenario", "test.yaml", "--seed", 1, "--json", cwd=self.folder,
                                      variables={"LSAN_OPTIONS": "detect_leaks=0"}).stdout)

        self.assertEqual(traced()["verdict"], "ok")
        before_last_run = (self.folder / "calls").read_text().rsplit("clone(", 2)[0]  # The last fork writes the plan.
        run = traced("-e", f"inject=getpid:retval=1:when={before_last_run.count('getpid(')}")
        self.assertEqual(run["verdict"], "undecided")
        self.assertIn("to confirm a failure", run["why"])

    def test_the_minimizer_does_not_end_at_a_repeated_id(self):
        self.client(key=REPEATED, drops='{ printf x >>adds; read -r adds <adds; [ $adds = xxxxx ]; }')
        seed = self.failing_run("consistency: lost")["seed"]
        said = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-o", "short.plan", status=0).stderr
        self.assertIn("the search begins again", said)
        plan = self.folder / "short.plan"
        plan.write_text(plan.read_text().replace("| programs:\n", "| programs:\n|   client-copies: off\n"))
        run = json.loads(self.tool("octo-sim", "--replay", plan, "--json", status=1).stdout)
        self.assertEqual(list(run["client_starts"]), ["real: 'client-copies' is off"])


if __name__ == "__main__":
    unittest.main()
