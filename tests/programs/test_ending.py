"""The stricter end of a run: `ready-again`, the function `local` and `last-restart` (docs/programs/checks.md).

The server is that of workloads.c. Its client answers `local` with the shell command in LOCAL.
"""
import json
import re
import shlex
import shutil
import unittest

from scenario import BUILD, Case

WRITES = {"register": "write 1 {}", "set": "add {}", "list-append": "txn append 1 {}", "log": "send {}",
          "queue": "enqueue {}", "bank": "transfer 0 1 {}", "lock": "acquire"}
RESTART = [f"crash by=n{node} time=400ms fault=kill down=50ms" for node in (1, 2, 3)]
LAST_RESTART = "engine what=last-restart how=terminate"
SERVER = "$OCTO_FILES/workloads serve"
DIFFER = "convergence: the replicas differ"
UNREADY = "liveness: the command 'ready' does not pass again after the faults"
ONCE = "[ ! -e passed ] && : >passed"


def says(*lines):
    """Returns a command that prints the first line for n1, the second for n2, and so on."""
    cases = " ".join(f"{node}) printf '%s\\n' {shlex.quote(line)};;" for node, line in enumerate(lines, 1))
    return f"case $NODE in {cases} esac"


def ok(value):
    return f'{{"type":"ok","value":{value}}}'


def holds(*values):
    return says(*map(ok, values))


class Ending(Case):
    def setUp(self):
        super().setUp()
        shutil.copy(BUILD / "tests/workloads", self.folder)

    def served(self, workload="set", flaws="", local=None, **keys):
        self.workload = workload
        if local is not None:
            keys = {"functions": "add, read, local", **keys}
        self.scenario(**{"nodes": 3, "workload": workload, "time": "500ms", "recovery": "500ms", "timeout": "200ms",
                         "settle": "100ms", "load": "20/s", "node": f"exec {SERVER} {workload} {flaws}",
                         "invoke": f"LOCAL={shlex.quote(local or '')} exec $OCTO_FILES/workloads invoke", **keys})

    def replay(self, *lines, expect="ok"):
        """Runs three writes and these lines, and keeps the report and the trace."""
        ops = [f'op time=200ms command="{WRITES[self.workload].format(value)}"' for value in (1, 2, 3)]
        (self.folder / "hand.plan").write_text("\n".join(["octo-plan 2", "scenario test.yaml", "rules 7", "", *lines, *ops, ""]))
        done = self.tool("octo-sim", "--replay", "hand.plan", "--json", "--trace", "trace", "--history", "run.edn")
        self.assertTrue(done.stdout, done.stderr)
        run = json.loads(done.stdout)
        self.trace = (self.folder / "trace").read_text()
        self.assertRegex(run["signature"] if run["verdict"] == "broken" else run["verdict"], f"^({expect})$", run["why"])
        return run

    def report(self):
        return self.tool("octo-sim", "--replay", "hand.plan").stdout

    def minimized(self, signature):
        """Returns the lines of the plan, and the story."""
        seed = self.failing_run(signature)["seed"]
        story = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-o", "min.plan", status=0).stdout
        self.tool("octo-sim", "--replay", "min.plan", "--strict", status=1)
        return re.findall(r"(?m)^(?:op|crash|engine) .*", (self.folder / "min.plan").read_text()), story


class Replicas(Ending):
    def test_equal_states_agree_in_one_round(self):
        for values in (["[1,2,3]", "[3, 1, 2]", "[2,2,3,1]"], ['[null,1]', '[[],1]', '[1,null]'], ["10", "1e1", "10.0"],
                       ['{"a":[1,2],"b":"\\u00e4"}', '{"b":"ä","a":[2,1]}', '{"a":[1,2],"b":"ä"}']):
            with self.subTest(values):
                self.served(local=holds(*values))
                self.replay()
                self.assertRegex(self.report(), "checks that were on: .*convergence")
                self.assertEqual(len(re.findall(r" local +answers", self.trace)), 3)
                self.assertNotIn("local", (self.folder / "run.edn").read_text())

    def test_the_report_shows_the_difference(self):
        for values, words in ((["[1,2,3]", "[3,2,1]", "[1,4]"], "n3 lacks 2 and 3, which n1 and n2 have, and has 4, which n1 and n2 lack"),
                              (['"ab"', '"cd"', '"cd"'], 'n1 has "ab", but n2 and n3 have "cd"'),
                              (['{"k":{"rev":7}}', '{"k":{"rev":8}}', '{"k":{"rev":7}}'], 'under "k"."rev", n2 has 8, but')):
            with self.subTest(words):
                self.served(local=holds(*values))
                self.assertIn(words.replace('"', "'"), self.replay(expect=DIFFER)["why"])
        self.assertIn('    n1 and n3: {"k":{"rev":7}}\n    n2: {"k":{"rev":8}}\n', self.report())

    def test_a_replica_has_recovery_to_catch_up(self):
        local = (f"if [ $NODE != 3 ]; then {holds(2, 2)}; else [ -e asked ] || date +%s >asked; "
                 f"if [ $(date +%s) -lt $(($(cat asked) + 3)) ]; then {holds(1, 1, 1)}; else {holds(2, 2, 2)}; fi; fi")
        for recovery, expect in ("1s", DIFFER), ("5s", "ok"):
            self.served(local=local, recovery=recovery, clients=1)
            self.replay(expect=expect)

    def test_only_answers_of_one_round_are_compared(self):
        self.served(local="echo >>n$NODE; echo '{\"type\":\"ok\",\"value\":'$(($(wc -l <n$NODE) + NODE / 3))}", clients=1)
        self.replay(expect=DIFFER)

    def test_fewer_than_two_answers_are_undecided(self):
        refusal = '{"type":"fail","error":"no such command"}'
        self.served(local=says(ok(1), refusal, refusal))
        self.assertRegex(self.replay(expect="undecided")["why"], "fewer than two of n1, n2 and n3 .* for n2: no such command")
        self.served(local=holds(1), nodes=1)
        self.assertIn("'local' needs a role with two nodes", self.replay(expect="undecided")["why"])

    def test_a_silent_replica_is_a_warning(self):
        self.served(local=holds(1, 1))
        self.replay()
        self.assertIn("an answer of n3 to 'local'", self.report())

    def test_an_empty_answer_from_every_node_is_undecided(self):
        for value in "null", "[]", '""', "{}", "0", "false", '{"items":[],"revision":0}':
            with self.subTest(value):
                self.served(local=holds(value, value, value))
                self.assertIn("n1, n2 and n3 answer 'local' with the value " + value.replace('"', "'"),
                              self.replay(expect="undecided")["why"])
        self.served(local=holds("[]", "[]", "[]"), more="oracles:\n  liveness: off\n")
        self.replay(expect="undecided")
        self.served(local=holds(*['{"items":[],"revision":4}'] * 3))
        self.replay()

    def test_a_drained_queue_is_rightly_empty(self):
        self.served("queue", local=holds("null", "[]", "null"), functions="enqueue, dequeue, local")
        self.replay()

    def test_answers_from_one_node_are_a_warning_and_others_show_that_a_node_serves(self):
        """The client takes every other operation to n1, as after a redirect."""
        ask = """echo '{"f":"read","value":null,"node":"n'%s'"}' | $OCTO_FILES/workloads invoke"""
        redirects = """sed -u '/local/!s/"n[0-9]"/"n1"/'"""
        for node, warnings in ("$NODE", []), ("1", ["nodes that served no operation", "'local' that is not from n1"]):
            self.served(local="", invoke=f"{redirects} | LOCAL={shlex.quote(ask % node)} $OCTO_FILES/workloads invoke")
            self.replay()
            self.assertEqual(re.findall("nodes that served no operation|'local' that is not from n1", self.report()), warnings)

    def test_a_bad_answer_is_undecided_and_quoted(self):
        for line in '{"type":"ok"}', '{"type":"ok","value":[1,2}', '{"type":"ok","value":1,"value":2}':
            with self.subTest(line):
                self.served(local=says(ok(1), ok(1), line))
                why = self.replay(expect="undecided")["why"]
                self.assertIn(line.replace('"', "'"), why)
                self.assertIn("local", why)

    def test_a_loss_is_not_hidden_by_a_missing_comparison(self):
        self.served(flaws="forgets", local="exit 1")
        self.replay(*RESTART, expect="consistency: lost")

    def test_min_serving_excuses_only_a_node_that_does_not_serve(self):
        for flaws, expect in ("demotes", "ok"), ("", DIFFER):
            self.served(flaws=flaws, local=holds(2, 2, 1), **{"min-serving": 2})
            self.replay(*RESTART, expect=expect)

    def test_each_role_is_compared_by_itself(self):
        roles = {name: {"count": 2, "serves": "on", "node": f"exec {SERVER} set"} for name in ("db", "web")}
        for value, expect in (2, "ok"), (3, DIFFER):
            local = f"case $REQUEST in *db*) {holds(1, 1)};; *) {holds(2, value)};; esac"
            self.served(local=local, more=f"roles: {json.dumps(roles)}\n")
            path = self.folder / "test.yaml"
            path.write_text(re.sub(r"(?m)^(nodes|  node):.*\n", "", path.read_text()))
            run = self.replay(expect=expect)
        self.assertIn("web2 has 3, but web1 has 2", run["why"])

    def test_the_check_can_be_turned_off(self):
        self.served(local=holds(1, 2, 3), more="oracles:\n  convergence: off\n")
        self.replay()

    def test_local_needs_other_functions(self):
        self.served(local="", functions="local")
        self.assertIn("beside 'local'", self.tool("octo-sim", "test.yaml", status=2).stderr)

    def test_try_shows_it_and_says_why_it_fails(self):
        self.served(local=holds(7, 7, 7), ready="true", **{"ready-again": "on", "last-restart": "on"})
        shown = self.tool("octo-sim", "test.yaml", "--try", status=0).stdout
        self.assertRegex(shown, r'(?s)passes again.*\{"f":"local","value":null,"node":"n2"\}\n[^\n]*' + re.escape(ok(7)))
        self.served(local=says(*['{"type":"fail","error":"no such command"}'] * 3))
        self.assertRegex(self.tool("octo-sim", "test.yaml", "--try", status=4).stdout, "(?s)cannot be compared.*no such command")

    def test_a_difference_is_minimized_and_told(self):
        self.served(local=holds("[1]", "[1]", "[]"))
        lines, story = self.minimized(DIFFER)
        self.assertLessEqual(len(lines), 1, lines)
        self.assertRegex(story, "(?s)What happens.*the replicas differ: n3 lacks 1, which n1 and n2 have")


class FailingReplicas(Ending):
    """The last node has had EIO. Each answers `local` with what a filter makes of the set."""
    READ = """echo '{"f":"read","value":null,"node":"n'$NODE'"}' | $OCTO_FILES/workloads invoke"""
    HOLE, STOPPED = "sed s/,2,/,/", r"sed 's/,2,.*]/]/'"
    DIGEST = r"""cksum | sed 's/.*/{"type":"ok","value":"&"}/'"""

    def failing(self, state, nodes=3, form="cat"):
        self.served(local=f"{self.READ} | if [ $NODE = {nodes} ]; then {state}; else cat; fi | {form}", nodes=nodes, clients=1,
                    recovery="2s", more=f"steps:\n  - at 400ms fail disk of n{nodes} for 50ms\n")

    def replay(self, **how):
        return super().replay("step of=1", **how)

    def test_one_that_goes_on_has_to_agree(self):
        for nodes, form in (3, "cat"), (3, self.DIGEST), (2, "cat"):
            with self.subTest(nodes=nodes, form=form):
                self.failing(self.HOLE, nodes, form)
                self.replay(expect=DIFFER)
                self.assertIn(f"n{nodes} went on to apply writes", self.report())
                self.failing("cat", nodes, form)
                self.replay()

    def test_also_if_it_is_late_with_the_new_write(self):
        self.failing(f"echo >>asked; if [ $(wc -l <asked) -lt 4 ]; then {self.STOPPED}; else {self.HOLE}; fi")
        self.replay(expect=DIFFER)

    def test_one_that_has_stopped_is_excused(self):
        for nodes, form in (3, "cat"), (3, self.DIGEST), (2, "cat"):
            with self.subTest(nodes=nodes, form=form):
                self.failing(self.STOPPED, nodes, form)
                self.assertTrue(self.replay()["excused_cases"])


class Losses(Ending):
    def test_the_report_tells_a_lagging_replica_from_a_loss_everywhere(self):
        for workload in "register", "set", "list-append", "log":
            for flaws, words in (("empties", "n3 lacks .*, but n1 and n2 still have it: n3 only lags"),
                                 ("forgets", "n1, n2 and n3 lack .*: every node has lost it"),
                                 ("truncates demotes", "n1 and n2 lack .*, and n3 could not be read")):
                with self.subTest(flaws, workload=workload):
                    self.served(workload, flaws)
                    self.replay(*RESTART, expect="consistency: lost|linearizable: .*")
                    self.assertRegex(self.report(), f"(?m)^  replicas  {words}")

    def test_a_lagging_replica_does_not_hide_a_loss(self):
        self.served("set", "empties truncates")
        self.replay(*RESTART, expect="consistency: lost")
        self.assertRegex(self.report(), "every node (that was read )?has lost (3|it)")


class ReadyAgain(Ending):
    def again(self, ready, **keys):
        self.served(ready=ready, **{"ready-again": "on", **keys})

    def test_it_is_asked_for_only_on_request(self):
        self.served(ready=ONCE)
        self.replay()
        self.again(f"{ONCE} || {{ echo n3 is stuck; false; }}")
        self.replay(expect=UNREADY)
        self.assertIn("n3 is stuck", self.report())
        self.again(ONCE, more="oracles:\n  liveness: off\n")
        self.replay()

    def test_it_is_repeated_and_a_hung_attempt_is_replaced(self):
        for second in "false", "sleep 1000":
            self.again(f"echo >>count; [ $(wc -l <count) != 2 ] || {second}")
            self.replay()
        self.again(f"{ONCE} || sleep 1000")
        self.assertIn("its last attempt does not end", self.replay(expect=UNREADY)["why"])

    def test_the_hint_about_a_spare_needs_an_attempt_to_reach_it(self):
        for asked in "n1", "n4":
            self.again(f"{ONCE} || {{ timeout 0.1 bash -c ': >/dev/tcp/{asked}/9'; false; }}", nodes=4, spares=1)
            self.replay(expect=UNREADY)
            self.assertEqual("'ready' asks n4, which is out of service" in self.report(), asked == "n4")

    def test_it_gets_the_members(self):
        for again in "on", "off":
            self.served(ready='[ "$OCTO_MEMBERS" = "n1 n2 n3" ]', **{"ready-again": again})
            self.replay()
        self.served(**{"setup-cluster": '[ "$OCTO_MEMBERS" = "n1 n2 n3" ]'})
        self.replay()

    def test_a_client_releases_its_lock_first(self):
        self.again("true", workload="lock")
        self.replay()
        self.assertIn("passes again", self.trace)

    def test_it_works_without_a_workload(self):
        for ready, signature in ("true", None), (ONCE, UNREADY):
            self.scenario(ready=ready, client="echo 0 :invoke :write 1; echo 0 :ok :write 1", recovery="500ms",
                          **{"ready-again": "on"})
            run = self.run_seed()
            self.assertEqual((run["verdict"], run["signature"]), ("broken" if signature else "ok", signature), run["why"])

    def test_it_needs_a_command(self):
        self.served(**{"ready-again": "on"})
        self.assertIn("a command as 'ready'", self.tool("octo-sim", "test.yaml", status=2).stderr)

    def test_a_failure_is_minimized_and_told(self):
        self.again(ONCE)
        self.assertRegex(self.minimized(UNREADY)[1], "(?s)What happens.*runs the command 'ready', which does not pass")


class LastRestart(Ending):
    def last(self, *words, **keys):
        self.served(*words, **{"last-restart": "on", **keys})

    def test_the_stages_have_their_order(self):
        self.last(local=holds(1, 1, 1), ready="true", **{"ready-again": "on"})
        stages = ["passes again", "the final reads begin", "the replicas are compared"]
        self.replay(LAST_RESTART)
        self.assertEqual(re.findall("|".join(["the last restart begins", *stages]), self.trace),
                         [*stages, "the last restart begins", *stages])

    def test_ready_has_to_pass_after_it(self):
        self.last(ready="echo >>count; [ $(wc -l <count) -le 2 ]", **{"ready-again": "on"})
        self.replay()
        self.assertIn("after the last restart", self.replay(LAST_RESTART, expect=UNREADY)["why"])

    def test_a_correct_server_passes_and_one_that_forgets_fails(self):
        for workload in WRITES:
            with self.subTest(workload):
                self.last(workload)
                self.assertEqual(self.replay(LAST_RESTART)["faults"]["terminate"], 3)
                if workload != "queue":  # The final reads have drained it.
                    self.last(workload, "forgets")
                    self.replay()
                    self.replay(LAST_RESTART, expect="consistency: .*|linearizable: .*")
                    self.assertIn("'last-restart: off' leaves that out", self.report())

    def test_nodes_have_to_come_back(self):
        self.last("set", "strands")
        self.assertIn("after the last restart", self.replay(LAST_RESTART, expect="liveness: fewer nodes serve .*")["why"])

    def test_replicas_are_compared_again(self):
        self.last(local=f"echo >>n$NODE; if [ $(wc -l <n$NODE) = 1 ]; then {holds(1, 1, 1)}; else {holds(1, 1, 0)}; fi", clients=1)
        self.replay()
        self.assertIn("since the last restart", self.replay(LAST_RESTART, expect=DIFFER)["why"])

    def test_a_budget_makes_the_nodes_restart_in_turn(self):
        self.last(**{"stop-budget": 1})
        self.replay(LAST_RESTART)
        self.assertEqual(self.trace.count("the final reads begin"), 4)

    def test_some_seeds_have_it_and_only_with_kinds_that_are_allowed(self):
        self.last(more="faults:\n  terminate: off\n")
        self.assert_seeds_show({(), (("kill", 3),)}, lambda seed: {tuple(
            (kind, count) for kind, count in self.run_seed(seed=seed)["faults"].items() if count)}, least=6)

    def test_the_minimizer_keeps_it_only_if_it_is_needed(self):
        self.last("set", "forgets", nodes=1)
        lines, story = self.minimized("consistency: lost")
        self.assertEqual([line.split(" how")[0] for line in lines if not line.startswith("op")], ["engine what=last-restart"])
        self.assertRegex(story, "(?s)What happens.*Faults: only the last restart, by .*the last restart begins")


class DiskErrors(Ending):
    """n1 is killed, and a sync fails at its next start. It then stays up without serving."""
    FAULTS = "crash by=n1 time=400ms fault=kill down=50ms", "io-fault by=n1 life=2 what=sync path=mark nth=1 how=pages-never-durable"
    STALL = "liveness: no operation succeeds after healing"

    def stalls(self, first="", flaws="", **keys):
        self.served(node=f"echo >>mark; sync mark || {{ {first or ':'}; exec sleep 999; }}; [ ! -e ruined ] || exec sleep 999; "
                         f"exec {SERVER} set {flaws}", **{"nodes": 1, "disk-errors": "on", **keys})

    def faults_of(self, *nodes):
        return [line.replace("n1", f"n{node}") for node in nodes for line in self.FAULTS]

    def restarts(self):
        return re.findall("so Octo restarts (.*)", self.trace)

    def test_a_server_may_refuse_work_until_it_is_restarted(self):
        self.stalls()
        self.assertEqual(self.replay(*self.FAULTS)["faults"]["terminate"], 1)
        self.assertEqual(self.restarts(), ["n1"])

    def test_one_that_answers_nothing_gets_a_warning_with_its_stack(self):
        (self.folder / "hang.py").write_text("import time\ndef recover():\n    time.sleep(999)\nrecover()\n")
        self.stalls("exec python3 -S $OCTO_FILES/hang.py")
        self.assertEqual(self.replay(*self.FAULTS)["hung_nodes"], {"n1 in recover at hang.py:3": 1})
        self.assertRegex(self.report(), r"(?s)warning +nodes that hang after a disk error.*  stacks .* on n1 waits .*recover at hang.py:3")
        self.stalls(f"exec {SERVER} set write-only")
        self.assertEqual(self.replay(*self.FAULTS)["hung_nodes"], {})
        self.assertEqual(self.restarts(), ["n1"])
        self.assertNotIn("stacks", self.report())

    def test_a_lack_of_descriptors_or_space_excuses_no_hang(self):
        for fault in "what=open path=mark nth=1 how=open-failed", "what=write path=mark nth=1 how=no-space":
            faults = self.FAULTS[0], f"io-fault by=n1 life=2 {fault}"
            for reaction, expect in ("exec sleep 999", self.STALL), (":", "ok"):
                with self.subTest(fault, reaction=reaction):
                    self.served(node=f"echo >>mark || {reaction}; exec {SERVER} set", nodes=1, **{"disk-errors": "on"})
                    run = self.replay(*faults, expect=expect)
                    self.assertEqual(run["faults"]["open-failed"] + run["faults"]["disk-full"], 1)
                    self.assertEqual(self.restarts(), [])

    def test_it_then_has_to_serve_and_to_have_its_data(self):
        self.stalls(": >ruined")
        self.replay(*self.FAULTS, expect=self.STALL)
        self.stalls(flaws="forgets")
        self.replay(*self.FAULTS, expect="consistency: lost")

    def test_a_minority_must_not_stall_the_cluster(self):
        self.stalls(nodes=3)
        self.replay(*self.FAULTS, expect=self.STALL)

    def test_an_error_of_another_role_does_not_excuse_it(self):
        self.stalls()
        path = self.folder / "test.yaml"
        before, node, after = re.split(r"(?m)^(  node: .*\n)", path.read_text().replace("nodes: 1\n", ""))
        path.write_text(f"{before}{after}roles:\n  db:\n    count: 3\n    serves: on\n  {node}"
                        "  metrics:\n    count: 1\n    node: echo >>mark; sync mark; exec sleep 999\n")
        self.replay(*self.faults_of(1, 4), expect=self.STALL)
        self.assertEqual(self.restarts(), ["metrics1"])

    def test_nodes_restart_in_turn_unless_all_may_be_down(self):
        self.stalls(": >ruined", nodes=3)
        self.replay(*self.faults_of(1, 2, 3), expect=self.STALL)
        self.assertEqual(self.restarts(), ["n1", "n2"])
        self.stalls(nodes=3, **{"last-restart": "on"})
        self.replay(*self.faults_of(1, 2, 3))
        self.assertEqual(self.restarts(), ["n1, n2 and n3"])


if __name__ == "__main__":
    unittest.main()
