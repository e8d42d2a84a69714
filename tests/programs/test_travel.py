#!/usr/bin/env python3
"""Failures travel: their bundles replay with the same trace hash as another user, in a Debian that has only Octo.

usage: test_travel.py BUILD [CASE]...

It needs root, mmdebstrap, a Debian mirror, the packages of the examples, and Go and micromamba for the servers that
Debian lacks. The roots are made once, in BUILD/roots/.
"""
import json
import os
import pathlib
import re
import shutil
import unittest

from published import published_write
from scenario import BUILD, EXAMPLES, TOOLS, Case, example, execute

NOBODY = "65534:65534"
MUST_FAIL = ["etcd-no-fsync", "etcd-no-pre-vote", "etcd-rollback", "etcd-serializable", "etcd-watch", "leveldb",
             "lmdb-nosync", "nats-blocks", "nats-snapshots", "patroni-async", "postgres-async",
             "postgres-bank-read-committed", "redis-group-unclaimed",
             "postgres-read-committed", "postgres-repeatable-read", "redis-everysec", "redis-lease", "redis-lock",
             "redis-log-snapshots", "redis-queue-retry", "redis-sentinel", "sqlite-off"]
MOST_BYTES = 20_000_000  # of a bundle of Redis


class Rooted(Case):
    suite = "bookworm"

    def debian(self, name, *flags):
        self.needs("mmdebstrap")
        if os.geteuid() != 0:
            self.skipTest("it needs root")
        root = BUILD / "roots" / name
        if not root.exists():
            new = root.with_suffix(".new")
            shutil.rmtree(new, ignore_errors=True)
            new.parent.mkdir(exist_ok=True)
            execute("mmdebstrap", "--variant=essential", *flags, self.suite, new, status=0, timeout=None)
            new.rename(root)
        return root


class Travel(Rooted):
    def setUp(self):
        super().setUp()
        self.root = self.debian("bare")
        shutil.copy(TOOLS / "octo-sim", self.root / "usr/bin")
        for library in re.findall(r"=> /(\S+)", execute("ldd", TOOLS / "octo-sim").stdout):
            if not (self.root / library).exists():
                shutil.copy(f"/{library}", self.root / library)
        for program in "python3", "redis-server", "etcd", "git", "java":
            self.assertFalse(os.path.lexists(self.root / "usr/bin" / program))

    def pack(self, *words):
        self.bundle = self.root / "tmp" / f"{self.id()}.bundle"
        self.addCleanup(self.bundle.unlink, missing_ok=True)
        done = self.tool("octo-sim", *words, "--json", "--pack", self.bundle, cwd=EXAMPLES.parent.parent, timeout=None)
        self.assertIn(done.returncode, (0, 1, 4), done.stdout + done.stderr)
        return json.loads(done.stdout)

    def travel(self, name, packed):
        self.bundle.chmod(0o644)
        done = execute("unshare", "--mount", f"--mount-proc={self.root}/proc", "chroot", f"--userspec={NOBODY}",
                       self.root, "octo-sim", "--json", "--replay", f"/tmp/{self.bundle.name}",
                       env={"PATH": "/usr/sbin:/usr/bin"}, timeout=None)
        self.assertTrue(done.stdout, done.stderr)
        run = json.loads(done.stdout)
        self.assertEqual([run["hash"], run["signature"], run["stale"]], [packed["hash"], packed["signature"], None])
        size = self.bundle.stat().st_size
        print(f"{name}: {size / 1e6:.1f} MB, hash {run['hash']}, {run['signature']}", flush=True)
        if name.startswith("redis"):
            self.assertLessEqual(size, MOST_BYTES)


class Findings(Travel):
    """test_pairs.py checks that each plan shows its defect."""

    def finding(self, plan):
        self.travel(plan.stem, self.pack("--replay", plan))


class Examples(Travel):
    def example(self, name):
        folder = pathlib.Path(shutil.copytree(EXAMPLES, BUILD / "travel", dirs_exist_ok=True))
        scenario = published_write(name, folder) if name == "patroni-async" else example(f"{name}.yaml", folder)
        folder = scenario.parent
        if name.startswith("nats") and not (folder / "nats-server").exists():
            module = re.search(r"github.com/\S+@\S+", (folder / "nats.yaml").read_text())[0]
            execute("go", "install", module, variables={"GOBIN": str(folder)}, status=0, timeout=None)
        if name == "etcd-rollback" and not (folder / "old-etcd").exists():
            execute("micromamba", "create", "--quiet", "--yes", "--prefix", folder / "old-etcd", "--override-channels",
                    "--channel", "conda-forge", "etcd=3.3", status=0, timeout=None)
        runs = (self.pack("--scenario", scenario, "--seed", seed) for seed in range(1, 65))
        self.travel(name, next(run for run in runs if run["verdict"] == "broken"))


for path in sorted((EXAMPLES / "findings").glob("*.plan")):
    setattr(Findings, f"test_{path.stem.replace('-', '_')}", lambda self, plan=path: self.finding(plan))
for stem in MUST_FAIL:
    setattr(Examples, f"test_{stem.replace('-', '_')}", lambda self, name=stem: self.example(name))


class Server(Rooted):
    def test_redis_runs_from_a_root(self):
        (self.folder / "build-root").symlink_to(self.debian("redis", "--include=redis-server"))
        copy = pathlib.Path(shutil.copytree(EXAMPLES, self.folder / "examples/programs"))
        run = self.run_seed("--record", "run.plan", scenario=copy / "redis/redis-root.yaml", timeout=None)
        self.assertEqual(run["verdict"], "ok", run["why"])
        self.assertGreater(run["acked"], 0)
        self.assertRegex((self.folder / "run.plan").read_text(), r"input \w+ /octo/root-n1/usr/bin/redis-check-rdb\n")


if __name__ == "__main__":
    unittest.main()
