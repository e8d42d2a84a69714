"""The loop of the adapters in Python: it reads operations, and prints their outcomes."""
import functools
import json
import sys
from collections.abc import Callable
from typing import Any

Perform = Callable[[dict[str, Any]], object]


class NoEffect(Exception):
    """The operation certainly had no effect. After any other exception, its outcome is unknown."""


def serve(connect: Callable[[str], Perform]) -> None:
    """Connects once, to the node of the first operation. That gives a function which returns the value of an `ok`."""
    connect = functools.cache(connect)
    for op in map(json.loads, sys.stdin):
        try:
            answer = {"type": "ok", "value": connect(op["node"])(op)}
        except Exception as error:
            answer = {"type": "fail" if isinstance(error, NoEffect) else "info", "error": repr(error)}
        sys.stdout.write(json.dumps(answer) + "\n")
        sys.stdout.flush()
