#!/usr/bin/env python3
"""Compares the trace hashes of fixed seeds with those stored in hashes.txt.

usage: hashes.py OCTO-SIM [--update]

Every build must give the same hashes. They change only when the kernel, the server or the simulator behaves
differently: if that is intended, --update stores the new ones.
"""
import json
import pathlib
import subprocess
import sys

STORED = pathlib.Path(__file__).with_name("hashes.txt")
RUNS = [("kernel", 3, 8), ("kernel", 5, 8), ("kernel", 7, 8), ("server", 3, 6), ("server", 5, 4)]  # host, nodes, seeds


def hashes(sim):
    lines = []
    for host, nodes, seeds in RUNS:
        flags = f"--nodes {nodes} --ops 300 --host {host}"
        done = subprocess.run([sim, "--seeds", f"1..{seeds}", *flags.split(), "--json"], check=True, text=True,
                              stdout=subprocess.PIPE)
        runs = [run for run in map(json.loads, done.stdout.splitlines()) if not run.get("summary")]
        assert len(runs) == seeds, done.stdout
        lines += [f"{run['hash']} --seed {run['seed']} {flags}" for run in runs]
    return lines


def main():
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--update"]):
        print(__doc__)
        return 2
    found = hashes(sys.argv[1])
    if sys.argv[2:]:
        STORED.write_text("".join(line + "\n" for line in found))
    different = [pair for pair in zip(STORED.read_text().splitlines(), found, strict=True) if pair[0] != pair[1]]
    for stored, line in different:
        print(f"stored {stored}\n found {line}")
    print(f"{len(found)} trace hashes, {len(different)} differ" + "; --update stores them" * bool(different))
    return 1 if different else 0


if __name__ == "__main__":
    sys.exit(main())
