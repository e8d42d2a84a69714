#!/usr/bin/env python3
"""`concurrency` and `deadlines` for the command `invoke`.

usage: test_callers_invoke.py BUILD [Pools | Plans | Answers | Workloads | Long]
"""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

WRONG = "linearizable: .*"
# Each has its signature, and the faults that it needs. A stall needs `pause`.
MISTAKES = {
    "shares-a-connection": (WRONG + "|crash: .*", "{}"),
    "keeps-a-cancelled-connection": (WRONG, "{}"),
    "serves-a-waiter-that-has-left": ("liveness: a client does not recover.*", "{}"),
    "keeps-a-slot-if-expired": ("liveness: a client does not recover.*", "{}"),
    "ignores-a-late-greeting": (WRONG, "{pause: on}"),
    "locks-twice-if-late": ("liveness: a client hangs.*", "{pause: on}"),
}
# It performs each operation on a thread, with a connection that no other uses. A lock stays with its connection.
THREADS = """
import json, os, sys, _thread, _socket
idle, held = [], {}
def perform(line):
    op, peer, reply = json.loads(line), None, b""
    try:
        peer = held.pop(op["holder"]) if op["f"] == "release" else next(
            (pair[1] for pair in idle[:] if pair[0] == op["node"] and take(pair)), None)
        connects = peer is None
        peer = peer or _socket.socket()
        peer.settimeout(op["timeout_ms"] / 1000)
        if connects:
            peer.connect(("10.0.0." + op["node"][1:], 7000))
        peer.sendall(line.encode())
        while not reply.endswith(b"\\n") and (part := peer.recv(1 << 16)):
            reply += part
        answer = json.loads(reply)
        if op["f"] == "acquire" and answer["type"] == "ok":
            held[op["id"]] = peer
        elif op["f"] == "abandon":
            held[op["id"]] = peer
        else:
            idle.append((op["node"], peer))
    except (OSError, ValueError) as error:
        peer.close()
        answer = {"type": "info", "error": repr(error)}
    os.write(1, json.dumps(answer | {"id": op["id"]}).encode() + b"\\n")
def take(pair):
    try:
        return idle.remove(pair) or True
    except ValueError:
        return False
for line in sys.stdin:
    _thread.start_new_thread(perform, (line,))
"""


class CallersCase(Case):
    def client(self, mistake="none", mix="none", more="", **keys):
        shutil.copy(BUILD / "tests/client", self.folder)
        self.scenario(mix=mix, more=more + "network: {latency: 5ms}\n", **{
            "node": "exec $OCTO_FILES/client serve", "invoke": f"MISTAKE={mistake} exec $OCTO_FILES/client",
            "workload": "register", "functions": "read, write", "client-recovery": "on", "concurrency": 4,
            "deadlines": "on", "clients": 2, "time": "3s", "recovery": "10s", "load": "40/s", "power-losses": "off",
            "disk-errors": "off", **keys})

    def search(self, seeds, *words, status=0):
        done = self.tool("octo-sim", "test.yaml", "--json", "--seeds", f"1..{seeds}", *words)
        runs = [json.loads(line) for line in done.stdout.splitlines()[:-1]]
        self.assertEqual(done.returncode, status, [done.stderr, *(run["why"] for run in runs if run["why"])])
        return runs

    def recorded(self, seed):
        """Returns the plan and the trace of a seed, whose plan has to replay."""
        run = self.run_seed("--record", "plan", "--trace", "trace", seed=seed, status=0)
        replay = self.tool("octo-sim", "--replay", "plan", "--strict", "--json", status=0)
        self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"], seed)
        return (self.folder / "plan").read_text(), (self.folder / "trace").read_text()


def most_under_way(trace):
    count = most = 0
    for kind in re.findall(r"(request|reply) +client=1 ", trace):
        count += 1 if kind == "request" else -1
        most = max(most, count)
    return most


class Pools(CallersCase):
    def test_each_mistake_is_found(self):
        for mistake, (signature, faults) in MISTAKES.items():
            with self.subTest(mistake):
                self.client(mistake, more=f"faults: {faults}\n")
                run = self.search(64, status=1)[-1]
                self.assertRegex(run["signature"], f"^({signature})$", run["why"])

    def test_the_correct_client_passes(self):
        self.client(mix="swarm", more="edition: 2\n")
        self.search(16)

    def test_seeds_differ_and_their_plans_replay(self):
        def shown_by(seed):
            plan, trace = self.recorded(seed)
            faulty, _, healed = trace.partition(" calm ")
            self.assertTrue(healed)
            self.assertNotRegex(healed, " stall |request .*timeout-ms=")
            self.assertLessEqual(most_under_way(trace), 4)
            return {f"{most_under_way(trace)} callers", "short limits" if "timeout-ms=" in faulty else "long limits",
                    "stalls" if " stall    c" in faulty else "no stalls"}

        self.client(more="faults: {pause: on}\n")
        self.assert_seeds_show({"1 callers", "4 callers", "short limits", "long limits", "stalls", "no stalls"}, shown_by,
                               only=False)

    def test_a_stall_needs_the_key_and_the_fault(self):
        for keys in {"deadlines": "off", "more": "faults: {pause: on}\n"}, {}:
            self.client("locks-twice-if-late", **keys)
            self.search(8)


class Plans(CallersCase):
    def minimized(self, mistake):
        self.client(mistake, more=f"faults: {MISTAKES[mistake][1]}\n", recovery="2s")
        seed = self.search(64, status=1)[-1]["seed"]
        report = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-o", "plan", status=0).stdout
        return (self.folder / "plan").read_text(), report

    def test_a_plan_keeps_only_the_limits_and_callers_that_it_needs(self):
        plan, report = self.minimized("keeps-a-cancelled-connection")
        self.assertLess(plan.count("timeout="), 4, plan)
        self.assertRegex(report, r"with a limit of \d+ ms")
        self.assertRegex(self.tool("octo-sim", "plan", status=1).stdout,
                         r"\n +(faults    none, but )?Octo gave a short time limit to \d+ operations? that then did not succeed\n")

    def test_a_plan_keeps_an_expired_limit(self):
        plan, report = self.minimized("keeps-a-slot-if-expired")
        self.assertEqual(set(re.findall(r"timeout=(\S+)", plan)), {"0ms"}, plan)
        self.assertIn("with a limit of 0 ms", report)
        (self.folder / "plan").write_text(plan.replace("timeout=0ms", "timeout=1ms"))
        self.tool("octo-sim", "--replay", "plan", status=0)

    def test_an_expired_limit_is_a_positive_integer(self):
        def limits(seed):
            (self.folder / "plan").write_text(f"octo-plan 2\nscenario test.yaml\nseed {seed}\nrules 7\n")
            trace = self.tool("octo-sim", "--replay", "plan", "--trace", "-", status=0).stdout
            return set(re.findall(r'"timeout_ms":(.*)}', trace))

        self.client(invoke="tee /dev/stderr | $OCTO_FILES/client")
        for seed in self.seeds_until("an expired limit"):
            if odd := {limit for limit in limits(seed) if not re.fullmatch(r"[1-9]\d*", limit)}:
                break
        self.assertEqual(odd, {'1,"expired":true'})

    def test_a_plan_has_the_stall_that_it_needs(self):
        self.client("locks-twice-if-late", more="faults: {pause: on}\n", recovery="2s")
        self.run_seed("--record", "plan", seed=self.search(64, status=1)[-1]["seed"], status=1)
        self.tool("octo-sim", "--replay", "plan", "--strict", status=1)
        plan = self.folder / "plan"
        plan.write_text(re.sub(r"(?m)^preemption .* delay=(\d{3,}[.\d]*ms|[.\d]+s) .*\n", "", plan.read_text()))
        self.tool("octo-sim", "--replay", "plan", status=0)


class Answers(CallersCase):
    def test_a_bad_id_is_undecided(self):
        good = """{"type":"info","id":'$id'}"""
        for answers, why in (("""{"type":"info"}""", "'id' is missing; with 'concurrency'"),
                             ("""{"type":"info","id":"'$id'"}""", "'id' is no integer"),
                             ("""{"type":"info","id":77}""", "the 'id' 77 is unknown or has been answered before"),
                             (f"{good}\n{good}", "no operation to answer; each gets one answer"),
                             (good + good, "not one JSON object on a line of its own; threads have to print")):
            self.scenario(workload="set", concurrency=2, clients=1,
                          invoke=f"""while read -r op; do id=${{op##*:}}; id=${{id%?}}; echo '{answers}'; done""")
            run = self.run_seed(status=4)
            self.assertIn(why, run["why"])
            self.assertIn(why, self.tool("octo-sim", "test.yaml", "--try", status=4).stdout)

    def test_an_answer_that_an_exit_cuts_short_is_none(self):
        self.scenario(workload="set", concurrency=2, invoke="""read -r op; printf '{"type":"ok","value":[1,'""")
        self.assertIn("the command 'invoke'", self.run_seed()["why"])


class Workloads(CallersCase):
    def served(self, workload, flaws="", **keys):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        (self.folder / "threads.py").write_text(THREADS)
        self.scenario(**{"workload": workload, "concurrency": 3, "deadlines": "on", "clients": 1, "recovery": "5s",
                         "load": "30/s", "invoke": "exec python3 -S $OCTO_FILES/threads.py",
                         "node": f"exec $OCTO_FILES/workloads serve {workload} {flaws}",
                         "more": "network: {latency: 5ms}\n", **keys})

    def test_each_workload_overlaps_passes_and_replays(self):
        for workload, keys in (("set", {"nodes": 2}), ("log", {}), ("bank", {}), ("lock", {}), ("list-append", {}),
                               ("queue", {"functions": "enqueue, dequeue, abandon"})):
            with self.subTest(workload):
                self.served(workload, **keys)
                for seed in self.seeds_until("operations that overlap"):
                    if most_under_way(self.recorded(seed)[1]) > 1:
                        break

    def test_a_trial_overlaps_two_operations(self):
        for workload, function, keys in (("set", "add", {"nodes": 2}), ("log", "send", {}), ("bank", "transfer", {}),
                                         ("list-append", "txn", {}),
                                         ("queue", "enqueue", {"functions": "enqueue, dequeue, abandon"})):
            with self.subTest(workload):
                self.served(workload, more="network: {latency: 5ms}\nfaults: {kill: off, terminate: off}\n", **keys)
                self.assertRegex(self.tool("octo-sim", "test.yaml", "--try", status=0).stdout,
                                 rf'c1 has two operations at once:\n(.*gets .*"{function}".*\n.*answers .*\n){{2}}')

    def test_a_trial_names_an_overlap_that_hangs(self):
        for recovery in "on", "off":
            with self.subTest(recovery):
                self.client("waits-for-itself", **{"client-recovery": recovery})
                self.assertIn("no answer to one of two operations that overlap",
                              self.tool("octo-sim", "test.yaml", "--try", status=1).stdout)

    def test_two_holders_in_one_process_are_found(self):
        self.served("lock", "shares")
        self.failing_run("consistency: .*")


class Long(CallersCase):
    def test_the_correct_client_passes_many_seeds(self):
        self.client(mix="swarm", more="edition: 2\n")
        self.search(500)


if __name__ == "__main__":
    unittest.main()
