"""The workload `queue` on a quorum queue. With --declare, it creates the queue once every node is up."""
import functools
import json
import sys

import pika


@functools.cache
def connect(node):
    channel = pika.BlockingConnection(pika.ConnectionParameters(node)).channel()
    channel.confirm_delivery()
    return channel


if "--declare" in sys.argv:
    channels = [connect(node) for node in ("n1", "n2", "n3")]
    channels[0].queue_declare("queue", durable=True, arguments={"x-queue-type": "quorum"})
    sys.exit()
for op in map(json.loads, sys.stdin):
    channel = connect(op["node"])
    if op["f"] == "enqueue":
        channel.basic_publish("", "queue", str(op["value"]), mandatory=True)
    else:
        delivery, _, body = channel.basic_get("queue")
        if delivery:  # If the acknowledgement is lost, the message is delivered again.
            channel.basic_ack(delivery.delivery_tag)
            op["value"] = int(body)
    print(json.dumps({"type": "ok", "value": op["value"]}), flush=True)
