#!/usr/bin/env python3
"""Compares a cluster of octod with one of etcd and with a Redis server that syncs every write, on this machine."""
import argparse
import dataclasses
import json
import os
import pathlib
import platform
import shutil
import signal
import statistics
import sys
import tempfile
import time
from typing import Iterator

import load
import systems

SLOW_US = 2000
BUSY_CORES = 0.15  # A computer on which other work uses more than this is busy.
BEGIN, END = "<!-- results -->", "<!-- end of results -->"


@dataclasses.dataclass
class Table:
    """One table of the report."""

    title: str
    operation: str
    spread: bool
    slow_us: int


TABLES = [
    Table("Writes, clients at the leader", "set", False, 0),
    Table("Linearizable reads, clients at the leader", "get", False, 0),
    Table("Writes, clients spread over the nodes", "set", True, 0),
    Table("Linearizable reads, clients spread over the nodes", "get", True, 0),
    Table("Writes, clients at the leader, syncs take 2 ms more", "set", False, SLOW_US),
]


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--build", type=pathlib.Path, default=systems.PROJECT / "build", metavar="DIR",
                        help="a release build with octod, octoctl and octo-load (default: build)")
    parser.add_argument("--dir", type=pathlib.Path, metavar="DIR", help="where the data goes, on the disk to be "
                        "measured; a folder is made in it, and removed (default: the system's for temporary files)")
    parser.add_argument("--clients", default="1,16,64,256", metavar="N,...", help="(default: %(default)s)")
    parser.add_argument("--seconds", type=int, default=4, metavar="N", help="of each measurement (default: 4)")
    parser.add_argument("--rounds", type=int, metavar="N",
                        help="measure so often, in turns, and report medians (default: 1, or 3 with --update)")
    parser.add_argument("--only", default="", metavar="WORD", help="tables whose title contains it")
    parser.add_argument("--json", action="store_true", help="an object for each measurement, a line each")
    parser.add_argument("--update", type=pathlib.Path, metavar="FILE",
                        help=f"put the report into this page, between {BEGIN} and {END}; this is refused "
                        "on a busy computer")
    arguments = parser.parse_args()
    if arguments.rounds is None:
        arguments.rounds = 1 if arguments.update is None else 3
    if not all(word.isdecimal() and 1 <= int(word) <= 10000 for word in arguments.clients.split(",")):
        parser.error("--clients: numbers from 1 to 10000, with commas in between")
    if arguments.seconds < 1 or arguments.rounds < 1:
        parser.error("--seconds and --rounds: at least 1")
    if not any(arguments.only in table.title for table in TABLES):
        parser.error("--only: no table's title contains it")
    if arguments.update is not None and (arguments.json or BEGIN not in arguments.update.read_text()):
        parser.error(f"--update: a page with {BEGIN} and {END}, and without --json")
    for program in ("octod", "octoctl", "octo-load"):
        if not (arguments.build / "tools" / program).exists():
            parser.error(f"--build: no {program} in {arguments.build}/tools; see HACKING.md")
    for program in ("etcd", "redis-server", "h2load", "strace"):
        if shutil.which(program) is None:
            parser.error(f"{program} is missing: apt install etcd-server redis-server nghttp2-client strace")
    return arguments


def machine() -> str:
    """What it was measured on."""
    lines = pathlib.Path("/proc/cpuinfo").read_text().splitlines()
    model = next((line.split(":")[1].strip() for line in lines if line.startswith("model name")), platform.machine())
    return f"{model}, {os.cpu_count()} cores, Linux {platform.release()}"


def busy_cores() -> float:
    """How many cores are in use during the next second, including the time that a hypervisor takes away."""
    def ticks() -> int:
        user, nice, system, _, _, irq, soft_irq, steal = map(int, pathlib.Path("/proc/stat").read_text().split()[1:9])
        return user + nice + system + irq + soft_irq + steal
    before, begin = ticks(), time.monotonic()
    time.sleep(1)
    return (ticks() - before) / os.sysconf("SC_CLK_TCK") / (time.monotonic() - begin)


def require_quiet(arguments: argparse.Namespace) -> None:
    """Ends the program if it is to update a page, and the computer stays busy for three seconds."""
    if arguments.update is not None and all(busy_cores() > BUSY_CORES for _ in range(3)):
        print(f"run.py: the computer is busy with other work, so {arguments.update} is not updated", file=sys.stderr)
        sys.exit(1)


def median(results: list[load.Result]) -> load.Result:
    columns: list[tuple[float, ...]] = list(zip(*map(dataclasses.astuple, results)))
    return load.Result(*(statistics.median(column) for column in columns))


def row(clients: int, results: dict[str, load.Result]) -> str:
    """Of a Markdown table."""
    cells = [str(clients)]
    for result in results.values():
        cells += [f"{result.per_second:,.0f}", f"{result.p50_us / 1000:.2f}", f"{result.p99_us / 1000:.2f}",
                  f"{result.servers_us:.0f}"]
    cells.append(f"{results['octod'].per_second / results['etcd'].per_second:.1f}")
    return "| " + " | ".join(cells) + " |"


def measurements(arguments: argparse.Namespace, running: list[systems.System], table: Table) -> Iterator[str]:
    """Measures the systems in turns, and yields the lines of the report."""
    names = [system.name for system in running]
    if not arguments.json:
        yield f"\n#### {table.title}\n"
        yield "| clients | " + " | ".join(f"{name}/s | p50 ms | p99 ms | CPU us" for name in names) + " | octod:etcd |"
        yield "|" + "---:|" * (4 * len(names) + 2)
    for clients in map(int, arguments.clients.split(",")):
        rounds = [[load.measure(system, arguments.build / "tools/octo-load", table.operation, clients,
                                arguments.seconds, table.spread) for system in running]
                  for _ in range(arguments.rounds)]
        results = {name: median([each[number] for each in rounds]) for number, name in enumerate(names)}
        if arguments.json:
            for name, result in results.items():
                yield json.dumps({"system": name, "clients": clients, **dataclasses.asdict(table),
                                  **dataclasses.asdict(result)})
        else:
            yield row(clients, results)


def phase(arguments: argparse.Namespace, slow_us: int, tables: list[Table]) -> Iterator[str]:
    """Starts the systems on such a disk, and measures."""
    with tempfile.TemporaryDirectory(prefix="octo-bench-", dir=arguments.dir) as name:
        directory = pathlib.Path(name)
        running = [systems.Octod(directory, slow_us, (arguments.build / "tools").resolve()),
                   systems.Etcd(directory, slow_us), systems.Redis(directory, slow_us)]
        try:
            for system in running:
                system.start()
            for table in tables:
                shown = running if not table.spread else running[:2]
                yield from measurements(arguments, shown, table)
                require_quiet(arguments)
        finally:
            for system in reversed(running):
                system.stop()


def report(arguments: argparse.Namespace) -> Iterator[str]:
    tables = [table for table in TABLES if arguments.only in table.title]
    require_quiet(arguments)
    if not arguments.json:
        yield f"{machine()}; medians of {arguments.rounds} x {arguments.seconds} s; {busy_cores():.2f} cores busy before"
    for slow_us in sorted({table.slow_us for table in tables}):
        yield from phase(arguments, slow_us, [table for table in tables if table.slow_us == slow_us])


def publish(report_lines: Iterator[str], page: pathlib.Path | None) -> None:
    """Prints a report, and puts it into a page."""
    lines = []
    for line in report_lines:
        print(line, flush=True)
        lines.append(line)
    if page is not None:
        before, rest = page.read_text().split(BEGIN)
        after = rest.split(END)[1]
        page.write_text("\n".join([before + BEGIN, *lines, END + after]))


def main() -> int:
    arguments = parse()
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))  # and stop what runs
    publish(report(arguments), arguments.update)
    return 0


if __name__ == "__main__":
    sys.exit(main())
