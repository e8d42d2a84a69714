"""The workload `list-append` on store.erl. These JSON values are Erlang terms, too."""
import functools
import json
import socket
import sys

connect = functools.cache(lambda node: socket.create_connection((node, 7000)).makefile("rw"))
for op in map(json.loads, sys.stdin):
    server = connect(op["node"])
    print(json.dumps(op["value"]) + ".", file=server, flush=True)
    results = json.loads(server.readline())
    if results is None:
        answer = {"type": "info", "error": "aborted"}
    else:
        answer = {"type": "ok", "value": [[f, key, result] for (f, key, _), result in zip(op["value"], results)]}
    print(json.dumps(answer), flush=True)
