#!/usr/bin/env python3
"""Stray files of the host change no run, and a replay names the other files that differ.

usage: test_host_files.py BUILD [CASE]...

The cases of Strays need permission to make a mount namespace, and the sources of locales.
"""
import json
import os
import random
import re
import shutil
import struct
import unittest

from scenario import TOOLS, Case, execute


class Strays(Case):
    def setUp(self):
        super().setUp()
        self.folder = self.home / "scenario"
        self.folder.mkdir()
        self.unshare = "unshare", "--mount", *["--map-root-user"] * (os.geteuid() != 0)
        if execute(*self.unshare, "mount", "--bind", self.home, self.home).returncode != 0:
            self.skipTest("it cannot make a mount namespace")

    def host(self, name, files):
        """Returns the mounts for a host whose folders have only these files."""
        mounts = {}
        for folder, contents in files.items():
            mounts[folder] = self.home / name / folder.replace("/", "-")
            mounts[folder].mkdir(parents=True)
            for path, data in contents.items():
                (mounts[folder] / path).parent.mkdir(parents=True, exist_ok=True)
                (mounts[folder] / path).write_bytes(data)
        return mounts

    def on(self, mounts, *words, status=0, tool="octo-sim"):
        script = "".join(f"mount --bind {source} {target}; " for target, source in mounts.items())
        return execute(*self.unshare, "sh", "-ec", script + 'exec "$@"', "sh", TOOLS / tool, *words, cwd=self.folder,
                       status=status)

    def hashes(self, hosts, *words):
        return {json.loads(self.on(host, *words, "--json").stdout)["hash"] for host in hosts}

    def archive(self, *names):
        """Returns an archive of locales that have these names, and the date format of Germany."""
        if not os.path.exists("/usr/share/i18n/locales/de_DE"):
            self.skipTest("the package locales is not installed")
        top = self.home / "made"
        (top / "usr/lib/locale").mkdir(parents=True, exist_ok=True)
        for name in names:
            execute("localedef", f"--prefix={top}", "-i", "de_DE", "-f", "ISO-8859-1", name, status=0)
        return (top / "usr/lib/locale/locale-archive").read_bytes()

    def test_hosts_with_other_strays_make_the_same_run(self):
        zone = struct.pack(">4s16x6Iixx4s", b"TZif", 0, 0, 0, 0, 1, 4, 3600, b"ODD")
        hosts = [self.host("bare", {"/usr/share/locale": {}, "/usr/share/zoneinfo": {}, "/usr/lib/locale": {}}),
                 self.host("full", {"/usr/share/locale": {"locale.alias": b"# none\n", "C/LC_MESSAGES/coreutils.mo": b""},
                                    "/usr/share/zoneinfo": {"UTC": zone, "Etc/UTC": zone},
                                    "/usr/lib/locale": {"locale-archive": bytes(9000)}})]
        self.scenario(node="echo 1 >new; mv new state; mv absent x; exec sleep 9", time="100ms",
                      check="test $(date +%Z)$(env -u TZ date +%Z) = UTCUTC && test $(ls /usr/share/zoneinfo/Etc) = UTC")
        self.assertEqual(len(self.hashes(hosts, "test.yaml", "--seed", 1, "--record", "plan")), 1)
        self.assertEqual(self.on(hosts[0], "--replay", "plan", "--strict").stderr, "")

    def test_a_zone_that_is_asked_for_is_an_input(self):
        hosts = [self.host(name, {"/usr/share/zoneinfo": {"Etc/Mine": struct.pack(
            ">4s16x6Iixx4s", b"TZif", 0, 0, 0, 0, 1, 4, 3600, name.encode())}}) for name in ("ONE", "TWO")]
        self.scenario(check="test $(TZ=Etc/Mine date +%Z) = ONE", time="100ms")
        self.on(hosts[0], "test.yaml", "--seed", 1, "--record", "plan")
        self.assertIn("/usr/share/zoneinfo/Etc/Mine has changed", self.on(hosts[1], "--replay", "plan", status=1).stderr)

    def test_a_root_has_its_own(self):
        (self.folder / "root").symlink_to("/")
        self.scenario(root="root", check="test -s /usr/share/locale/locale.alias", time="100ms")
        self.on(self.host("a", {"/usr/share/locale": {"locale.alias": b"#\n"}}), "test.yaml", "--seed", 1)

    def test_an_archived_locale_is_an_input_and_its_neighbours_are_not(self):
        bare, one, two = (self.host(str(n), {"/usr/lib/locale": {"locale-archive": self.archive(*names)} if names else {}})
                          for n, names in enumerate(([], ["de_DE"], ["de_AT"])))
        self.scenario(check="test $(LC_ALL=de_DE date -d 2026-01-05 +%A) = Montag", time="100ms")
        hashes = self.hashes([one, two], "test.yaml", "--seed", 1, "--record", "plan")
        self.assertEqual(len(hashes), 1)
        self.assertIn("/usr/lib/locale/de_DE/LC_TIME is missing", self.on(bare, "--replay", "plan", status=1).stderr)
        self.on(one, "--replay", "plan", "--pack", "bundle")
        self.assertEqual(self.hashes([bare], "--replay", "bundle"), hashes)
        for host in one, two:
            self.on(host, "--scenario", "test.yaml", "--seeds", "1..2", "--jobs", 1, "--db", "db", tool="octo-farm")
        self.scenario(check="locale -a | grep -x de_AT", time="100ms")
        self.on(two, "test.yaml", "--seed", 1)

    def test_a_damaged_archive_harms_only_its_locales(self):
        whole, dice = self.archive("de_DE"), random.Random(1)
        slots, count = struct.unpack_from("<I4xI", whole, 8)
        used = next(at for at in range(slots, slots + 12 * count, 12) if whole[at + 8:at + 12] != bytes(4))
        name, record = struct.unpack_from("<II", whole, used + 4)
        places = [*range(20), *range(used, used + 12), *range(name, name + 6), *range(record, record + 40)]
        self.scenario(check="cat /usr/lib/locale/*/LC_[NT]* >/dev/null; true", time="100ms")
        for trial in range(20):
            data = bytearray(whole[:dice.choice([len(whole)] * 4 + [dice.choice(places)])])
            for at in dice.sample(places, 3):
                data[at:at + 1] = [dice.choice([0, 47, 255])]
            self.on(self.host(str(trial), {"/usr/lib/locale": {"locale-archive": data}}), "test.yaml", "--seed", 1)


class Replays(Case):
    def setUp(self):
        super().setUp()
        self.folder, self.outside = self.home / "scenario", self.home / "out side"
        self.folder.mkdir()
        (self.outside / "listed").mkdir(parents=True)
        for name in "read", "seen", "listed/old", "a=b c", ".secret":
            (self.outside / name).write_text("1\n")

    def record(self, command, key="check"):
        self.scenario(time="100ms", **{"check": "true", key: f"cd '{self.outside}'; {command}; true"})
        self.assertEqual(self.run_seed("--record", "plan")["verdict"], "ok")
        self.assertEqual(self.notes(), [])

    def notes(self):
        text = self.tool("octo-sim", "--replay", "plan", status=0).stderr.replace(f"{self.outside.resolve()}/", "")
        return re.findall("since the plan was made, (.*)", text)

    def rewrite(self, name):
        """Keeps the size and the time."""
        before = (self.outside / name).stat()
        (self.outside / name).write_text("2\n")
        os.utime(self.outside / name, ns=(before.st_atime_ns, before.st_mtime_ns))

    def test_each_kind_of_change_is_named(self):
        self.record("cat read a=b\\ c; test -e seen; test -e flag; echo listed/*")
        self.assertNotRegex((self.folder / "plan").read_text().split("\nhost programs")[1], r"\b(flag|old)\b")
        (self.outside / "unrelated").touch()
        self.assertEqual(self.notes(), [])
        self.rewrite("read")
        os.utime(self.outside / "a=b c", (1, 1))
        (self.outside / "seen").rename(self.outside / "flag")
        (self.outside / "listed/old").rename(self.outside / "listed/new")
        self.assertCountEqual(self.notes(), ["read has changed", "a=b c has another time of modification", "seen is missing",
                                             "flag is new", "listed/new is new", "listed/ has lost names"])

    def test_a_long_listing_is_one_hash_that_shows_a_new_name(self):
        for number in range(100):
            (self.outside / f"listed/{number}").touch()
        self.record("echo listed/*")
        self.assertRegex((self.folder / "plan").read_text(), r"(?m)^host-files \.=x\w{12} /.*/listed/$")
        (self.outside / "listed/new").touch()
        self.assertEqual(self.notes(), ["listed/new is new"])
        (self.outside / "listed/7").unlink()
        self.assertEqual(self.notes(), ["listed/ has other names"])

    def test_files_share_their_extension_and_their_time(self):
        names = "listed/a.tar.gz", "listed/b=.tar.gz", "listed/c%.tar.gz", "listed/d"
        for name in names:
            (self.outside / name).write_text("1\n")
            os.utime(self.outside / name, (10**9, 10**9))
        self.record(f"cat {' '.join(names)}")
        self.assertRegex((self.folder / "plan").read_text(), r" a.tar.gz=c\w{12} b%3D%=c\w{8} c%25%=c\w{8} d=c\w{8} /")
        self.rewrite(names[1])
        os.utime(self.outside / names[2], (1, 1))
        self.assertEqual(self.notes(), [f"{names[1]} has changed", f"{names[2]} has another time of modification"])

    def test_the_files_of_a_setup_count(self):
        self.record("cat read", key="setup-once")
        self.rewrite("read")
        self.assertEqual(self.notes(), ["read has changed"])

    def test_a_plan_has_no_digest_of_a_hidden_file(self):
        self.record("cat .secret")
        plan = (self.folder / "plan").read_text()
        self.rewrite(".secret")
        self.run_seed("--record", "plan")
        self.assertEqual((self.folder / "plan").read_text(), plan)

    def test_a_package_of_python_is_named(self):
        (self.outside / "package.py").write_text("x = 1\n")
        execute("/usr/bin/python3", "-m", "compileall", self.outside, status=0)
        self.record("/usr/bin/python3 -Sc 'import package'")
        shutil.rmtree(self.outside / "__pycache__")
        self.assertRegex("\n".join(self.notes()), r"__pycache__/package\.\S+ is missing")
        (self.outside / "package.py").write_text("x = 22\n")
        self.assertIn("package.py has changed", self.notes())

    def test_a_committed_plan_does_not_name_the_folders_above_its_project(self):
        project, cache = self.home / "alice/code/project", {"XDG_CACHE_HOME": str(self.home / "cache")}
        (project / ".git").mkdir(parents=True)
        self.tool("octo-sim", "--seeds", "1..1", "--", "/bin/sh", "-c", 'test -e "$PWD/flag"', cwd=project, env=cache, status=1)
        plan, = self.home.glob("cache/octo/tests/*/*.plan")
        self.assertNotRegex(plan.read_text(), "host-files .*alice")
        shutil.copy(plan, project / "saved.plan")
        copy = project.rename(self.home / "copy")
        shutil.rmtree(self.home / "alice")
        self.assertNotIn("is missing", self.tool("octo-sim", "saved.plan", cwd=copy, env=cache, status=1).stderr)

    def test_a_story_that_quotes_a_mark_leaves_its_plan_portable(self):
        project, cache = self.home / "alice/project", {"XDG_CACHE_HOME": str(self.home / "cache")}
        (project / ".git").mkdir(parents=True)
        self.tool("octo-sim", "--seeds", "1..1", "--", "/bin/sh", "-c", r'printf "no \74project>\n" >&2; exit 1',
                  cwd=project, env=cache, status=1)
        plan, = self.home.glob("cache/octo/tests/*/*.plan")
        self.tool("octo-min", plan, "-o", "small.plan", cwd=project, env=cache, status=0)
        small = (project / "small.plan").read_text()
        self.assertRegex(small, "(?m)^#.*no <project>")
        self.assertRegex(small, "(?m)^project ")
        self.assertNotRegex(small, "(?m)^[^#].*alice")

    def test_many_changes_are_counted(self):
        for number in range(300):
            (self.outside / f"listed/a-long-name-{number}").touch()
        self.record("for f in listed/a*; do test -e $f; done")
        shutil.rmtree(self.outside / "listed")
        self.assertIn("note: 261 more inputs differ", self.tool("octo-sim", "--replay", "plan", status=0).stderr)

    def test_a_malformed_header_is_refused(self):
        self.scenario(check="true")
        for value in ("/usr/", "a=s000000000000", "a=s000000000000 /usr", "a=s0 /", "a=x000000000000 /", "a /", "a= /",
                      "=s000000000000 /", "a%2Fb=s000000000000 /", "a%0=s000000000000 /", ".=a123 /", "a=l123456 /",
                      "a%=s00000000 /", ".=x1234 /", f"a.{'b' * 200}=s00000000 {'c' * 200}%=s00000000 /",
                      "a" * 256 + "=s000000000000 /", ".=l /" + "a" * 5000 + "/"):
            (self.folder / "plan").write_text(f"octo-plan 2\nscenario test.yaml\nhost-files {value}\n")
            self.assertIn("host-files needs", self.tool("octo-sim", "--replay", "plan", status=2).stderr, value)


if __name__ == "__main__":
    unittest.main()
