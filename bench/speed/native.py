#!/usr/bin/env python3
"""Compares the CPU time of a seed without faults with that of the same operations on the real Linux.

The real servers and clients have the example's commands and settings, and get each operation at its time. They run on
one core, as in the simulator, and on the loopback interface of new namespaces. That needs `unshare` and `ip`.
"""
import argparse
import collections
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
import time
from typing import Any

from run import Side, cpu_seconds, examples_of

SERVES = {"etcd": "ready to serve client requests", "zookeeper": "state changed: .* broadcast"}
REQUEST = re.compile(r"(?m)^ *\d+ +([\d.]+) .* request +client=(\d+) .* node=n(\d) \| (\w+) ?(\d*)")
TWO_CORES = {"GOMAXPROCS": "2", "JAVA_TOOL_OPTIONS": "-XX:ActiveProcessorCount=2"}  # as programs see in a run
ISOLATED = ["unshare", "--map-root-user", "--net", "--pid", "--kill-child"]
INSIDE = "--inside"
LIMIT_SECONDS = 600

Operation = tuple[float, dict[str, Any]]


def command_of(scenario: str, key: str) -> str:
    """Returns the block of a key, or "", with an address of the loopback interface for each node."""
    block = re.search(rf"(?m)^  {key}: ([|>]).*\n((?:    .*\n)+)", scenario)
    if block is None:
        return ""
    text = textwrap.dedent(block[2]).replace("\n", " " if block[1] == ">" else "\n")
    text = re.sub(r"\bn(\d)(:[\d:]+;)", r"n\1\2n\1:", text)  # ZooKeeper's port for clients
    text = re.sub(r"\bn(\d|\$OCTO_NODE):", r"127.0.0.\1:", text)
    return text.replace("0.0.0.0", "$OCTO_ADDRESS").replace("/octo/work", "$PWD")


def node_start(folder: pathlib.Path, number: int, vary: dict[str, str]) -> "subprocess.Popen[bytes]":
    scenario = (folder / f"{folder.name}.yaml").read_text()
    own = {"OCTO_NODE": str(number), "OCTO_ADDRESS": f"127.0.0.{number}", "OCTO_FILES": str(folder)}
    os.mkdir(f"n{number}")
    with open(f"n{number}.log", "w") as log:
        return subprocess.Popen(["sh", "-c", f"{command_of(scenario, 'setup')}\n{command_of(scenario, 'node')}"],
                                cwd=f"n{number}", env=os.environ | TWO_CORES | vary | own, stdout=log, stderr=log)


def client_run(folder: pathlib.Path, operations: list[Operation], origin: float) -> int:
    """Returns how many operations have succeeded."""
    acked = 0
    with subprocess.Popen(["/usr/bin/python3", folder / "client.py"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as client:
        assert client.stdout is not None
        for due, operation in operations:
            time.sleep(max(0, origin + due - time.monotonic()))
            print(json.dumps(operation), file=client.stdin, flush=True)
            acked += json.loads(client.stdout.readline())["type"] == "ok"
        client.kill()
    return acked


def cluster_run(folder: pathlib.Path, run: dict[str, Any]) -> dict[str, float]:
    """This is the first process of the namespaces, so its end leaves nothing behind."""
    clients: dict[str, list[Operation]] = collections.defaultdict(list)
    for microseconds, client, node, function, value in REQUEST.findall(pathlib.Path("trace").read_text()):
        clients[client].append((float(microseconds) / 1e6,
                                {"f": function, "value": int(value) if value else None, "node": f"127.0.0.{node}"}))
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    nodes = {number: node_start(folder, number, run["vary"]) for number in (1, 2, 3)}
    for number, server in nodes.items():
        while not re.search(SERVES[folder.name], log := pathlib.Path(f"n{number}.log").read_text()):
            if server.poll() is not None:
                raise SystemExit(log)
            time.sleep(0.1)
    origin = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        acked = sum(pool.map(lambda operations: client_run(folder, operations, origin), clients.values()))
    time.sleep(max(0, origin + run["virtual_ns"] / 1e9 - time.monotonic()))
    for server in nodes.values():
        server.kill()
        server.wait()
    return {"seconds": cpu_seconds(), "acked": acked, "elapsed": time.monotonic() - origin}


def faultless_copy(examples: pathlib.Path, system: str, home: pathlib.Path) -> pathlib.Path:
    """`--faults none` would leave the kinds that the scenario names."""
    shutil.copy(examples / "install", home)
    shutil.copytree(examples / system, home / system)
    scenario = home / system / f"{system}.yaml"
    scenario.write_text(re.sub(r"(?m)^faults:\n(  .*\n)+", "", scenario.read_text()))
    return home


def compare(build: pathlib.Path, system: str, seed: int) -> None:
    flags = ("--seed", str(seed), "--faults", "none")
    with tempfile.TemporaryDirectory() as home:
        side = Side("simulated", build, faultless_copy(examples_of(build), system, pathlib.Path(home)))
        simulated = side.simulate(system, *flags)
        run = simulated["runs"][0]
        if run["verdict"] != "ok" or any(run["faults"].values()):
            raise SystemExit(f"this run fails, or has faults: {run}")
        side.simulate(system, *flags, "--trace", f"{home}/trace")
        real = json.loads(subprocess.check_output(
            [*ISOLATED, sys.executable, os.path.abspath(__file__), INSIDE, str(side.examples / system), json.dumps(run)],
            cwd=home, timeout=LIMIT_SECONDS))
    print(f"{system}: {simulated['seconds'] / real['seconds']:.2f} times the CPU time of the real Linux\n"
          f"  simulated {simulated['seconds']:6.2f} CPU s for {run['acked']} operations in {run['virtual_ns'] / 1e9:.1f} s\n"
          f"  real      {real['seconds']:6.2f} CPU s for {real['acked']} operations in {real['elapsed']:.1f} s", flush=True)


def main() -> None:
    if sys.argv[1:2] == [INSIDE]:
        print(json.dumps(cluster_run(pathlib.Path(sys.argv[2]), json.loads(sys.argv[3]))))
        return
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--only", choices=SERVES)
    parser.add_argument("--seed", type=int, default=1)
    given = parser.parse_args()
    for system in [given.only] if given.only else SERVES:
        compare(given.build, system, given.seed)


if __name__ == "__main__":
    main()
