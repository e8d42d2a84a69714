"""The client of test_failover.py for redis-py."""
import select
import sys
import time

import redis
import redis.sentinel

certificate, password, *ports = sys.argv[1:]
options = {"password": password, "ssl": True, "ssl_ca_certs": certificate, "socket_timeout": 5}
sentinel = redis.sentinel.Sentinel([("127.0.0.1", int(port)) for port in ports], sentinel_kwargs=options, **options)
client = sentinel.master_for("mymaster")


def retry(action):
    while True:
        try:
            return action()
        except redis.RedisError as error:
            print(type(error).__name__, error, file=sys.stderr)
            time.sleep(0.05)


def transact(disturb=False):
    """Returns False if the transaction was aborted, or lost its connection."""
    with client.pipeline() as pipeline:
        try:
            pipeline.watch("watched")
            value = int(pipeline.get("watched") or 0)
            if disturb:
                client.incrby("watched", 0)
            pipeline.multi()
            pipeline.set("watched", value + 1).incr("transactions").execute()
            return True
        except redis.WatchError:
            return False


assert not retry(lambda: transact(True))
session = retry(lambda: client.execute_command("SESSION"))
calls = commits = 0
while not select.select([sys.stdin], [], [], 0.01)[0]:
    calls += 1
    assert retry(lambda: client.execute_command("ONCE", session, calls, "INCR", "calls")) == calls
    commits += retry(transact)
print(calls, commits)
