"""What lies between the programs of a cluster on loopback: connections go through here, and each
direction between two of them can be cut, slowed down or broken."""
import asyncio
import collections
import contextlib
import socket
import threading
import typing

from harness import WAIT_SECONDS

WAITING_BYTES = 4 << 20  # of one connection and direction; then its sender has to wait, as with TCP

# Whose bytes: ("client", 2) are those of node 2's clients, (2, "client") what it answers.
End = typing.Union[int, str]


class Way:
    """One direction between two ends, for all connections that they have. Bytes that it holds back
    are not lost, as TCP's are not: they go on when it is open again."""

    def __init__(self) -> None:
        self.is_open = True
        self.delay = 0.0  # seconds, one way
        self.refuses = False  # who connects is sent away
        self.sockets: set["Socket"] = set()

    def change(self, **changes: typing.Any) -> None:
        for name, value in changes.items():
            setattr(self, name, value)
        for each in list(self.sockets):
            each.forward()
            if self.refuses:
                each.abort()


class Socket(asyncio.Protocol):
    """One end of a connection; what comes in here goes out at the other end, by its way."""

    def __init__(self, way: Way, other: typing.Optional["Socket"] = None) -> None:
        self.way = way
        self.other = other
        self.transport: typing.Optional[asyncio.Transport] = None
        # When each piece is due; None is the end of the connection, which takes its turn too.
        self.waiting: collections.deque[tuple[float, typing.Optional[bytes]]] = collections.deque()
        self.waiting_bytes = 0
        self.timer: typing.Optional[asyncio.TimerHandle] = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = typing.cast(asyncio.Transport, transport)
        self.way.sockets.add(self)
        if self.way.refuses:
            self.abort()
        if self.other is not None:
            self.other.forward()

    def data_received(self, data: bytes) -> None:
        self.take(data)

    def connection_lost(self, _: typing.Optional[Exception]) -> None:
        self.take(None)

    def pause_writing(self) -> None:
        if self.other is not None and self.other.transport is not None:
            self.other.transport.pause_reading()

    def resume_writing(self) -> None:
        if self.other is not None:
            self.other.read_on()

    def read_on(self) -> None:
        if self.transport is not None and not self.transport.is_closing() and \
                self.waiting_bytes <= WAITING_BYTES:
            self.transport.resume_reading()

    def take(self, data: typing.Optional[bytes]) -> None:
        self.waiting.append((asyncio.get_running_loop().time() + self.way.delay, data))
        self.waiting_bytes += len(data or b"")
        if data is not None and self.waiting_bytes > WAITING_BYTES and self.transport is not None:
            self.transport.pause_reading()
        self.forward()

    def forward(self) -> None:
        """Hands on what is due, if the way is open and the other end is there."""
        if self.other is None or self.other.transport is None or not self.way.is_open:
            return
        loop = asyncio.get_running_loop()
        while self.waiting and self.waiting[0][0] <= loop.time():
            _, data = self.waiting.popleft()
            if data is None:
                self.way.sockets.discard(self)
                self.other.transport.close()
            else:
                self.waiting_bytes -= len(data)
                if not self.other.transport.is_closing():
                    self.other.transport.write(data)
                self.read_on()
        if self.timer is not None:
            self.timer.cancel()
        self.timer = loop.call_at(self.waiting[0][0], self.forward) if self.waiting else None

    def abort(self) -> None:
        for each in (self, self.other):
            if each is not None and each.transport is not None:
                each.transport.abort()


class Datagrams:
    """Relays UDP between one caller and the node that it calls. A way that is closed or refuses loses datagrams."""

    def __init__(self, near: socket.socket, port: int, there: Way, back: Way) -> None:
        self.loop = asyncio.get_running_loop()
        self.near, self.far = near, socket.socket(type=socket.SOCK_DGRAM)
        self.far.bind(("127.0.0.1", 0))
        self.destinations = {self.far: ("127.0.0.1", port)}  # of what leaves by each socket
        for source, sink, way in ((self.near, self.far, there), (self.far, self.near, back)):
            source.setblocking(False)
            source.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, WAITING_BYTES)
            self.loop.add_reader(source, self.take, source, sink, way)

    def take(self, source: socket.socket, sink: socket.socket, way: Way) -> None:
        with contextlib.suppress(BlockingIOError):
            for _ in range(64):
                data, self.destinations[source] = source.recvfrom(65536)
                if way.is_open and not way.refuses:
                    self.loop.call_later(way.delay, self.send, sink, data)

    def send(self, sink: socket.socket, data: bytes) -> None:
        with contextlib.suppress(OSError):  # A full buffer or a closed relay loses it.
            sink.sendto(data, self.destinations[sink])

    def close(self) -> None:
        for each in (self.near, self.far):
            self.loop.remove_reader(each)
            each.close()


class Ways:
    """All of them, in a thread of its own. `with Ways() as ways: port = ways.between(1, 2, port)`."""

    def __init__(self, udp: bool = False) -> None:
        self.udp = udp
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.ways: dict[tuple[End, End], Way] = collections.defaultdict(Way)
        self.servers: list[asyncio.base_events.Server | Datagrams] = []

    def __enter__(self) -> "Ways":
        self.thread.start()
        return self

    def __exit__(self, *_: typing.Any) -> None:
        asyncio.run_coroutine_threadsafe(self._close(), self.loop).result(WAIT_SECONDS)
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()

    async def _close(self) -> None:
        for server in self.servers:
            server.close()
        for way in self.ways.values():
            for each in list(way.sockets):
                each.abort()
        await asyncio.sleep(0)  # their ends are callbacks

    def between(self, caller: End, called: End, port: int) -> int:
        """The port at which `caller` finds `called`, which listens at `port`."""
        done = asyncio.run_coroutine_threadsafe(self._listen(caller, called, port), self.loop)
        return done.result(WAIT_SECONDS)

    async def _listen(self, caller: End, called: End, port: int) -> int:
        there, back = self.ways[caller, called], self.ways[called, caller]
        tasks: set[asyncio.Task[None]] = set()

        async def connect(near: Socket) -> None:
            far = Socket(back, near)
            try:
                await self.loop.create_connection(lambda: far, "127.0.0.1", port)
                near.other = far
                near.forward()
            except OSError:
                near.abort()

        def accept() -> Socket:
            near = Socket(there)
            task = self.loop.create_task(connect(near))
            tasks.add(task)
            task.add_done_callback(tasks.discard)
            return near

        server = await self.loop.create_server(accept, "127.0.0.1", 0)
        address = server.sockets[0].getsockname()
        self.servers.append(server)
        if self.udp:
            near = socket.socket(type=socket.SOCK_DGRAM)
            try:
                near.bind(address)
            except OSError:  # This number is free only for TCP.
                near.close()
                return await self._listen(caller, called, port)
            self.servers.append(Datagrams(near, port, there, back))
        return address[1]

    def change(self, *directions: tuple[End, End], **changes: typing.Any) -> None:
        """Changes `is_open`, `delay` or `refuses` of directions, all at once."""
        async def all_at_once() -> None:
            for direction in directions:
                self.ways[direction].change(**changes)
        asyncio.run_coroutine_threadsafe(all_at_once(), self.loop).result(WAIT_SECONDS)
