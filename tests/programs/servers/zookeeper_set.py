"""The workload `set` for ZooKeeper: each element is a child of the root."""
import json
import sys

from kazoo.client import KazooClient

client = None
for line in sys.stdin:
    op = json.loads(line)
    try:
        if client is None:
            client = KazooClient(f"{op['node']}:2181")
            client.start(timeout=4)
        if op["f"] == "add":
            client.create(f"/{op['value']}")
        else:
            client.sync("/")
            op["value"] = [int(name) for name in client.get_children("/") if name.isdigit()]
        answer = {"type": "ok", "value": op["value"]}
    except Exception as error:
        answer = {"type": "info", "error": repr(error)}
    print(json.dumps(answer), flush=True)
