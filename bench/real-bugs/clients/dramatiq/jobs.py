"""The broker and the actor, for clients and workers. The options shorten the times of redelivery."""
import os

import dramatiq  # type: ignore[import]
from dramatiq.brokers.redis import RedisBroker  # type: ignore[import]

broker = RedisBroker(host=os.environ["OCTO_HOSTS_REDIS"], heartbeat_timeout=5000, maintenance_chance=1_000_000)
dramatiq.set_broker(broker)


def add(number: int) -> None:
    broker.client.sadd("set", number)


actor = dramatiq.actor(add, min_backoff=100, max_backoff=1000)
