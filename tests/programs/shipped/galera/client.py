"""The workload `set` on a table of MariaDB. With --create, it creates the table once every node has joined."""
import functools
import json
import sys

import pymysql

connect = functools.cache(lambda node: pymysql.connect(host=node, database="test", autocommit=True).cursor())
if "--create" in sys.argv:
    for node in "n3", "n2", "n1":
        connect(node).execute("CREATE TABLE IF NOT EXISTS elements (n integer PRIMARY KEY)")
    sys.exit()
for op in map(json.loads, sys.stdin):
    cursor = connect(op["node"])
    cursor.execute("INSERT INTO elements VALUES (%(value)s)" if op["f"] == "add" else "SELECT n FROM elements", op)
    print(json.dumps({"type": "ok", "value": [n for n, in cursor]}), flush=True)
