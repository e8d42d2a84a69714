#!/usr/bin/env python3
"""The root, the volumes and the users of containers, and the tools that work on their runs.

usage: test_containers.py BUILD"""
import json
import re
import shutil
import unittest

from layouts import ImageCase, entry, hard_link, host_files, symlink
from scenario import HERE

RESTART = ["at 1s restart n1"]
POWER_LOSS = ["at 1s power off n1", "at 1500ms start n1"]
DISK = "disk:\n  file-system: posix\n"
FAILS = 'fails() { why=$1; shift; "$@" 2>&1 | grep -q "$why" || echo "$* does not say $why"; }; '


def starts(first, later):
    """The first start waits until the cluster serves, which makes all files durable."""
    return f"if mkdir /octo/work/began 2>/dev/null; then sync; sleep 0.5; {first}; else {later}; fi"


class Files(ImageCase):
    def replayed(self, lines=""):
        """Replays the steps by a plan in which no unsynced change survives, unless `lines` say so."""
        self.run_seed("--record", "run.plan")
        plan = self.folder / "run.plan"
        plan.write_text(re.sub(r"(?m)^file-kept .*\n", "", plan.read_text()) + lines)
        shutil.rmtree(self.folder / "kept", ignore_errors=True)
        self.tool("octo-sim", "--replay", "run.plan", "--keep", "kept", status=0)
        return (self.folder / "kept/app1.log").read_text().split()

    def test_the_root_survives_a_kill_and_loses_unsynced_data_with_the_power(self):
        self.image(*(entry(f"d/{name}", f"{name}\n") for name in ("changed", "removed", "moved", "synced", "sub/file")))
        script = starts("echo durable >> synced; sync synced; echo more > changed; rm -r removed sub; mv moved there; "
                        "echo temporary > /tmp/file", "ls; cat changed synced; ls /tmp")
        for more in "", DISK:
            self.roles(steps=RESTART, more=more, app={"folder": "/d", "script": script})
            self.assertEqual(self.output("app1").split(), "changed synced there more synced durable file".split())
        kept = self.folder / "kept/app1"
        self.assertCountEqual([str(path.relative_to(kept)) for path in kept.rglob("*") if not path.is_dir()],
                              ["d/changed", "d/synced", "tmp/file", "etc/mtab"])
        self.roles(steps=POWER_LOSS, more=DISK, app={"folder": "/d", "script": script})
        self.assertEqual(self.replayed(), "changed moved removed sub synced changed synced durable".split())

    def test_files_of_the_image_behave_as_any_others(self):
        self.image(entry("a/one", "1\n"), hard_link("b/two", "a/one"), hard_link("c/three", "a/one"), entry("full/x", "x\n"),
                   entry("open", "old\n"), entry("cut", "abcdef"))
        script = FAILS + """stat -c %h a/one; echo 2 >> a/one; rm a/one; sync; cat b/two; stat -c %h c/three
            [ b/two -ef c/three ]; fails "not empty" rmdir full; mv full moved; cat moved/x; mkdir full; ls full
            exec 3< open; echo new >> open; cat <&3; truncate -s 2 cut; cat cut; cd /proc/../dev/..; pwd -P
            fails busy rmdir /proc; echo 10.9.9.9 more >> /etc/hosts; grep -c more /etc/hosts"""
        for more in "", DISK:
            self.roles(more=more, app={"count": 2, "script": f"sleep $((OCTO_NODE - 1)); {script}"})
            self.assertEqual(self.lines("app2"), "3 1 2 2 x old new ab / 1".split())

    def test_a_folder_as_the_root_stays_as_it_is(self):
        (self.folder / "tree/bin").mkdir(parents=True)
        shutil.copy(shutil.which("busybox"), self.folder / "tree/bin/sh")
        (self.folder / "tree/bin/sleep").symlink_to("sh")
        (self.folder / "tree/file").write_text("old\n")
        self.roles(app={"image": None, "root": "tree", "container": "on", "script": "echo new > /file; read a < /file; echo $a"})
        self.assertEqual(self.lines(), ["new"])
        self.assertEqual((self.folder / "tree/file").read_text(), "old\n")
        self.assertCountEqual([path.name for path in (self.folder / "tree").iterdir()], ["bin", "file"])

    def test_kinds_of_mounts(self):
        self.image(entry("data/", uid=999, mode=0o700), entry("data/seed"), entry("app/hidden"), entry("app/modules/m"),
                   entry("run/"), symlink("var/run", "/run"))
        (self.folder / "source").mkdir()
        (self.folder / "source/code").write_text("code\n")
        (self.folder / "conf").write_text("conf\n")
        script = FAILS + starts(
            "stat -c %u:%a /data; echo /data/* /app/* /app/*/*; echo edit >> /app/code; touch /run/x/a /dev/shm/a /new/a; "
            "fails Read-only touch /file; fails Read-only cp /app/code /etc/conf; fails cross-device ln /app/code /data; "
            "fails busy rmdir /app/modules; grep -c '^/dev/vdb /data ' /proc/mounts",
            "cat /app/code /etc/conf; find /run/x /dev/shm /new -type f")
        for more in "", DISK:
            self.roles(steps=RESTART, more=more, app={"script": script, "read-only": "on", "tmpfs": ["/var/run/x"], "volumes": [
                "data:/data", "./source:/app", "/app/modules", "./conf:/etc/conf:ro", "./missing:/new"]})
            self.assertEqual(self.lines(), ["999:700", "/data/seed /app/code /app/modules /app/modules/m", "1", "code",
                                            "edit", "conf", "/new/a"])
        self.assertEqual([(path.name, path.read_text()) for path in (self.folder / "source").iterdir()], [("code", "code\n")])
        self.assertFalse((self.folder / "missing").exists())

    def test_a_shared_volume_loses_data_only_with_all_of_its_nodes(self):
        self.image()
        writer = {"volumes": ["v:/a"], "script": starts("echo synced > /a/1; sync /a/1 /a; echo unsynced > /a/2", "cat /a/*")}
        job = {"volumes": ["v:/c"], "node": "true", "job": "on"}
        reader = {"volumes": ["v:/b/c:ro"], "folder": "/b/c",
                  "script": FAILS + starts("sleep 0.2; cat 2; fails Read-only rm 2; cd -P ..; pwd", ":")}
        for steps, wanted in [(["at 1s power off n2", "at 1200ms start n2", "at 1400ms power off n1"], ["synced", "unsynced"]),
                              (["at 1s kill n2", "at 1400ms power off n1"], ["synced", "unsynced"]),
                              (["at 1s power off n2", "at 1400ms power off n1"], ["synced"])]:
            self.roles(steps=[*steps, "at 2s start"], more=DISK, app=writer, reader=reader, job=job)
            self.assertEqual(self.replayed(), wanted)
            self.assertEqual((self.folder / "kept/reader1.log").read_text(), "unsynced\n/b\n")

    def test_a_spared_node_that_keeps_a_volume_is_a_warning(self):
        self.image()
        for source, warns in ("./data/", True), ("./other", False):
            self.roles(steps=POWER_LOSS, more=DISK, app={"volumes": ["./data:/a"], "script": ":"},
                       backup={"volumes": [f"{source}:/a:ro"], "script": ":", "faults": "off"})
            self.assertEqual("a power loss of a spared node's volume" in json.dumps(self.run_seed()), warns)

    def test_a_plan_names_what_a_shared_volume_loses(self):
        self.image()
        self.roles(more=DISK, app={"count": 2, "volumes": ["v:/v"],
                                   "script": starts("echo kept > /v/a; echo lost > /v/b", "cat /v/*")})
        self.assertEqual(self.replayed("".join(
            f'crash by=n{node} time=1s fault=power-loss down=1s loses="write b"\n' for node in (1, 2))), ["kept"])

    def test_nodes_meet_in_a_shared_volume(self):
        (self.folder / "meet.py").write_text("""if 1:
            import ctypes, fcntl, os, socket, time
            lock, end = open("lock", "w"), socket.socket(socket.AF_UNIX)
            if os.environ["OCTO_NODE"] == "1":
                fcntl.flock(lock, fcntl.LOCK_EX), end.bind("socket"), end.listen(), time.sleep(1)
                os.mkfifo("pipe"), time.sleep(0.5), os.mkdir("unlocks"), lock.close()
                print("piped", file=open("pipe", "w")), time.sleep(9)
            time.sleep(0.5)
            events = ctypes.CDLL(None).inotify_init()
            ctypes.CDLL(None).inotify_add_watch(events, b".", 0x100)
            created = os.read(events, 99)[16:20].decode()
            fcntl.flock(lock, fcntl.LOCK_EX)
            print(created, os.path.exists("unlocks"), open("pipe").read(), flush=True)
            end.connect("socket")""")
        self.roles(app={"count": 2, "image": None, "volumes": ["v:/v"], "folder": "/v",
                        "command": "/usr/bin/python3 -S /octo/files/meet.py"})
        run = self.run_seed("--keep", "kept")
        self.assertEqual((self.folder / "kept/app2.log").read_text().split(), ["pipe", "True", "piped"])
        self.assertEqual(run["verdict"], "undecided")
        self.assertIn("uses a Unix socket of app1", run["why"])

    def test_an_upgrade_renews_the_root_and_a_wipe_the_volumes_too(self):
        for name in "image", "next":
            self.image(entry("version", name), name=name, Volumes={"/data/": {}}, Env=[f"NAME={name}"])
        script = "echo -n r >> /count; echo -n v >> /data/count; sync; echo $NAME $(cat /version /count /data/count)"
        for more, fault in ("", "kill"), (DISK, "power off"):
            self.roles({"time": "6s"}, more, ["at 1s upgrade n1", f"at 2s {fault} n1", "at 3s start n1", "at 4s roll back n1",
                                              "at 5s erase disk of n1"],
                       app={"upgrade-image": "./next", "script": script, "erase-budget": 1})
            self.assertEqual(self.lines(), ["image imagerv", "next nextrvv", "next nextrrvvv", "image imagervvvv", "image imagerv"])


class Users(ImageCase):
    def test_the_user_comes_from_the_image(self):
        self.image(User="app")
        script = "echo $(id -u) $(id -G) $HOME > /proc/1/fd/1"
        cases = {"usual": ({}, "999 998 50 /home/app"), "group": ({"user": "999:audio"}, "999 29 /home/app"),
                 "number": ({"user": "1234", "groups": ["audio", "77"]}, "1234 0 29 77 /"), "admin": ({"user": "root"}, "0 0 /root")}
        self.roles(**{name: keys | {"script": script, "init": None} for name, (keys, _) in cases.items()})
        self.output()
        for name, (_, wanted) in cases.items():
            self.assertEqual((self.folder / f"kept/{name}1.log").read_text(), wanted + "\n")

    def test_what_cannot_start_is_undecided(self):
        self.image()
        for keys, why in [({"user": "nemo"}, "no user 'nemo'"), ({"user": "app:crew"}, "no group 'crew'"),
                          ({"folder": "/bin/sh"}, "is no directory"), ({"volumes": ["./test.yaml:/tmp"]}, "a file cannot be mounted"),
                          ({"volumes": ["v:/a", "v:/a/b"]}, "mounted in itself")]:
            self.roles(app=keys | {"script": "true"})
            run = self.run_seed()
            self.assertEqual(run["verdict"], "undecided")
            self.assertIn(why, run["why"])

    def test_the_rules_of_linux(self):
        shutil.copy(HERE / "users.py", self.folder)
        self.roles(app={"image": None, "folder": "/new", "script": "/usr/bin/python3 -S $OCTO_FILES/users.py"})
        self.assertEqual(self.lines(), ["passed"])


class Tools(ImageCase):
    def store(self, sync):
        """Each node counts in a file of its root and in one of a shared volume."""
        script = (f"while :; do for f in /data/log /shared/$OCTO_NODE; do echo x >> $f; {sync}; done; "
                  "echo acknowledged; sleep $(cat /pause); done")
        self.image(entry("store", "#!/bin/sh\n" + script, mode=0o755), entry("data/log", "first\n", uid=999, mode=0o600),
                   hard_link("data/same", "data/log"), entry("shared/", uid=999), User="app", Cmd=["/store"])

    def test_from_a_failure_to_a_verified_fix(self):
        self.store(":")
        (self.folder / "pause").write_text("0.2")
        check = ('n=$(grep -c acknowledged); [ $n -le $(grep -c x /data/same) ] || '
                 '[ $n -le $(cat /shared/$OCTO_NODE 2>/dev/null | grep -c x) ]')
        self.roles({"check": None, "check-node": check, "time": "1s"}, "faults:\n  power-loss: on\ndisk:\n  file-system: prefix\n",
                   app={"count": 2, "volumes": ["v:/shared", "./pause:/pause:ro"]})
        run = self.failing_run("always.*", "--record", "run.plan")
        self.tool("octo-min", "run.plan", "-o", "small.plan", "--pack", "small.bundle", "--jobs", 1, status=0)
        small = json.loads(self.tool("octo-sim", "--replay", "small.plan", "--json", "--strict", status=1).stdout)
        self.assertEqual(small["signature"], run["signature"])
        self.tool("octo-sim", "--verify", "small.plan", status=1)

        self.store("sync")
        done = self.tool("octo-sim", "--replay", "small.plan")
        self.assertIn("/octo/images/app.json has changed", done.stdout + done.stderr)
        self.tool("octo-sim", "--verify", "small.plan", "--no-search", status=0)

        for folder in "image", "cache":
            shutil.rmtree(self.folder / folder)
        (self.folder / "pause").unlink()
        self.assertIn("docker save", self.tool("octo-sim", "--replay", "small.plan", status=2).stderr)
        packed = json.loads(self.tool("octo-sim", "--replay", "small.bundle", "--json", status=1).stdout)
        self.assertEqual(packed["hash"], small["hash"])

    def test_a_stopped_run_can_be_examined(self):
        self.needs("gdb")
        self.image(*host_files("/usr/bin/tail"), entry("file", "text\n"), User="app")
        self.roles(app={"command": "/usr/bin/tail -f /file"})
        for words, wanted in [(["--exec", "n1: id -un; cat file"], "app\ntext\n"), (["--stacks"], "poll"),
                              (["--gdb", "n1", "--", "-batch", "-ex", "bt"], "poll")]:
            done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--until", "1s", *words)
            self.assertIn(wanted, done.stdout + done.stderr)

    def test_checkpoints_change_no_run(self):
        self.store("[ $((i += 1)) != 6 ] || echo late >> /data/same")
        (self.folder / "pause").write_text("0.2")
        self.roles({"time": "2s", "ready": "sleep 0.3", "survives": "upgrade"}, "faults:\n  power-loss: on\n",
                   app={"count": 2, "volumes": ["v:/shared", "./pause:/pause"]})
        runs = [self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..6", "--json", *words, status=0)
                for words in ([], ["--no-checkpoints"])]
        self.assertNotIn("checkpoint", runs[0].stderr)
        hashes = [re.findall(r'"hash": ?"(\w+)"', done.stdout) for done in runs]
        self.assertGreaterEqual(len(set(hashes[0])), 6)
        self.assertEqual(*hashes)


if __name__ == "__main__":
    unittest.main()
