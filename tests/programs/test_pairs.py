#!/usr/bin/env python3
"""Two runs of a seed, with faults, have equal hashes of their traces and of their memory.

usage: test_pairs.py BUILD FIRST..LAST [CASE]...

The two runs are made at the same time, so each keeps the computer busy for the other. The second looks for loops that
spin after 1 ms, so the probe has to leave no mark. Compiled needs Go, Java and Rust, and downloads tokio. The other
cases need only Debian's packages. Only Examples, Stores and Compiled make pairs; the others check what the examples are
meant to show.
"""
# Reads: examples/programs/
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

from scenario import EXAMPLES, HERE, TOOLS, Case, example

FIRST, LAST = map(int, sys.argv.pop(1).split(".."))
WATCH = EXAMPLES.parent / "watch/etcd.yaml"


class Pairs(Case):
    def pairs(self, scenario="test.yaml", verdicts=("ok",)):
        runs = []
        for seed in range(FIRST, LAST + 1):
            with self.subTest(seed=seed), concurrent.futures.ThreadPoolExecutor(2) as pool:
                first, second = pool.map(lambda env: self.run_seed("--memory-hash", scenario=scenario, seed=seed, env=env),
                                         [{}, {"OCTO_PROBE_MICROSECONDS": "1000"}])
                self.assertIn(first["verdict"], verdicts, f"{first['why']}\n{first['replay']}")
                self.assertIsNotNone(first["memory_hash"])
                self.assertEqual((first["hash"], first["memory_hash"]), (second["hash"], second["memory_hash"]))
                runs.append(first)
        print(f"{self.id()}: {len(runs)} equal pairs, {sum(run['verdict'] == 'broken' for run in runs)} broken, "
              f"{sum(sum(run['faults'].values()) for run in runs)} faults", flush=True)

    def store(self, node):
        shutil.copy(HERE / "servers/client.py", self.folder)
        self.scenario(node=f"exec {node}", client="python3 -S $OCTO_FILES/client.py", clients=2, time="2s", mix="swarm",
                      more="faults:\n  kill: on\nschedule:\n  down: 300ms\n")
        self.pairs()

    def build(self, *command):
        self.needs(command[0])
        subprocess.run(command, cwd=self.folder, env={**os.environ, "CGO_ENABLED": "0"}, check=True)


class Examples(Pairs):
    def test_etcd(self):
        self.needs("etcd", module="etcd3")
        self.pairs(example("etcd.yaml"))

    def test_etcd_serializable(self):
        self.needs("etcd", module="etcd3")
        self.pairs(example("etcd-serializable.yaml"), ("ok", "broken"))

    def test_redis_sentinel(self):
        self.needs("redis-server", module="redis")
        self.pairs(example("redis-sentinel.yaml"), ("ok", "broken"))

    def test_octod(self):
        self.needs("python3", module="redis")
        if b"__asan_init" in (TOOLS / "octod").read_bytes():
            self.skipTest("a sanitizer does not work in a simulated program")
        self.pairs(example("octod.yaml"))


def minimized(case, scenario, signature):
    """Returns the first word of each line of the minimized plan, without its headers and waits."""
    seed = case.failing_run(signature, scenario=scenario)["seed"]
    plan = case.tool("octo-min", "--scenario", scenario, "--seed", seed, "--for", 0, "-q", status=0).stdout
    body = "\n".join(plan.split("\n\n")[1:-1])
    return [line.split()[0] for line in body.splitlines() if line.strip() and not line.startswith(("#", "wait "))]


class Failures(Case):
    def test_a_serializable_read_is_stale(self):
        self.needs("etcd", module="etcd3")
        self.failing_run("linearizable: no order of the operations explains a .*", scenario=example("etcd-serializable.yaml"))

    def test_sentinel_loses_a_write(self):
        self.needs("redis-server", module="redis")
        self.failing_run("consistency: lost", scenario=example("redis-sentinel.yaml"))

    def test_redis_loses_a_write_that_it_has_not_synced(self):
        self.needs("redis-server", module="redis")
        self.failing_run("consistency: lost", scenario=example("redis-everysec.yaml"))

    def test_a_watch_misses_a_delete(self):
        self.needs("etcdctl")
        self.failing_run("consistency: (lost|skipped)", scenario=WATCH)


class Minimized(Case):
    def test_the_missed_delete_needs_one_compaction(self):
        self.needs("etcdctl")
        lines = minimized(self, WATCH, "consistency: (lost|skipped)")
        self.assertEqual(lines.count("action"), 1, lines)
        self.assertLessEqual(len(lines), 5, lines)

    def test_one_partition_is_left(self):
        self.needs("redis-server", module="redis")
        lines = minimized(self, example("redis-sentinel.yaml"), "consistency: lost")
        self.assertEqual([word for word in lines if word != "op"], ["partition"])

    def test_write_skew_needs_at_most_three_transactions(self):
        self.needs("pg_ctlcluster", module="psycopg2")
        self.assertIn(minimized(self, example("postgres-repeatable-read.yaml"), "consistency: G2-item"),
                      (["op"] * 2, ["op"] * 3))


class Controls(Case):
    def passes(self, scenario):
        self.tool("octo-sim", "--scenario", scenario, "--seeds", f"{FIRST}..{LAST}", "-q", status=0)


class Workloads(Controls):
    """Each workload finds the anomaly of one setting, and passes another."""

    def contrast(self, failing, anomalies, control):
        self.failing_run(f"consistency: ({anomalies})", scenario=example(f"{failing}.yaml"))
        self.passes(control)

    def postgres(self, failing, anomalies, weaker):
        """The control claims a weaker level of isolation."""
        self.needs("pg_ctlcluster", module="psycopg2")
        for name in "postgres-setup.sh", "postgres_client.py":
            shutil.copy(example(name), self.folder)
        (self.folder / "test.yaml").write_text(
            re.sub(r"(?m)^  isolation: .*", f"  isolation: {weaker}", example(f"{failing}.yaml").read_text()))
        self.contrast(failing, anomalies, "test.yaml")

    def redis(self, failing, anomalies, control):
        self.needs("redis-server", module="redis")
        self.contrast(failing, anomalies, example(f"{control}.yaml"))

    def test_read_committed(self):
        self.postgres("postgres-read-committed", "G-single|G-nonadjacent|lost-update|internal|non-repeatable-read", "read-committed")

    def test_repeatable_read(self):
        self.postgres("postgres-repeatable-read", "G2-item", "snapshot-isolation")

    def test_log(self):
        self.redis("redis-log-snapshots", "two-values-at-one-offset|lost", "redis-log")

    def test_queue(self):
        self.redis("redis-queue-retry", "duplicated|lost", "redis-queue")

    def test_redelivery(self):
        self.redis("redis-group-unclaimed", "not-redelivered", "redis-group")

    def test_bank(self):
        self.needs("pg_ctlcluster", module="psycopg2")
        self.contrast("postgres-bank-read-committed", "wrong-total|wrong-balance", example("postgres-bank.yaml"))

    def test_lock(self):
        self.redis("redis-lock", "two-holders", "redis-lock-fencing")


class Serializable(Case):
    def test_postgres_passes_with_kills_and_power_losses(self):
        self.needs("pg_ctlcluster", module="psycopg2")
        faults = []
        for first in range(FIRST, LAST + 1, 10):
            done = self.tool("octo-sim", "--scenario", example("postgres.yaml"), "--json", "--seeds",
                             f"{first}..{min(first + 9, LAST)}", status=0)
            faults += [json.loads(line)["faults"] for line in done.stdout.splitlines()[:-1]]
        both = sum(counts["kill"] > 0 and counts["power-loss"] > 0 for counts in faults)
        self.assertGreaterEqual(2 * both, len(faults), "most runs have missed a kind of fault")


class Power(Controls):
    """Each example that must fail does, and its control passes."""

    def contrast(self, failing, control, program, module):
        self.needs(program, module=module)
        self.failing_run("(always|consistency|crash|linearizable|liveness): .*", scenario=example(f"{failing}.yaml"))
        self.passes(example(f"{control}.yaml"))

    def test_redis(self):
        self.contrast("redis-everysec", "redis-always", "redis-server", "redis")

    def test_etcd(self):
        self.contrast("etcd-no-fsync", "etcd", "etcd", "etcd3")

    def test_postgres(self):
        self.contrast("postgres-async", "postgres", "pg_ctlcluster", "psycopg2")

    def test_sqlite(self):
        self.contrast("sqlite-off", "sqlite", "python3", "sqlite3")

    def test_lmdb(self):
        self.contrast("lmdb-nosync", "lmdb", "python3", "lmdb")

    def test_leveldb(self):
        self.contrast("leveldb", "leveldb-ext4", "python3", "plyvel")


class Findings(Case):
    def test_each_plan_still_shows_its_defect(self):
        for module in "bsddb3", "kyotocabinet", "lmdb", "plyvel":
            self.needs("javac", module=module)
        plans = sorted((EXAMPLES / "findings").glob("*.plan"))
        self.assertTrue(plans)
        for plan in plans:
            with self.subTest(plan.stem):
                done = self.tool("octo-sim", "--replay", plan, "--json", status=1, cwd=EXAMPLES.parent.parent)
                self.assertIn(f"\nexpect {json.loads(done.stdout)['signature']}\n", plan.read_text())


class Stores(Pairs):
    def test_python(self):
        shutil.copy(HERE / "servers/store.py", self.folder)
        self.store("python3 $OCTO_FILES/store.py")

    def test_node(self):
        self.needs("node")
        shutil.copy(HERE / "servers/store.js", self.folder)
        self.store(f"{os.path.realpath(shutil.which('node'))} $OCTO_FILES/store.js")


class Compiled(Pairs):
    def test_go(self):
        self.build("go", "build", "-o", "store", HERE / "servers/store.go")
        self.store("$OCTO_FILES/store")

    def test_java(self):
        self.build("javac", "-d", ".", HERE / "servers/Store.java")
        self.store(f"{pathlib.Path(shutil.which('java')).resolve()} -Xmx64m -cp $OCTO_FILES Store")

    def test_tokio(self):
        shutil.copytree(HERE / "servers/tokio", self.folder / "tokio")
        self.build("cargo", "build", "--quiet", "--manifest-path", "tokio/Cargo.toml", "--target-dir", "tokio/target")
        shutil.move(self.folder / "tokio/target/debug/store", self.folder)
        self.store("$OCTO_FILES/store")


if __name__ == "__main__":
    unittest.main()
