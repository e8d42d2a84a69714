"""An operator's commands for etcd: ready, snapshot, transfer, join or leave."""
import json
import os
import sys
import time
from collections.abc import Callable
from typing import Any

import web  # type: ignore[import]
from answers import Refused  # type: ignore[import]

PORT = 2379
PAUSE_SECONDS = 1
MEMBERS, TARGET = os.environ["OCTO_MEMBERS"].split(), os.environ.get("OCTO_TARGET", "")
PEER = f"http://{TARGET}:2380"


def call(node: str, method: str, **members: object) -> Any:
    return json.loads(web.request((node, PORT), "POST", f"/v3/{method}", json.dumps(members)))


def succeeds(command: Callable[[str], object], node: str) -> bool:
    try:
        command(node)
        return True
    except (OSError, Refused) as error:
        print(f"{node}: {error}", flush=True)
        return False


def read(node: str) -> None:
    call(node, "kv/range", key="AA==")


def snapshot(node: str) -> None:
    """etcd takes snapshots and compacts its log by itself. An operator only has it rewrite its database."""
    call(node, "maintenance/defragment")


def target_ids(node: str) -> list[str]:
    return [each["ID"] for each in call(node, "cluster/member/list", linearizable=True)["members"] if PEER in each["peerURLs"]]


def transfer(node: str) -> None:
    for member in target_ids(node):
        call(node, "maintenance/transfer-leadership", targetID=member)


def join(node: str) -> None:
    if not target_ids(node):
        call(node, "cluster/member/add", peerURLs=[PEER])


def leave(node: str) -> None:
    for member in target_ids(node):
        call(node, "cluster/member/remove", ID=member)


def perform(verb: str) -> bool:
    if verb == "ready":
        if not (is_ready := all(succeeds(read, node) for node in MEMBERS)):
            time.sleep(PAUSE_SECONDS)
        return is_ready
    if verb == "snapshot":
        return succeeds(snapshot, TARGET)
    if verb == "transfer":  # Only the leader takes this request.
        return any(succeeds(transfer, node) for node in MEMBERS)
    while not any(succeeds(join if verb == "join" else leave, node) for node in MEMBERS if node != TARGET):
        time.sleep(PAUSE_SECONDS)  # A change that fails may still take effect.
    return True


sys.exit(not perform(sys.argv[1]))
