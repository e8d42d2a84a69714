"""The workload `register` on a replica set. With --initiate, it forms the set and waits for a primary."""
import json
import sys

import pymongo

NODES = ["n1", "n2", "n3"]

registers = pymongo.MongoClient(NODES, replicaSet="test", w="majority", readConcernLevel="linearizable").test.registers
if "--initiate" in sys.argv:
    pymongo.MongoClient("n1", directConnection=True).admin.command("replSetInitiate", {
        "_id": "test", "members": [{"_id": i, "host": node} for i, node in enumerate(NODES)],
        "settings": {"electionTimeoutMillis": 1000, "heartbeatIntervalMillis": 500}})
    registers.database.create_collection("registers")
    sys.exit()
for op in map(json.loads, sys.stdin):
    key, value, done = {"_id": op["key"]}, op["value"], True
    if op["f"] == "read":
        value = (registers.find_one(key) or {}).get("value")
    elif op["f"] == "write":
        registers.replace_one(key, {"value": value}, upsert=True)
    else:
        done = registers.replace_one({**key, "value": value[0]}, {"value": value[1]}).matched_count
    print(json.dumps({"type": "ok" if done else "fail", "value": value}), flush=True)
