"""A run passes only with evidence (docs/programs/checks.md). The server of workloads.c is broken in many ways.

Most runs follow one plan: six writes, a read, and a restart of all three nodes.
"""
import json
import shutil
import unittest

from scenario import BUILD, Case

COMMANDS = {"register": ("write 1 {}", "read 1"), "set": ("add {}", "read"), "list-append": ("txn append 1 {}", "txn r 1"),
            "log": ("send {}", "poll 0"), "queue": ("enqueue {}", None), "lock": ("acquire", "release")}
ALL = list(COMMANDS)
STORES, READABLE, COLLECTIONS = ALL[:5], ALL[:4], ["set", "list-append"]
RESTART = [f"crash by=n{node} time=400ms fault=kill down=50ms" for node in (1, 2, 3)]
LIVENESS_OFF = "oracles:\n  liveness: off\n"

LOST = "consistency: lost|linearizable: .*"
ANOMALY = "consistency: .*|linearizable: .*"
NO_WRITE = "liveness: no write succeeds after healing"
NOTHING = "liveness: no operation succeeds after healing"
FEWER = "liveness: fewer nodes serve after healing than before the faults"

# flaws, what they mean, the workloads that can see them, signature
BROKEN = [
    ("forgets", "a restart loses everything", STORES, LOST),
    ("forgets", "fencing tokens begin again", ["lock"], "consistency: token-out-of-order"),
    ("truncates", "a restart loses the last write", STORES, LOST),
    ("beheads", "it loses the first", STORES[1:], ANOMALY),
    ("garbles", "it changes a value", STORES, ANOMALY),
    ("swaps", "it reorders two writes", ["register", "list-append", "log"], ANOMALY),
    ("replays", "it applies a write again", STORES[2:], "consistency: duplicate.*"),
    ("doubts truncates", "it loses a write that was read, but not acknowledged", READABLE, ANOMALY),
    ("exits", "no node starts again", ALL, "crash: .*"),
    ("hangs", "the primary hangs in its start", ALL, NOTHING),
    ("strands", "the two other nodes do", ALL, FEWER),
    ("demotes", "one node refuses everything afterwards", ALL, FEWER),
    ("chokes", "one node stops at the next write", READABLE, FEWER),
    ("read-only", "writes are refused afterwards", STORES, NO_WRITE),
    ("read-only", "the lock is never granted again", ["lock"], NOTHING),
    ("stalls", "writes get no answer afterwards", STORES, NO_WRITE),
    ("write-only", "reads are refused afterwards", STORES, NOTHING),
    ("drops", "later writes are acknowledged, but not stored", STORES, LOST),
    ("trims", "each record is compacted before it can be read", ["log"], "liveness: a write after healing is not read back"),
    ("freezes", "one replica gets no later write", READABLE, LOST),
    ("empties", "one replica is empty", READABLE, LOST),
    ("empties tires", "it says so once, and then refuses", READABLE, LOST),
    ("doubts diverges", "replicas disagree about a write that was not acknowledged", COLLECTIONS, LOST),
    ("denies", "a write that has failed takes effect", STORES, ANOMALY),
    ("forbids", "no write ever succeeds", READABLE, "non-vacuous: no write succeeded"),
    ("forbids", "not even a probe does", ["queue", "lock"], "liveness: the cluster does not serve"),
    ("repeats", "some elements are stored twice", ["log", "queue"], "consistency: duplicated"),
]

CORRECT = [
    ("", "every node serves", ALL),
    ("standby", "only the primary does", ALL),
    ("replicas", "the other nodes only read", ALL),
    ("moves", "another node serves after the restart", ALL),
    ("moves empties tires", "the old primary gives a stale answer before it steps down", ["set", "log"]),
    ("doubts converges", "a replica gets an unacknowledged write late", ["set"]),
]


class Evidence(Case):
    def setUp(self):
        super().setUp()
        shutil.copy(BUILD / "tests/workloads", self.folder)

    def served(self, workload, flaws="", **keys):
        self.scenario(**{"nodes": 3, "workload": workload, "time": "500ms", "recovery": "500ms", "timeout": "200ms",
                         "invoke": "exec $OCTO_FILES/workloads invoke",
                         "node": f"exec $OCTO_FILES/workloads serve {workload} {flaws}", **keys})

    def replay(self, *lines):
        (self.folder / "hand.plan").write_text("\n".join(["octo-plan 2", "scenario test.yaml", "", *lines, ""]))
        done = self.tool("octo-sim", "--replay", "hand.plan", "--json", "--history", "run.edn")
        self.assertTrue(done.stdout, done.stderr)
        return json.loads(done.stdout)

    def restarted(self, workload, flaws="", reads=True, faults=RESTART, **keys):
        self.served(workload, flaws, **keys)
        write, read = COMMANDS[workload]
        nodes = [1, 2, 3] * 2 if workload == "lock" else [3 if "moves" in flaws else 1] * 6
        ops = [(node, write.format(value)) for value, node in enumerate(nodes, 1)]
        ops += [(nodes[-1], read)] if read and reads else []
        return self.replay(*faults, *(f'op time=200ms node=n{node} command="{command}"' for node, command in ops))

    def ends(self, run, expected):
        self.assertRegex(run["signature"] or run["verdict"], f"^({expected})$", run["why"])

    def checked(self, status, *flags):
        return self.tool("octo-check", *flags, "run.edn", status=status).stdout


class Table(Evidence):
    def test_each_broken_server_fails_and_octo_check_agrees(self):
        for flaws, meaning, workloads, signature in BROKEN:
            for workload in workloads:
                with self.subTest(meaning, workload=workload):
                    run = self.restarted(workload, flaws)
                    self.ends(run, signature)
                    if run["property"] in ("consistency", "linearizable", "non-vacuous"):
                        self.checked(4 if run["property"] == "non-vacuous" else 1)

    def test_each_correct_server_passes(self):
        for flaws, meaning, workloads in CORRECT:
            for workload in workloads:
                with self.subTest(meaning, workload=workload):
                    self.ends(self.restarted(workload, flaws), "ok")
                    self.checked(0)


class Recovery(Evidence):
    STEP = "steps:\n  - at 400ms restart n1, n2, n3\n"

    def test_one_client_sees_every_node(self):
        for workload in "set", "queue", "lock":
            self.served(workload, "strands", clients=1, more=self.STEP)
            self.assertIn("1 of 3, without n2 n3", self.run_seed()["why"])

    def test_it_does_with_availability_too(self):
        self.served("set", "strands", clients=1, availability="5s", more=self.STEP)
        self.assertIn("1 of 3, without n2 n3", self.run_seed()["why"])

    def test_a_visit_to_a_silent_standby_is_no_wait(self):
        self.served("set", clients=1, availability="100ms", timeout="300ms", time="5s",
                    node="[ $OCTO_NODE = 1 ] || { sleep 0.001; kill -STOP $$; } & exec $OCTO_FILES/workloads serve set")
        self.ends(self.replay('op node=n1 command="read"', 'op node=n2 command="read"', 'op node=n1 command="read"'), "ok")
        self.assertIn("no answer within", (self.folder / "run.edn").read_text())

    def test_the_functions_decide_what_is_demanded(self):
        for workload, functions, flaws, expected in [("set", "read", "forbids demotes", "ok"), ("set", "add", "", "ok"),
                                                     ("set", "add", "read-only", NO_WRITE), ("set", "add", "demotes", FEWER),
                                                     ("register", "read, cas", "", "non-vacuous: no write succeeded")]:
            with self.subTest(functions=functions, flaws=flaws):
                self.served(workload, flaws, functions=functions, clients=1, more=self.STEP)
                self.ends(self.run_seed(), expected)

    def test_a_compare_and_set_expects_what_it_has_read(self):
        self.served("register", functions="read, cas", initial=7, setup="echo 0 7 > journal")
        self.ends(self.replay('op command="cas 0 7 8"'), "ok")
        self.assertIn(":type :ok, :f :cas, :value [0 [8 ", (self.folder / "run.edn").read_text())
        self.checked(0)

    def test_a_scenario_can_allow_fewer_nodes(self):
        run = self.restarted("set", "demotes", **{"min-serving": 2})
        self.assertEqual((run["verdict"], run["excused_cases"], run["absent_nodes"]),
                         ("ok", {"nodes beyond min-serving that do not serve": 1}, {"n3": 1}))
        self.ends(self.restarted("set", "strands", **{"min-serving": 2}), FEWER)

    def test_a_stated_number_of_nodes_needs_no_earlier_reads(self):
        (self.folder / "adapter.py").write_text(
            "import json, sys\nadded = []\nfor line in sys.stdin:\n  op = json.loads(line)\n"
            "  if op['f'] == 'add': added.append(op['value'])\n"
            "  fails = op['node'] in sys.argv if op['f'] == 'read' else op['node'] != 'n1'\n"
            "  print(json.dumps({'type': 'info' if fails else 'ok', 'value': op['value'] or added}), flush=True)\n")
        for functions in "add", "add, read":
            for unread, least, expected in ("", 3, "ok"), ("n3", 2, "ok"), ("n2 n3", 2, FEWER):
                with self.subTest(functions=functions, unread=unread):
                    self.scenario(nodes=3, workload="set", functions=functions, clients=1, load="5/s", recovery="3s",
                                  invoke=f"exec python3 -S $OCTO_FILES/adapter.py {unread}",
                                  **{"client-nodes": "any", "min-serving": least})
                    run = self.run_seed()
                    self.ends(run, expected)
            self.assertIn("1 of 2, without n2 n3", run["why"])
        # n3 is a witness, so after n2 has left only one node is due.
        self.scenario(nodes=3, workload="set", clients=1, load="5/s", recovery="3s", **{"client-nodes": "any", "min-serving": 2},
                      invoke="exec python3 -S $OCTO_FILES/adapter.py n3",
                      more="actions:\n  leave: {run: 'true', after: stop}\nsteps:\n  - at 500ms run leave on n2\n")
        self.ends(self.run_seed(), "ok")
        # A spare that has joined counts, and an excuse for the stated number is reported.
        keys = {"workload": "set", "clients": 1, "load": "5/s", "recovery": "3s", "client-nodes": "any"}
        for unread, expected in ("n3", "ok"), ("n3 n4", FEWER):
            self.scenario(nodes=4, spares=1, invoke=f"exec python3 -S $OCTO_FILES/adapter.py {unread}", **keys, **{"min-serving": 3},
                          more="actions:\n  join: {run: 'true', before: start}\nsteps:\n  - at 500ms run join on n4\n")
            self.ends(run := self.run_seed(), expected)
        self.assertIn("2 of 3, without n3 n4", run["why"])
        self.scenario(nodes=3, setup="echo data >file", invoke="exec python3 -S $OCTO_FILES/adapter.py n2 n3", **keys,
                      **{"min-serving": 2}, more="steps:\n  - at 500ms corrupt file of n3\n")
        run = self.run_seed()
        self.assertEqual((run["verdict"], run["excused_cases"]), ("ok", {"damaged nodes that do not serve": 1}))

    def test_only_the_damaged_or_removed_node_is_excused(self):
        setup = "echo data > file"
        remove = "actions:\n  remove:\n    run: 'true'\n    after: stop\n"
        failing = remove.replace("true", "false")
        for more, step, expected, excuses in [("", "corrupt file of n3", "ok", {"damaged nodes that do not serve": 1}),
                                              ("", "corrupt file of n2", FEWER, {}),
                                              (remove, "run remove on n3", "ok", {}),
                                              (failing, "run remove on n3", "ok", {"joining or leaving nodes that do not serve": 1}),
                                              (failing, "run remove on n2", FEWER, {})]:
            with self.subTest(step):
                self.served("set", "demotes", setup=setup, more=f"{more}steps:\n  - at 200ms {step}\n  - at 400ms restart n1\n")
                run = self.run_seed()
                self.ends(run, expected)
                self.assertEqual(run["excused_cases"], excuses)

    def test_a_node_that_returns_has_to_serve_if_its_join_succeeds(self):
        for command, expected in ("true", FEWER), ("false", "ok"):
            with self.subTest(command):
                self.served("set", "demotes", time="1s", more=(
                    f"actions:\n  remove: {{run: 'true', after: stop}}\n  add: {{run: '{command}', before: start}}\n"
                    "steps:\n  - at 200ms run remove on n3\n  - at 400ms restart n1\n  - at 600ms run add on n3\n"))
                self.ends(self.run_seed(), expected)

    def test_without_liveness_only_evidence_is_demanded(self):
        run = self.restarted("set", "read-only strands", more=LIVENESS_OFF)
        self.assertEqual((run["verdict"], run["absent_nodes"], run["missing_evidence"]),
                         ("ok", {"n2": 1, "n3": 1}, {"a write after the faults": 1}))
        self.ends(self.restarted("set", "forbids", more=LIVENESS_OFF), "non-vacuous: no write succeeded")
        for workload in ALL:
            with self.subTest(workload):
                self.ends(self.restarted(workload, "hangs", more=LIVENESS_OFF), "undecided")
                self.checked(4)

    def test_a_write_is_read_back_without_a_checker_too(self):
        self.ends(self.restarted("register", "drops", more="oracles:\n  linearizable: off\n"), "liveness: .* not read back")

    def test_final_reads_that_differ_are_repeated(self):
        for clients in 1, 3:
            for workload, keys in ("set", {}), ("list-append", {"isolation": "serializable"}):
                with self.subTest(workload, clients=clients):
                    self.ends(self.restarted(workload, "doubts diverges", reads=False, clients=clients, **keys), LOST)
                    self.ends(self.restarted(workload, "doubts converges", reads=False, clients=clients, **keys), "ok")
        self.checked(0)
        self.checked(1, "--isolation", "strict-serializable")


class LateNodes(Evidence):
    """The first fault comes before the second node serves. The plan has the operations, one each 100 ms on each node."""
    SERVER = r"""
import _socket, posix, sys, time
mode, me, began, kept = sys.argv[1], posix.environ[b"OCTO_NODE"], time.time(), b""
link, onward = (_socket.socket(_socket.AF_INET, _socket.SOCK_DGRAM) for _ in range(2))
def ask(request):
    onward.sendto(request, ("10.0.0.1", 7000))
    return onward.recv(9999)
if me == b"2":
    time.sleep(1.1 if not posix.access("ran", 0) else 999 if "hangs" in mode else 0)
    open("ran", "w").close()
    kept = ask(b"depose")[2:] if mode == "moves" else b""
link.bind(("0.0.0.0", 7000))
deposed = None
while True:
    request, sender = link.recvfrom(99)
    deposed = time.time() if request == b"depose" else deposed
    if me == b"2" and mode != "moves":
        answer = ask(request)
    elif deposed and (request.isdigit() or time.time() > deposed + 1.8):
        answer = b"no"
    else:
        kept += b"," + request if request.isdigit() else b""
        answer = b"ok" + kept
    link.sendto(answer, sender)
"""
    CLIENT = r"""
import _socket, sys
for line in sys.stdin:
    op, link = eval(line, {"null": "read"}), _socket.socket(_socket.AF_INET, _socket.SOCK_DGRAM)
    link.settimeout(0.04)
    link.sendto(str(op["value"]).encode(), ("10.0.0." + op["node"][1:], 7000))
    try:
        answer = link.recv(9999).decode()
        print('{"type":"%s","value":[%s]}' % ("fail" if answer == "no" else "ok", answer[3:]), flush=True)
    except OSError:
        print('{"type":"info"}', flush=True)
"""

    def late(self, mode, recovery, writes=True):
        (self.folder / "server.py").write_text(self.SERVER)
        (self.folder / "client.py").write_text(self.CLIENT)
        self.scenario(nodes=2, node=f"exec python3 -S $OCTO_FILES/server.py {mode}", workload="set", clients=1, time="4s",
                      invoke="exec python3 -S $OCTO_FILES/client.py", recovery=recovery, ready="sleep 0.05",
                      **{"client-nodes": "any"})
        faults = ["crash by=n1 time=1060ms fault=kill down=1ms"]
        faults += ["crash by=n2 time=3900ms fault=kill down=50ms"] if mode != "moves" else []
        ops = [f'op time={100 * tick}ms node=n{node} command="{command}"' for tick in range(4, 38) for node in (1, 2)
               for command in ["read"] + [f"add {2 * tick + node}"] * (writes and tick > 11)]
        (self.folder / "late.plan").write_text("\n".join(["octo-plan 2", "scenario test.yaml", "rules 7", "",
                                                          *faults, *ops, ""]))
        return json.loads(self.tool("octo-sim", "--replay", "late.plan", "--json").stdout)

    def test_a_replica_that_has_served_has_to_come_back(self):
        self.ends(self.late("hangs", "10s"), FEWER)
        self.ends(self.late("returns", "10s"), "ok")

    def test_without_writes_it_has_to_serve_for_half_of_the_recovery(self):
        self.ends(self.late("hangs", "4s", writes=False), FEWER)
        self.ends(self.late("hangs", "10s", writes=False), "ok")

    def test_a_deposed_primary_does_not_count_beside_its_successor(self):
        self.ends(self.late("moves", "4s"), "ok")

    def test_a_primary_that_moves_back_and_forth_counts_once(self):
        """Each has all values. The client leaves a node when a write is refused, so no read fails."""
        self.scenario(nodes=2, workload="set", clients=1, time="7s", recovery="2s", invoke=r"""
            : >>set; while read -r op; do
              IFS=. read -r now _ </proc/uptime; : "${began:=$now}"; value=${op#*'"value":'}; read -r all <set
              case $((now - began)):$op in [23]:*n2*|[!23]:*n1*|??:*n1*) ;; *) echo '{"type":"fail"}'; continue;; esac
              case $op in *add*) printf ,%s "${value%%,*}" >>set;; esac
              echo "{\"type\":\"ok\",\"value\":[${all#,}]}"
            done""", ready="true", **{"client-nodes": "any"})
        turns = [(1, 3, 19), (2, 21, 39), (1, 41, 59)]
        ops = [f'op time={100 * tick}ms node=n{node} command="{command}"' for node, first, last in turns
               for tick in range(first, last) for command in ("read", f"add {tick}")]
        (self.folder / "moves.plan").write_text("\n".join(["octo-plan 2", "scenario test.yaml", "rules 4", "",
                                                           "pause by=n2 time=1770ms for=1ms", *ops, ""]))
        self.ends(json.loads(self.tool("octo-sim", "--replay", "moves.plan", "--json").stdout), "ok")


class Functions(Evidence):
    def failing(self, cas):
        self.scenario(workload="register", functions="read, cas, write", clients=1, time="400ms",
                      more="oracles:\n  linearizable: off\n  liveness: off\n",
                      invoke=f"""while read -r op; do case $op in *cas*) {cas};; *) echo '{{"type":"ok","value":null}}';; esac; done""")
        return self.replay(*(f'op time=100ms command="{command}"' for value in range(1, 12)
                             for command in (f"write 1 {value}", f"cas 1 {value} {value + 20}")))["failing_functions"]

    def test_one_that_ends_the_client_is_shown_with_its_exception(self):
        self.assertEqual(self.failing("echo 'some.module.NameError: vaule' >&2; exit 1"), {"cas: NameError: vaule": 1})

    def test_one_that_only_answers_errors_is_shown_too(self):
        self.assertEqual(self.failing("""echo '{"type":"info","error":"typo"}'"""), {"cas: typo": 1})

    def test_one_success_is_enough(self):
        self.assertEqual(self.failing("""[ ! -e once ] || exit; : >once; echo '{"type":"ok"}'"""), {})


class Excuses(Evidence):
    def test_only_a_dequeue_that_may_reach_a_node_excuses_a_loss(self):
        kill = "crash by=n1 time=300ms fault=kill down=100ms"
        for name, faults, times, undelivered in [
                ("a closed and a refused connection", [kill], (320, 390), 2),
                ("a node that does not answer", ["pause by=n1 time=250ms for=100ms", kill], (260,), 0)]:
            with self.subTest(name):
                self.served("queue", "truncates", nodes=1, clients=1, invoke="UNSURE=1 exec $OCTO_FILES/workloads invoke")
                run = self.replay(*faults, 'op time=200ms command="enqueue 1"', *(f'op time={at}ms command="dequeue"' for at in times))
                self.ends(run, LOST if undelivered else "ok")
                self.assertEqual((self.folder / "run.edn").read_text().count(":undelivered? true"), undelivered)
                self.assertEqual(sum(run["excused_cases"].values()), 0 if undelivered else 1)
                self.assertIn("lost" if undelivered else "may have taken: 1", self.checked(1 if undelivered else 0))

    def test_a_dequeue_that_arrives_after_its_timeout_is_an_excuse(self):
        self.served("queue", nodes=1, clients=1, time="2s", timeout="50ms", more="faults:\n  client-partition: on\n")
        run = self.replay("client-fault by=c1 time=650ms how=partition for=200ms", 'op time=200ms command="enqueue 1"',
                          'op time=700ms command="dequeue"')
        self.assertEqual((run["verdict"], sum(run["excused_cases"].values())), ("ok", 1), run["why"])

    def test_a_client_without_a_network_keeps_its_excuses(self):
        lines = ["invoke :enqueue 1", "ok :enqueue 1", "invoke :dequeue nil", "info :dequeue nil", "invoke :dequeue nil", "ok :dequeue nil"]
        self.scenario(client="".join(f"echo 0 :{line}; sleep 0.01; " for line in lines), clients=1)
        self.ends(self.run_seed(), "ok")

    def test_compaction_is_counted(self):
        self.served("log", "compacts", nodes=1, clients=1)
        run = self.replay(*(f'op command="send {value}"' for value in range(1, 26)))
        self.assertEqual((run["verdict"], run["excused_cases"]), ("ok", {"compacted records": 5}))


class Printed(Evidence):
    def test_a_client_gets_warnings(self):
        for first, later, missing in ("ok", "ok", []), ("ok", "fail", ["a write after the faults"]), ("fail", "fail", ["an acknowledged write"]):
            self.scenario(clients=1, time="100ms", client=(
                f"for type in {first} {later}; do echo 0 :invoke :write nil; sleep 0.01; echo 0 :$type :write nil; "
                "echo 0 :invoke :read nil; sleep 0.3; echo 0 :ok :read nil; done"))
            run = self.run_seed()
            self.assertEqual((run["verdict"], list(run["missing_evidence"])), ("ok", missing))

    def test_assertions_alone_are_evidence(self):
        holds = """echo '{"antithesis_assert": {"id": "sum", "assert_type": "always", "condition": true}}' >>$ANTITHESIS_SDK_LOCAL_OUTPUT"""
        for client, expected, warns in [(f"while {holds}; do sleep 1; done", "ok", False), (f"{holds}; sleep 99", "ok", True),
                                        (holds.replace("true", 'true, "hit": false'), "non-vacuous: .*", True)]:
            self.scenario(client=client, clients=1, recovery="2s")
            run = self.run_seed()
            self.ends(run, expected)
            self.assertEqual(bool(run["missing_evidence"]), warns)

    def test_a_violation_counts_in_any_format(self):
        self.scenario(node="cat $OCTO_FILES/line; sleep 9", check="true")
        for line in ["ERROR:root:{} is -5", '{{"level":"error","msg":"{}","at":7}}', 'level=error msg="check: {}" at=7',
                     r'{{"log":"\t{}\n"}}', "12:00|ERROR|{}|main", "<message>{}</message>", "[main]{}", "{{'event': '{}'}}"]:
            with self.subTest(line):
                (self.folder / "line").write_text(line.format("octo: violated balance") + "\n")
                self.ends(self.run_seed(), "always: balance")

    def test_octo_check_reads_a_failed_compare_and_set_as_the_simulator_does(self):
        self.scenario(client="echo '0 :invoke :cas [1 2]'; sleep 0.01; echo '0 :fail :cas [1 2]'", clients=1, initial=1)
        self.ends(self.run_seed("--history", "run.edn"), ANOMALY)
        self.checked(1)


class Histories(Evidence):
    def verdict(self, events, *flags):
        (self.folder / "history").write_text(events.replace("; ", "\n") + "\n")
        return self.tool("octo-check", *flags, "history").returncode

    def test_an_element_that_was_read_has_to_be_in_the_last_final_read(self):
        for write, read, has, lacks, flags in [(":add 2", ":read nil", ":read [2]", ":read []", []),
                                               (":txn [[:append 1 2]]", ":txn [[:r 1 nil]]", ":txn [[:r 1 [2]]]", ":txn [[:r 1 []]]",
                                                ["--isolation", "read-committed"])]:
            start, seen, gone = f"0 :invoke {write}; 0 :info {write}", f"1 :invoke {read}; 1 :ok {has}", f"2 :ok {lacks} :final"
            for events, status in [(f"{seen}; 2 :invoke {read}; {gone}", 1), (f"{seen} :final; 2 :invoke {read}; {gone}", 1),
                                   (f"2 :invoke {read}; {seen}; {gone}", 0), (f"{seen}; 2 :invoke {read}; {gone}; {seen} :final", 0)]:
                self.assertEqual(self.verdict(f"{start}; {events}", *flags), status, events)

    def test_an_unknown_workload_is_refused(self):
        for write, asked, read, status in [("[[:w 1 1]]", "[[:r 1 nil] [:r 2 nil]]", "[[:r 1 1] [:r 2 nil]]", 2),
                                           ("{:x 1}", "{:x nil :y nil}", "{:x 1 :y nil}", 2), ("1", "nil", "[1]", 2),
                                           ("[7 1]", "[7 nil]", "[7 #{1}]", 2), ("[1 2 3]", "nil", "[1 2 3]", 0), ("[1]", "nil", "[2]", 1)]:
            events = f"0 :invoke :write {write}; 0 :ok :write {write}; 0 :invoke :read {asked}; 0 :ok :read {read}"
            self.assertEqual(self.verdict(events), status, events)
            self.assertEqual(self.verdict(events, "--model", "register"), min(status, 1), events)

    def test_unknown_settings_are_refused(self):
        for settings in "{:model :bank}", "{:later 1}", "{:model}", "7":
            self.assertEqual(self.verdict(f"{{:process 0, :type :invoke, :f :write, :value 1, :octo/check {settings}}}"), 2)


if __name__ == "__main__":
    unittest.main()
