"""Serves the line protocol of client.py around PySyncObj. The elements are the keys of a replicated dictionary."""
import logging
import os
import socketserver

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, SyncObjException, replicated  # type: ignore[import]
from pysyncobj.batteries import ReplDict  # type: ignore[import]

PORT = 7000
RAFT_PORT = 7001
TIMEOUT_SECONDS = 2
REASONS = {code: name for name, code in vars(FAIL_REASON).items() if name.isupper()}
NO_EFFECT = FAIL_REASON.QUEUE_FULL, FAIL_REASON.MISSING_LEADER, FAIL_REASON.DISCARDED


class Map(ReplDict):  # type: ignore[misc]
    @replicated  # type: ignore[misc]
    def read(self) -> list[int]:
        """A local read may be stale. This one goes through the log, and returns the keys of the caller's replica."""
        return list(self.keys())


def answer(words: list[str]) -> str:
    try:
        if words[0] == "read":
            return " ".join(["ok", *map(str, elements.read(sync=True, timeout=TIMEOUT_SECONDS))])
        elements.set(int(words[1]), True, sync=True, timeout=TIMEOUT_SECONDS)
        return "ok"
    except SyncObjException as error:
        outcome = "fail" if words[0] == "read" or error.errorCode in NO_EFFECT else "info"
        return f"{outcome} SyncObjException: {REASONS.get(error.errorCode, error.errorCode)}"


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        try:
            while (request := self.rfile.readline()).endswith(b"\n"):
                self.wfile.write(f"{answer(request.decode().split())}\n".encode())
        except ConnectionError:
            pass  # The client has gone.


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True


logging.basicConfig(level=logging.WARNING)
address = os.environ["OCTO_ADDRESS"]
peers = [f"{peer}:{RAFT_PORT}" for peer in os.environ["OCTO_ADDRESSES"].split() if peer != address]
settings = SyncObjConf(journalFile="journal", fullDumpFile="dump", logCompactionMinEntries=50, connectionRetryTime=1,
                       leaderFallbackTimeout=5)
elements = Map()
node = SyncObj(f"{address}:{RAFT_PORT}", peers, settings, consumers=[elements])
Server(("", PORT), Handler).serve_forever(poll_interval=3600)
