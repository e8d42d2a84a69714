#!/usr/bin/env python3
"""Runs the comparison with etcd and Redis for a moment: does it measure, and clean up after itself?

usage: test_bench_cluster.py bench/cluster/run.py BUILD

Skipped where etcd or h2load is not installed.
"""
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

from harness import execute

SKIPPED = 77


def main():
    program, build = sys.argv[1:]
    if not all(map(shutil.which, ("etcd", "h2load", "redis-server", "strace"))):
        print("etcd, h2load, redis-server or strace is not installed")
        return SKIPPED
    with tempfile.TemporaryDirectory() as folder:
        answer = execute(program, "--build", build, "--dir", folder, "--clients", "3", "--seconds", "1", "--only",
                         "Writes", "--json", status=0)
        assert list(pathlib.Path(folder).iterdir()) == []
    lines = [json.loads(line) for line in answer.stdout.splitlines()]
    seen = [(line["slow_us"], line["spread"], line["system"]) for line in lines]
    assert seen == [(0, False, "octod"), (0, False, "etcd"), (0, False, "redis"), (0, True, "octod"),
                    (0, True, "etcd"), (2000, False, "octod"), (2000, False, "etcd"), (2000, False, "redis")], seen
    for line in lines:
        assert line["per_second"] > 0 and 0 < line["p50_us"] <= line["p99_us"], line
        assert line["p50_us"] >= line["slow_us"], line
    refused = execute(program, "--build", build, "--clients", "none")
    assert refused.returncode == 2 and "--clients" in refused.stderr, refused
    with tempfile.NamedTemporaryFile("w+") as page:
        text = "<!-- results -->\nold\n<!-- end of results -->\n"
        print(text, end="", file=page, flush=True)
        with subprocess.Popen([sys.executable, "-c", "while True: pass"]) as other_work:
            try:
                refused = execute(program, "--build", build, "--update", page.name)
            finally:
                other_work.kill()
        assert refused.returncode == 1 and "busy" in refused.stderr, refused
        assert pathlib.Path(page.name).read_text() == text
    return 0


if __name__ == "__main__":
    sys.exit(main())
