"""An operator's commands for the stream: create, purge, delete or backup."""
import os
import random
import subprocess
import sys
import tempfile
import time
from typing import Any

import stream
from answers import Refused
from protocol import ApiError, Connection

TIMEOUT_SECONDS = 5  # as in the command `nats`
CHUNK_BYTES = 4096
os.environ["GOMAXPROCS"] = "1"  # This saves CPU time.


def create(server: Connection) -> None:
    """A full stream refuses new messages, so the server removes none by itself."""
    stream.note("begun", [])
    server.api("STREAM.CREATE.set", name="set", subjects=["set.*"], storage="file", max_bytes=stream.STREAM_BYTES,
               discard="new")


def delete(server: Connection) -> None:
    """Removes a random message, and sometimes has it overwritten."""
    if messages := stream.consume(server):
        sequence = random.choice(list(messages))
        keeps_bytes = random.random() < 0.5
        stream.remove(server, [messages[sequence]], "STREAM.MSG.DELETE.set", seq=sequence, no_erase=keeps_bytes)


def save(server: Connection) -> tuple[Any, list[bytes]]:
    """Returns the description and the chunks of a snapshot, if the server reports no error."""
    inbox = server.subscribe()
    description = server.api("STREAM.SNAPSHOT.set", deliver_subject=inbox, chunk_size=CHUNK_BYTES, no_consumers=True)
    chunks = []
    while (message := server.receive()).body:
        chunks.append(message.body)
        if message.reply:
            server.send(message.reply)
    if message.headers and not message.headers.startswith(b"NATS/1.0 204"):
        raise ApiError(message.headers)
    return description, chunks


def restore(description: Any, chunks: list[bytes]) -> set[int]:
    """Restores a snapshot into a new server on this computer, and reads that."""
    files = os.environ["OCTO_FILES"]
    command = [f"{files}/bin/nats-server", "--config", f"{files}/nats.conf", "--addr", "127.0.0.1"]
    with tempfile.TemporaryDirectory() as folder, subprocess.Popen(command, cwd=folder) as process:
        try:
            while process.poll() is None:
                time.sleep(0.1)
                try:
                    server = Connection("127.0.0.1", TIMEOUT_SECONDS)
                except Refused:
                    continue
                reply = server.api("STREAM.RESTORE.set", config=description["config"], state=description["state"])
                for chunk in [*chunks, b""]:
                    server.request(reply["deliver_subject"], chunk)
                return set(stream.consume(server).values())
            sys.exit("the new server does not start")
        finally:
            process.kill()


def backup(server: Connection) -> None:
    """The backup must have the messages from before it, except those whose removal has begun."""
    removed = stream.removals("done")
    before = set(stream.consume(server).values())
    description, chunks = save(server)
    expected = before - stream.removals("begun")
    try:
        restored = restore(description, chunks)
    except ApiError as error:
        stream.violated("backup", f"the snapshot cannot be restored: {error}")
        raise
    if missing := expected - restored:
        stream.violated("backup", f"the backup lacks the elements {sorted(missing)}")
    if returned := removed & restored:
        stream.violated("backup", f"the backup has elements that were removed before it: {sorted(returned)}")


COMMANDS = {"create": create, "purge": stream.purge, "delete": delete, "backup": backup}
COMMANDS[sys.argv[1]](Connection("n1", TIMEOUT_SECONDS))
