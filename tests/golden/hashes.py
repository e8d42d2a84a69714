#!/usr/bin/env python3
"""Compares the trace hashes of fixed seeds.

usage: hashes.py OCTO-SIM OTHER-OCTO-SIM...     every build gives the same hashes
       hashes.py OCTO-SIM [--update]            the build gives the hashes of hashes.txt, or stores them

The two stored hashes show that other computers give the same runs, and that a change has altered simulated runs.
"""
import json
import pathlib
import subprocess
import sys

STORED = pathlib.Path(__file__).with_name("hashes.txt")
# host, nodes, seeds
COMPARED = [("kernel", 3, 8), ("kernel", 5, 8), ("kernel", 7, 8), ("server", 3, 6), ("server", 5, 4)]
KEPT = [("kernel", 5, 1), ("server", 3, 1)]


def hashes(sim, kinds):
    lines = []
    for host, nodes, seeds in kinds:
        flags = f"--nodes {nodes} --ops 300 --host {host}"
        done = subprocess.run([sim, "--seeds", f"1..{seeds}", *flags.split(), "--json"], check=True, text=True,
                              stdout=subprocess.PIPE)
        runs = [run for run in map(json.loads, done.stdout.splitlines()) if not run.get("summary")]
        assert len(runs) == seeds, done.stdout
        lines += [f"{run['hash']} --seed {run['seed']} {flags}" for run in runs]
    return lines


def main():
    if len(sys.argv) < 2:
        print(__doc__)
        return 2
    sim, *others = (word for word in sys.argv[1:] if word != "--update")
    found = hashes(sim, COMPARED if others else KEPT)
    if "--update" in sys.argv and not others:
        STORED.write_text("".join(line + "\n" for line in found))
    expected = {other: hashes(other, COMPARED) for other in others} or {STORED.name: STORED.read_text().splitlines()}
    different = [f"{source}: {line}\n{sim}: {own}" for source, lines in expected.items()
                 for line, own in zip(lines, found, strict=True) if line != own]
    print(*different, f"{len(found)} trace hashes, {len(different)} differ", sep="\n")
    return 1 if different else 0


if __name__ == "__main__":
    sys.exit(main())
