#!/usr/bin/env python3
"""Tests connections of server/resp with the clients that people have: redis-cli, redis-benchmark and
redis-py; and compares replies, byte for byte, with those of a real redis-server where there is one.

usage: test_resp.py octo-resp-server [unittest arguments]
"""
import fcntl
import os
import pty
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import termios
import unittest

from harness import WAIT_SECONDS, FolderCase, Process, connect, execute, take_paths, wait_for

try:
    import redis
except ImportError:
    redis = None

SERVER, = take_paths(1)
END = b"this is the end"


class Server(Process):
    """octo-resp-server, which runs until its standard input ends."""

    def __init__(self, *options):
        super().__init__(SERVER, *options)
        self.port = int(self.stdout.readline())

    def cli(self, *words, **options):
        return execute("redis-cli", "-p", self.port, *words, **options)


class WithServer(unittest.TestCase):
    options = ()

    def setUp(self):
        self.server = Server(*self.options)

    def tearDown(self):
        self.assertEqual(self.server.end(0), 0)


class RedisCli(WithServer):
    def test_answers(self):
        rows = [
            (["SET", "greeting", "hello"], "OK\n"),
            (["GET", "greeting"], "hello\n"),
            (["-3", "GET", "nothing"], "\n"),
            (["GET", "nothing"], "\n"),
            (["PING"], "PONG\n"),
            (["-n", "0", "DBSIZE"], "1\n"),
            (["FLUSHALL"], "ERR unknown command 'FLUSHALL', with args beginning with: \n\n"),
        ]
        for words, expected in rows:
            with self.subTest(words):
                self.assertEqual(self.server.cli(*words).stdout, expected)

    def test_script(self):
        script = "MULTI\nSET a 1\nINCR a\nEXEC\nGET a\n"
        self.assertEqual(self.server.cli(input=script).stdout, "OK\nQUEUED\nQUEUED\nOK\n2\n2\n")

    def test_info_tells_the_role(self):
        self.assertIn("role:master", self.server.cli("INFO", "replication").stdout)

    def test_mass_insertion(self):
        """redis-cli --pipe waits for the reply to an ECHO of its own."""
        rows = "".join(f"*3\r\n$3\r\nSET\r\n$6\r\nk{i:05}\r\n$5\r\n{i:05}\r\n" for i in range(20000))
        done = self.server.cli("--pipe", input=rows)
        self.assertIn("errors: 0, replies: 20000", done.stdout)
        self.assertEqual(self.server.cli("DBSIZE").stdout, "20000\n")
        self.assertEqual(len(set(self.server.cli("--scan").stdout.split())), 20000)

    def test_interactive(self):
        """At a terminal it asks for COMMAND DOCS first, for its help and hints."""
        client, terminal = pty.openpty()
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 25, 80, 0, 0))
        cli = self.enterContext(Process("redis-cli", "-p", self.server.port, stdin=terminal, stdout=terminal,
                                        stderr=terminal, variables={"TERM": "xterm"}))
        os.close(terminal)
        lines = [b"help delifeq\r", b"ping\r", b"quit\r"]
        seen = prompt = b""
        while select.select([client], [], [], WAIT_SECONDS)[0]:
            try:
                more = os.read(client, 65536)
            except OSError: # it has ended
                break
            seen += more
            prompt += more
            if lines and prompt.endswith(b"> "):
                os.write(client, lines.pop(0))
                prompt = b""
        os.close(client)
        self.assertEqual(cli.wait(), 0, seen)
        self.assertIn(b"PONG", seen)
        self.assertIn(b"Delete a key if its value is the one given", seen)


class RedisBenchmark(WithServer):
    def run_benchmark(self, *words):
        done = execute("redis-benchmark", "-p", self.server.port, "--csv", *words, status=0)
        self.assertNotIn("rror", done.stdout + done.stderr)
        return [line.split(",")[0] for line in done.stdout.splitlines()[1:]]

    def test_all_that_is_supported(self):
        self.assertEqual(self.run_benchmark("-t", "ping,set,get,incr,mset", "-n", "1000"),
                         ['"PING_INLINE"', '"PING_MBULK"', '"SET"', '"GET"', '"INCR"',
                          '"MSET (10 keys)"'])

    def test_pipelined_with_large_values(self):
        self.assertEqual(self.run_benchmark("-t", "set,get", "-n", "1000", "-P", "16", "-c", "20",
                                            "-d", "20000", "-r", "100"), ['"SET"', '"GET"'])


class Leaving(WithServer):
    def test_client_leaves_before_its_replies(self):
        """As redis-benchmark does at its end. The first reply brings a reset, the next meets it."""
        self.assertEqual(self.server.cli("SET", "long", "x" * 100000).stdout, "OK\n")
        with connect(self.server.port) as client:
            client.sendall(b"PING\r\n")
            self.assertEqual(client.recv(7), b"+PONG\r\n")
            self.server.pause()
            client.sendall(b"GET long\r\n" * 100)
        self.server.send_signal(signal.SIGCONT)
        self.assertEqual(self.server.cli("PING").stdout, "PONG\n")


@unittest.skipIf(redis is None, "python3-redis is not there")
class RedisPy(WithServer):
    def setUp(self):
        super().setUp()
        self.client = redis.Redis(port=self.server.port, client_name="tester")

    def tearDown(self):
        self.client.close()
        super().tearDown()

    def test_values(self):
        value = os.urandom(300000)
        self.assertTrue(self.client.set("bytes", value))
        self.assertEqual(self.client.get("bytes"), value)
        self.assertIsNone(self.client.set("bytes", "x", nx=True))
        self.assertEqual(self.client.mget("bytes", "none"), [value, None])
        self.assertEqual(self.client.delete("bytes", "none"), 1)

    def test_pipelines(self):
        for transaction in (True, False):
            with self.subTest(transaction=transaction):
                pipeline = self.client.pipeline(transaction=transaction)
                for i in range(5000):
                    pipeline.set(f"k{i}", i).get(f"k{i}")
                answers = pipeline.execute()
                self.assertEqual(answers[1::2], [str(i).encode() for i in range(5000)])
                self.assertEqual(set(answers[::2]), {True})

    def test_transaction_with_an_error(self):
        pipeline = self.client.pipeline().set("a", 1).execute_command("FOO")
        with self.assertRaises(redis.ResponseError):
            pipeline.execute()
        self.assertIsNone(self.client.get("a"))

    def test_client_and_info(self):
        self.assertEqual(self.client.client_getname(), "tester")
        self.assertEqual(self.client.client_list()[0]["name"], "tester")
        self.assertEqual(self.client.client_list()[0]["cmd"], "client|list")
        self.assertEqual(self.client.info("replication")["role"], "master")
        self.assertEqual(self.client.config_get("appendonly"), {"appendonly": "yes"})
        self.assertGreater(len(self.client.command()), 30)

    def test_lock(self):
        """redis-py's own lock wants scripts; the commands that it is made of are enough."""
        self.assertTrue(self.client.set("lock", "me", nx=True, px=60000))
        self.assertIsNone(self.client.set("lock", "you", nx=True, px=60000))
        self.assertEqual(self.client.execute_command("DELIFEQ", "lock", "you"), 0)
        self.assertEqual(self.client.execute_command("DELIFEQ", "lock", "me"), 1)
        self.assertTrue(self.client.set("lock", "you", nx=True, px=60000))


class Password(WithServer):
    options = ("--password", "secret")

    def test_password(self):
        self.assertEqual(self.server.cli("PING").stdout, "NOAUTH Authentication required.\n\n")
        self.assertEqual(self.server.cli("--no-auth-warning", "-a", "secret", "PING").stdout,
                         "PONG\n")
        done = self.server.cli("-3", "--user", "default", "--pass", "wrong", "PING")
        self.assertIn("WRONGPASS", done.stdout + done.stderr)

    @unittest.skipIf(redis is None, "python3-redis is not there")
    def test_redis_py(self):
        with redis.Redis(port=self.server.port, password="secret") as client:
            self.assertTrue(client.ping())
        with redis.Redis(port=self.server.port, password="wrong") as client:
            with self.assertRaisesRegex(redis.RedisError, "WRONGPASS"):
                client.ping()


class ShortResults(WithServer):
    """Replies that do not fit into one result are asked for in parts."""
    options = ("--result-bytes", "4096")

    @unittest.skipIf(redis is None, "python3-redis is not there")
    def test_pipeline(self):
        with redis.Redis(port=self.server.port) as client:
            pipeline = client.pipeline(transaction=False)
            for i in range(300):
                pipeline.set(f"k{i}", str(i) * 200).get(f"k{i}")
            self.assertEqual(pipeline.execute()[1::2],
                             [(str(i) * 200).encode() for i in range(300)])


# Conversations that both must answer alike: commands as typed into telnet.
SAME = [
    ["ping", "PING x", "ping a b", "echo hello", "echo", "Echo a b"],
    ["foo", "foo a 'b c' d", "FOO " + "x" * 300, "x" * 300 + " a b"],
    ["select 0", "select 16", "select x", "select"],
    ["hello 4", "hello x", "hello 3 foo", "hello 2 setname", "hello 2 auth a b"],
    ["auth a", "auth a b", "auth a b c", "auth", "auth default x"],
    ["client getname", "client setname me", "client getname", "client setname 'a b'",
     "client setname", "client foo", "client no-evict on", "client no-evict x", "client reply x",
     "client list id x", "client list x", "client list id", "client", "client setname ''",
     "client getname"],
    ["config get save", "config get", "config foo x", "config get nothing"],
    ["command info nothing", "command docs nothing", "command foo", "command getkeys mset a 1 b 2",
     "command getkeys foo x", "command getkeys get x", "command getkeys ping x",
     "command getkeys get x y", "command list filterby pattern getde*"],
    ["exec", "discard", "multi", "multi", "ping", "echo x", "exec", "multi", "foo", "ping", "exec",
     "multi", "exec", "multi", "echo", "discard", "multi x", "unwatch"],
    ["multi", "select 16", "select 0", "exec", "multi", "client setname x", "client getname",
     "exec", "multi", "quit x", "exec"],
    ["multi", "reset", "exec", "client reply skip", "ping", "ping", "client reply off", "ping",
     "foo", "client reply skip", "ping", "client reply on", "ping"],
    ["get", "get a", "get a b", "set a", "set a 1", "get a", "strlen a", "append a 23", "incr a",
     "set b x", "incr b", "incrby a x", "decrby a 4", "mget a b c", "exists a b c a", "dbsize",
     "del a b c", "dbsize"],
    ["set a 1 nx", "set a 2 nx", "set a 2 xx", "set b 2 xx", "set a 3 get", "set b 3 get",
     "set a 1 nx xx", "set a 1 ex 0", "set a 1 ex x", "set a 1 foo", "set a 1 ex 100 px 100",
     "set a 1 ex 100", "ttl a", "set a 2 keepttl", "ttl a", "set a 3", "ttl a", "ttl b", "pttl b"],
    ["set a 1", "expire a 100", "ttl a", "expire a 50 gt", "expire a 50 lt", "ttl a", "persist a",
     "persist a", "expire b 10", "expire a x", "expire a 10 foo", "expire a -1", "get a",
     "setex a 0 x", "setex a 10 x", "psetex b 10000 y", "ttl b", "getdel a", "getdel a",
     "getset b z", "setnx b q", "setnx c q", "mset a", "mset a 1 b", "mset a 1 b 2", "scan x"],
    ["multi", "set a 1", "incr a", "get a", "incr", "exec", "multi", "set a x", "incr a", "get a",
     "exec", "get a"],
    ["multi", "set a 1", "client setname", "exec", "multi", "set a 1", "config foo", "exec", "multi", "set a 1",
     "command count x", "exec", "multi", "set a 1", "exec now", "get a", "exec now", "exec"],
    ["watch", "watch a", "multi", "set a 1", "exec", "watch a b", "set b 1", "multi", "set a 2", "exec", "get a",
     "multi", "set a 3", "exec", "watch a", "multi", "exec", "watch a", "del a", "multi", "exec"],
    ["watch a", "set a 1", "unwatch", "multi", "ping", "get a", "exec", "watch a", "set a 2", "watch a", "watch b",
     "multi", "watch c", "unwatch", "get a", "exec", "watch a", "multi", "echo x", "unwatch", "get a", "ping", "exec"],
    ["watch a", "set a 1", "multi", "discard", "multi", "get a", "exec", "watch a", "set a 1", "exec", "discard",
     "multi", "get a", "exec", "watch a", "set a 1", "multi", "foo", "exec", "multi", "get a", "exec",
     "watch a", "set a 1", "reset", "multi", "get a", "exec"],
    ["set a 1", "watch b", "flushdb", "multi", "set a 1", "flushdb", "set b 1", "dbsize", "exec", "watch b", "flushdb",
     "multi", "type b", "exec", "type b", "msetnx a 1 b 2", "type a", "unlink a b c"],
    ["subscribe +switch-master +sdown", "psubscribe *", "unsubscribe +sdown x", "unsubscribe", "punsubscribe",
     "unsubscribe", "ping"],
    ["client reply skip", "reset", "ping", "client list type foo", "client list type master", "client list type pubsub"],
    ["watch a", "exec now", "set a 1", "multi", "get a", "exec"],
    ["get 'a", "ping"],
]

# The same as bytes: a protocol error ends the conversation.
SAME_BYTES = [
    b"*1\r\n$4\r\nping\r\n*2\r\n$4\r\necho\r\n$0\r\n\r\n",
    b"*0\r\n*-1\r\n\r\n\r\n*1\r\n$4\r\nPING\r\n",
    b"*1\r\n$0\r\n\r\n*2\r\n$0\r\n\r\n$3\r\na\0b\r\n\"\" x\r\n",
    b"*2\r\n$3\r\na\nb\r\n$3\r\nc\rd\r\n*1\r\n$3\r\n\0\0\0\r\n",
    b"echo \"\\x41\\x4\\xzz\\n\\q\\\"\" \r\necho 'a\\'b\\n'\r\necho a\"b c\"\r\necho \"a\"b\r\n",
    b"*2147483648\r\n",
    b"*x\r\n",
    b"*1\r\n$-5\r\n",
    b"*1\r\n$x\r\n",
    b"*1\r\nping\r\n",
    b"*2\r\n$4\r\necho\r\n$536870913\r\n",
    b"POST / HTTP/1.1\r\nHost: x\r\n\r\nset a b\r\n",
]


def talk(connection, sent):
    """What comes back until the end is echoed, or the other side closes."""
    heard = b""
    connection.settimeout(WAIT_SECONDS)
    with connection:
        try:
            connection.sendall(sent + b"\r\n*2\r\n$4\r\nECHO\r\n$%d\r\n%s\r\n" % (len(END), END))
            while END not in heard:
                more = connection.recv(65536)
                if not more:
                    break
                heard += more
        except ConnectionError:
            pass
    return heard


@unittest.skipIf(shutil.which("redis-server") is None, "redis-server is not there")
class SameAsRedis(FolderCase):
    maxDiff = None

    def setUp(self):
        self.spawn("redis-server", "--port", 0, "--unixsocket", "socket", "--save", "", stdout=subprocess.DEVNULL)

    def compare(self, sent):
        other = socket.socket(socket.AF_UNIX)
        wait_for(lambda: other.connect_ex(str(self.home / "socket")) == 0, "redis-server listens")
        server = Server()
        try:
            self.assertEqual(talk(connect(server.port), sent), talk(other, b"flushall\r\n" + sent)[5:])
        finally:
            self.assertEqual(server.end(0), 0)

    def test_words(self):
        for words in SAME:
            for protocol in (2, 3):
                with self.subTest(words=words, protocol=protocol):
                    # What HELLO tells differs: a muted one.
                    first = ["client reply skip", "hello 3"] if protocol == 3 else []
                    self.compare("".join(word + "\r\n" for word in first + words).encode())

    def test_bytes(self):
        for sent in SAME_BYTES:
            with self.subTest(sent=sent[:60]):
                self.compare(sent)


if __name__ == "__main__":
    if not shutil.which("redis-cli"):
        print("redis-cli is not installed")
        sys.exit(77)
    unittest.main()
