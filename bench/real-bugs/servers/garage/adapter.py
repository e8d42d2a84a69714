"""Performs the workload `set` on a bucket of Garage, whose keys are the elements.

With an argument, it is a command of an operator: form, ready or snapshot.
"""
import email.utils
import hashlib
import hmac
import http.client
import json
import os
import re
import sys
import time
from typing import Any

import web  # type: ignore[import]
from answers import TIMEOUT_SECONDS, Operation, serve  # type: ignore[import]

S3_PORT, ADMIN_PORT = 3900, 3903
NODES = "n1", "n2", "n3"
BUCKET = "set"
KEY_ID, SECRET = "GK" + "1" * 24, "2" * 64  # made up for this test
LAYOUT_SECONDS = 2  # until all nodes have a new layout

clock_offsets: dict[str, float] = {}  # of the nodes that have rejected a signature as too old


def admin(node: str, name: str, body: object = None) -> Any:
    method, text = ("GET", "") if body is None else ("POST", json.dumps(body))
    return json.loads(web.request((node, ADMIN_PORT), method, f"/v2/{name}", text, {"Authorization": "Bearer test"}))


def form() -> None:
    ids = [name for node in NODES for name in admin(node, "GetNodeInfo?node=self")["success"]]
    admin("n1", "UpdateClusterLayout", {"roles": [{"id": name, "zone": "z", "capacity": 10**9, "tags": []} for name in ids]})
    admin("n1", "ApplyClusterLayout", {"version": 1})
    time.sleep(LAYOUT_SECONDS)
    admin("n1", "ImportKey", {"accessKeyId": KEY_ID, "secretAccessKey": SECRET})
    bucket = admin("n1", "CreateBucket", {"globalAlias": BUCKET})["id"]
    admin("n1", "AllowBucketKey", {"bucketId": bucket, "accessKeyId": KEY_ID, "permissions": {"read": True, "write": True}})


def clock_offset(node: str) -> float:
    """Garage accepts a signature for a day, and its clock may jump further. Like AWS's clients, follow that clock."""
    connection = http.client.HTTPConnection(node, S3_PORT, timeout=TIMEOUT_SECONDS)
    connection.request("HEAD", "/", headers={"Connection": "close"})
    date: str = connection.getresponse().headers["Date"]
    return email.utils.parsedate_to_datetime(date).timestamp() - time.time()


def s3(node: str, method: str, path: str, query: str = "") -> str:
    """Signs the request with version 4 of AWS's signatures, which needs the members of `query` in order."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() + clock_offsets.get(node, 0)))
    payload = "UNSIGNED-PAYLOAD"
    headers = {"host": node, "x-amz-content-sha256": payload, "x-amz-date": now}
    names, scope = ";".join(headers), f"{now[:8]}/garage/s3/aws4_request"
    canonical = "\n".join([method, path, query, *map(":".join, headers.items()), "", names, payload])
    signed = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(canonical.encode()).hexdigest()])
    key = f"AWS4{SECRET}".encode()
    for part in *scope.split("/"), signed:
        key = hmac.digest(key, part.encode(), "sha256")
    headers["Authorization"] = f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
    try:
        return str(web.request((node, S3_PORT), method, f"{path}?{query}", "x" * (method == "PUT"), headers))
    except OSError as error:
        if "Date is too old" in str(error):
            clock_offsets[node] = clock_offset(node)
        raise


def elements(node: str) -> list[int]:
    keys: list[str] = []
    while True:
        page = s3(node, "GET", f"/{BUCKET}", "list-type=2" + (f"&start-after={keys[-1]}" if keys else ""))
        keys += re.findall("<Key>(.*?)</Key>", page)
        if "<IsTruncated>true" not in page:
            return list(map(int, keys))


def perform(op: Operation) -> object:
    if op["f"] == "read":
        return elements(op["node"])
    s3(op["node"], "PUT" if op["f"] == "add" else "DELETE", f"/{BUCKET}/{op['value']}")
    return None


def ready() -> None:
    for node in NODES:
        if (health := admin(node, "GetClusterHealth"))["status"] != "healthy":
            time.sleep(1)
            sys.exit(f"{node} reports {health}")


def snapshot() -> None:
    if errors := admin(os.environ["OCTO_TARGET"], "CreateMetadataSnapshot?node=self", {})["error"]:
        sys.exit(str(errors))


if sys.argv[1:]:
    {"form": form, "ready": ready, "snapshot": snapshot}[sys.argv[1]]()
else:
    serve(perform)
