#!/usr/bin/env python3
"""Power losses and disk errors for `host: programs`.

usage: test_disks.py BUILD
"""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

POWER = "faults:\n  power-loss: on\n  crash-at-io: on\n"
ERRORS = POWER + "  disk-write-error: 5%\n  disk-sync-error: 20%\n"
SECTORS = "disk:\n  file-system: atomic-sectors\n"


class Disks(Case):
    def saver(self, protocol, more=POWER + SECTORS):
        shutil.copy(BUILD / "tests/linux-saver", self.folder / "saver")
        self.scenario(setup="head -c 8 /dev/zero >state", node=f"exec $OCTO_FILES/saver {protocol}", time="100ms",
                      more=more, **{"check-node": f"exec $OCTO_FILES/saver {protocol} check"})

    def runs(self, last):
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", f"1..{last}", "--keep-going", "--json")
        return [run for line in done.stdout.splitlines() if "verdict" in (run := json.loads(line))]

    def first_failure(self):
        run = self.failing_run("always: the command 'check-node' on # exits with status #: lost #")
        self.assertIn("'check-node' on n1 exits with status 1; its last line: lost", run["why"])
        return run["seed"]

    def passes(self, *faults):
        runs = self.runs(6)
        self.assertEqual([(run["verdict"], run["why"]) for run in runs], [("ok", None)] * 6)
        for fault in faults:
            self.assertTrue(any(run["faults"].get(fault) for run in runs), fault)

    def test_correct_protocols_pass(self):
        for protocol in "replace-fsync-directory", "replace-tmpfile-fsync-directory", "fsync", "dsync", "all", \
                "map-msync", "map-moved-msync", "map-fsync", "map-all":
            with self.subTest(protocol):
                self.saver(protocol)
                self.passes("power-loss", "crash-at-io")

    def test_a_missing_sync_is_found(self):
        for protocol in "replace-fsync", "replace-directory", "replace-tmpfile-directory", "write", "map", \
                "map-covered-msync", "map-beside-msync":
            with self.subTest(protocol):
                self.saver(protocol)
                self.first_failure()

    def test_a_store_to_a_hole_gets_sigbus_while_the_disk_is_full(self):
        shutil.copy(BUILD / "tests/linux-saver", self.folder / "saver")
        for protocol, outcome in ("sparse", "SIGBUS"), ("sparse-late", "stored"):
            with self.subTest(protocol):
                self.scenario(node=f"$OCTO_FILES/saver {protocol}; exec sleep 1000", check="true", time="4s",
                              more="steps:\n  - at 500ms fill disk of n1 for 1s\ndisk:\n  file-system: ext4\n")
                self.assertEqual(self.output("n1").split(), ["b0", outcome])

    def test_a_kill_loses_nothing(self):
        for protocol in "write", "map", "replace":
            with self.subTest(protocol):
                self.saver(protocol, more="faults:\n  kill: on\n")
                self.passes("kill")

    def test_a_program_may_exit_after_an_error_but_not_ignore_it(self):
        self.saver("replace-fsync-directory", more=ERRORS + SECTORS)
        self.passes("disk-write-error", "disk-sync-error")
        self.saver("careless-replace-fsync-directory", more=ERRORS + SECTORS)
        self.first_failure()

    def test_seeds_draw_the_errors_that_a_program_survives(self):
        self.scenario(node="dd if=/dev/zero of=state bs=1 count=300 oflag=dsync", time="1s",
                      survives="disk-sync-error", **{"check-node": "true"})
        self.assertEqual(self.run_seed()["faults"]["disk-sync-error"], 0, "the mix is none")

        def errors(seed):
            run = self.run_seed("--faults", "all", seed=seed)
            self.assertEqual(run["verdict"], "ok", run["why"])
            return {kind for kind in ("disk-sync-error", "disk-write-error") if run["faults"][kind]}

        self.assert_seeds_show({"disk-sync-error"}, errors, least=6)
        for seed in self.seeds_until("a write error"):
            if self.run_seed("--io-errors", 20, seed=seed)["faults"]["disk-write-error"]:
                break
        self.scenario(node="true", check="true", survives="disk-full, kill")
        self.assertIn("disk errors such as disk-write-error", self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)

    def test_a_program_sees_short_writes(self):
        writes = ("import os\nfile = os.open('state', os.O_WRONLY)\nfor _ in range(50):\n"
                  "  try: print(os.pwrite(file, bytes(100), 4066), os.pwrite(file, bytes(9), 0))\n  except OSError: print('error')")
        self.scenario(setup="touch state", node=f'exec python3 -S -c "{writes}"', time="100ms",
                      more="faults:\n  disk-write-error: 50%\n", **{"check-node": "true"})
        self.assert_seeds_show({"100", "30", "9", "error"}, lambda seed: self.output("n1", seed=seed).split())

    def writer(self, mode, more):
        shutil.copy(BUILD / "tests/linux-writer", self.folder / "writer")
        self.scenario(setup="touch log; head -c 20480 /dev/zero >source", node=f"exec $OCTO_FILES/writer {mode}",
                      time="100ms", more=more, **{"check-node": "true"})

    def test_a_buffered_write_that_fails_changes_nothing(self):
        self.writer("errors", "faults:\n  disk-write-error: 50%\n")

        def outcomes(seed):
            for call, result, gained in re.findall(r"(?m)^(\w+) (-?\d+) (\d+)$", self.output("n1", seed=seed)):
                if result != "-1":
                    self.assertEqual(result, gained, call)
                if gained != "20480":
                    yield call, "short" if result != "-1" else "failed" if gained == "0" else "failed after a part"

        calls = "write", "pwrite", "writev", "sendfile", "splice", "copy_file_range", "direct"
        self.assert_seeds_show({(call, how) for call in calls for how in ("short", "failed")} |
                               {("direct", "failed after a part")}, outcomes, least=3)

    def test_the_rest_of_a_partly_written_buffer_gets_the_error(self):
        self.writer("errors", "faults:\n  disk-write-error: on\n")
        self.run_seed("--record", "seed.plan")
        head = "octo-plan 2\n" + (self.folder / "seed.plan").read_text().split("\n\n")[-1]
        (self.folder / "part.plan").write_text(head + "\n\nio-fault by=n1 life=1 what=write path=log nth=1 how=partly-written\n")
        trace = self.tool("octo-sim", "--replay", "part.plan", "--trace", "-", status=0).stdout
        self.assertEqual(re.findall(r"(?m) log +write (-?\d+ \d+)$", trace)[:3], ["8192 8192", "-1 0", "20480 20480"])

    def test_a_sweep_warns_of_a_promise_before_its_asynchronous_write_has_completed(self):
        for mode, status in (("aio-early", 1), ("aio-waits", 0), ("aio-overlaps", 0), ("aio-refills", 0),
                             ("aio-sync-early", 1), ("aio-sync-waits", 0)):
            with self.subTest(mode):
                self.writer(mode, "faults:\n  crash-at-io: on\n")
                done = self.tool("octo-sim", "--scenario", "test.yaml", "--sweep", "plans", "--fail-on-warning", status=status)
                self.assertEqual("'saved 0' during I/O on log" in done.stderr, status == 1, done.stderr)

    def test_a_released_plan_is_stale_if_a_deletion_overtakes_a_synced_rename_on_btrfs(self):
        for profile, status in ("atomic-sectors", 1), ("btrfs", 0):
            with self.subTest(profile):
                self.scenario(setup="touch old; echo old >current", time="100ms",
                              node="test -e new || { touch new; echo new >next; sync . next; mv next current; rm old; }",
                              more=f"faults:\n  power-loss: on\ndisk:\n  file-system: {profile}\n",
                              **{"check-node": 'test -e "$(cat current)"'})
                self.run_seed("--record", "seed.plan")
                head = "octo-plan 2\n" + re.sub(r"(?m)^rules .*", "rules 4", (self.folder / "seed.plan").read_text().split("\n\n")[-1])
                (self.folder / "old.plan").write_text(
                    head + '\n\ncrash by=n1 time=50ms fault=power-loss down=10ms loses="rename next"\n')
                run = json.loads(self.tool("octo-sim", "--replay", "old.plan", "--json", status=status).stdout)
                self.assertEqual("cannot lose or damage that change of old" in (run["stale"] or ""), status == 0, run["stale"])

    def test_a_file_whose_rename_was_undone_has_its_old_name_in_the_trace(self):
        self.scenario(node="if test -e tmp/x; then echo again >tmp/x; else echo new >tmp/x; sync tmp tmp/x; mv tmp/x x; fi"
                           "; exec sleep 9",
                      setup="mkdir tmp", time="100ms", check="true", more="faults:\n  power-loss: on\ndisk:\n  file-system: atomic-sectors\n")
        self.run_seed("--record", "seed.plan")
        head = "octo-plan 2\n" + (self.folder / "seed.plan").read_text().split("\n\n")[-1]
        (self.folder / "undo.plan").write_text(head + '\n\ncrash by=n1 time=50ms fault=power-loss down=10ms loses="rename tmp/x"\n')
        self.tool("octo-sim", "--replay", "undo.plan", "--trace", "trace", status=0)
        self.assertRegex((self.folder / "trace").read_text(), "(?s)file +truncate tmp/x size=0 was=4.*write tmp/x offset=0 length=6")

    def rotting(self, kind, profile, node, check):
        self.scenario(setup="yes | head -c 8192 >data", node=node, time="2s",
                      more=f"faults:\n  {kind}: on\ndisk:\n  file-system: {profile}\n", **{"check-node": check})

    def test_rot_is_seen_and_the_check_judges_it(self):
        same = "yes | head -c 8192 | cmp data -"
        for kind, profile, why in ("disk-rot", "ext4", "differ"), ("disk-rot", "btrfs", "Input/output error"), \
                ("disk-unreadable", "ext4", "Input/output error"):
            with self.subTest(kind=kind, profile=profile):
                self.rotting(kind, profile, "exec sleep 9", same)
                run = self.run_seed("--check-determinism")
                self.assertEqual(run["property"], "always")
                self.assertIn(why, run["why"])

    def test_a_node_may_give_up_on_a_rotten_disk(self):
        self.rotting("disk-rot", "ext4", "while yes | head -c 8192 | cmp data -; do sleep .1; done; exit 9", "true")
        self.passes("disk-rot")
        self.assert_seeds_show({"differ"}, lambda seed: re.findall("differ", self.output("n1", seed=seed)))

    def test_a_full_disk(self):
        self.saver("replace-fsync-directory", more="steps:\n  - at 1ms fill the disk of n1 for 50ms\n")
        self.passes("disk-no-space")

    def test_the_story_of_a_minimized_plan_names_the_missing_sync(self):
        self.saver("replace-fsync")
        seed = self.first_failure()
        self.run_seed("--check-determinism", seed=seed)
        done = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "--for", 0, status=0)
        self.assertRegex(done.stdout + done.stderr, r"because its directory was not synced before the promise at \S+ ms "
                                                    r"\(missing: fsync of the working directory\)")

    def test_the_story_names_the_missing_sync_of_a_file_whose_name_survives(self):
        self.saver("replace-directory")
        done = self.tool("octo-min", "--scenario", "test.yaml", "--seed", self.first_failure(), "--for", 0, status=0)
        self.assertRegex(done.stdout + done.stderr, r"(\S+) was not synced before [^;\n]* \(missing: fsync of \1\)")

    def sweep(self, *flags, status):
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--sweep", "plans", "--json", *flags, status=status)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def test_a_sweep_cuts_the_power_at_every_operation(self):
        """Each of ten saves has a write and a sync. The write of `setup` is no point."""
        self.saver("fsync")
        self.assertEqual(self.sweep(status=0), [{"summary": True, "points": 20, "error_points": 0, "runs": 31,
                                                 "broken": 0, "undecided": 0}])

    def test_a_sweep_finds_a_missing_sync_and_its_plan_replays(self):
        for protocol in "replace-fsync", "replace-directory", "write", "map":
            with self.subTest(protocol):
                self.saver(protocol)
                shutil.rmtree(self.folder / "plans", ignore_errors=True)
                run, summary = self.sweep(status=1)
                self.assertEqual((run["property"], summary["broken"]), ("always", 1))
                plan, = (self.folder / "plans").iterdir()
                self.assertIn("its last line: lost", self.tool("octo-sim", "--replay", plan, status=1).stdout)

    def test_the_first_points_of_a_sweep_are_in_every_part_of_the_run(self):
        """The state is bad during a quarter of 400 writes, which holds one of the eighths that eight points sample."""
        for first in 1, 150, 300:
            with self.subTest(first):
                self.scenario(node=f"exec 3>file; for i in $(seq 400); do echo $i >&3; case $i in {first}) : >bad; sync .;; "
                              f"{first + 100}) rm bad; sync .;; esac; done; echo saved", more="faults:\n  crash-at-io: on\n",
                              **{"check-node": "test ! -e bad"})
                self.assertIn(self.sweep(status=1)[-1]["points"], range(1, 9))

    def test_a_sweep_goes_on_after_a_known_failure(self):
        self.saver("write")
        (self.folder / "known").write_text("always: *\n")
        summary = self.sweep("--known", "known", status=0)[-1]
        self.assertEqual(summary["points"], 11)
        self.assertGreater(summary["broken"], 1)

    def forgets_to_sync(self, then):
        self.scenario(node=f"echo text >file; {then}", time="100ms", more="faults:\n  crash-at-io: on\n",
                      **{"check-node": "if grep -q saved; then test -s file; fi"})

    def test_a_promise_in_several_writes_is_tested(self):
        self.forgets_to_sync("printf saved; echo")
        self.assertEqual(self.sweep(status=1)[0]["property"], "always")

    def test_a_sweep_warns_of_promises_that_it_cannot_test(self):
        sweep = "octo-sim", "--scenario", "test.yaml", "--sweep", "plans", "-q"
        for then, missing in (("sleep 9; echo saved", "a promise"), ("sleep 0.101; echo saved", "a promise"),
                              ("echo begun; sleep 9; echo saved", "the end of 'node'"),
                              ("printf saved; sleep 9", "a promise"), ("printf saved", "the newline")):
            with self.subTest(then):
                self.forgets_to_sync(then)
                self.assertRegex(self.tool(*sweep, status=0).stderr, f"^octo-sim: warning: .* missing: {missing}.*\n$")
        self.assertEqual(self.tool(*sweep, "--seeds", "1..2", "--fail-on-warning", status=1).stderr.count("newline"), 1)
        for then in "sync file .; echo saved", ":":
            self.forgets_to_sync(then)
            self.assertEqual(self.tool(*sweep, "--fail-on-warning", status=0).stderr, "")

    def test_a_seed_warns_of_promises_that_it_cannot_test(self):
        for node, missing in (("sleep 9; echo saved", "a promise.*"), ("printf saved", "the newline.*"),
                              ("echo saved; sleep 9", ""), (":", "")):
            self.scenario(node=node, time="100ms", **{"check-node": ":"})
            run = self.run_seed()
            self.assertRegex(f"{run['verdict']}:{''.join(run['missing_evidence'])}", f"^ok:{missing}$")

    def test_a_sweep_that_can_test_nothing_is_refused(self):
        for more, why in (POWER, "nothing to sweep"), ("", "'crash-at-io: on'"):
            self.scenario(node="true", time="100ms", more=more, **{"check-node": "true"})
            self.assertIn(why, self.tool("octo-sim", "--scenario", "test.yaml", "--sweep", "plans", status=2).stderr)

    def test_what_a_power_loss_leaves(self):
        self.scenario(setup="mkdir -m 750 d; echo kept >d/a; ln d/a b; ln -s d/a c; mkfifo p; mv d e",
                      node="touch /tmp/x /dev/shm/y; exec sleep 9", time="300ms",
                      more="steps:\n  - at 100ms power off n1\n  - at 200ms start n1\n",
                      **{"check-node": "echo $(find /tmp/ /dev/shm/ -type f) $(stat -c '%n:%A:%h' e e/a b c p) $(cat b)"})
        self.assertEqual(self.output("n1").splitlines()[0],
                         "e:drwxr-x---:2 e/a:-rw-r--r--:2 b:-rw-r--r--:2 c:lrwxrwxrwx:1 p:prw-r--r--:1 kept")

    def test_flagged_writes_copies_attributes_and_semaphores_at_a_power_loss(self):
        (self.folder / "steps.py").write_text("""
import ctypes, os, sys, time
semaphores = lambda flags: ctypes.CDLL(None).semget(7, 1, flags)
a, b, c = (os.open(name, os.O_RDWR | os.O_CREAT) for name in "abc")
if sys.argv[1] == "once":
    os.setxattr(a, "user.x", b"set")
elif sys.argv[1] == "node":
    os.pwritev(a, [b"a"], 0, os.RWF_DSYNC), os.pwritev(b, [b"b"], 0, os.RWF_HIPRI), os.copy_file_range(a, c, 1)
    assert semaphores(0o1600) >= 0
    time.sleep(9)
else:
    print(os.getxattr(a, "user.x").decode(), semaphores(0), os.read(a, 1) == b"a", os.read(b, 1) == b"b",
          os.read(c, 1) == b"a")
""")
        run = "exec python3 -S $OCTO_FILES/steps.py"
        self.scenario(node=f"{run} node", time="300ms", **{"setup-once": f"{run} once", "check-node": f"{run} check"},
                      more="steps:\n  - at 100ms power off n1\n  - at 200ms start n1\n")

        def lost(seed):
            *kept, written, copied = self.output("n1", seed=seed).split()[:5]
            self.assertEqual(kept, ["set", "-1", "True"])
            return {name for name, there in (("write", written), ("copy", copied)) if there == "False"}

        self.assert_seeds_show({"write", "copy"}, lost, least=4)

    def test_keep_saves_an_empty_file_that_nobody_has_opened(self):
        self.scenario(setup="echo text >z", **{"setup-once": ": >b", "check-node": "true"})
        self.output("n1")
        self.assertEqual([(self.folder / "kept/n1" / name).read_text() for name in "bz"], ["", "text\n"])

    def test_setup_once_is_the_same_for_every_seed_and_process(self):
        self.scenario(nodes=2, setup="echo $OCTO_NODE >>d/a", time="300ms",
                      more="steps:\n  - at 100ms power off n2\n  - at 200ms start n2\n",
                      **{"setup-once": "mkdir -m 750 d; od -N8 -An -tx8 /dev/urandom >d/a; ln d/a b; ln -s d/a c; mkfifo p;"
                                       "touch e; truncate -s 1G hole; echo end >>hole",
                         "check-node": "echo $(stat -c '%n:%A:%h:%s' b c p e hole) $(tail -c4 hole) $(cat b)"})
        first, second = (self.output("n2", seed=seed).splitlines()[0] for seed in (1, 2))
        self.assertRegex(first, r"^b:-rw-r--r--:2:20 c:lrwxrwxrwx:1:3 p:prw-r--r--:1:0 e:-rw-r--r--:1:0 "
                                r"hole:-rw-r--r--:1:1073741828 end [0-9a-f]{16} 2$")
        self.assertEqual(first, second)
        self.assertEqual(self.runs(3)[2]["hash"], self.run_seed("--check-determinism", seed=3)["hash"])
        self.run_seed("--record", "run.plan")
        self.assertIn("/truncate\n", (self.folder / "run.plan").read_text())

    def test_setup_once_is_no_part_of_a_run(self):
        self.scenario(**{"setup-once": "for i in $(seq 2000); do echo >f; done", "check-node": "test -f f"})
        run = self.run_seed()
        self.assertEqual(run["verdict"], "ok")
        self.assertLess(run["events"], 2000)

    def test_a_failure_of_setup_once_is_named(self):
        self.scenario(**{"setup-once": "echo no luck; exit 4", "check-node": "true"})
        self.assertEqual(self.run_seed()["why"], "the command 'setup-once' on n1 exits with status 4; its last line: no luck")

    def test_a_deep_tree_survives_a_power_loss_and_is_kept(self):
        name = "x" * 255
        down = f"for i in $(seq 17); do mkdir -p {name}; cd -P {name}; done"
        self.scenario(time="300ms", more="steps:\n  - at 100ms power off n1\n  - at 200ms start n1\n",
                      **{"setup-once": f"{down}; echo deep >f", "check-node": f"{down}; cat f"})
        self.assertIn("deep", self.output("n1").split())

    def test_statfs_shows_a_full_disk_and_excuses_an_exit_but_no_sigsegv(self):
        full = "steps:\n  - at 1ms fill the disk of n1 for 300ms\n"
        node = "sleep .1; test $(stat -f -c %a .) != 0 || {}; exec sleep 9"
        self.scenario(node=node.format("exit 3"), check="true", more=full)
        run = self.run_seed()
        self.assertEqual((run["verdict"], run["checks"]["exit"]["exempted"]), ("ok", 1))
        self.scenario(node=node.format("kill -SEGV $$"), check="true", more=full)
        self.assertIn("dies of SIGSEGV", self.run_seed()["why"])
        self.scenario(node=node.format("kill -SEGV $$"), check="true", more=full, **{"excused-signals": "SIGSEGV"})
        self.assertEqual(self.run_seed()["verdict"], "ok")

    def test_a_node_may_give_up_with_an_excused_text_but_not_again_and_again(self):
        def run(node):
            self.scenario(node=node, check="sleep 4", time="1s", **{"excused-exits": "no donor, must restart"})
            return self.run_seed()

        once = "test -e again && exec sleep 99; touch again; echo {}; {}"
        for end in "exit 0", "exit 3", "kill -ABRT $$":
            excused = run(once.format("I must restart now", end))
            self.assertEqual((excused["verdict"], excused["checks"]["exit"]["exempted"]), ("ok", 1))
        self.assertIn("status 3", run(once.format("I must go", "exit 3"))["why"])
        self.assertIn("dies of SIGSEGV", run(once.format("no donor", "kill -SEGV $$"))["why"])
        self.assertIn("status 4", run("test -e again && exit 4; touch again; echo no donor; exit 3")["why"])
        self.assertIn("status 3", run("echo no donor; exit 3")["why"])

    def test_direct_transfers_need_alignment_and_reads_set_the_access_time(self):
        self.scenario(check="dd if=/dev/zero of=f bs=512 count=1 oflag=direct && touch -a -d @5 f && cat f >/dev/null &&"
                            "test $(stat -c %X f) != 5 && ! dd if=f of=g bs=100 iflag=direct", time="100ms")
        self.assertIn("Invalid argument", self.output())

    def test_the_order_of_a_directory_depends_on_the_seed(self):
        self.scenario(check="touch $(seq 9); echo $(ls -U)", time="100ms")
        self.assertEqual(len({self.output(seed=seed) for seed in (1, 2, 1)}), 2)

    def test_a_listing_has_the_files_of_the_user_and_no_outputs(self):
        for name in ".env", "a.db", "b.log", "c.plan":
            (self.folder / name).write_text("")
        self.scenario(check="echo $(ls -A $OCTO_FILES)", time="100ms")
        first = self.run_seed()["hash"]
        self.assertEqual(self.run_seed("--record", "p", "--trace", "t", "--html", "h", "--keep", "k")["hash"], first)
        self.assertEqual(self.run_seed()["hash"], first)
        self.assertEqual(self.output(), ".env a.db b.log c.plan test.yaml\n")

    def test_a_check_that_does_not_end(self):
        self.scenario(recovery="1s", **{"check-node": "sleep 99"})
        self.assertIn("'check-node' does not end", self.run_seed()["why"])


class Sizes(Case):
    def test_a_size_that_is_not_ordered_with_its_header_is_found_and_followed(self):
        self.scenario(setup="truncate -s 1M pages", node=f"read w <$OCTO_FILES/words; exec {BUILD}/tests/pager $w",
                      time="200ms", more="faults:\n  crash-at-io: on\n", **{"check-node": f"exec {BUILD}/tests/pager check"})
        words = self.folder / "words"
        for change, event in ("grow", "extends"), ("shrink", "shrinks"):
            with self.subTest(change):
                words.write_text(f"{change} unsynced 8")
                self.failing_run("always: .*: too short", "--record", "recorded")
                self.tool("octo-min", "recorded", "-q", "-o", "plan", "--for", "10m", status=0)
                self.assertIn(f"when any node {event} 'pages'", (self.folder / "plan").read_text())
                words.write_text(f"{change} unsynced 3")
                self.assertIn("still fails", self.tool("octo-sim", "--verify", "plan", "--no-search", status=1).stdout)
                words.write_text(f"{change} synced 3")
                self.tool("octo-sim", "--verify", "plan", "--no-search", status=0)


if __name__ == "__main__":
    unittest.main()
