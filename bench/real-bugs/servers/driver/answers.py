"""Answers the operations of a workload with a function that performs one."""
import json
import sys
from collections.abc import Callable
from typing import Any

Operation = dict[str, Any]
TIMEOUT_SECONDS = 2


class Refused(Exception):
    """The request had no effect."""


def serve(perform: Callable[[Operation], object]) -> None:
    """`perform` returns the value of an `ok`. After any exception but Refused, the outcome is unknown."""
    for op in map(json.loads, sys.stdin):
        try:
            answer = {"type": "ok", "value": perform(op)}
        except Refused as error:
            answer = {"type": "fail", "error": str(error)}
        except Exception as error:
            answer = {"type": "info", "error": repr(error)}
        print(json.dumps(answer), flush=True)
