"""The workload `register` on one client of redis.asyncio. Each command runs under asyncio.wait_for."""
import asyncio
import sys
import threading
from typing import Any

import operations  # type: ignore[import]
import redis.asyncio  # type: ignore[import]


class Adapter:
    def __init__(self, node: str) -> None:
        self.client = redis.asyncio.Redis(host=node, decode_responses=True)
        self.loop = asyncio.new_event_loop()  # It also runs between operations, as that of an application does.
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    async def perform(self, op: dict[str, Any]) -> object:
        timeout = op["timeout_ms"] / 1000
        if op["f"] == "read":
            reply = await asyncio.wait_for(self.client.get(op["key"]), timeout)
            if reply is None or reply.isdigit():
                return reply and int(reply)
        else:
            reply = await asyncio.wait_for(self.client.set(op["key"], op["value"]), timeout)
            if reply is True:
                return None
        sys.stderr.write(f"octo: violated wrong-reply a {op['f']} of {op['key']} returns {reply!r}\n")
        raise ValueError(reply)

    def __call__(self, op: dict[str, Any]) -> object:
        return asyncio.run_coroutine_threadsafe(self.perform(op), self.loop).result()


operations.serve(Adapter)
