"""Performs the operations of the workload `set`."""
from contextlib import closing

from answers import Operation, serve
from api import Server


def perform(op: Operation) -> object:
    with closing(Server(op["node"])) as server:
        if op["f"] == "read":
            return server.read()
        (server.add if op["f"] == "add" else server.remove)(op["value"])
        return None


serve(perform)
