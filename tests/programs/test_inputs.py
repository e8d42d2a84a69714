#!/usr/bin/env python3
"""A result belongs to the programs that gave it. usage: test_inputs.py BUILD"""
import json
import lzma
import os
import re
import shutil
import sqlite3
import struct
import subprocess
import unittest

from scenario import HERE, TOOLS, Case
from harness import execute, wait_for

GOOD, BAD = "exec sleep 9\n", "exit 1 # no.\n"


class Farms(Case):
    def setUp(self):
        self.folder, self.outside = self.home / "scenario", self.home / "outside"
        (self.folder / "conf.d").mkdir(parents=True)
        self.outside.mkdir()
        for path, text in ("server", GOOD), ("needed", ""), ("../outside/v1", "true"), ("../outside/v2", BAD):
            (self.folder / path).write_text(text)
        (self.outside / "current").symlink_to("v1")
        self.scenario(check="true", time="100ms", node=(
            f"cd $OCTO_FILES; echo *; . {self.outside}/current; test -e needed -a ! -e flag || exit 1; "
            "for f in conf.d/*; do test -f $f && exit 1; done; . ./server"))

    def farm(self, *words, db="db", status):
        return self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..2", "--jobs", 1, "--db", db, *words,
                         status=status)

    def sql(self, db, statement):
        connection = sqlite3.connect(self.folder / db, isolation_level=None)
        rows = connection.execute(statement).fetchall()
        connection.close()
        return rows

    def rebuild(self):
        """Keeps the size and the time of the file."""
        before = (self.folder / "server").stat()
        (self.outside / "new").write_text(BAD)
        os.utime(self.outside / "new", ns=(before.st_atime_ns, before.st_mtime_ns))
        (self.outside / "new").rename(self.folder / "server")

    def is_noticed(self, change, words):
        self.farm(status=0)
        change()
        self.assertIn(words, self.farm(status=2).stderr)
        self.assertIn("[new]", self.farm("--mended", status=1).stdout)
        self.assertEqual(self.sql("db", "SELECT DISTINCT verdict FROM run"), [("broken",)])

    def test_a_rebuilt_program(self):
        self.is_noticed(self.rebuild, "/octo/files/server has changed")

    def test_a_file_outside_the_folder(self):
        self.is_noticed(lambda: (self.outside / "v1").write_text(BAD), "outside/v1 has changed")

    def test_a_link_to_another_release(self):
        (self.outside / "next").symlink_to("v2")
        self.is_noticed(lambda: (self.outside / "next").rename(self.outside / "current"), "current has changed")

    def test_a_file_that_was_missing(self):
        self.is_noticed((self.folder / "flag").touch, "flag is new")

    def test_a_file_that_was_never_opened(self):
        self.is_noticed((self.folder / "needed").unlink, "needed is missing")

    def test_a_listed_folder(self):
        self.is_noticed((self.folder / "conf.d/a").touch, "conf.d has changed")

    def lists(self, pattern):
        """The node fails unless a.conf is the only match of the pattern. It looks up no match."""
        (self.folder / "a.conf").touch()
        self.scenario(check="true", time="100ms",
                      node=f"cd $OCTO_FILES; set -- {pattern}; test $#${{1##*/}} = 1a.conf && exec sleep 9")

    def test_a_new_name_beside_the_scenario(self):
        self.lists("*.conf")
        self.is_noticed((self.folder / "b.conf").touch, "/octo/files has changed: b.conf is new")

    def test_a_removed_name(self):
        self.lists("*.conf")
        self.is_noticed((self.folder / "a.conf").unlink, "a.conf is missing")

    def test_a_renamed_file(self):
        self.lists("*.conf")
        self.is_noticed(lambda: (self.folder / "a.conf").rename(self.folder / "b.conf"), "b.conf is new")

    def test_a_new_name_outside_the_folder(self):
        (self.outside / "a.conf").touch()
        self.lists(f"{self.outside}/*.conf")
        self.is_noticed((self.outside / "b.conf").touch, "outside has changed: b.conf is new")

    def test_a_new_name_in_a_bind_mount(self):
        (self.folder / "test.yaml").write_text(
            "name: test\nsummary: a test\nhost: programs\nmix: none\nprograms: {time: 100ms, check: 'true'}\n"
            "roles:\n  app:\n    command: [sh, -c, 'test -z \"$(ls /conf)\" && exec sleep 9']\n"
            "    volumes: ['./conf.d:/conf:ro']\n")
        self.is_noticed((self.folder / "conf.d/a").touch, "conf has changed: a is new")

    def test_a_new_log_where_logs_are_inputs(self):
        (self.folder / "a.log").write_text("true")
        self.scenario(check="true", time="100ms", node="for f in $OCTO_FILES/*.log; do . $f; done; exec sleep 9")
        self.is_noticed(lambda: (self.folder / "b.log").write_text(BAD), "b.log is new")

    def test_a_new_part_of_a_configuration_that_is_named_like_a_log(self):
        (self.folder / "conf.d/a.conf").touch()
        self.lists("conf.d/*")
        self.is_noticed((self.folder / "conf.d/audit.log").touch, "audit.log is new")

    def test_outputs_and_logs_keep_the_results(self):
        def redirected(out, *words):
            with open(self.folder / out, "w") as file:
                command = TOOLS / "octo-farm", "--scenario", "test.yaml", "--seeds", "1..2", "--db", "db", "-q", *words
                self.assertEqual(subprocess.run(command, cwd=self.folder, stdout=file, stderr=file).returncode, 0,
                                 (self.folder / out).read_text())

        self.run_seed()
        (self.folder / "old.log").touch()
        (self.folder / "teed").touch()
        redirected("first", "--plans", "plans", "--html", "page", "--junit", "unit", "--markdown", "summary",
                   "--ndjson", "lines")
        runs = self.sql("db", "SELECT * FROM run")
        (self.folder / "teed").write_text(self.farm(status=0).stdout)
        (self.folder / "old.log").rename(self.folder / "old.log.1")
        for name in "nohup.out", "out2.txt", "other.db", ".server.swp", "test.yaml~", "conf.d/.nfs01", "known":
            (self.folder / name).write_text("# unrelated\n")
        self.run_seed("--record", "one", "--trace", "trace")
        redirected("second", "--known", "known")
        redirected("third", "--mended")
        self.assertEqual(self.sql("db", "SELECT * FROM run"), runs)

    def test_a_merge_wants_equal_listings(self):
        self.farm("--shard", "1/2", db="1", status=0)
        (self.folder / "job.log").touch()
        self.farm("--shard", "2/2", db="2", status=0)
        self.tool("octo-farm", "merge", "both", "1", "2", status=0)
        (self.folder / "b.conf").touch()
        self.farm("--shard", "2/2", db="other", status=0)
        for shards in ("1", "other"), ("other", "1"):
            self.assertIn("b.conf differs", self.tool("octo-farm", "merge", "mixed", *shards, status=2).stderr)

    def test_a_shared_library_of_the_simulator(self):
        source = re.search(r"/\S*/libsqlite3\.so\S*", execute("ldd", TOOLS / "octo-farm").stdout)[0]
        copy = shutil.copy(source, self.outside)
        words = "octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--jobs", 1, "--db", "db"
        for status in 0, 2:
            done = self.tool(*words, env={"LD_LIBRARY_PATH": str(self.outside)}, status=status)
            with open(copy, "ab") as library:
                library.write(b"rebuilt")
        self.assertIn("another build", done.stderr)

    def test_equal_inputs_keep_their_results(self):
        self.farm(status=0)
        runs = self.sql("db", "SELECT * FROM run")
        (self.folder / "server").write_text(GOOD)
        (self.folder / "job.log").write_text("unrelated")
        self.folder = self.folder.rename(self.home / "moved")
        self.farm(status=0)
        self.farm("--mended", status=0)
        self.assertEqual(self.sql("db", "SELECT * FROM run"), runs)

    def test_a_merge_wants_equal_inputs(self):
        self.farm("--shard", "1/2", db="1", status=0)
        self.farm("--shard", "2/2", db="2", status=0)
        self.tool("octo-farm", "merge", "both", "1", "2", status=0)
        self.tool("octo-farm", "merge", "first", "1", status=0)
        self.rebuild()
        self.farm("--shard", "2/2", "--baseline", "both", db="other", status=1)
        self.assertIn("server differs", self.tool("octo-farm", "merge", "mixed", "first", "other", status=2).stderr)
        self.assertFalse((self.folder / "mixed").exists())

    def test_unknown_inputs_are_only_a_baseline(self):
        self.farm(status=0)
        self.sql("db", "DROP TABLE input")
        self.assertIn("unknown inputs", self.farm(status=2).stderr)
        self.assertIn("unknown inputs", self.tool("octo-farm", "merge", "out", "db", status=2).stderr)
        self.rebuild()
        self.farm("--mended", status=1)

    def test_a_database_of_an_earlier_release(self):
        """Release 0.4.0 made it from seeds 1 and 2 of a scenario `test`, whose node is `exit 1`."""
        (self.folder / "db").write_bytes(lzma.decompress((HERE / "farm-0.4.0.db.xz").read_bytes()))
        old = (self.folder / "db").read_bytes()
        self.assertIn("2 x crash", self.tool("octo-farm", "report", "db", status=1).stdout)
        self.assertIn("does not say which programs", self.tool("octo-farm", "merge", "out", "db", status=0).stderr)
        self.farm(status=2)
        self.assertEqual((self.folder / "db").read_bytes(), old)
        self.assertIn("[unconfirmed]", self.farm("--mended", status=0).stdout)
        self.tool("octo-farm", "merge", "mixed", "db", "out", status=2)
        self.rebuild()
        self.assertIn("server has changed", self.farm(status=2).stderr)
        # That release gave the exit another signature.
        self.assertRegex(self.farm("--baseline", "out", db="next", status=1).stdout, r"(?s)\[new\].*\[unconfirmed\]")

    def is_stopped(self, change, message):
        self.run_seed()
        words = TOOLS / "octo-farm", "--scenario", "test.yaml", "--for", "2m", "--jobs", "1", "--db", "db"
        with subprocess.Popen(words, cwd=self.folder, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as farm:
            wait_for(lambda: self.sql("db", "SELECT 1 FROM sqlite_master") and self.sql("db", "SELECT 1 FROM run"), "a run")
            change()
            self.assertIn(f"stopped, because {message}", farm.communicate()[1])
        self.assertEqual(farm.returncode, 3)
        self.assertEqual(self.sql("db", "SELECT DISTINCT verdict FROM run"), [("ok",)])

    def test_a_rebuild_stops_a_running_farm(self):
        self.is_stopped(self.rebuild, "/octo/files/server has changed")

    def test_a_new_name_stops_a_running_farm(self):
        self.is_stopped((self.folder / "b.conf").touch, "/octo/files has changed: b.conf is new")


class LibraryCache(Case):
    """The loader finds libneeded.so only through the cache, which a container mounts."""

    def setUp(self):
        super().setUp()
        (self.folder / "needed.c").write_text("int needed(void) { return 0; }")
        (self.folder / "main.c").write_text("int needed(void); int main(void) { return needed(); }")
        for words in ("-shared", "-fPIC", "needed.c", "-o", "libneeded.so"), ("main.c", "-L.", "-lneeded", "-o", "main"):
            self.assertEqual(execute("cc", *words, cwd=self.folder).returncode, 0)

    def install(self, unrelated, command="ulimit -v 30000 && /octo/files/main"):
        """Writes a cache in the format of glibc, whose names are in descending order."""
        names = ["lib" + "".join(chr(97 + n // 26**i % 26) for i in range(3)) + ".so" for n in range(unrelated)]
        names = sorted(["libneeded.so", *names], reverse=True)
        entries, texts = b"", b""
        for name in names:
            at = 48 + 24 * len(names) + len(texts)
            entries += struct.pack("<iIIIQ", 0x303, at + len("/octo/files/"), at, 0, 0)
            texts += f"/octo/files/{name}\0".encode()
        head = struct.pack("<20sIIB19x", b"glibc-ld.so.cache1.1", len(names), len(texts), 2)
        (self.folder / "cache").write_bytes(head + entries + texts)
        command = json.dumps(["sh", "-c", f"{command} && exec sleep 9"])
        (self.folder / "test.yaml").write_text(
            "name: test\nsummary: a test\nhost: programs\nmix: none\nprograms: {time: 100ms, check: 'true'}\n"
            f"roles:\n  app:\n    command: {command}\n    volumes: ['./cache:/etc/ld.so.cache:ro']\n")

    def hashes(self, *words):
        found = set()
        for unrelated in 0, 300, 9000:
            self.install(unrelated)
            found.add(json.loads(self.tool("octo-sim", *words, "--json", status=0).stdout)["hash"])
        return found

    def test_unrelated_libraries_change_no_seed(self):
        self.assertEqual(len(self.hashes("--scenario", "test.yaml", "--seed", 1)), 1)

    def test_a_program_that_reads_it_depends_on_it(self):
        reads = "test $(wc -c </etc/ld.so.cache) -lt 9999"
        for db, command, status in ("loads", "/octo/files/main", 0), ("reads", reads, 2):
            words = "octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--jobs", 1, "--db", db
            self.install(0, command)
            self.tool(*words, status=0)
            self.install(1, command)
            self.tool(*words, status=status)


class Plans(Case):
    def checkouts(self, name, cwd="a", node=". $OCTO_FILES/server", git=False):
        """Records a failure in the checkout a, copies that to b, and then fixes a."""
        for folder in "tests", "plans", "build", *[".git"] * git:
            (self.home / "a" / folder).mkdir(parents=True)
        self.folder = self.home / "a/tests"
        (self.folder / "server").write_text("#!/bin/sh\n" + BAD)
        (self.folder / "server").chmod(0o755)
        self.scenario(node=node, check="true")
        self.run_seed("--record", self.home / "a/plans/p.plan", scenario=name, cwd=self.home / cwd)
        shutil.copytree(self.home / "a", self.home / "b")
        (self.folder / "server").write_text("#!/bin/sh\n" + GOOD)

    def notes(self, plan, cwd, status):
        text = self.tool("octo-sim", "--replay", plan, cwd=self.home / cwd, status=status).stderr
        return re.findall("the (?:programs come from|plan uses) (.*)", text.replace(f"{self.home.resolve()}/", ""))

    def test_a_relative_name(self):
        self.checkouts("tests/test.yaml")
        self.assertEqual(self.notes("../plans", "b/build", 1), [])
        self.assertEqual(self.notes("../b/plans", "a", 0), ["a/tests, not from b/tests"])

    def test_a_name_without_its_folder(self):
        self.checkouts("test.yaml", cwd="a/tests", git=True)
        self.assertEqual(self.notes("plans/p.plan", "b", 1), [])
        self.assertEqual(self.notes("plans/p.plan", "a", 0), [])

    def test_an_absolute_name_and_a_nested_checkout(self):
        self.checkouts(self.home / "a/tests/test.yaml", git=True)
        (self.home / "b").rename(self.home / "a/b")
        self.assertEqual(self.notes("plans/p.plan", "a/b", 1), ["a/b/tests, not from a/tests"])

    def test_a_checkout_without_the_scenario(self):
        self.checkouts("tests/test.yaml")
        (self.home / "b/tests/test.yaml").unlink()
        for plan in "plans", "plans/p.plan":
            self.assertEqual(self.notes(plan, "b", 0), ["a/tests, where the plan was made"])
        self.assertIn("where the plan was made", self.tool("octo-min", "plans/p.plan", cwd=self.home / "b").stderr)

    def test_a_command_with_an_absolute_path(self):
        self.checkouts("tests/test.yaml", node=f"exec {self.home}/a/tests/server", git=True)
        self.assertEqual(self.notes("plans", "b", 0), ["a/tests/server, of the checkout in which it was made"])


if __name__ == "__main__":
    unittest.main()
