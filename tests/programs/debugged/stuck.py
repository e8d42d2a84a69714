"""Threads and tasks that wait for ever. test_stacks.py finds their lines by the comments."""
import asyncio
import concurrent.futures
import contextlib
import socket
import threading

taken = threading.Lock()


def borrow():
    with taken:  # lock
        pass


def work():
    borrow()  # work


class Reply:
    def __await__(self):
        yield from asyncio.get_running_loop().create_future()  # future


@contextlib.asynccontextmanager
async def connection():
    await Reply()  # connect
    yield


async def query():
    async with connection():  # query
        pass


async def drain(event):
    for _ in range(
            2):
        await event.wait()  # event


async def main():
    event = asyncio.Event()
    await asyncio.gather(query(), drain(event), drain(event))  # gather


async def never_started():
    pass


def réceive():
    near, far = socket.socketpair()
    near.settimeout(1000)
    near.recv(1)  # socket


taken.acquire()
pool = concurrent.futures.ThreadPoolExecutor()
pool.submit(int).result()
for target in work, work, work, réceive:
    threading.Thread(target=target).start()
unused = never_started()
with contextlib.suppress(ImportError):
    from concurrent import interpreters
    other = interpreters.create()  # It precedes the main one in the runtime's list.
asyncio.run(main())
