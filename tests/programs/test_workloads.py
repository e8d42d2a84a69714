"""Generated workloads (docs/programs/workloads.md), against the servers of workloads.c and small shell clients."""
import base64
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

WORKLOADS = ["register", "set", "list-append", "log", "queue", "lock", "bank"]
KILLS = "faults:\n  kill: on\nschedule:\n  down: 100ms\n"
OK = """echo '{"type":"ok","value":null}'"""


class Workloads(Case):
    def served(self, workload, flaws="", nodes=2, **keys):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        self.scenario(**{"nodes": nodes, "workload": workload, "time": "400ms", "recovery": "3s",
                         "invoke": "exec $OCTO_FILES/workloads invoke",
                         "node": f"exec $OCTO_FILES/workloads serve {workload} {flaws}", **keys})

    def shell(self, body, workload="register", **keys):
        """The client runs `body` for each operation, which is in $op."""
        self.scenario(**{"workload": workload, "clients": 1, "recovery": "1s", "time": "200ms",
                         "invoke": f"while read -r op; do {body}; done", **keys})

    def trace(self, *words, **how):
        run = self.run_seed("--trace", "run.trace", *words, **how)
        return run, (self.folder / "run.trace").read_text()

    def times(self, trace, pattern):
        """Returns the times of the lines that match, in ms."""
        return [float(line.split()[1]) / 1000 for line in trace.splitlines() if re.search(pattern, line)]

    def plan(self, *lines):
        (self.folder / "hand.plan").write_text("octo-plan 2\nscenario test.yaml\n\n" + "".join(f"{line}\n" for line in lines))


class Verdicts(Workloads):
    def test_correct_servers_pass_with_kills(self):
        for workload, flaws in [(name, "") for name in WORKLOADS] + [("log", "compacts")]:
            with self.subTest(workload=workload, flaws=flaws):
                self.served(workload, flaws, more=KILLS)
                text = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=0).stdout
                self.assertRegex(text, "checks that were on: .*" + ("linearizability" if workload == "register" else "consistency"))
                self.assertNotIn("warning", text)

    def test_each_flaw_has_its_name_and_octo_check_agrees(self):
        restart = "steps:\n  - at 390ms restart n1\n"
        for workload, flaws, more, signature in [
                ("register", "caches", "", "linearizable: no order of the operations explains a read"),
                ("set", "forgets", restart, "consistency: lost"),
                ("list-append", "skews", "", "consistency: G"),
                ("log", "repeats", "", "consistency: duplicated"),
                ("log", "forgets", restart, "consistency: "),
                ("queue", "repeats", "", "consistency: duplicated"),
                ("queue", "forgets", restart, "consistency: lost"),
                ("bank", "tears", "", "consistency: wrong-total"),
                ("bank", "forgets", restart, "consistency: wrong-balance"),
                ("lock", "shares", "", "consistency: two-holders")]:
            with self.subTest(workload=workload, flaws=flaws):
                self.served(workload, flaws, more=more)
                run = self.failing_run(f"{signature}.*")
                self.run_seed("--history", "run.edn", seed=run["seed"])
                checked = self.tool("octo-check", "run.edn", status=1).stdout
                if workload != "register":
                    self.assertIn(run["signature"].split(": ")[1], checked)

    def test_the_keys_of_a_model_relax_or_tighten_its_check(self):
        for workload, flaws, keys in [("list-append", "skews", {"isolation": "snapshot-isolation"}),
                                      ("log", "repeats", {"duplicates": "on"}), ("queue", "repeats", {"duplicates": "on"})]:
            with self.subTest(workload):
                self.served(workload, flaws, **keys)
                self.assertEqual(self.run_seed()["verdict"], "ok")
        self.served("lock", "shares", more="oracles:\n  consistency: off\n")
        self.assertEqual(self.run_seed()["verdict"], "ok")

    def test_a_final_read_is_repeated_until_recovery_ends(self):
        self.served("set", "lags", recovery="20s")
        run = self.run_seed("--history", "run.edn")
        self.assertEqual(run["verdict"], "ok")
        self.assertGreater(run["probes"]["stale-reads"], 0)
        self.tool("octo-check", "run.edn", status=0)
        self.served("set", "lags", recovery="2s")
        self.assertEqual(self.run_seed()["signature"], "consistency: lost")
        self.served("set", "lags", recovery="20s", consistency="linearizable")
        self.failing_run("consistency: stale-read")

    def test_a_standby_is_reported_and_some_node_has_to_be_read(self):
        self.served("set", "standby", clients=1)
        run = self.run_seed()
        self.assertEqual((run["verdict"], run["idle_nodes"], run["unread_nodes"]), ("ok", {"n2": 1}, {"n2": 1}))
        self.shell("""case $op in *add*) echo '{"type":"ok"}';; *) echo '{"type":"fail","error":"no index"}';; esac""", "set")
        run = self.run_seed()
        self.assertEqual(run["signature"], "liveness: no node completes the final reads")
        self.assertIn("no index", run["why"])

    def test_a_loss_cites_the_acknowledgement_and_the_reads(self):
        self.served("set", "forgets", more="steps:\n  - at 390ms restart n1\n")
        text = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=1).stdout
        self.assertRegex(text, r"(?s)c\d on n\d at [\d.]+ ms: add \d+.*: read -> \[.*: read -> \[")

    def test_check_gets_the_history(self):
        self.served("set", check="grep -c ':type :ok, :f :add' $OCTO_HISTORY; grep -q ':final? true' $OCTO_HISTORY")
        self.assertGreater(int(self.output().split()[-1]), 10)

    def test_printed_operations_have_the_same_checkers(self):
        stale = ["0 :invoke :txn [[:append 1 1]]", "0 :ok :txn [[:append 1 1]]", "0 :invoke :txn [[:r 1 nil]]", "0 :ok :txn [[:r 1 []]]"]
        added = ["0 :invoke :add 1", "0 :ok :add 1", "0 :invoke :read nil"]
        for lines, keys, expected in [
                (added + ["0 :ok :read #{}"], {}, "consistency: lost"),
                (added + ["0 :ok :read #{1}"], {"model": "set"}, "ok"),
                (added[:2], {}, "undecided"),
                (["0 :invoke :enqueue 1", "0 :ok :enqueue 1", "0 :invoke :dequeue nil", "0 :ok :dequeue 2"], {}, "consistency: never-enqueued"),
                (["0 :invoke :acquire nil", "0 :ok :acquire nil", "1 :invoke :acquire nil", "1 :ok :acquire nil"], {}, "consistency: two-holders"),
                (stale, {}, "consistency: G-single-realtime"),
                (stale, {"isolation": "serializable"}, "ok")]:
            with self.subTest(lines=lines, keys=keys):
                (self.folder / "lines").write_text("".join(f"{line}\n" for line in lines))
                self.scenario(client="cat $OCTO_FILES/lines", clients=1, time="100ms", **keys)
                run = self.run_seed()
                self.assertEqual(run["signature"] or run["verdict"], expected, run["why"])


class Banks(Workloads):
    def test_recovery_needs_a_read_and_a_transfer_that_every_node_shows(self):
        for flaw, signature in [("", None), ("converges", None), ("write-only", "liveness: no .*"),
                                ("read-only", "liveness: no write succeeds after healing"),
                                *((flaw, "consistency: wrong-balance") for flaw in ("truncates", "replays", "drops", "freezes"))]:
            with self.subTest(flaw):
                self.served("bank", flaw, nodes=3, clients=1)
                self.plan(*(f"crash by=n{node} time=300ms fault=kill down=50ms" for node in (1, 2, 3)),
                          'op command="transfer 0 1 5" repeat=2')
                run = json.loads(self.tool("octo-sim", "--replay", "hand.plan", "--json").stdout)
                self.assertRegex(run["signature"] or run["verdict"], f"^{signature or 'ok'}$", run["why"])

    def test_empty_accounts_do_not_fail_the_recovery(self):
        self.served("bank", nodes=1, clients=1, recovery="500ms")
        for rich in 0, 4:
            self.plan(*(f'op command="transfer {account} {rich} {amount}"'
                        for account in range(8) if account != rich for amount in (64, 32, 4, 2, 1)))
            self.tool("octo-sim", "--replay", "hand.plan", status=0)

    def test_transfers_alone_are_no_pass(self):
        self.shell("""case $op in *transfer*) echo '{"type":"ok"}';; *) echo '{"type":"fail"}';; esac""", "bank",
                   more="oracles:\n  liveness: off\n")
        self.assertEqual(self.run_seed("--history", "run.edn")["verdict"], "undecided")
        self.tool("octo-check", "run.edn", status=4)

    def test_a_line_needs_two_accounts(self):
        self.served("bank")
        for command in "transfer 0 8 1", "transfer 8 0 1", "transfer 1 1 1", "transfer 0 1":
            self.plan(f'op command="{command}"')
            self.assertIn("accounts 0 to 7", self.tool("octo-sim", "--replay", "hand.plan", status=2).stderr)

    def test_a_wrong_total_is_minimized_and_shown(self):
        self.served("bank", "tears", nodes=1)
        seed = self.failing_run("consistency: wrong-total")["seed"]
        story = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-o", "min.plan", "--html", "min.html", status=0).stdout
        self.assertLessEqual((self.folder / "min.plan").read_text().count("\nop "), 2)
        self.assertIn("which is the difference", story)
        drawn = re.search(r'<script id="run" type="text/plain">(.*?)<', (self.folder / "min.html").read_text())[1]
        self.assertTrue(b"which is the difference" in base64.b64decode(drawn))


class Redeliveries(Workloads):
    ALL = "enqueue, dequeue, abandon"

    def test_only_a_scenario_that_names_abandon_gets_it(self):
        self.served("queue", "hoards")
        run, trace = self.trace()
        self.assertEqual(run["verdict"], "ok")
        self.assertNotIn("abandon", trace)

    def test_the_consumer_ends_so_that_its_element_comes_again(self):
        self.served("queue", functions=self.ALL, nodes=1, clients=1)
        for commands, count in (["enqueue 1", "abandon", "abandon"], 2), (["enqueue 1"], 0):
            self.plan(*(f'op command="{command}"' for command in commands))
            run = json.loads(self.tool("octo-sim", "--replay", "hand.plan", "--json", status=0).stdout)
            self.assertEqual((run["probes"].get("redeliveries", 0), run["unknown"]), (count, 0))
            self.assertEqual("a redelivery" in run["missing_evidence"], count == 0)
        self.served("queue", functions=self.ALL)
        self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--check-determinism", status=0)

    def test_an_element_that_stays_away_is_minimized(self):
        self.served("queue", "hoards", functions=self.ALL, nodes=1, recovery="500ms")
        seed = self.failing_run("consistency: not-redelivered", "--history", "run.edn")["seed"]
        self.assertIn("not-redelivered", self.tool("octo-check", "run.edn", status=1).stdout)
        self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-o", "min.plan", status=0)
        self.assertEqual(re.findall('command="(.*)"', (self.folder / "min.plan").read_text()), ["abandon"])


class Clients(Workloads):
    def test_operations_have_the_documented_form(self):
        self.served("register", functions="read, write", invoke="tee -a ops.$OCTO_CLIENT | $OCTO_FILES/workloads invoke", nodes=3, time="1s")
        self.output()
        ops = [json.loads(line) for path in (self.folder / "kept/clients").glob("ops.*") for line in path.read_text().splitlines()]
        self.assertEqual({(op["f"], *sorted(op)) for op in ops}, {(f, "f", "key", "node", "value") for f in ("read", "write")})
        self.assertEqual({op["node"] for op in ops}, {"n1", "n2", "n3"})
        values = [op["value"] for op in ops if op["f"] == "write"]
        self.assertEqual(len(values), len(set(values)))
        self.assertGreater(len({op["key"] for op in ops}), 8, "keys are retired")

    def test_a_process_has_one_node(self):
        self.shell(f'''node=${{op##*:}}; [ "${{first:=$node}}" = "$node" ] || echo octo: violated moved; [ -p /dev/stdin ] && {OK}''',
                   functions="read", nodes=3)
        run = self.run_seed()
        self.assertEqual((run["verdict"], run["idle_nodes"]), ("ok", {}))

    def test_exits_and_silence_are_info_and_pauses_grow(self):
        for body, error in [("exit 3", "exits with status 3"), ("kill -SEGV $$", "dies of SIGSEGV"), ("sleep 9", "no answer within 100 ms")]:
            with self.subTest(body):
                self.scenario(workload="register", functions="read", clients=1, timeout="100ms", time="2s", invoke=(
                    "n=$(cat count || echo 0); while read -r op; do n=$((n + 1)); echo $n > count; "
                    f"if [ $n -ge 2 -a $n -le 5 ]; then {body}; fi; {OK}; done"))
                run, trace = self.trace()
                self.assertEqual((run["verdict"], run["unknown"]), ("ok", 4))
                ends, begins = self.times(trace, f"unknown .*{error}"), self.times(trace, " request ")
                pauses = [round(min(begin for begin in begins if begin > end) - end, 6) for end in ends]
                self.assertTrue(len(pauses) == 4 and pauses[3] >= 400, pauses)

    def test_a_printed_info_keeps_the_process(self):
        self.shell(f'''n=$((n + 1)); [ $n = 1 ] && echo start >> starts; [ $n = 3 ] && echo '{{"type":"info"}}' || {OK}''', functions="read")
        self.assertEqual(self.run_seed("--keep", "kept")["unknown"], 1)
        self.assertEqual((self.folder / "kept/clients/starts").read_text(), "start\n")

    def test_other_lines_and_standard_error_are_logs(self):
        self.shell(f'''echo '{{"type":"info"}}' >&2; printf part >&2; echo '{{"type":"debug"}}'; echo '0 :ok :read 1'; {OK}; echo >&2''',
                   functions="read")
        run = self.run_seed()
        self.assertEqual((run["verdict"], run["unknown"]), ("ok", 0))

    def test_a_malformed_answer_is_explained(self):
        for workload, answer, why in [
                ("register", '{"type":"ok","value":"7"}', "'value' has to be an integer or null"),
                ("register", '{"type":"ok"}', "'value' is missing"),
                ("set", '{"type":"ok","value":[1.5]}', "a list of integers"),
                ("list-append", '{"type":"ok","value":[["r",5,[]]]}', "the operation's list"),
                ("log", '{"type":"ok","value":[7]}', "[offset, value]"),
                ("lock", '{"type":"ok"}\\n{"type":"ok"}', "no operation to answer")]:
            with self.subTest(answer):
                self.shell(f"printf '{answer}\\n'", workload)
                run = self.run_seed()
                self.assertEqual(run["verdict"], "undecided")
                self.assertIn(why, run["why"])

    def test_a_client_that_never_works_is_quoted(self):
        for invoke, why in [("no-such-program", "status 127: .*no-such-program"),
                            ("""while read op; do echo "{'type': 'ok'}"; done""", "not JSON: {'type': 'ok'}")]:
            with self.subTest(invoke):
                self.scenario(workload="set", invoke=invoke, clients=1)
                run = self.run_seed()
                self.assertEqual(run["signature"], "liveness: the cluster does not serve")
                self.assertRegex(run["why"], why)

    def test_a_holder_that_exits_may_have_released(self):
        self.served("lock", invoke="head -n 1 | $OCTO_FILES/workloads invoke")
        run = self.run_seed("--history", "run.edn")
        self.assertEqual(run["verdict"], "ok", run["why"])
        self.tool("octo-check", "run.edn", status=0)

    def test_a_holder_whose_release_fails_stays_the_holder(self):
        fail = """echo '{"type":"fail"}'"""
        for token, expected in ("null", "consistency: two-holders"), ("'$(echo >> tokens; wc -l < tokens)'", "ok"):
            with self.subTest(expected):
                self.shell(f"""case $op in *release*) {fail};; *) echo '{{"type":"ok","value":{token}}}';; esac""", "lock",
                           clients=2 if token == "null" else 1)
                run = self.run_seed("--record", "run.plan")
                self.assertEqual(run["signature"] or run["verdict"], expected, run["why"])
                self.assertEqual(json.loads(self.tool("octo-sim", "--replay", "run.plan", "--json").stdout)["hash"], run["hash"])

    def test_availability_is_judged(self):
        self.served("register", nodes=3, availability="500ms", time="1s", timeout="200ms")
        self.assertEqual(self.run_seed()["verdict"], "ok")
        self.served("register", nodes=3, availability="500ms", time="3s", timeout="200ms", more="steps:\n  - at 100ms stop n1\n")
        self.assertEqual(self.run_seed("--record", "run.plan")["property"], "availability")
        self.tool("octo-sim", "--replay", "run.plan", "--strict", status=1)


class Serving(Workloads):
    SLOW = "sleep 5; exec $OCTO_FILES/workloads serve set"

    def test_times_count_from_the_first_ok(self):
        self.served("set", node=self.SLOW, nodes=1, time="1s", more="steps:\n  - at 300ms pause n1 for 200ms\n")
        run, trace = self.trace()
        serves, = self.times(trace, " serves ")
        self.assertEqual(run["verdict"], "ok")
        self.assertGreater(serves, 5000)
        self.assertEqual(serves, self.times(trace, r" ok process=")[0])
        self.assertAlmostEqual(self.times(trace, " fault +pause")[0], serves + 300, 2)
        self.assertAlmostEqual(self.times(trace, " calm ")[0], serves + 1000, delta=21)

    def test_ready_holds_back_clients(self):
        ready = "echo >> tries; [ $(wc -l < tries) -ge 9 ]"
        for keys in [{"workload": "register", "functions": "read", "invoke": f"while read op; do {OK}; done"},
                     {"client": "echo 0 :invoke :read nil; sleep 0.1; echo 0 :ok :read nil"}]:
            with self.subTest(keys):
                self.scenario(ready=ready, clients=1, **keys)
                run, trace = self.trace()
                serves, = self.times(trace, " serves ")
                self.assertEqual(run["verdict"], "ok")
                self.assertLess(800, serves)
                self.assertLess(serves, self.times(trace, " request ")[0] + 0.001)
        self.scenario(ready="echo no leader; false", check="true")
        self.assertRegex(self.run_seed()["why"], "'ready' has not passed.*no leader")

    def test_a_ready_that_hangs_in_the_faults_of_the_start_gets_another_try(self):
        once = "[ -e tried ] || { : > tried; sleep 1000; }"
        late = "[ -e tried ] || { : > tried; sleep 118; exit 1; }; sleep 20"
        for ready, seed, verdict in ((once, 16, "ok"), (once, 1, "broken"), ("sleep 1000", 16, "broken"),
                                     (late, 16, "ok"), (late, 1, "broken"), ("sleep 118; exit 1", 16, "broken")):
            self.scenario(mix="swarm", ready=ready, check="true")
            self.assertEqual(self.run_seed(seed=seed)["verdict"], verdict, (ready, seed))

    def test_some_seeds_have_faults_before_it_serves_but_not_with_mix_none(self):
        def early(quarter):
            _, trace = self.trace(seed=4 * quarter)
            return {self.times(trace, " fault +kill")[0] < self.times(trace, " serves ")[0]}

        for mix, wanted in ("swarm", {False, True}), ("none", {False}):
            self.scenario(mix=mix, more="faults:\n  kill: on\n", ready="sleep 4", check="true", time="4s")
            self.assert_seeds_show(wanted, early, least=12)


class Plans(Workloads):
    def test_runs_repeat_and_replay(self):
        for seed, workload in enumerate(WORKLOADS, 1):
            with self.subTest(workload):
                self.served(workload, mix="swarm", timeout="300ms", recovery="10s", more=KILLS)
                self.tool("octo-sim", "--scenario", "test.yaml", "--seed", seed, "--check-determinism", status=0)

    def test_a_plan_lists_the_operations(self):
        self.served("list-append")
        run = self.run_seed("--record", "run.plan")
        self.assertRegex((self.folder / "run.plan").read_text(), r'\nop by=c\d time=[\d.]+ms node=n\d command="txn (r \d+|append \d+ \d+)')
        again = json.loads(self.tool("octo-sim", "--replay", "run.plan", "--strict", "--json", status=0).stdout)
        self.assertEqual(again["hash"], run["hash"])

    def test_a_write_skew_by_hand(self):
        self.served("list-append", "skews", nodes=1, isolation="serializable")
        skew = ['op by=c1 {}command="txn r 1, append 2 1"', 'op by=c2 {}command="txn r 2, append 1 2"']
        self.plan(*(line.format("") for line in skew))
        self.tool("octo-sim", "--replay", "hand.plan", status=0)
        self.plan(*(line.format("time=1s ") for line in skew))
        text = self.tool("octo-sim", "--replay", "hand.plan", status=1).stdout
        self.assertRegex(text, r"(?s)why +G2-item.*T1, c\d on n1 at 1000.000 ms.*rw -> T2: .*rw -> T1: ")

    def test_wrong_lines_are_refused(self):
        self.served("set")
        for lines, why in [(['op command="append 1"'], "expected 'add VALUE', 'remove VALUE' or 'read'"), (['op by=c4 command="read"'], "no such client"),
                           (['op node=n3 command="read"'], "no such node"), (['op command="add 1" repeat=2'], "writes 1 twice"),
                           (['op command="add 99999999999999999999"'], "numbers below")]:
            self.plan(*lines)
            self.assertIn(why, self.tool("octo-sim", "--replay", "hand.plan", status=2).stderr)

    def test_a_write_skew_is_minimized_to_its_cycle(self):
        self.served("list-append", "skews", nodes=1, isolation="serializable", more="faults:\n  pause: on\nschedule:\n  pause: 100ms\n")
        run = self.failing_run("consistency: G2-item")
        text = self.tool("octo-min", "--scenario", "test.yaml", "--seed", run["seed"], "-o", "min.plan", "--html", "min.html", status=0).stdout
        lines = re.findall(r"^(?:op|pause) .*", (self.folder / "min.plan").read_text(), re.M)
        self.assertEqual([line.count(",") for line in lines], [1, 1], lines)
        self.assertRegex(text, r"(?s)T\d.*rw -> T1: ")
        self.tool("octo-sim", "--replay", "min.plan", "--strict", status=1)

    def test_a_loss_is_minimized_to_one_add_and_one_kill(self):
        self.served("set", "forgets", nodes=1, recovery="500ms", more=KILLS)
        seed = self.failing_run("consistency: lost")["seed"]
        self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-o", "min.plan", status=0)
        lines = re.findall(r"^(op|crash) ", (self.folder / "min.plan").read_text(), re.M)
        self.assertEqual(lines, ["crash", "op"])

    def test_the_last_fault_goes_with_the_operation_that_needed_it(self):
        """The check fails if 702 was added and 701 is missing, so the kill only undoes the first add."""
        invoke = "$OCTO_FILES/workloads invoke"
        self.served("set", "forgets", nodes=1, clients=1, recovery="500ms", invoke=f"tee -a ops | {invoke}",
                    check=f"if grep -q 702 ops; then grep -m1 read ops | {invoke} | grep -q 701; fi",
                    more="oracles:\n  consistency: off\n")
        adds = 'op time=100ms command="add 701"', 'op time=350ms command="add 702"'
        self.plan(*adds)
        self.tool("octo-sim", "--replay", "hand.plan", status=0)
        self.plan("crash by=n1 time=200ms fault=kill down=50ms", *adds)
        self.tool("octo-min", "hand.plan", "--for", 0, "-o", "min.plan", status=0)
        self.assertEqual(re.findall(r"^(op|crash) ", (self.folder / "min.plan").read_text(), re.M), ["op"])

    def test_a_farm_groups_by_anomaly(self):
        self.served("lock", "shares", time="300ms")
        last = self.failing_run("consistency: two-holders")["seed"] + 2
        done = self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", f"1..{last}", "--db", "farm.db", "--jobs", 1, status=1)
        self.assertIn("consistency: two-holders", done.stdout)


class Mistakes(Workloads):
    def test_each_names_its_line(self):
        invoke = {"invoke": "true"}
        for keys, why in [({**invoke, "workload": "bank", "initial": "5"}, "8 accounts with 100 each"),
                          ({**invoke, "workload": "queue", "functions": "enqueue, abandon"}, "enqueue and dequeue with abandon"),
                          ({"client": "true", "model": "rw-register"}, "does not check read-write registers"),
                          ({**invoke, "workload": "sets"}, "register, set, list-append, log, queue, lock, bank or store"),
                          ({"workload": "set"}, "needs the command 'invoke'"),
                          (invoke, "needs a 'workload'"),
                          ({"client": "true", "timeout": "1s"}, "needs a 'workload'"),
                          ({**invoke, "workload": "set", "client": "true"}, "print their own"),
                          ({**invoke, "workload": "set", "isolation": "serializable"}, "applies to list-append"),
                          ({**invoke, "workload": "list-append", "isolation": "repeatable-read"}, "snapshot-isolation"),
                          ({**invoke, "workload": "log", "consistency": "linearizable"}, "applies to set"),
                          ({**invoke, "workload": "lock", "duplicates": "on"}, "applies to log and queue"),
                          ({**invoke, "workload": "register", "functions": "read, add"}, "no function 'add'"),
                          ({**invoke, "workload": "set", "timeout": "0s"}, "from 10ms")]:
            with self.subTest(keys):
                self.scenario(**keys)
                error = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=2).stderr
                self.assertIn(why, error)
                self.assertIn(f"test.yaml:{8 + len(keys)}", error)


if __name__ == "__main__":
    unittest.main()
