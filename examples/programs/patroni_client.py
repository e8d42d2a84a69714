"""The workload `set` on a table of PostgreSQL. With --create, it creates the table on the primary."""
import json
import os
import sys

import psycopg2  # type: ignore[import]

OPTIONS = "dbname=postgres sslmode=disable gssencmode=disable"

if "--create" in sys.argv:
    hosts = os.environ["OCTO_HOSTS_DB"].replace(" ", ",")
    with psycopg2.connect(OPTIONS, host=hosts, target_session_attrs="primary") as connection:
        connection.cursor().execute("CREATE TABLE IF NOT EXISTS elements (n integer)")
    sys.exit()
connection = None
for op in map(json.loads, sys.stdin):
    try:
        if connection is None or connection.closed:
            connection = psycopg2.connect(OPTIONS, host=op["node"])
        with connection, connection.cursor() as cursor:
            cursor.execute("INSERT INTO elements VALUES (%(value)s)" if op["f"] == "add" else "TABLE elements", op)
            answer = {"type": "ok", "value": None if op["f"] == "add" else [n for n, in cursor]}
    except psycopg2.Error as error:  # Only a replica's refusal is certain.
        answer = {"type": "fail" if error.pgcode == "25006" else "info", "value": None, "error": str(error)}
    print(json.dumps(answer), flush=True)
