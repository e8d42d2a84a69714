"""An operator's commands for etcd: compact, defragment or backup."""
import base64
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from typing import NoReturn

from answers import Refused
from gateway import Connection

TIMEOUT_SECONDS = 5  # as in etcdctl
PROGRAMS = f"{os.environ['OCTO_FILES']}/bin"
os.environ["GOMAXPROCS"] = "1"  # This saves CPU time.


def violated(text: str) -> NoReturn:
    sys.exit(f"octo: violated backup {text}")


def compact(server: Connection) -> None:
    """Drops the history before the current revision."""
    server.call("kv/compaction", revision=server.read()[0])


def defragment(server: Connection) -> None:
    server.call("maintenance/defragment")


def save(server: Connection) -> bytes:
    """Returns a snapshot, if it is complete. Like etcdctl, this expects whole pages and then a SHA-256 hash."""
    replies = [json.loads(line) for line in server.post("maintenance/snapshot").splitlines()]
    if errors := [reply for reply in replies if "result" not in reply]:
        sys.exit(f"the snapshot has failed: {errors}")
    snapshot = b"".join(base64.b64decode(reply["result"].get("blob", "")) for reply in replies)
    if len(snapshot) % 512 != 32:
        sys.exit("the snapshot has no hash")
    return snapshot


def restore(snapshot: bytes, folder: str) -> tuple[int, set[tuple[str, str]]]:
    """Restores the snapshot into a new member on this computer, and reads that."""
    pathlib.Path(folder, "backup.db").write_bytes(snapshot)
    if subprocess.call([f"{PROGRAMS}/etcdutl", "snapshot", "restore", "backup.db", "--data-dir", "data"], cwd=folder):
        violated("etcdutl cannot restore the snapshot")
    command = [f"{PROGRAMS}/server", "--data-dir", "data", "--log-level", "error",
               "--heartbeat-interval", "10", "--election-timeout", "50"]
    with subprocess.Popen(command, cwd=folder) as member:
        try:
            while member.poll() is None:
                time.sleep(0.1)
                try:
                    return Connection("127.0.0.1").read()
                except (OSError, Refused):
                    continue
            violated(f"the restored member exits with status {member.returncode}")
        finally:
            member.kill()


def backup(server: Connection) -> None:
    """No key is put twice, so the backup must have each one that exists both before and after it."""
    revision, before = server.read()
    snapshot = save(server)
    after = server.read()[1]
    with tempfile.TemporaryDirectory() as folder:
        restored_revision, restored = restore(snapshot, folder)
    if missing := (before & after) - restored:
        violated(f"the backup lacks the keys {sorted(key for key, _ in missing)}")
    if restored_revision < revision:
        violated(f"the backup has revision {restored_revision}, but began at {revision}")


COMMANDS = {"compact": compact, "defragment": defragment, "backup": backup}
COMMANDS[sys.argv[1]](Connection(os.environ["OCTO_TARGET"], TIMEOUT_SECONDS))
