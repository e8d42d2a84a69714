#!/usr/bin/env python3
"""`client-recovery`, the faults of deployed networks, long outages and backlogs.

usage: test_recovery.py BUILD [Clients | Workloads | Backlogs | Long]
"""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

HANGS = "liveness: a client hangs"
FAILS = "liveness: a client does not recover, although a new process succeeds"
MISTAKES = {
    "waits-after-the-end": HANGS,
    "waits-for-the-rest": HANGS,
    "has-no-timeout": HANGS,
    "hangs-if-idle": HANGS,
    "never-connects-again": FAILS,
    "leaks-its-pool": FAILS,
    "loses-its-writer": FAILS,
    "keeps-the-address": FAILS,
    "gives-up-after-100-s": FAILS,
    "gives-up-after-10-min": FAILS,
    "exits": "crash: the command 'invoke' on # exits with status #.*",
    "crashes-on-a-part": "crash: client on # dies of SIGSEGV.*",
    "keeps-a-late-reply": "linearizable: .*",
}
# The request has arrived when the connection is lost, so only a keep-alive ends the wait for its reply.
LOST_REPLY = "steps:\n  - at 1s pause n1 for 2s\n  - at 2500ms lose connections c1\n"


class ClientCase(Case):
    def client(self, variables="", more="edition: 2\n", mix="swarm", **keys):
        shutil.copy(BUILD / "tests/client", self.folder)
        self.scenario(mix=mix, more=more, **{
            "node": "exec $OCTO_FILES/client serve", "invoke": f"{variables} exec $OCTO_FILES/client",
            "workload": "register", "functions": "read, write", "client-recovery": "on", "time": "10s", "load": "20/s",
            "power-losses": "off", "disk-errors": "off", "survives": "address-change", **keys})

    def search(self, seeds, *words, status):
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--json", "--seeds", f"1..{seeds}", *words)
        runs = [json.loads(line) for line in done.stdout.splitlines()[:-1]]
        self.assertEqual(done.returncode, status, [done.stderr, *(run["why"] for run in runs if run["why"])])
        return runs


class Clients(ClientCase):
    def test_each_way_not_to_recover_is_found(self):
        for mistake, signature in MISTAKES.items():
            with self.subTest(mistake):
                self.client(f"MISTAKE={mistake}")
                run = self.search(32, status=1)[-1]
                self.assertRegex(run["signature"], f"^{signature}$", run["why"])

    def test_the_correct_client_passes_and_its_plans_replay(self):
        self.client()
        runs = self.search(16, status=0)
        self.assertGreater(max(run["virtual_ns"] for run in runs), 120e9, "no outage lasts for minutes")
        for kind in "connection-lost", "connection-cut", "link-slow", "address-change":
            run = next(run for run in runs if run["probes"].get(kind))
            self.run_seed("--record", "plan", seed=run["seed"])
            self.assertRegex((self.folder / "plan").read_text(), f"(?m)^network .*how={kind}")
            replay = self.tool("octo-sim", "--replay", "plan", "--strict", "--json", status=0)
            self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"], kind)

    def test_the_shortest_long_outage_extends_the_recovery_after_an_idle_period_too(self):
        slow = "test ! -e data || sleep 30; exec $OCTO_FILES/client serve"
        self.client(node=slow, recovery="10s", **{"long-outage": "1m"})
        for seed in 13, 29:
            self.run_seed(seed=seed, status=0)

    def test_a_stated_length_limits_the_outages(self):
        self.client("MISTAKE=gives-up-after-100-s", more="edition: 2\nschedule: {down: 5s, cut: 5s, pause: 5s}\n")
        self.search(13, status=0)

    def test_without_the_key_a_client_is_replaced_and_counted(self):
        restart = {"mix": "none", "more": "steps:\n  - at 1s restart n1\n", "time": "3s"}
        for mistake, key, counts in ("waits-after-the-end", "off", {"after a timeout": 3}), ("exits", "supervised", {}):
            self.client(f"MISTAKE={mistake}", **restart, **{"client-recovery": key})
            run, = self.search(1, "--fail-on-warning", status=0)
            self.assertEqual(run["replaced_clients"], counts)

    def test_a_hang_shows_what_the_client_waits_for(self):
        self.client("MISTAKE=has-no-timeout", mix="none", more=LOST_REPLY, time="4s", clients=1)
        self.assertRegex(self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=1).stdout, r"(?s)hangs.*read")

    def test_a_keep_alive_is_awaited_or_makes_the_run_undecided(self):
        for seconds, verdict in (300, "ok"), (7200, "undecided"):
            self.client(f"MISTAKE=has-no-timeout KEEP_ALIVE={seconds}", mix="none", more=LOST_REPLY, time="4s", clients=1)
            run = self.run_seed()
            self.assertEqual(run["verdict"], verdict, run["why"])
        self.assertRegex(run["why"], r"keep-alive fires 7[12]\d\d s after the faults")
        self.assertRegex(run["why"], "would be stuck for 120 minutes.* a lower TCP_KEEPIDLE")

    def write_holder(self):
        """The server listens on its second port only when its first connection has ended."""
        (self.folder / "holder.py").write_text(
            "import os, sys, time\nfrom socket import *\n"
            "if os.environ['OCTO_NODE'] == '2':\n  time.sleep(0.2); s = create_connection(('n1', 7000))\n"
            "else:\n  s = create_server(('', 7000)).accept()[0]; s.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)\n"
            "  s.setsockopt(IPPROTO_TCP, TCP_KEEPIDLE, int(sys.argv[1]))\n"
            "  try: s.recv(1)\n  except OSError: s = create_server(('', 7001))\ntime.sleep(99999)\n")

    def test_a_run_that_a_keep_alive_leaves_undecided_says_what_has_failed(self):
        self.write_holder()
        (self.folder / "adapter.py").write_text(
            "import json, sys\nadded = []\nfor line in sys.stdin:\n  op = json.loads(line)\n"
            "  if op['f'] == 'add': added.append(op['value'])\n"
            "  reads = {'read': added[sys.argv[1] == 'loses':], 'local': op['node'] if sys.argv[1] == 'differs' else 0}\n"
            "  print(json.dumps({'type': 'ok', 'value': reads.get(op['f'], op['value'])}), flush=True)\n")
        for flaw, ready, what in (("loses", "true", "a final read lacks some writes"),
                                  ("differs", "true", "the replicas are not seen to agree"),
                                  ("none", "mkdir once", "the command 'ready' does not pass again")):
            for step, verdict in ("steps:\n  - at 1s lose connections n1\n", "undecided"), ("", "broken"):
                with self.subTest(flaw=flaw, verdict=verdict):
                    self.scenario(nodes=2, node="exec python3 -S $OCTO_FILES/holder.py 7200", time="2s", recovery="3s",
                                  workload="set", functions="add, read, local", clients=1, load="5/s", ready=ready,
                                  invoke=f"exec python3 -S $OCTO_FILES/adapter.py {flaw}", more=step,
                                  **{"client-nodes": "any", "ready-again": "on" if flaw == "none" else "off"})
                    run = self.run_seed()
                    self.assertEqual(run["verdict"], verdict, run["why"])
                    if step:
                        self.assertRegex(run["why"], f"^{what} while n1 has .* add 'connection-lost: off'")

    def test_a_check_is_judged_after_a_pending_keep_alive(self):
        self.write_holder()
        asks = "bash -c ': </dev/tcp/10.0.0.1/7001'"
        for seconds, check, verdict, why in ((15, asks, "ok", ""), (15, f"until {asks}; do sleep 1; done", "ok", ""),
                                             (590, asks, "ok", ""), (15, "exit 3", "broken", "status 3"),
                                             (15, "sleep 999", "broken", "does not end"),
                                             (1800, asks, "undecided", "'check' fails .* stuck for 30 minutes")):
            with self.subTest(seconds=seconds, check=check):
                self.scenario(nodes=2, node=f"exec python3 -S $OCTO_FILES/holder.py {seconds}", check=check, time="2s",
                              recovery="3s", more="steps:\n  - at 1s lose connections n1\n")
                run = self.run_seed()
                self.assertEqual(run["verdict"], verdict, run["why"])
                self.assertRegex(run["why"] or "", why or "^$")
                repeats = verdict != "undecided" and check in (asks, "exit 3")
                self.assertEqual("failures of 'check' before a keep-alive" in run["excused_cases"], repeats)
                if check == "exit 3":
                    self.assertIn("must be able to run twice", self.tool("octo-sim", "test.yaml", "--seed", 1, status=1).stdout)

    def test_load_limits_the_rate(self):
        self.client(mix="none", more="", load="2/s", **{"client-recovery": "off"})
        self.run_seed("--record", "plan")
        self.assertIn(len(re.findall(r"(?m)^op ", (self.folder / "plan").read_text())), range(5, 2 * 12 + 4))


class Workloads(ClientCase):
    def served(self, workload, flaws="", variables="", **keys):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        self.scenario(**{"workload": workload, "client-recovery": "on", "recovery": "10s", "load": "20/s",
                         "invoke": f"{variables} exec $OCTO_FILES/workloads invoke",
                         "node": f"exec $OCTO_FILES/workloads serve {workload} {flaws}", **keys})

    def test_a_holder_does_not_keep_the_lock_from_the_others(self):
        for variables in "", "WAITS=1":
            with self.subTest(variables):
                self.served("lock", variables=variables)
                runs = self.search(4, status=0)
                self.assertLess(max(run["virtual_ns"] for run in runs), 10e9)
                recorded = self.run_seed("--record", "plan")
                replay = self.tool("octo-sim", "--replay", "plan", "--strict", "--json", status=0)
                self.assertEqual(json.loads(replay.stdout)["hash"], recorded["hash"])

    def test_a_release_that_always_fails_ends_the_trials(self):
        self.served("lock", clients=1, recovery="2s", invoke="""while read -r op; do case $op in
            *acquire*) echo '{"type":"ok","value":null}';; *) echo '{"type":"fail"}';; esac; done""")
        self.assertRegex(self.run_seed()["signature"], "^liveness: no ")

    def test_a_compacted_log_passes_the_trial_of_a_poll(self):
        self.served("log", "compacts", functions="send", load="100/s")
        run, = self.search(1, status=0)
        self.assertLess(run["virtual_ns"], 10e9)

    def test_a_client_that_loses_only_its_cas_is_found(self):
        self.served("register", clients=1, time="2s", recovery="2s", functions="cas",
                    invoke="""n=0; while read -r op; do case $op in
            *cas*) [ $((n += 1)) -gt 2 ] && echo '{"type":"info"}' || echo '{"type":"fail"}';;
            *) echo '{"type":"ok","value":null}';; esac; done""")
        self.assertEqual(self.run_seed()["signature"], FAILS)

    def test_a_client_meets_every_node_before_the_faults(self):
        self.served("set", "demotes", nodes=3, clients=1, time="2s", recovery="2s", more="steps:\n  - at 1500ms restart n1\n",
                    **{"client-recovery": "supervised"})
        self.assertRegex(self.run_seed()["signature"], "^liveness: fewer nodes serve")


WORKER = """
import json, os, sys, time
cost, dropped, vanishes, done, free = float(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3]), {}, 0
for op in map(json.loads, sys.stdin):
    now = time.monotonic()
    if op["f"] == "add" and op["value"] != dropped:
        done[op["value"]] = free = max(free, now) + cost
    value = [job for job in done if done[job] <= now and not (job == vanishes and now > done[job] + 20)]
    print(json.dumps({"type": "ok", "value": value if op["f"] == "read" else None}), flush=True)
"""


class Backlogs(Case):
    def worker(self, words, **keys):
        (self.folder / "worker.py").write_text(WORKER)
        self.scenario(workload="set", invoke=f"python3 $OCTO_FILES/worker.py {words}", clients=1, time="4s", load="20/s",
                      functions="add", **keys)
        return self.run_seed()

    def test_a_backlog_that_shrinks_is_no_loss(self):
        self.assertEqual(self.worker("3 0 0")["verdict"], "ok")
        run = self.worker("3 0 0", recovery="20s")
        self.assertEqual(run["verdict"], "undecided")
        self.assertIn("backlog", run["why"])

    def test_what_is_dropped_or_vanishes_is_lost(self):
        self.assertEqual(self.worker("3 2 0")["signature"], "consistency: lost")
        self.assertEqual(self.worker("3 0 2", recovery="40s")["signature"], "consistency: lost")


class Long(ClientCase):
    def test_the_correct_client_passes_many_seeds(self):
        self.client()
        self.search(500, status=0)


if __name__ == "__main__":
    unittest.main()
