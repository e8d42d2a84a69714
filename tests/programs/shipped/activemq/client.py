"""The workload `queue` over STOMP. The broker sends a subscriber the next message when it acknowledges one."""
import json
import queue
import sys

import stomp


class Inbox(stomp.ConnectionListener):
    messages, receipts = queue.Queue(), queue.Queue()
    on_message, on_receipt = messages.put, receipts.put


server = None
for op in map(json.loads, sys.stdin):
    if server is None:
        server = stomp.Connection12([(op["node"], 61613)], reconnect_attempts_max=1)
        server.set_listener("inbox", Inbox())
        server.connect(wait=True)
        server.subscribe("/queue/test", "1", ack="client-individual", headers={"activemq.prefetchSize": 1})
    try:
        if op["f"] == "enqueue":
            server.send("/queue/test", str(op["value"]), persistent="true", receipt="sent")
        else:
            message = Inbox.messages.get(timeout=0.1)
            op["value"] = int(message.body)
            server.ack(message.headers["ack"], receipt="acknowledged")
        Inbox.receipts.get()
    except queue.Empty:
        assert server.is_connected()
    print(json.dumps({"type": "ok", "value": op["value"]}), flush=True)
