"""Serves client.py and admin.py around PySyncObj. The elements are the keys of a replicated dictionary."""
import logging
import os
import queue
import socketserver

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, SyncObjException, replicated  # type: ignore[import]
from pysyncobj.batteries import ReplDict  # type: ignore[import]

PORT = 7000
RAFT_PORT = 7001
TIMEOUT_SECONDS = 2
LEADER_STATE = 2
ADDRESSES = os.environ["OCTO_ADDRESSES"].split()
REASONS = {code: name for name, code in vars(FAIL_REASON).items() if name.isupper()}
NO_EFFECT = FAIL_REASON.QUEUE_FULL, FAIL_REASON.MISSING_LEADER, FAIL_REASON.DISCARDED


class Map(ReplDict):  # type: ignore[misc]
    @replicated  # type: ignore[misc]
    def read(self) -> list[int]:
        """A local read may be stale. This one goes through the log, and returns the keys of the caller's replica."""
        return list(self.keys())


def endpoint(number: str) -> str:
    return f"{ADDRESSES[int(number) - 1]}:{RAFT_PORT}"


def members_change(peer: str, joins: bool) -> str:
    def is_done() -> bool:
        return (peer in {other.id for other in node.otherNodes}) == joins

    if not node._isLeader() or peer == node.selfNode.id:
        return "fail only the leader changes the members, and it cannot remove itself"
    if not is_done():
        done: queue.SimpleQueue[int] = queue.SimpleQueue()
        (node.addNodeToCluster if joins else node.removeNodeFromCluster)(peer, callback=lambda _, code: done.put(code))
        try:
            done.get(timeout=TIMEOUT_SECONDS)
        except queue.Empty:
            return "info the change is not committed in time"
    elements.read(sync=True, timeout=TIMEOUT_SECONDS)  # A change shows before it is committed, which it is after this.
    return "ok" if is_done() else "info the change is refused or undone"


def state_changed(_old: int, new: int) -> None:
    if new == LEADER_STATE:
        print("this node is the leader", flush=True)


def answer(words: list[str]) -> str:
    try:
        if words[0] == "read":
            return " ".join(["ok", *map(str, elements.read(sync=True, timeout=TIMEOUT_SECONDS))])
        if words[0] == "local":
            return " ".join(["ok", *map(str, list(elements.keys()))])
        if words[0] in ("join", "leave"):
            return members_change(endpoint(words[1]), words[0] == "join")
        if words[0] == "snapshot":
            node.forceLogCompaction()
        elif words[0] == "remove":
            elements.pop(int(words[1]), sync=True, timeout=TIMEOUT_SECONDS)
        else:
            elements.set(int(words[1]), True, sync=True, timeout=TIMEOUT_SECONDS)
        return "ok"
    except SyncObjException as error:
        is_refused = words[0] in ("add", "remove") and error.errorCode in NO_EFFECT
        outcome = "fail" if words[0] == "read" or is_refused else "info"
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
own = endpoint(os.environ["OCTO_NODE"])
members = [endpoint(host.removeprefix("n")) for host in os.environ["OCTO_MEMBERS"].split()]
# Only the operator compacts the log. A kill just after a dump loses the later entries, and low thresholds make that common.
settings = SyncObjConf(journalFile="journal", fullDumpFile="dump", connectionRetryTime=1, leaderFallbackTimeout=5,
                       dynamicMembershipChange=True, onStateChanged=state_changed)
elements = Map()
node = SyncObj(own, [peer for peer in members if peer != own], settings, consumers=[elements])
Server(("", PORT), Handler).serve_forever(poll_interval=3600)
