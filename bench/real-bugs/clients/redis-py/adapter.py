"""The workload `register` on one client of redis.asyncio. During each operation, other tasks have the server echo
unique texts. Each command runs under asyncio.wait_for."""
import asyncio
import itertools
import sys
import threading
from typing import Any

import operations  # type: ignore[import]
import redis.asyncio  # type: ignore[import]

OTHER_TASKS = 3
TIMEOUT = 1.0  # seconds


class Adapter:
    def __init__(self, node: str) -> None:
        self.client = redis.asyncio.Redis(host=node, decode_responses=True)
        self.texts = (f"text-{number}" for number in itertools.count())
        self.loop = asyncio.new_event_loop()  # It also runs between operations, as that of an application does.
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    async def echo(self, text: str) -> None:
        try:
            reply = await asyncio.wait_for(self.client.echo(text), TIMEOUT)
            if reply != text:
                sys.stderr.write(f"octo: violated wrong-reply ECHO {text} returns {reply!r}\n")
        except Exception as error:
            sys.stderr.write(f"{error!r}\n")

    async def perform(self, op: dict[str, Any]) -> object:
        if op["f"] == "read":
            reply = await asyncio.wait_for(self.client.get(op["key"]), TIMEOUT)
            if reply is None or reply.isdigit():
                return reply and int(reply)
        else:
            reply = await asyncio.wait_for(self.client.set(op["key"], op["value"]), TIMEOUT)
            if reply is True:
                return None
        sys.stderr.write(f"octo: violated wrong-reply a {op['f']} of {op['key']} returns {reply!r}\n")
        raise ValueError(reply)

    async def perform_with_others(self, op: dict[str, Any]) -> object:
        others = [asyncio.create_task(self.echo(next(self.texts))) for _ in range(OTHER_TASKS)]
        try:
            return await self.perform(op)
        finally:
            await asyncio.wait(others)

    def __call__(self, op: dict[str, Any]) -> object:
        return asyncio.run_coroutine_threadsafe(self.perform_with_others(op), self.loop).result()


operations.serve(Adapter)
