#!/usr/bin/env python3
"""Images of Debian's Redis and PostgreSQL, whose entry scripts change the user, in power losses.

usage: test_entries.py BUILD [Redis] [PostgreSQL]"""
import pathlib
import shutil
import unittest

from layouts import ImageCase, Layout, entry, host_files, layer, symlink
from scenario import EXAMPLES, HERE

STEPS = ["at 300ms power off n1", "at 400ms start n1", "at 900ms power off n1", "at 1s start n1"]
# The other file systems can leave zeros at the end of Redis's log, and it then refuses to start.
MORE = "disk:\n  file-system: xfs\nnetwork:\n  latency: 10ms\n"


class Entries(ImageCase):
    def build(self, user, client, files, **config):
        self.needs("gosu")
        shutil.copy(EXAMPLES / user / client, self.folder / "client.py")
        tools = map(shutil.which, "sh bash env id find chown chmod mkdir gosu locale".split())
        layout = Layout(self.folder / "image")
        layout.tag("latest", layout.manifest(
            layer(entry("usr/bin/"), symlink("bin", "usr/bin"), entry("run/"), symlink("var/run", "/run"),
                  *host_files(*tools, *files)),
            layer(entry("etc/passwd", f"root:x:0:0::/root:/bin/sh\n{user}:x:999:999::/data:/bin/sh\n"),
                  entry("etc/group", f"root:x:0:\n{user}:x:999:\n"),
                  entry("usr/bin/entry", (HERE / f"entries/{user}.sh").read_bytes(), mode=0o755)),
            Entrypoint=["entry"], **config))

    def assert_only_safe_survives(self, user, programs, role, safe, unsafe, anomaly):
        programs |= {"invoke": "python3 $OCTO_FILES/client.py", "clients": 2, "time": "1500ms", "timeout": "300ms",
                     "check": None}
        self.roles(programs, MORE, STEPS, db=role | {"init": None, "command": role["command"] + unsafe})
        seed = int(self.failing_run(anomaly)["seed"])
        self.roles(programs, MORE, STEPS, db=role | {"init": None, "command": role["command"] + safe})
        log = self.output("db1", seed=seed)
        self.assertEqual((log.count("root hands over\n"), log.count(f"runs as {user}\n")), (3, 3))


class Redis(Entries):
    def test_in_the_root(self):
        self.needs("redis-server", "redis")
        self.build("redis", "redis_set.py", [shutil.which("redis-server")], WorkingDir="/data")
        self.assert_only_safe_survives("redis", {"workload": "set"},
                                       {"command": "--protected-mode no --appendonly yes --appendfsync "},
                                       "always", "everysec", "consistency.*lost.*")


class PostgreSQL(Entries):
    def test_in_a_volume(self):
        self.needs("psql", "psycopg2")
        top = max(pathlib.Path("/usr/lib/postgresql").iterdir())
        files = [*(top / "bin" / name for name in ("postgres", "initdb", "pg_ctl", "psql", "pg_isready")),
                 top / "lib/plpgsql.so", top / "lib/dict_snowball.so", f"/usr/share/postgresql/{top.name}",
                 "/usr/share/zoneinfo/UTC"]
        self.build("postgres", "postgres_client.py", files, Volumes={"/var/lib/postgresql/data": {}}, StopSignal="SIGINT",
                   Env=[f"PATH={top}/bin:/usr/bin:/usr/sbin", "PGDATA=/var/lib/postgresql/data"])
        (self.folder / "tables.sql").write_text("CREATE USER octo SUPERUSER;\n"
                                                "CREATE TABLE lists (key integer PRIMARY KEY, list integer[]);\n")
        role = {"command": "postgres -h * -c default_transaction_isolation=serializable -c deadlock_timeout=10ms "
                           "-c recovery_init_sync_method=syncfs -c shared_buffers=2MB -c synchronous_commit=",
                "environment": ["POSTGRES_PASSWORD=secret"], "health": "pg_isready -h localhost",
                "volumes": ["./tables.sql:/docker-entrypoint-initdb.d/tables.sql:ro"]}
        self.assert_only_safe_survives("postgres", {"workload": "list-append", "isolation": "serializable"}, role,
                                       "on", "off", "consistency.*")


if __name__ == "__main__":
    unittest.main()
