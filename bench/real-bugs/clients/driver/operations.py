"""The loop of the adapters in Python: it reads operations, performs them on threads, and prints their outcomes."""
import concurrent.futures
import functools
import json
import sys
import threading
from collections.abc import Callable
from typing import Any

Perform = Callable[[dict[str, Any]], object]
CALLERS = 4
output = threading.Lock()


class NoEffect(Exception):
    """The operation certainly had no effect. After any other exception, its outcome is unknown."""


def answer_print(perform: Perform, op: dict[str, Any]) -> None:
    try:
        answer = {"type": "ok", "value": perform(op)}
    except Exception as error:
        answer = {"type": "fail" if isinstance(error, NoEffect) else "info", "error": repr(error)}
    with output:
        sys.stdout.write(json.dumps(answer | {"id": op["id"]}) + "\n")
        sys.stdout.flush()


def serve(connect: Callable[[str], Perform]) -> None:
    """Connects once, to the node of the first operation. That gives a function which returns the value of an `ok`."""
    connect = functools.cache(connect)
    with concurrent.futures.ThreadPoolExecutor(CALLERS) as threads:
        for op in map(json.loads, sys.stdin):
            threads.submit(answer_print, connect(op["node"]), op)
