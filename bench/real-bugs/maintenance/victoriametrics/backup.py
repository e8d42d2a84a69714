"""Runs on the node. It backs up a snapshot, starts a second server on the copy, and looks for the earlier samples."""
import fcntl
import json
import os
import shutil
import subprocess
import sys
import time
from contextlib import closing
from typing import NoReturn

from answers import Refused
from api import DECEMBER_2025_MS, Server

BACKUP = "/tmp/backup"  # It is not on the disk that has faults.
RESTORED_PORT = 8429
TIMEOUT_SECONDS = 10


def violated(name: str, text: str) -> NoReturn:
    print(f"octo: violated {name} {text}", flush=True)
    sys.exit(1)


def copy(source: str, target: str) -> None:
    """Follows the snapshot's symbolic links, as vmbackup does, and stops at the first error."""
    os.mkdir(target)
    for name in os.listdir(source):
        if os.path.isdir(f"{source}/{name}"):
            copy(f"{source}/{name}", f"{target}/{name}")
        else:
            shutil.copyfile(f"{source}/{name}", f"{target}/{name}")


def back_up(marker: str) -> set[int]:
    """Returns the numbers that the backup must have. Clients may remove some meanwhile, so it reads them twice."""
    shutil.rmtree(BACKUP, ignore_errors=True)
    with closing(Server("127.0.0.1", timeout=TIMEOUT_SECONDS)) as server:
        for old in json.loads(server.request("/snapshot/list"))["snapshots"]:
            server.request("/snapshot/delete", {"snapshot": old})
        before = set(server.read())
        server.write({"__name__": marker}, 1, DECEMBER_2025_MS)
        snapshot = json.loads(server.request("/snapshot/create"))["snapshot"]
        after = set(server.read())
        copy(f"data/snapshots/{snapshot}", BACKUP)
        server.request("/snapshot/delete", {"snapshot": snapshot})
    return before & after


def connect(process: subprocess.Popen[bytes]) -> Server:
    while (status := process.poll()) is None:
        try:
            return Server("127.0.0.1", RESTORED_PORT, TIMEOUT_SECONDS)
        except Refused:
            time.sleep(0.1)
    if status > 0:
        violated("backup-unusable", f"the server does not start on a backup; status {status}")
    sys.exit("a fault has stopped the second server")


def check(marker: str, expected: set[int]) -> None:
    process = subprocess.Popen(["sh", f"{os.environ['OCTO_FILES']}/server.sh", BACKUP, f"127.0.0.1:{RESTORED_PORT}"])
    try:
        with closing(connect(process)) as restored:
            if missing := expected - set(restored.read()):
                violated("backup-incomplete", f"a backup lacks samples that were exported before it; {sorted(missing)}")
            if not restored.export(marker):
                violated("backup-stale", f"a backup lacks a sample that was imported just before it; {marker}")
    finally:
        process.kill()
        process.wait()


def main() -> None:
    with open("/tmp/backup.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        marker = f"backup_{os.urandom(8).hex()}"
        check(marker, back_up(marker))


main()
