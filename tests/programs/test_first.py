#!/usr/bin/env python3
"""A first test: --init, --try, and what a report says about a test that does not start.

usage: test_first.py BUILD [Init | Seeds]
"""
import resource
import signal
import unittest

from scenario import EXAMPLES, Case

KINDS = "server", "store", "client"


class FirstCase(Case):
    def init(self, kind, name=None):
        self.folder = self.home / (name or kind)
        self.folder.mkdir()
        return self.tool("octo-sim", "--init", kind, status=0).stdout

    def edit(self, name, old, new):
        text = (self.folder / name).read_text()
        self.assertIn(old, text)
        (self.folder / name).write_text(text.replace(old, new, 1))

    def names(self):
        return sorted(path.name for path in self.folder.iterdir())


class Init(FirstCase):
    def test_it_writes_the_examples_and_the_next_command(self):
        for kind in KINDS:
            self.assertRegex(self.init(kind), r"(?m)^  \S*octo-sim octo.yaml --try$")
            for example in (EXAMPLES / "first" / kind).glob("*.*"):
                self.assertTrue((self.folder / example.name).read_text().endswith(example.read_text()), example)
                self.assertIn("EDIT", example.read_text())

    def test_it_writes_all_files_or_none(self):
        self.init("server")
        for name in self.names():
            self.folder = self.home / f"with-{name}"
            self.folder.mkdir()
            (self.folder / name).symlink_to("nowhere")
            self.assertIn(f"'{name}' exists", self.tool("octo-sim", "--init", "server", status=2).stderr)
            self.assertEqual(self.names(), [name])
            (self.folder / "nowhere").write_text("mine")
            self.tool("octo-sim", "--init=server", status=2)
            self.assertEqual((self.folder / name).read_text(), "mine")

    def test_a_write_that_fails_leaves_nothing(self):
        def limit():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (1200, 1200))

        self.assertIn("File too large", self.tool("octo-sim", "--init", "store", status=2, preexec_fn=limit).stderr)
        self.assertEqual(self.names(), [])

    def test_bad_usage_writes_nothing(self):
        for words, text in [(["serve"], "server, store, client or compose"), (["server/"], "not 'server/'"), ([""], "--init"),
                            (["store", "--seed", 1], "no other flag"), (["compose"], "compose")]:
            self.assertIn(text, self.tool("octo-sim", "--init", *words, status=2).stderr)
            self.assertEqual(self.names(), [])

    def test_compose_names_the_images(self):
        (self.folder / "compose.yaml").write_text("services:\n  db:\n    image: redis:7\n")
        compose = self.folder / "docker-compose"
        compose.write_text("""#!/bin/sh\necho '{"name": "demo", "services": {"db": {"image": "redis:7"}}}'\n""")
        compose.chmod(0o755)
        self.assertRegex(self.tool("octo-sim", "--init", "compose", env={"PATH": str(self.folder)}, status=0).stdout,
                         r"(?m)^  docker save --output images.tar redis:7\n  \S*octo-sim octo.yaml --try$")
        self.assertIn("compose: .", (self.folder / "octo.yaml").read_text())


class Seeds(FirstCase):
    def search(self, seeds, status):
        return self.tool("octo-sim", "--scenario", "octo.yaml", "--seeds", f"1..{seeds}", "-q", status=status).stdout

    def test_each_passes_as_it_is_and_finds_the_bug_that_it_mentions(self):
        for kind, name, old, new, found in [
                ("server", "server.py", "os.fsync(folder)", "", "lost"),
                ("store", "adapter.py", "= EXTRA", "= OFF", "broken"),
                ("client", "client.py", "self.peer = None  #", "#", "a client does not recover")]:
            with self.subTest(kind):
                self.init(kind)
                self.search(16, status=0)
                self.edit(name, old, new)
                self.assertIn(found, self.search(32, status=1))


if __name__ == "__main__":
    unittest.main()
