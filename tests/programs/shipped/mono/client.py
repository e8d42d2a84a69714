"""The workload `set` on Server.cs."""
import json
import sys
import urllib.request

for op in map(json.loads, sys.stdin):
    added = op["value"] if op["f"] == "add" else ""
    with urllib.request.urlopen(f"http://{op['node']}:8000/majority/{added}") as reply:
        print(json.dumps({"type": "ok", "value": sorted(set(map(int, reply.read().split())))}), flush=True)
