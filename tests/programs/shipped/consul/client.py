"""The workload `register` on Consul's keys."""
import functools
import http.client
import json
import sys

connect = functools.cache(lambda node: http.client.HTTPConnection(node, 8500))
for op in map(json.loads, sys.stdin):
    server = connect(op["node"])
    if op["f"] == "read":
        server.request("GET", f"/v1/kv/{op['key']}?raw&consistent")
    else:
        server.request("PUT", f"/v1/kv/{op['key']}", str(op["value"]))
    reply = server.getresponse()
    text = reply.read().decode()
    if reply.status in (200, 404):
        answer = {"type": "ok", "value": json.loads(text or "null") if op["f"] == "read" else None}
    else:
        answer = {"type": "info", "error": text}
    print(json.dumps(answer), flush=True)
