"""The workload `lock` on Redis, with a lease of 10 ms. With --fencing, the holder reports its fencing token."""
import functools
import json
import sys

import redis  # type: ignore[import]

ACQUIRE = """local token = redis.call('incr', 'tokens')
             return redis.call('set', 'lock', token, 'NX', 'PX', 10) and token"""
RELEASE = "return redis.call('get', 'lock') == ARGV[1] and redis.call('del', 'lock')"

connect = functools.cache(redis.Redis)
token = None
for op in map(json.loads, sys.stdin):
    server = connect(op["node"])
    try:
        if op["f"] == "acquire":
            token = server.eval(ACQUIRE, 0)
            answer = {"type": "ok" if token else "fail", "value": token if "--fencing" in sys.argv else None}
        else:
            server.eval(RELEASE, 0, token)
            answer = {"type": "ok"}
    except redis.ConnectionError as error:  # The command may have been executed.
        answer = {"type": "info", "error": repr(error)}
    print(json.dumps(answer), flush=True)
