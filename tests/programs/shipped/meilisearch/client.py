"""The workload `set` on an index of Meilisearch. An add is a task, which the server stores and performs later."""
import json
import sys
import urllib.request

for op in map(json.loads, sys.stdin):
    url = f"http://{op['node']}:7700/indexes/set/documents"
    if op["f"] == "add":
        request = urllib.request.Request(url, json.dumps([{"id": op["value"]}]).encode(),
                                         {"Content-Type": "application/json"})
    else:
        request = url + "?limit=100000"
    with urllib.request.urlopen(request) as reply:
        documents = json.load(reply).get("results", [])
    print(json.dumps({"type": "ok", "value": [document["id"] for document in documents]}), flush=True)
