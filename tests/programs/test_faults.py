#!/usr/bin/env python3
"""Triggers (docs/programs/triggers.md), faults that meet each other, and the table of exits.

usage: test_faults.py BUILD [TEST...]
"""
import json
import re
import subprocess
import unittest

from scenario import Case

IDLE = "exec sleep 999"
ONCE = f"[ -e old ] && {IDLE}; : > old"
PANIC = "echo 'panic: close of closed channel'; exit 2"


class Faults(Case):
    def steps(self, *steps, more="", **programs):
        listed = "".join(f"  - {json.dumps(step)}\n" for step in steps)
        self.scenario(more=more + "steps:\n" * bool(steps) + listed, **{"check": "true", "time": "4s", **programs})

    def passes(self):
        """Runs a seed and its plan, which must agree."""
        run = self.run_seed("--trace", "trace", "--record", "plan")
        self.assertEqual(run["verdict"], "ok", run["why"])
        again = self.tool("octo-sim", "--replay", "plan", "--strict", "--json", status=0)
        self.assertEqual(json.loads(again.stdout)["hash"], run["hash"])
        return run

    def replay(self, *lines):
        (self.folder / "plan").write_text(
            "octo-plan 2\nscenario test.yaml\nbase calm\nquiet-ns 4000000000\n" + "".join(f"{line}\n" for line in lines))
        return json.loads(self.tool("octo-sim", "--replay", "plan", "--json", "--trace", "trace", status=0).stdout)

    def times(self, what, node="n1", unit=1000):
        """Returns when the trace has such lines, in milliseconds."""
        found = re.findall(rf"(?m)^ *\d+ +([\d.]+) {node} . +\S+ {what}", (self.folder / "trace").read_text())
        return [round(float(time) / unit) for time in found]


class Triggers(Faults):
    def test_no_call_follows_the_line(self):
        self.steps('when any node prints "installing, then" restart it', nodes=2,
                   node=f"{ONCE}; [ $OCTO_NODE = 2 ] && echo 12 installing, then more; echo beyond; {IDLE}")
        self.assertEqual(self.passes()["faults"]["kill"], 1)
        self.assertEqual([len(self.times("log +beyond", node)) for node in ("n1", "n2")], [1, 0])
        self.assertIn(""" how=restart nodes=n2 aim="n2 prints 'installing, then more'\"""",
                      (self.folder / "plan").read_text())

    def test_a_fault_lands_before_or_after_a_file_operation(self):
        node = f"ls d; {ONCE}; : > d/a.tmp; mv d/a.tmp d/a.snap; rm d/a.snap; : > d/end; {IDLE}"
        for event, before, after in (("creates *.tmp", "", "a.tmp"), ("renames *.snap", "a.tmp", "a.snap"),
                                     ("renames d/*.tmp", "a.tmp", "a.snap"), ("deletes a.snap", "a.snap", "")):
            for word, left in ("before", before), ("when", after):
                with self.subTest(f"{word} {event}"):
                    self.steps(f"{word} n1 {event} restart it", node=node, setup="mkdir d; : > setup.tmp")
                    self.assertEqual(self.output("n1").strip(), left)

    def test_the_power_fails_before_or_after_a_sync(self):
        for word, kept in ("before", 0), ("when", 1):
            self.steps(f"{word} n1 syncs f power off it for 1s", setup=": > f",
                       node=f"cat f; echo data > f; sync f; {IDLE}")
            self.replay("step of=1")
            self.assertEqual(len(self.times("log +data")), kept)

    def test_a_call_that_was_held_back_is_made_once(self):
        self.steps("before n1 creates d pause it for 2s", "before n1 creates d for the 2nd time stop it",
                   node=f"mkdir d && echo made; {IDLE}")
        self.assertEqual(list(self.passes()["missed_triggers"]), ["step 2 (before n1 creates d for the 2nd time)"])
        self.assertEqual(self.times("log +made", unit=10**6), [2])
        self.steps("before n1 syncs f fail the disk of it", node=f"echo a > f; sync f; {IDLE}")
        self.assertIn("Input/output error", self.output("n1"))

    def test_a_count_a_delay_and_the_leader(self):
        self.steps("5ms after the leader prints tick for the 2nd time pause it for 2s", nodes=2, leader="I lead",
                   node=f"[ $OCTO_NODE = 1 ] || echo I lead; echo tick; sleep 1; echo tick; {IDLE}")
        self.passes()
        self.assertEqual(self.times("fault +pause", "n2"), [self.times("log +tick", "n2")[1] + 5])

    def test_the_other_events(self):
        self.steps("when n1 leads run note on it", "when n1 gets note terminate n2 for 1s", "when n2 exits corrupt f of it",
                   "when n2 rots restart n1", "when n1 starts for the 2nd time pause it for 1s",
                   "when a follower reaches up cut it from the leader for 1s", nodes=2, leader="I lead", setup="echo a > f",
                   node=f"[ $OCTO_NODE = 2 ] || {{ sleep 1; echo I lead; }}; echo octo: reached up; {IDLE}",
                   more="actions:\n  note: 'true'\n")
        run = self.passes()
        self.assertEqual((run["missed_triggers"], run["missed_steps"]), ({}, {}))

    def test_a_restarted_leader_leads_again(self):
        self.steps("1s after n1 leads restart it", "when n1 leads for the 2nd time pause it for 1s", leader="I lead",
                   node=f"sleep 0.5; echo I lead; echo I lead; {IDLE}")
        self.assertEqual(self.passes()["elections"], 2)
        self.assertEqual(self.times("fault +pause"), self.times("leader")[1:])

    def test_a_connection_and_an_answer(self):
        server = 'import _socket, time; s = _socket.socket(); s.bind(("", 9)); s.listen(); time.sleep(99)'
        self.steps("when n1 accepts restart n2", "when n2 answers pause it for 1s", nodes=2, clients=1, time="2s",
                   node=f"[ $OCTO_NODE = 1 ] && exec python3 -Sc '{server}'; sleep 1; bash -c ': </dev/tcp/n1/9'; {IDLE}",
                   workload="register", functions="read",
                   invoke="""while read op; do echo '{"type": "ok", "value": null}'; done""")
        run = self.passes()
        self.assertEqual((run["faults"]["kill"], run["faults"]["pause"]), (1, 1))

    def test_the_minimizer_keeps_the_steps_that_matter(self):
        self.steps("when n1 starts pause it for 123ms", "when n1 prints saved terminate it for 1s",
                   "when n1 exits power off it for 1s", setup=": > f", ready="true",
                   node=f"[ -e old -a ! -s f ] && echo octo: violated lost; {ONCE}; sync .; sleep 1; echo a > f; echo saved; {IDLE}")
        seed = self.failing_run("always: lost")["seed"]
        story = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "--jobs", 1, "-o", "plan", status=0).stdout
        self.assertEqual(re.findall(r"(?m)^step of=(.)", (self.folder / "plan").read_text()), ["2", "3"])
        self.assertIn("power", story)
        self.tool("octo-sim", "--replay", "plan", "--strict", status=1)

    def test_a_step_does_not_keep_the_cluster_from_serving(self):
        self.steps("when n1 starts stop it", ready="sleep 12")
        self.passes()
        self.assertEqual(self.times("boot"), [0, 10000])

    def test_what_never_came_warns_a_run_and_fails_a_search(self):
        for steps, more, key, name in ((["when n1 prints b stop it"], "", "missed_triggers", "step 1 (when n1 prints b)"),
                                       ([], "faults:\n  crash-at-io: on\n", "missed_faults", "crash-at-io")):
            self.steps(*steps, more=more + "vary:\n  WORD: [a, b]\n",
                       node=f"echo $WORD; [ $WORD = a ] || {{ sleep 3; : > f; }}; {IDLE}")
            self.assertEqual(self.passes()[key], {name: 1})
            for tool in "octo-sim", "octo-farm":
                done = self.tool(tool, "--scenario", "test.yaml", "--seeds", "15..16", status=1)
                self.assertRegex(done.stdout, re.escape(name) + ".* in any run")
                self.tool(tool, "--scenario", "test.yaml", "--seeds", "16..17", status=0)

    def test_a_known_failure_hides_no_trigger(self):
        (self.folder / "known").write_text("always: lost\n")
        for word, status in ("a", 0), ("never", 1):
            self.steps(f"when n1 prints {word} pause it for 1ms", more="vary:\n  WORD: [a, b]\n",
                       node=f"echo $WORD; [ $WORD = a ] && echo octo: violated lost; {IDLE}")
            for tool in "octo-sim", "octo-farm":
                self.tool(tool, "--scenario", "test.yaml", "--seeds", "16..17", "--known", "known", status=status)

    def test_a_role_may_have_the_name_of_a_keyword(self):
        roles = "when", "before", "after", "it", "node", "prints"
        (self.folder / "test.yaml").write_text(
            "name: t\nsummary: t\nhost: programs\nmix: none\nprograms:\n  check: 'true'\n  time: 2s\nroles:\n" +
            "".join(f"  {role}:\n    count: 1\n    node: echo up; {IDLE}\n" for role in roles) + "steps:\n" +
            "".join(f"  - when {role} prints up restart it\n  - 1s restart {role}\n" for role in roles))
        self.passes()
        self.assertEqual([len(self.times("boot", f"n{n}")) for n in range(1, 7)], 6 * [3])

    def test_mistakes(self):
        for step, message in (("when n2 starts stop it", "needs a node"), ("when n1 sings stop it", "needs prints"),
                              ("before n1 prints a stop it", "needs creates"), ('when n1 prints "a stop it', "in quotes"),
                              ("when n1 starts", "a step needs"), ("when n1 starts stop it until 2s", "not 'until'"),
                              ("when n1 starts for the 0th time stop it", "3rd time"), ("at 1s stop it", "not 'it'"),
                              ("11m after n1 starts stop it", "up to 10m"), ("when n1 leads stop it", "'leader'")):
            self.steps(step)
            self.assertIn(message, self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)


class Injector(Faults):
    def test_a_node_that_is_down_loses_its_page_cache(self):
        for stop in "terminate", "kill":
            for lines, kept in (([], 1), (["step of=2"], 0), (["crash by=n1 time=1.5s fault=power-loss down=1ms"], 0)):
                self.steps(f"at 1s {stop} n1", "at 2s power off n1", setup=": > f", node=f"cat f; echo data > f; {IDLE}")
                self.assertFalse(self.replay("step of=1", *lines)["stale"])
                self.assertEqual(len(self.times("log +data")), kept)

    def test_downtimes_and_pauses_are_united(self):
        self.steps("at 1s stop n1 for 1s", node=f"sleep 1.5; echo awake; {IDLE}")
        self.replay("step of=1", "crash by=n1 time=1.5s fault=terminate down=2s")
        self.assertEqual(self.times("boot"), [0, 3500])
        self.replay("pause by=n1 time=1s for=1s", "pause by=n1 time=1.2s for=1.8s")
        self.assertEqual(self.times("log +awake", unit=10**6), [3])

    def test_partitions_are_united(self):
        self.steps(nodes=3, node=f"[ $OCTO_NODE = 1 ] && sleep 1.7 && bash -c ': </dev/tcp/10.0.0.2/9'; {IDLE}")
        self.replay("partition time=1s cut=n1/n2 for=1s", "partition time=1.1s cut=n1/n2+n3 for=0.1s")
        self.assertEqual(self.times("log .*refused")[0] // 1000, 2)

    def test_a_step_without_effect_is_deferred_or_reported(self):
        self.steps("at 1s stop n1 for 1s", "at 1s pause n1 for 500ms", "at 1s pause n1 for 2s", "at 1s restart n1",
                   "at 3s start n1", "at 3s heal")
        self.assertEqual(sorted(self.passes()["missed_steps"]),
                         ["step 2 (the node was already down)", "step 4 (the node was already down)",
                          "step 5 (nothing was down)", "step 6 (nothing was cut)"])
        self.assertEqual(self.times("fault +pause"), [2000])

    def test_a_line_that_cannot_be_followed_says_why(self):
        self.steps("at 1s stop n1 for 1s")
        self.assertIn("no simulated disks", self.replay("crash by=n1 time=3s fault=power-loss down=1s")["stale"])
        self.assertEqual(self.replay("file-system any", "crash by=n1 time=3s fault=power-loss down=1s")["stale"], None)
        self.assertIn("for= differs", self.replay("step of=1 for=2s")["stale"])

    def test_the_line_of_a_window_is_injected_or_stale(self):
        self.steps(more="faults:\n  kill: on\nschedule:\n  window: 500ms\n")
        run = self.replay("crash window=5 fault=kill")
        self.assertEqual((run["stale"], run["faults"]["kill"]), (None, 1))
        for kind in "power-loss", "crash-in-recovery":
            self.assertIn("no effect", self.replay(f"crash window=5 fault={kind}")["stale"])

    def test_an_empty_disk_extends_a_downtime(self):
        self.steps(nodes=3)
        self.replay("crash by=n1 time=1s fault=kill down=1s", "damage by=n1 time=1.5s fault=disk-wipe down=2s")
        self.assertEqual(self.times("boot"), [0, 3500])

    def test_a_termination_is_a_timed_line(self):
        self.steps(more="faults:\n  terminate: on\n")
        self.passes()
        self.assertRegex((self.folder / "plan").read_text(), r"\ncrash by=n1 time=\S+ fault=terminate down=")
        self.assertEqual(self.replay("engine what=restart of=20 seed=1")["faults"]["terminate"], 1)

    def test_a_partition_of_many_nodes_keeps_its_aim(self):
        self.steps(nodes=15, leader="I lead", node="[ $OCTO_NODE != 1 ] || echo I lead; read line </dev/ptmx")
        self.replay('partition time=1s cut=n1/n15 for=1s leader=n1 aim="n1 starts"')
        self.tool("octo-sim", "--replay", "plan", "--record", "again", status=0)
        self.assertIn('cut=n1/n15 for=1000ms aim="n1 starts"', (self.folder / "again").read_text())


class Exits(Faults):
    def check(self, allowed, crashes, node, *steps, **programs):
        for end in allowed + crashes:
            with self.subTest(end):
                self.steps(*steps, node=f"end() {{ {end}; }}; {node}", **programs)
                self.assertEqual(self.run_seed()["property"], "crash" if end in crashes else None)

    def test_in_a_shutdown(self):
        self.check(["exit 0", "exit 143", "exit 1", "trap - TERM; kill $$"], [PANIC, f"({PANIC}); exit 0", "kill -ABRT $$"],
                   "trap end TERM; sleep 999 & wait", "at 1s terminate n1")

    def test_a_shutdown_that_is_killed_is_reported(self):
        self.steps("at 1s terminate n1", node=f"trap '' TERM; {IDLE}")
        self.assertEqual(self.passes()["killed_shutdowns"], {"n1": 1})

    def test_a_pause_is_no_slow_shutdown(self):
        self.steps("at 1s pause n1 for 15s", "at 2s terminate n1", node="trap exit TERM; sleep 999 & wait", time="20s")
        self.assertEqual(self.passes()["killed_shutdowns"], {})

    def test_a_fatal_signal_that_becomes_a_status(self):
        (self.folder / "caught.c").write_text(
            "#include <signal.h>\n#include <unistd.h>\nstatic void end(int number) { _exit(number); }\n"
            "int main(void) { signal(SIGSEGV, end); return *(volatile int *)0; }\n")
        subprocess.run(["cc", "caught.c", "-o", "caught"], cwd=self.folder, check=True)
        crashes = ["exec $OCTO_FILES/caught", "$OCTO_FILES/caught; exit 0", "echo SIGABRT: abort; exit 2", "kill -SYS $$"]
        self.check([], crashes, "trap end TERM; sleep 999 & wait", "at 1s terminate n1")
        self.check([], crashes + ["sh -c 'kill -PIPE $$'"], f"{ONCE}; end", restart="always")
        self.check(crashes[:1], [], f"{ONCE}; echo giving up; end", **{"excused-exits": "giving up"})

    def test_after_a_removal_that_failed(self):
        for wait, allowed, crashes in (2, ["exit 1"], [PANIC]), (15, [], ["exit 1", PANIC]):
            self.check(allowed, crashes, f"[ $OCTO_NODE = 1 ] && {IDLE}; sleep {wait}; end", "at 1s run remove on n2",
                       nodes=2, time="20s", more="actions:\n  remove:\n    run: exit 1\n    after: stop\n")

    def test_under_a_supervisor(self):
        allowed = ["exit 3", "echo java.io.IOException: refused; exit 1"]
        crashes = [PANIC, f"({PANIC}); exit 0", "kill -ABRT $$", "kill -SEGV $$", "kill -PIPE $$"]
        self.check(allowed + ["exit 0"], crashes, f"{ONCE}; end", restart="always")
        self.check(allowed, ["exit 0", PANIC], f"{ONCE}; end", restart="on-failure")
        self.check([], ["exit 3"], f"{ONCE}; end", restart="no")
        self.check([PANIC], [], f"{ONCE}; end", **{"excused-exits": "closed channel"})
        self.steps(restart="often")
        self.assertIn("always, on-failure or no", self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)

    def test_restarts_go_on_until_the_recovery_ends(self):
        node = f"read n < n; echo $((n + 1)) > n; [ $n = 7 ] && {IDLE}; echo refused; exit 1"
        for keys, waits in ({"restart": "always"}, [1, 2, 4, 8, 16, 32, 50]), ({"excused-exits": "refused"}, 7 * [5]):
            self.steps(node=node, setup="echo 0 > n", time="200ms", **keys)
            self.assertEqual(self.passes()["excused_cases"], {"restarts of n1": 7})
            self.assertEqual([round((boot - end) / 100) for end, boot in zip(self.times("exit"), self.times("boot")[1:])], waits)
            self.steps(node=node, setup="echo 0 > n", time="200ms", recovery="2s", **keys)
            self.assertEqual(self.run_seed()["property"], "crash")


if __name__ == "__main__":
    unittest.main()
