#!/usr/bin/env python3
"""Plans that follow the programs (docs/plans.md), and the minimizer that writes them.

usage: test_waits.py BUILD [TEST...]
"""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

IDLE = "exec sleep 999"
ONCE = f"[ -e old ] && {IDLE}; : > old"
DISKS = "faults:\n  power-loss: on\n  crash-at-io: on\ndisk:\n  file-system: btrfs\n"


class Plans(Case):
    def nodes(self, node, **keys):
        self.scenario(**{"node": node, "check": "true", "time": "4s", **keys})

    def served(self, flaws="", delay=0, **keys):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        self.scenario(**{"workload": "set", "clients": 1, "recovery": "500ms", "invoke": "exec $OCTO_FILES/workloads invoke",
                         "node": f"[ -e old ] || sleep {delay}; : > old; exec $OCTO_FILES/workloads serve set {flaws}", **keys})

    def plan(self, *lines):
        (self.folder / "plan").write_text("octo-plan 2\nscenario test.yaml\n" + "".join(f"{line}\n" for line in lines))

    def replay(self, *lines, status=0):
        """Runs a plan, and its recording, which must be the same run."""
        self.plan(*lines)
        run = json.loads(self.tool("octo-sim", "--replay", "plan", "--strict", "--json", "--trace", "trace",
                                   "--record", "again", status=status).stdout)
        again = json.loads(self.tool("octo-sim", "--replay", "again", "--json").stdout)
        self.assertEqual((again["hash"], again["stale"]), (run["hash"], None))
        return run

    def seen(self, what):
        """Returns the node and the tenth of a second of such lines of the trace."""
        found = re.findall(rf"(?m)^ *\d+ +([\d.]+) (n\d) . +\S+ {what}", (self.folder / "trace").read_text())
        return [(node, round(float(time) / 10**5)) for time, node in found]


class Waits(Plans):
    def test_later_lines_move_with_the_event_and_its_node(self):
        for sleep, node in (1, 2), (8, 3):
            self.nodes(f"{ONCE}; sleep {sleep}; [ $OCTO_NODE = {node} ] && echo 'job #7' && echo beyond; {IDLE}", nodes=3)
            self.replay("""wait by=n1 time=3s trigger="when any node prints 'job #'" # a comment""",
                        "crash by=n1 time=3s fault=kill down=200ms",
                        'wait time=3.2s trigger="300ms after n1 starts"',
                        f"pause by=n{node} time=3.3s for=1s")
            self.assertEqual(self.seen("fault +(?:kill|pause)"), [(f"n{node}", 10 * sleep), ("n1", 10 * sleep + 6)])
            self.assertEqual(self.seen("log +beyond"), [])

    def test_what_a_file_system_makes_of_an_error_can_count_from_a_time_too(self):
        self.nodes("while sleep .5; do head -c 40000 /dev/zero > log; sync log; done", time="2s",
                   more="faults:\n  disk-sync-error: on\n")
        errors = [f"io-fault by=n1 what=sync path=log how=pages-dropped from={time}" for time in ("0s", "1.2s")]
        self.replay("quiet-ns 2000000000", *errors, "file-fault by=n1 what=partial-sync path=log seed=5 from=1.2s")
        self.assertRegex((self.folder / "again").read_text(), r"\nfile-fault .* from=1200ms seed=5 +# at 15\d\d\.")

    def test_a_name_follows_the_leader(self):
        self.nodes(f"sleep $OCTO_NODE; echo elected; {IDLE}", nodes=3, leader="elected")
        self.replay('wait time=0s trigger="when any node starts"', "pause by=n3 time=1.5s for=1ms leader=n3",
                    "partition time=2.5s cut=n3>n1 for=1ms leader=n3")
        self.assertEqual(self.seen("fault +pause"), [("n1", 15)])
        self.assertIn(" cut=n2>n3 ", (self.folder / "again").read_text())

    def test_a_wait_listens_after_the_line_before_it_and_from_its_time(self):
        self.nodes("while sleep 1; do echo 1 >> f; done")
        for before, more, count, at in (("", "", "", 10), ("pause by=n1 time=1.5s for=1ms", "", "", 20),
                                        ("", "from=1.5s", " for the 2nd time", 30)):
            self.replay(before, f'wait time=2s {more} trigger="when n1 writes f{count}"',
                        "crash by=n1 time=2s fault=kill down=1ms")
            self.assertEqual(self.seen("fault +kill"), [("n1", at)])

    def test_a_trigger_that_never_fires_makes_the_plan_stale(self):
        self.nodes(IDLE)
        for header in "", "quiet-ns 1000000000":
            run = self.replay(header, 'wait time=2s trigger="before any node renames *.snap"', status=5)
            self.assertIn('no node reached "before any node renames *.snap"', run["stale"])

    def test_operations_and_faults_wait_for_a_slow_start(self):
        for delay in 0, 15:
            self.served("forgets", delay)
            run = self.replay('wait time=1s trigger="when the cluster serves"', 'op by=c1 time=1.1s command="add 1"',
                              "crash by=n1 time=1.2s fault=kill down=1ms", status=1)
            self.assertEqual(run["signature"], "consistency: lost")

    def test_a_message_is_named_by_its_time(self):
        self.served(more="faults:\n  message-lost: on\n")
        run = self.replay("message-lost by=n1 to=c0 from=650ms", *(f'op by=c1 time={n}00ms command="add {n}"' for n in (6, 7, 8)))
        self.assertEqual(run["faults"]["message-lost"], 1)
        self.assertRegex((self.folder / "again").read_text(), r"message-lost .* # at 70\d\.")

    def test_a_power_loss_loses_what_it_names(self):
        self.nodes(f"echo has $(cat *.log *.db); {ONCE}; sync .; echo a > 7.log; echo b > 8.db; {IDLE}",
                   setup="touch 7.log 8.db", more=DISKS)
        for loses, left in ("", "has a b"), ("write *.log", "has b"), ("rename *.log, any *.db", "has a"):
            self.replay(f'crash by=n1 time=2s fault=power-loss down=1ms loses="{loses}"')
            self.assertEqual(self.seen(f"log +{left}$"), [("n1", 20)])

    def test_a_branch_ends_the_waiting(self):
        self.nodes(f"sleep 1; echo a; sleep 1; echo b; {IDLE}")
        self.replay('wait time=3s trigger="when n1 prints a"', "pause by=n1 time=3.1s for=1ms",
                    'wait time=4s trigger="when n1 prints b"', "pause by=n1 time=4s for=1ms", "branch from=1.5s seed=1")
        self.assertEqual(self.seen("fault +pause"), [("n1", 11)])

    def test_wrong_lines_are_refused(self):
        self.nodes(IDLE)
        for line, words in (("wait time=1s", "needs trigger="), ('wait trigger="when n1 starts"', "needs time="),
                            ('wait time=1s trigger="when n1 sings"', "a trigger needs prints"),
                            ('wait time=1s trigger="when n1 starts stop it"', "only a trigger"),
                            ('wait by=n2 time=1s trigger="when n1 starts"', "nodes of the cluster"),
                            ('wait time=1s from=2s trigger="when n1 starts"', "not after"),
                            ('crash by=n1 time=1s fault=kill down=1s loses=""', "does not accept loses="),
                            ('crash by=n1 time=1s fault=power-loss down=1s loses="*.log"', "kinds of change"),
                            ("message-lost by=n1 nth=2 from=1s", "cannot be combined with")):
            self.plan(line)
            self.assertIn(words, self.tool("octo-sim", "--replay", "plan", status=2).stderr)


class Minimized(Plans):
    def minimize(self, *lines):
        """Returns the first word of each line that is left. The plan must fail under every other schedule."""
        self.plan(*lines)
        self.tool("octo-min", "plan", "-o", "small", "--for", "1h", status=0)
        self.small = (self.folder / "small").read_text()
        self.assertRegex(self.small, r"\nrate (\d+)/\1 ")
        return re.findall(r"(?m)^(wait|crash\S*|pause|message\S*|file-(?:kept|lost)|disk|io-fault|op) ", self.small)

    def compacts(self):
        """A crash is fatal for half a millisecond. That comes at a random time, and with a file that has a random name."""
        self.nodes("[ -e busy ] && echo octo: violated x y; n=$(($(od -An -N1 -tu1 /dev/urandom) + 100)); sleep 2.$n; "
                   f": > busy; sync . busy; : > $n.seg; sleep 0.0005; rm busy; {IDLE}", more=DISKS)
        lines = ["quiet-ns 4000000000", *(f"crash by=n1 time=1.{n}s fault=kill down=10ms" for n in (1, 2, 3))]
        self.replay(*lines)
        return lines, *re.search(r"([\d.]+) n1 .* open (\d+.seg)", (self.folder / "trace").read_text()).groups()

    def test_a_kill_in_a_narrow_window_follows_its_event(self):
        lines, time, _ = self.compacts()
        self.assertEqual(self.minimize(*lines, f"crash by=n1 time={float(time) + 200:.0f}us fault=kill down=10ms"), ["wait", "crash"])
        self.assertIn(" fault=kill ", self.small)

    def test_a_numbered_file_becomes_a_pattern(self):
        lines, _, name = self.compacts()
        left = self.minimize(*lines, f"crash-at-io by=n1 life=4 what=open path={name} nth=1 how=after down=10ms")
        self.assertEqual(left, ["wait", "crash"])
        self.assertIn("when any node creates '*.seg'", self.small)

    def test_a_frequent_call_is_counted_from_a_line_or_a_sync(self):
        """Only the 3rd commit has a fatal state, and its time depends on the schedule."""
        for says, trigger in (("echo $n", "prints '2'"), (":", "syncs 'db' for the 30th time")):
            self.nodes("[ -s db ] && { [ $(wc -l < db) = 31 ] && echo octo: violated x y; exec sleep 9; }; exec 3>> db; "
                       f"for n in 1 2 3; do {'echo >&3; ' * 15}sync{' db' * 15}; {says}; done; {IDLE}",
                       setup=": > db", time="200ms", more=DISKS)
            self.minimize("""wait by=n1 time=1ms trigger="when any node writes 'db' for the 31st time" """,
                          "crash by=n1 time=1ms fault=kill down=10ms")
            self.assertIn(trigger, self.small)
            self.assertNotIn("from=", self.small)

    def test_the_power_still_fails_after_the_missing_sync_is_added(self):
        self.scenario(node=". $OCTO_FILES/save", time="100ms", more=DISKS.replace("power-loss: on", "kill: off"),
                      **{"check-node": "! read line || test -e saved"})
        (self.folder / "save").write_text(": > saved; echo done")
        self.assertEqual(self.minimize("crash-at-io by=n1 life=1 what=ack nth=1 down=10ms")[-2:], ["wait", "crash"])
        (self.folder / "save").write_text(": > saved; sync . saved; echo done")
        self.tool("octo-sim", "--replay", "small", "--strict", "--trace", "trace", status=0)
        self.assertRegex((self.folder / "trace").read_text(), r"log +done\n.*trigger.*\n.*fault +power-loss")

    def test_a_torn_write_is_named_by_a_pattern(self):
        self.nodes(f"[ -s 1.log ] && ! grep -q 3000 1.log && echo octo: violated x y; {ONCE}; sync .; seq 3000 > /tmp/a; "
                   f"dd if=/tmp/a of=1.log bs=1M status=none; {IDLE}", setup=": > 1.log", more=DISKS.replace("btrfs", "posix"))
        left = self.minimize("crash by=n1 time=2s fault=power-loss down=10ms",
                             "file-kept by=n1 life=1 what=write path=1.log nth=1 how=zeros seed=0")
        self.assertEqual(left, ["crash"])
        self.assertIn('loses="zeros:0 *.log"', self.small)

    def test_no_operation_stays_to_count_messages(self):
        """The client gives up on a late answer, and says that the operation has failed."""
        (self.folder / "client").write_text(
            "exec 3<>/dev/tcp/n1/7000 || exit; while read -r op; do echo $op >&3; "
            """read -rt 0.1 answer <&3 || { read <&3; answer='{"type":"fail"}'; }; echo "$answer"; done""")
        self.served(invoke="exec bash $OCTO_FILES/client", time="2s", more="faults:\n  message-lost: on\n")
        adds = [f'op by=c1 time={700 + 50 * n}ms command="add {n}"' for n in range(1, 13)]
        left = self.minimize("message-lost by=c0 to=n1 life=1 what=dialed nth=11", *adds)
        self.assertEqual(left, ["wait", "message-lost", "op"])
        # The given plan has no `rules`, and so counts the clients of its messages from 0.
        self.assertRegex(self.small, r"(?s)^octo-plan 2\n# made by [^\n]*\nexpect [^\n]*\n\nwait [^\n]*\nmessage-lost by=c1 to=n1 "
                                     r".*\nop by=c1 .*\n# What happens:\n.* c1 begins .*\n\nrules 7\n.*\nrate .*\ninput ")
        self.tool("octo-sim", "--replay", "small", "--strict", status=1)
        (self.folder / "small").write_text(self.small.replace("message-lost by=c1", "message-lost by=c0"))
        line = self.small[:self.small.index("message-lost")].count("\n") + 1
        self.assertIn(f"small:{line}: expected a client", self.tool("octo-sim", "--replay", "small", status=2).stderr)

    def test_no_crash_or_operation_stays_to_count_the_writes_before_an_error(self):
        """The server ignores the error, so its next restart loses that element."""
        self.served(time="2s", more="faults:\n  kill: on\n  disk-write-error: on\n")
        adds = [f'op by=c1 time={700 + 50 * n}ms command="add {n}"' for n in range(1, 13)]
        left = self.minimize("crash by=n1 time=820ms fault=kill down=10ms",
                             "disk by=n1 op=write life=2 what=disk-write-error path=journal nth=5 how=nothing-written",
                             "crash by=n1 time=1.5s fault=kill down=10ms", *adds)
        self.assertEqual([line for line in left if line != "wait"], ["io-fault", "crash", "op"])

    def test_no_crash_stays_because_a_seed_has_aimed_the_next_one_at_its_restart(self):
        self.nodes(f"[ -e busy ] && echo octo: violated x y; sleep .7; : > busy; sleep .05; rm busy; {IDLE}", time="2s")
        left = self.minimize("crash by=n1 time=500ms fault=kill down=10ms",
                             'crash by=n1 time=1235ms fault=kill down=10ms aim="n1 starts"')
        self.assertEqual(left, ["wait", "crash"])


if __name__ == "__main__":
    unittest.main()
