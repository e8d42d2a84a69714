"""Performs the workload `queue` on a quorum queue. With the argument `setup`, it creates that queue."""
import itertools
import socket
import sys
import time
from typing import Any

import amqp  # type: ignore[import]
from answers import TIMEOUT_SECONDS, Operation, Refused, serve

QUEUE = "jobs"
EMPTY_SECONDS = 0.2  # A consumer waits so long for a message.

channels: dict[str, Any] = {}
subscribes = itertools.cycle([False, True])


def connect(node: str, timeout: float) -> Any:
    # With heartbeats, the broker soon takes back the messages of a consumer that is gone.
    connection = amqp.Connection(node, heartbeat=3, connect_timeout=timeout, read_timeout=timeout,
                                 write_timeout=timeout)
    connection.connect()
    return connection.channel()


def consume(channel: Any) -> Any:
    messages: list[Any] = []
    channel.basic_qos(0, 1, False)
    tag = channel.basic_consume(QUEUE, callback=messages.append)
    try:
        channel.connection.drain_events(EMPTY_SECONDS)
    except socket.timeout:
        pass
    channel.basic_cancel(tag)  # The library requeues a message that comes later.
    return messages[0] if messages else channel.basic_get(QUEUE)


def exchange(op: Operation) -> int | None:
    try:
        if op["node"] not in channels:
            channels[op["node"]] = connect(op["node"], TIMEOUT_SECONDS)
        channel = channels[op["node"]]
        if op["f"] != "enqueue":
            message = consume(channel) if next(subscribes) else channel.basic_get(QUEUE)
    except Exception as error:
        raise Refused(repr(error)) from error  # Nothing was published or acknowledged.
    if op["f"] == "enqueue":
        channel.basic_publish_confirm(amqp.Message(str(op["value"]), delivery_mode=2), "", QUEUE, mandatory=True)
        return None
    if message is None:
        return None
    if op["f"] == "dequeue":
        channel.basic_ack(message.delivery_tag)  # It has no reply. If it is lost, the message comes again.
    return int(message.body)


def perform(op: Operation) -> int | None:
    try:
        return exchange(op)
    except Exception:
        if op["node"] in channels:
            channels.pop(op["node"]).connection.collect()
        raise


def setup() -> None:
    while True:
        try:
            channel = connect("n1", 30)
            break
        except ConnectionRefusedError:
            time.sleep(0.2)
    channel.queue_declare(QUEUE, durable=True, auto_delete=False, arguments={"x-queue-type": "quorum"})
    channel.connection.close()


if sys.argv[1:] == ["setup"]:
    setup()
else:
    serve(perform)
