#!/usr/bin/env python3
"""The files of tools/release work in a Debian without a compiler, for an ordinary user, under a filter like Docker's.

usage: test_download.py BUILD FOLDER [CASE]...

It needs root, mmdebstrap and a Debian mirror. The roots are made once, in BUILD/roots/.
"""
import pathlib
import re
import shutil
import sys
import tarfile
import tempfile
import unittest

from scenario import BUILD, execute
import test_travel

FOLDER = pathlib.Path(sys.argv.pop(1)).resolve()
ARCHIVE, = FOLDER.glob("*-linux-x86_64.tar.gz")
ENTER = ('mount -t proc proc "$0/proc" && mount --bind /dev/null "$0/dev/null" && '
         f'exec chroot --userspec={test_travel.NOBODY} "$0" "$@"')


class Files(unittest.TestCase):
    def test_checksums(self):
        done = execute("sha256sum", "--check", "SHA256SUMS", cwd=FOLDER, status=0)
        self.assertEqual(done.stdout.count(": OK"), len(list(FOLDER.iterdir())) - 1)

    def test_licences(self):
        with tarfile.open(ARCHIVE) as archive:
            names = {name.partition("/licenses/")[2].removesuffix(".copyright") for name in archive.getnames()}
        self.assertLessEqual({"elfutils", "expat", "glibc", "jansson", "libarchive", "libsodium", "libyaml", "libzstd",
                              "libiberty", "lz4", "sqlite3", "xxhash", "LGPL-2.1"}, names)


class Debian12(test_travel.Rooted):
    suite = "bookworm"

    def setUp(self):
        super().setUp()
        self.root = self.debian(f"download-{self.suite}", "--include=redis-server,curl,python3-venv")
        self.work = pathlib.Path(tempfile.mkdtemp(dir=self.root / "home"))
        self.addCleanup(shutil.rmtree, self.work)
        shutil.copytree(FOLDER, self.work, dirs_exist_ok=True)
        shutil.copy(BUILD / "tests/without", self.work)
        self.work.chmod(0o777)
        self.inside("! command -v cc gcc")

    def inside(self, command, status=0):
        home = f"/home/{self.work.name}"
        done = execute("unshare", "--mount", "--net", "sh", "-c", ENTER, self.root, f"{home}/without", "privileges", "sh",
                       "-ec", f"cd; {command}", status=status, timeout=None,
                       env={"PATH": f"{home}/moved/bin:/usr/sbin:/usr/bin", "HOME": home})
        return done.stdout + done.stderr

    def use(self):
        here = self.tool("octo-sim", "--seed", 42, "--nodes", 5, status=0).stdout
        self.assertIn(re.search(r"trace hash \w+", here)[0], self.inside("octo-sim --seed 42 --nodes 5"))
        self.inside("cp moved/share/doc/octo/examples/project/scenarios/redis* .; sed -i s/always/everysec/ redis.conf")
        found = self.inside("octo-sim --scenario redis.yaml --seeds 1..40", status=1)
        seed = re.search(r"--seed (\d+)", found)[1]
        self.inside(f"octo-min --scenario redis.yaml --seed {seed} --for 10s -o lost.plan")
        self.assertIn("acknowledged", self.inside("octo-sim --replay lost.plan --trace run.trace", status=1))
        self.inside("octo-view run.trace -o run.html; octo-check --version; octo-farm --version")
        self.assertIn("/moved/share/doc/octo/docs/scenarios.md",
                      self.inside("echo 'qqqqqqqq: 1' >>redis.yaml; octo-sim --scenario redis.yaml", status=2))
        self.assertIn("/moved/share/doc/octo/docs/programs/guide.md", self.inside("mkdir -p new; cd new; octo-sim --init server"))

    def test_the_archive(self):
        self.inside(f"tar -xzf {ARCHIVE.name}; mv octo-*/ moved")
        self.use()

    def test_the_wheel(self):
        self.inside("python3 -m venv moved; pip install --no-index ./*.whl")
        self.use()

    def test_the_jobs_of_the_example_project(self):
        night = "cd project; ci/octo shard 1/1 --seeds 1..4; ci/octo merge"
        self.inside(f"tar -xzf {ARCHIVE.name}; mv octo-*/ moved; cp -r moved/share/doc/octo/examples/project .")
        self.inside("sed -i 's/seats:build.seats //; s/.*meson .*/:/' project/ci/octo")
        self.assertIn("write is lost", self.inside(f"sed -i s/always/everysec/ project/scenarios/redis.conf; {night}", status=1))
        self.assertIn("write is lost", (self.work / "project/findings/redis/index.html").read_text())
        self.inside("project/ci/octo change --seeds 1..4")
        self.assertIn("fixed", self.inside(f"sed -i s/everysec/always/ project/scenarios/redis.conf; {night}"))


class Debian13(Debian12):
    suite = "trixie"


if __name__ == "__main__":
    unittest.main()
