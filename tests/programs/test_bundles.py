#!/usr/bin/env python3
"""Bundles, the key `root`, and replays that have lost their failure.

usage: test_bundles.py BUILD [CASE]...
"""
import hashlib
import json
import os
import re
import shutil
import struct
import subprocess
import unittest

from scenario import TOOLS, Case, execute

KILL = "steps:\n  - at 100ms kill n1\n  - at 200ms restart n1\n"


def install(root, *programs):
    """Copies programs of the host into a root, with their libraries and their interpreter."""
    for program in programs:
        path = shutil.which(program, path="/usr/bin:/bin")
        for source, name in [(path, f"/bin/{program}"),
                             *((x, x) for x in re.findall(r"/\S+", execute("ldd", path).stdout))]:
            (root / name[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(source, root / name[1:])


class Packed(Case):
    def setUp(self):
        super().setUp()
        self.folder = self.home / "made"
        self.folder.mkdir()
        self.bundle = self.home / "run.bundle"

    def pack(self, status=1):
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--json", "--pack", self.bundle,
                         status=status)
        self.listing = done.stderr
        return json.loads(done.stdout)

    def replay(self, *words, plan=None, status=1, **how):
        return self.tool("octo-sim", "--replay", plan or self.bundle, *words, status=status, cwd=self.home, **how)

    def forgetful(self):
        """The node fails when it starts for the second time."""
        (self.folder / "node.sh").write_text("test -e started && exit 3; : >started; exec sleep 1000\n")
        self.scenario(node="exec sh $OCTO_FILES/node.sh", check="true", more=KILL)


class Bundles(Packed):
    def test_a_bundle_needs_nothing_that_its_run_has_read(self):
        install(self.folder / "tree", "sh", "cat", "ls", "sleep")
        for name in "secret", "copy", "unread", "early":
            (self.folder / name).write_text("text of " + name.replace("copy", "secret"))
        (self.folder / "link").symlink_to("secret")
        self.scenario(root="tree", **{"setup-once": "cat $OCTO_FILES/early >seen"},
                      check="cd $OCTO_FILES; cat link copy; ls . /bin; test -e /bin/missing")
        run = self.pack()
        self.assertEqual(re.findall(r"(?m)^ +(?:\d+ bytes|the names in) +(.*)", self.listing),
                         [str(self.folder.resolve() / name) for name in ("", "copy", "early", "secret")])
        self.assertRegex(self.listing, r"\d+ files  from those folders of a 'root'")
        shutil.rmtree(self.folder)
        for words in [], ["--calls", "--memory-hash", "--trace", "trace", "--html", "page", "--keep", "kept"]:
            again = json.loads(self.replay("--json", *words).stdout)
            self.assertEqual((again["hash"], again["why"], again["stale"]), (run["hash"], run["why"], None))
        self.assertEqual((self.home / "kept/n1/seen").read_text(), "text of early")
        self.assertIn("text of secrettext of secret\n.:\ncopy  early", (self.home / "kept/c1.log").read_text())
        with open(self.bundle, "rb") as stream:
            self.assertEqual(json.loads(self.replay("--json", plan="-", stdin=stream).stdout)["hash"], run["hash"])
        self.assertIn("/bin/sleep", self.replay("--dump", 1).stdout)
        self.assertRegex(self.replay(plan=self.home).stdout, r"failed +\S*run.bundle")
        self.assertIn("it is a bundle", self.tool("octo-view", self.bundle, status=2, cwd=self.home).stderr)

    def test_a_changed_run_that_asks_for_more_is_undecided(self):
        (self.folder / "unread").write_text("text")
        (self.folder / "folder").mkdir()
        self.scenario(check="echo $OCTO_FILES/*")
        self.pack(status=0)
        self.replay("--record", "run.plan", status=0)
        plan = (self.home / "run.plan").read_text()
        self.assertIn(f"\nbundle {self.bundle.resolve()}\n", plan)
        for command, why in [("test -e /usr/bin/cat", "looks for /usr/bin/cat,"), ("test -f $OCTO_FILES/unread", None),
                             ("read line <$OCTO_FILES/unread", "opens /octo/files/unread,"),
                             ("echo $OCTO_FILES/folder/*", "lists /octo/files/folder,"),
                             ("! test -e $OCTO_FILES/new", None)]:
            (self.home / "edited.plan").write_text(plan.replace("echo $OCTO_FILES/*", command))
            run = json.loads(self.replay("--json", plan="edited.plan", status=4 if why else 0).stdout)
            self.assertIn(why or "", run["why"] or "")

    def test_a_minimized_bundle_is_a_bundle(self):
        self.forgetful()
        signature = self.pack()["signature"]
        shutil.rmtree(self.folder)
        self.tool("octo-min", self.bundle, "-o", "small", "--jobs", 1, "--for", 0, status=0, cwd=self.home)
        self.bundle.unlink()
        run = json.loads(self.replay("--json", plan="small").stdout)
        self.assertEqual((run["signature"], run["stale"]), (signature, None))

    def test_a_bundle_beside_the_scenario_changes_no_run(self):
        self.scenario(check="echo $OCTO_FILES/*")
        first = self.run_seed()["hash"]
        self.bundle = self.folder / "run"
        self.assertEqual((self.pack(status=0)["hash"], self.run_seed()["hash"]), (first, first))

    def test_damage_is_refused(self):
        self.forgetful()
        self.pack()
        whole = self.bundle.read_bytes()
        places = 0, 5, 16, 22, 40, len(whole) // 2, -2
        flipped = [whole[:at] + bytes([whole[at] ^ 4]) + whole[at + 1:] for at in places]
        for data in [*flipped, whole[:1], whole[:30], whole[:len(whole) // 2], whole[:-1], whole + b"\0"]:
            self.bundle.write_bytes(data)
            self.assertRegex(self.replay(status=2).stderr, "damaged|neither a plan nor a bundle|not text")
        self.bundle.write_bytes(whole[:12] + b"\3" + whole[13:])
        self.assertIn("has format 3", self.replay(status=2).stderr)

    def test_the_format_of_the_manual_and_what_differs(self):
        def text(value):
            return struct.pack("<I", len(value)) + value

        def write(plan, *paths):
            body = struct.pack("<QB", 1, 0) + text(b"0.0.1") + text(b"fpu novel") + text(b"") + text(plan)
            body += struct.pack("<II", len(paths), 0)
            body += b"".join(text(path) + struct.pack("<IQQiB", 0, 0, 0, -2**31, 0) for path in paths)
            data = b"\x89octo-bundle\1\0\0\0\x04\x22\x4d\x18\x60\x40\x82" + struct.pack("<I", len(body) | 1 << 31)
            data += body + bytes(4)
            self.bundle.write_bytes(data + hashlib.blake2b(data, digest_size=32).digest())

        self.scenario(check="true")
        plan = b"octo-plan 2\nscenario x.yaml\n" + re.sub(rb"(?m)^(?=.)", b"| ",
                                                          (self.folder / "test.yaml").read_bytes())
        write(plan, b"/bin", b"/etc", b"/var")
        done = self.replay(status=4)
        self.assertIn("/bin/sh gives ENOENT", done.stdout)
        self.assertIn("not the run that was packed", done.stdout)
        self.assertIn("trap cpuid", done.stdout)
        for note in "from release 0.0.1", "has lost novel", "has gained tsc":
            self.assertIn(note, done.stderr)
        for paths in [b"/../escape"], [b"relative"], [b"/a//b"], [b"/b", b"/a"], [b"/a", b"/a"]:
            write(plan, *paths)
            self.assertIn("damaged", self.replay(status=2).stderr)
        for other in b"", b"octo-plan 2\n", b"octo-plan 2\nbundle run.bundle\n":
            write(other)
            self.assertRegex(self.replay(status=2).stderr, "no plan of programs|bundle needs a file, once")

    def test_flags_that_do_not_fit(self):
        self.forgetful()
        for words in (["--seeds", "1..2"], ["--seed", 1, "--until", 5], ["--seed", 1, "--record", "x"]):
            self.tool("octo-sim", "--scenario", "test.yaml", "--pack", "x", *words, status=2)
        self.assertIn("cannot write", self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--pack", "no/x",
                                                status=2).stderr)
        self.assertIn("host: programs", self.tool("octo-sim", "--ops", 1, "--pack", "x", status=2).stderr)
        self.assertIn("--replay", self.tool("octo-sim", "--near", 3, status=2).stderr)
        self.assertEqual(sorted(os.listdir(self.folder)), ["node.sh", "test.yaml"])


class Roots(Case):
    def setUp(self):
        super().setUp()
        self.root = self.folder / "tree"
        install(self.root, "sh", "sleep", "cat")

    def test_links_never_lead_out(self):
        (self.folder / "outside").write_text("outside\n")
        (self.root / "outside").write_text("inside\n")
        for name, target in {"up": "../outside", "far": "../../../../outside", "absolute": "/outside", "var": "/bin",
                             "host": self.folder / "outside", "parent": "..", "etc": self.folder}.items():
            (self.root / name).symlink_to(target)
        self.scenario(root="tree", check="cat /up /far /absolute /parent/outside /../outside /var/tmp/../../outside; "
                      "for name in /host /etc/outside /usr/bin/env $OCTO_FILES/tree/host; "
                      "do ! test -e $name || exit; done")
        self.assertEqual(self.output(), "inside\n" * 6)

    def test_the_interpreters_are_those_of_the_root(self):
        loader = next(self.root.glob("lib64/ld-*"))
        name = b"/lib64/" + loader.name.encode()
        other = name.replace(b"ld-", b"my-")
        (self.root / "bin/moved").write_bytes((self.root / "bin/cat").read_bytes().replace(name, other, 1))
        (self.root / "bin/script").write_text("#!/bin/moved\n")
        (self.root / "bin/cut").write_bytes((self.root / "bin/cat").read_bytes()[:2000])
        for program in "moved", "script", "cut":
            (self.root / "bin" / program).chmod(0o755)
        self.scenario(root=self.root, check="script; echo $?; cut; echo $?")
        self.assertRegex(self.output(), r"not found\n127\nSegmentation fault\n139\n")
        shutil.copy(loader, self.root / other[1:].decode())
        self.assertRegex(self.output(), r"^#!/bin/moved\n0\n")
        loader.unlink()
        self.assertIn("the interpreter of /bin/sh gives ENOENT", self.run_seed()["why"])

    def test_the_place_of_a_root_changes_no_run(self):
        runs = []
        for root in "tree", "a/copy/with/a/much/longer/name":
            if root != "tree":
                shutil.copytree(self.root, self.folder / root)
            self.scenario(root=root, check="echo /* /bin/*; cat /proc/self/maps")
            run = self.run_seed("--memory-hash")
            runs.append((run["verdict"], run["hash"], run["memory_hash"]))
        self.assertEqual(runs[0], ("ok", *runs[1][1:]))

    def test_each_role_has_its_own(self):
        shutil.copytree(self.root, self.folder / "newer")
        (self.root / "release").write_text("1\n")
        (self.folder / "newer/release").write_text("2\n")
        node = "'cd /tmp/..; cat release /proc/self/root/release || echo none; exec sleep 1000'"
        roles = "".join(f"  {name}:\n    count: 1\n    node: {node}\n{root}" for name, root in
                        [("old", "    root: tree\n"), ("new", "    root: newer\n"), ("plain", "")])
        (self.folder / "test.yaml").write_text(
            f"name: test\nsummary: a test\nhost: programs\nmix: none\nroles:\n{roles}"
            "programs:\n  check: '! test -e /release'\n  time: 100ms\n")
        packed = self.run_seed("--pack", "run.bundle")
        for name in "tree", "newer":
            shutil.rmtree(self.folder / name)
        done = self.tool("octo-sim", "--replay", "run.bundle", "--keep", "kept", "--json", status=0)
        self.assertEqual(json.loads(done.stdout)["hash"], packed["hash"])
        self.assertEqual([(self.folder / f"kept/{role}1.log").read_text()[-4:] for role in ("old", "new", "plain")],
                         ["1\n1\n", "2\n2\n", "one\n"])

    def test_a_missing_root(self):
        self.scenario(root="tree", check="true")
        self.run_seed("--record", "run.plan")
        self.root.rename(self.folder / "gone")
        self.assertRegex(self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr,
                         r"test.yaml:9: .*'root' needs")
        self.assertIn("'root' needs", self.tool("octo-sim", "--replay", "run.plan", status=2).stderr)


class LostFailures(Packed):
    def test_a_replay_that_passes_says_first_that_it_shows_nothing(self):
        self.forgetful()
        self.run_seed("--record", self.bundle)
        self.assertRegex(self.replay("--near", 2).stdout, "^2 of 2 tries showed the failure")
        (self.folder / "node.sh").write_text("exec sleep 1000\n")
        for words in [], ["-q"]:
            text = execute(TOOLS / "octo-sim", "--replay", self.bundle, *words, status=0,
                           stderr=subprocess.STDOUT).stdout
            self.assertRegex(text,
                             "^warning: this run shows nothing about a fix: .*its inputs have changed.*\n.*--verify")
            self.assertIn("/octo/files/node.sh has changed", text)
        self.assertIn("nothing about a fix", json.loads(self.replay("--json", status=0).stdout)["caveat"])
        self.assertRegex(self.replay("-q", plan=self.home, status=0).stdout,
                         "run.bundle\n +warning +this run shows nothing")
        self.assertRegex(self.replay("--near", 2, status=0).stdout, "^0 of 2 tries showed the failure; .* 2 passed")

    def test_near_finds_a_failure_that_needs_another_schedule(self):
        self.scenario(check="test $(od -An -N1 -tu1 /dev/urandom) -gt 100")
        seed = next(seed for seed in range(1, 30) if self.run_seed("--record", "a.plan", seed=seed)["verdict"] != "ok")
        plan = self.folder / "a.plan"
        summary, run = map(json.loads,
                           self.replay("--near", 12, "--json", "--pack", self.bundle, plan=plan).stdout.splitlines())
        self.assertEqual(summary["showed"] + summary["passed"], 12)
        self.assertNotIn(0, (summary["showed"], summary["passed"]))
        again = json.loads(self.replay("--json").stdout)
        self.assertEqual((again["seed"], again["hash"], again["signature"]), (seed, run["hash"], summary["expect"]))


if __name__ == "__main__":
    unittest.main()
