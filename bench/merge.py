#!/usr/bin/env python3
"""Times `octo-sim --merge` for synthetic shards, and for ten times as many.

usage: bench/merge.py BUILD [SHARDS [ENTRIES]]

Each shard has the same causes, as after a night, or causes that no other has. All have one symptom, which is the
worst case."""
import pathlib
import resource
import subprocess
import sys
import tempfile


def shard_write(folder: pathlib.Path, number: int, shards: int, entries: int, shared: bool) -> None:
    state = f"octo-findings 2\nscenario test\nfirst-seed 1\nruns 100\nshard number={number} count={shards} block=1 first=1\n"
    state += "fork exists=1\n"
    for entry in range(1, entries + 1):
        seed = number * entries + entry
        state += (f"\ndefect {entry}\nfolder {entry}-lost\nstage minimized\nstatus open\nsignature consistency: lost\n"
                  f"symptom consistency: lost\nfaults power-loss\nfault-count 1\nseed {seed}\nfailed 10\ntries 10\n"
                  f"place lost write of file-{entry if shared else seed}\nhas-plan 1\nhas-story 1\nlatest runs=2\n"
                  "|   Failure: lost\n")
        (folder / f"{entry}-lost").mkdir(parents=True)
        (folder / f"{entry}-lost/failure.plan").write_text(f"seed {seed}\n")
    (folder / "state.txt").write_text(state + "\nend\n")


def merge_seconds(build: pathlib.Path, shards: int, entries: int, shared: bool) -> float:
    with tempfile.TemporaryDirectory() as name:
        top = pathlib.Path(name)
        for number in range(1, shards + 1):
            shard_write(top / f"shard-{number}", number, shards, entries, shared)
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        done = subprocess.run([build / "tools/octo-sim", "--findings", top / "all", "--merge", *top.glob("shard-*")],
                              stdout=subprocess.DEVNULL, check=False)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        listed = len(list(top.glob("all/*/failure.plan")))
        if (done.returncode, listed) != (1, entries if shared else entries * shards):
            sys.exit(f"the merge has the status {done.returncode}, and lists {listed} defects")
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main() -> None:
    if not 2 <= len(sys.argv) <= 4:
        sys.exit(__doc__)
    shards, entries = map(int, [*sys.argv[2:], *["64", "50"][len(sys.argv) - 2:]])
    for shared in True, False:
        for count in shards, 10 * shards:
            print(f"{count:5} shards, each with {entries} {'shared' if shared else 'own'} causes: "
                  f"{merge_seconds(pathlib.Path(sys.argv[1]), count, entries, shared):6.2f} CPU s", flush=True)


if __name__ == "__main__":
    main()
