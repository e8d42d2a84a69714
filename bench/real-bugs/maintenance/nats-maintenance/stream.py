"""A set in a JetStream stream: the element N is a message with the subject set.N.

Octo does not know which messages the maintenance removes. So they are noted in a file that actions and clients share:
as `begun` before the request, and as `done` after its acknowledgement.
"""
import json
import os
import random
import sys

from protocol import ApiError, Connection

STREAM_BYTES = int(os.environ["STREAM_BYTES"])
SIZE_LIMITS = [100] * 8 + [2000] * 7 + [min(STREAM_BYTES // 3, 300_000)]
REMOVALS = "removals"


def violated(name: str, text: str) -> None:
    print(f"octo: violated {name} {text}", file=sys.stderr, flush=True)


def body(element: int) -> bytes:
    """Most messages are small, and a few are large."""
    generator = random.Random(element)
    return generator.randbytes(generator.randrange(generator.choice(SIZE_LIMITS)))


def note(stage: str, elements: list[int]) -> None:
    with open(REMOVALS, "ab", buffering=0) as file:
        file.write(json.dumps({stage: elements}).encode() + b"\n")


def removals(stage: str) -> set[int]:
    with open(REMOVALS) as file:
        return {element for line in file for element in json.loads(line).get(stage, [])}


def consume(server: Connection) -> dict[int, int]:
    """Reads all messages with a new consumer, and returns their elements by sequence number."""
    config = {"ack_policy": "none", "mem_storage": True, "inactive_threshold": 2 * 10**9}
    name = server.api("CONSUMER.CREATE.set", stream_name="set", config=config)["name"]
    inbox = server.new_inbox()
    server.send(f"$JS.API.CONSUMER.MSG.NEXT.set.{name}", b'{"batch": 100000, "no_wait": true}', inbox)
    elements: dict[int, int] = {}
    while True:
        message = server.receive()
        if message.subject == inbox:
            if message.headers.startswith((b"NATS/1.0 404", b"NATS/1.0 408")):  # There are no more messages.
                return elements
            raise ApiError(message.headers)
        if name in (words := message.reply.split(".")):
            sequence, element = int(words[-4]), int(message.subject.removeprefix("set."))
            if message.body != body(element):
                violated("body", f"message {sequence} differs from what was published to {message.subject}")
            elements[sequence] = element


def remove(server: Connection, elements: list[int], api: str, **arguments: object) -> None:
    note("begun", elements)
    server.api(api, **arguments)
    note("done", elements)


def purge(server: Connection) -> None:
    """Removes the oldest messages, up to a random one."""
    if messages := consume(server):
        last = random.choice(list(messages))
        old = [element for sequence, element in messages.items() if sequence <= last]
        remove(server, old, "STREAM.PURGE.set", seq=last + 1)
