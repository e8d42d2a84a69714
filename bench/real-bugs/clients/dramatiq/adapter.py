"""The workload `set` on Dramatiq: `add` sends a message to an actor, which adds its number to a set in Redis."""
from typing import Any

import jobs
import operations  # type: ignore[import]


def perform(op: dict[str, Any]) -> object:
    if op["f"] == "add":
        jobs.actor.send(op["value"])
        return None
    return [int(member) for member in jobs.broker.client.smembers("set")]


operations.serve(lambda node: perform)
