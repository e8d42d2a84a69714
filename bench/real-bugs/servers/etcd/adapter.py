"""Performs the workload `register` through etcd's JSON gateway."""
import base64
import json
from typing import Any

import web  # type: ignore[import]
from answers import Operation, Refused, serve  # type: ignore[import]

PORT = 2379


def encoded(number: int) -> str:
    return base64.b64encode(b"%d" % number).decode()


def call(node: str, method: str, **members: object) -> Any:
    return json.loads(web.request((node, PORT), "POST", f"/v3/kv/{method}", json.dumps(members)))


def perform(op: Operation) -> object:
    node = op["node"]
    if op["f"] == "local":
        everything = call(node, "range", key="AA==", range_end="AA==", serializable=True)
        return {"revision": everything["header"]["revision"], "pairs": everything.get("kvs")}
    key = encoded(op["key"])
    if op["f"] == "read":
        pairs = call(node, "range", key=key).get("kvs")
        return int(base64.b64decode(pairs[0]["value"])) if pairs else None
    if op["f"] == "delete":
        call(node, "deleterange", key=key)
        return None
    if op["f"] == "write":
        call(node, "put", key=key, value=encoded(op["value"]))
        return None
    old, new = map(encoded, op["value"])
    if not call(node, "txn", compare=[{"key": key, "target": "VALUE", "value": old}],
                success=[{"request_put": {"key": key, "value": new}}]).get("succeeded"):
        raise Refused("the key has another value")
    return None


serve(perform)
