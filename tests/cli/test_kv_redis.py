#!/usr/bin/env python3
"""Compares the key-value machine with a real Redis: the same commands, the same replies.

usage: test_kv_redis.py OCTO-KV-MACHINE [--seeds N] [--steps N] [--seed N]

Random command lines, wrong ones among them, go to both; every reply must be equal, byte for byte. Only
what is left of a key's life may differ by the time between the two, and SCAN's order is our own: there
the sets of keys are compared. Needs redis-server 7.0; without it the test is skipped (exit status 77).
"""
import argparse
import random
import shutil
import struct
import subprocess
import sys
import tempfile
import time

from harness import Process, connect, execute, free_ports, wait_for
from octo_cluster import Client

KEYS = [b"a", b"b", b"c", b"key:1", b"key:2", b"key:10", b"other", b"", b"\x00\r\n\xff", b"*", b"x[1]", b"n1", b"n2",
        b"long" * 30]
NUMBERS = [b"0", b"1", b"-1", b"10", b"9223372036854775807", b"-9223372036854775808", b"9223372036854775808", b"1.5",
           b"", b" 1", b"+1", b"01", b"-0", b"abc", b"4611686018427387904", b"99999999999999999999"]
LIVES = [b"100000", b"900000", b"100000000", b"0", b"-5", b"x", b"9223372036854775807", b"9223372036854775", b"-9223372036854775808"]
TIMES = (b"TTL", b"PTTL", b"EXPIRETIME", b"PEXPIRETIME")
PATTERNS = [b"*", b"key:*", b"key:?", b"key:[0-1]", b"key:[^1]*", b"*:*", b"?", b"[a-c]", b"[c-a]", b"\\*", b"x\\[1\\]",
            b"x[[]1]", b"*o*t*r", b"[", b"[a", b"a]", b"", b"**", b"*\x00*", b"[\\a-c]", b"long*long", b"n[12]", b"a\\"]


def await_tick(words):
    """GT compares expiry times in milliseconds. For equal lifetimes, its reply shows whether the clock has ticked."""
    if words[0].upper() in (b"EXPIRE", b"PEXPIRE") and b"gt" in words[3:]:
        time.sleep(0.001)


class Redis:
    """A server of our own, on a port that is free, and one connection to it that speaks RESP3."""

    def __init__(self, program, directory):
        port, = free_ports(1)
        self.process = Process(program, "--port", port, "--bind", "127.0.0.1", "--save", "", "--appendonly", "no",
                               "--dir", directory, stdout=subprocess.DEVNULL)
        self.socket = wait_for(lambda: connect(port), "redis-server listens", retry=(OSError,))
        self.file = self.socket.makefile("rb")
        self.ask([b"HELLO", b"3"])

    def reply(self):
        line = self.file.readline()
        if line[:1] == b"$":
            return line + self.file.read(int(line[1:]) + 2)
        if line[:1] in b"*%":
            items = int(line[1:]) * (2 if line[:1] == b"%" else 1)
            return line + b"".join(self.reply() for _ in range(items))
        return line

    def send(self, words):
        await_tick(words)
        self.socket.sendall(Client.encode(*words))

    def ask(self, words):
        self.send(words)
        return self.reply()


class Machine:
    def __init__(self, program):
        self.process = Process(program, text=False)

    def ask(self, calls, everything=False):
        for words in calls:
            await_tick(words)
        text = struct.pack("<QBH", time.time_ns(), everything, len(calls))
        for words in calls:
            text += struct.pack("<H", len(words))
            text += b"".join(struct.pack("<I", len(word)) + word for word in words)
        self.process.stdin.write(text)
        self.process.stdin.flush()
        size, done = struct.unpack("<IH", self.process.stdout.read(6))
        return done, self.process.stdout.read(size)


def any_case(draw, word):
    return draw.choice([word, word.lower(), word.capitalize()])


def value(draw):
    if draw.random() < 0.4:
        return draw.choice(NUMBERS)
    return draw.randbytes(draw.choice([0, 1, 5, 20, 31, 200, 3000]))


def set_options(draw, *more):
    words = []
    for _ in range(draw.choice([0, 0, 1, 1, 2, 3])):
        option = draw.choice([b"NX", b"XX", b"GET", b"KEEPTTL", b"EX", b"PX", b"EXAT", b"PXAT", b"FOO", *more])
        words.append(any_case(draw, option))
        if option in (b"EX", b"PX") and draw.random() < 0.95:
            words.append(draw.choice(LIVES))
        if option in (b"EXAT", b"PXAT") and draw.random() < 0.95:
            future = int(time.time()) + 5000
            words.append(draw.choice([b"1", b"0", b"x", b"%d" % (future if option == b"EXAT" else future * 1000)]))
    return words


def command(draw):
    """A command line: mostly a sound one."""
    key = draw.choice(KEYS)
    name = draw.choice([b"GET", b"SET", b"SET", b"SET", b"SETNX", b"GETSET", b"GETDEL", b"MGET", b"MSET", b"DEL", b"EXISTS",
                        b"STRLEN", b"APPEND", b"INCR", b"DECR", b"INCRBY", b"DECRBY", b"EXPIRE", b"PEXPIRE",
                        b"TTL", b"PTTL", b"PERSIST", b"SETEX", b"PSETEX", b"SCAN", b"TYPE", b"UNLINK",
                        b"GETEX", b"GETEX", b"EXPIREAT", b"PEXPIREAT", b"EXPIRETIME", b"PEXPIRETIME", b"MSETNX"])
    if draw.random() < 0.005:
        return [b"FLUSHDB"] + draw.choice([[], [b"sync"], [b"ASYNC"], [b"now"], [b"SYNC", b"SYNC"]])
    soon = int(time.time()) + draw.choice([4000, 5000, 6000])
    conditions = draw.choices([b"NX", b"XX", b"gt", b"lt"], k=draw.choice([0, 0, 1, 2]))
    words = {
        b"SET": lambda: [key, value(draw)] + set_options(draw),
        b"SETNX": lambda: [key, value(draw)], b"GETSET": lambda: [key, value(draw)],
        b"APPEND": lambda: [key, value(draw)],
        b"MGET": lambda: draw.choices(KEYS, k=draw.randint(1, 5)),
        b"DEL": lambda: draw.choices(KEYS, k=draw.randint(1, 3)),
        b"EXISTS": lambda: draw.choices(KEYS, k=draw.randint(1, 5)),
        b"MSET": lambda: [word for _ in range(draw.randint(1, 4)) for word in (draw.choice(KEYS), value(draw))],
        b"INCRBY": lambda: [key, draw.choice(NUMBERS)], b"DECRBY": lambda: [key, draw.choice(NUMBERS)],
        b"EXPIRE": lambda: [key, draw.choice(LIVES)] + draw.choices([b"NX", b"XX", b"gt", b"lt", b"a\r\nb"],
                                                                    k=draw.choice([0, 0, 1, 2])),
        b"GETEX": lambda: [key] + set_options(draw, *[b"PERSIST", b"EX", b"PXAT"] * 3),
        b"EXPIREAT": lambda: [key, draw.choice([b"%d" % soon] * 4 + LIVES[:7])] + conditions,
        b"PEXPIREAT": lambda: [key, draw.choice([b"%d499" % soon, b"%d500" % soon] * 2 + LIVES[:6])] + conditions,
        b"SETEX": lambda: [key, draw.choice(LIVES), value(draw)],
        b"SCAN": lambda: draw.choice([[b"x"], [b"0", b"COUNT", b"0"], [b"0", b"COUNT", b"x"], [b"0", b"MATCH"],
                                      [b"0", b"FOO", b"1"], [b" 0"]]),
    }
    words[b"PEXPIRE"] = words[b"EXPIRE"]
    words[b"UNLINK"] = words[b"DEL"]
    words[b"MSETNX"] = words[b"MSET"]
    words[b"PSETEX"] = words[b"SETEX"]
    line = words.get(name, lambda: [key])()
    if draw.random() < 0.03 and name != b"SCAN":
        line = line[:-1] if draw.random() < 0.5 else line + [b"junk"]
    return [any_case(draw, name)] + line


def close_enough(words, ours, theirs):
    """What is left of a life may differ by the time that passed between the two, here two seconds."""
    if words[0].upper() not in TIMES or ours[:1] != b":" or theirs[:1] != b":":
        return False
    slack = 2 if words[0].upper() in (b"TTL", b"EXPIRETIME") else 2000
    left = int(ours[1:]), int(theirs[1:])
    return min(left) >= 0 and abs(left[0] - left[1]) <= slack


def expect(words, ours, theirs, where):
    if ours != theirs and not close_enough(words, ours, theirs):
        short = [word[:40] for word in words]
        raise AssertionError(f"{where}: {short}\n  the machine: {ours[:200]}\n  Redis:       {theirs[:200]}")


def scan(ask, pattern, count, kind):
    """All keys that a whole SCAN returns."""
    cursor, keys = b"0", set()
    while True:
        words = [b"SCAN", cursor, b"COUNT", b"%d" % count, b"MATCH", pattern] + ([b"TYPE", kind] if kind else [])
        reply = ask(words)
        assert reply[:4] == b"*2\r\n", (words, reply)
        head, rest = reply[4:].split(b"\r\n", 2)[1:]
        cursor = head
        total, rest = rest.split(b"\r\n", 1)
        for _ in range(int(total[1:])):
            size, rest = rest.split(b"\r\n", 1)
            keys.add(rest[:int(size[1:])])
            rest = rest[int(size[1:]) + 2:]
        assert rest == b"", reply
        if cursor == b"0":
            return keys


def delex(draw, redis, machine, where):
    """Redis 7.0 has no DELEX, so it gets a GET and a DEL."""
    key, condition = draw.choice(KEYS), draw.choice([b"IFEQ", b"ifne"])
    held = redis.ask([b"GET", key])
    present = held != b"_\r\n"
    held = held.partition(b"\r\n")[2][:-2]
    given = draw.choice([held, value(draw)])
    deletes = present and (given == held) == (condition == b"IFEQ")
    words = [b"DELEX", key, condition, given]
    expect(words, machine.ask([words])[1], redis.ask([b"DEL", key]) if deletes else b":0\r\n", where)


def watch(draw, redis, machine, where):
    """Both must abort the same transactions."""
    keys = draw.choices(KEYS, k=draw.randint(1, 4))
    revision = struct.pack("<Q", int(machine.ask([[b"WATCH"] + keys])[1][1:]))
    assert redis.ask([b"WATCH"] + keys) == b"+OK\r\n"
    between = [command(draw) for _ in range(draw.randint(0, 6))]
    # Redis briefly stores a key whose expiry time has passed, which counts as a change of an absent key.
    between = [words for words in between if words[0].upper() != b"SET" or b"1" not in words[4:]]
    for words in between:
        expect(words, machine.ask([words])[1], redis.ask(words), where)
    if draw.random() < 0.1:
        between.append([b"PEXPIRE", keys[0], b"1"])
        expect(between[-1], machine.ask(between[-1:])[1], redis.ask(between[-1]), where)
        time.sleep(0.01)  # the key expires
    words = [b"SET", draw.choice(KEYS), value(draw)]
    redis.ask([b"MULTI"])
    redis.ask(words)
    theirs = redis.ask([b"EXEC"])
    done, ours = machine.ask([[b"WATCH"] + [word for key in keys for word in (key, revision)], words], True)
    assert (done, ours) == ((0, theirs) if theirs == b"_\r\n" else (2, b"+OK\r\n+OK\r\n")), (where, keys, between)


def step(draw, redis, machine, where):
    sort = draw.random()
    if sort < 0.03:
        arguments = draw.choice(PATTERNS), draw.randint(1, 7), draw.choice([None, None, b"string", b"LIST"])
        ours = scan(lambda words: machine.ask([words])[1], *arguments)
        theirs = scan(redis.ask, *arguments)
        if arguments[0] == b"**":  # Redis finds an empty key with "*" only
            ours.discard(b"")
        assert ours == theirs, f"{where}: SCAN {arguments}: {ours} {theirs}"
    elif sort < 0.04:
        redis.ask([b"EXISTS"] + KEYS)  # Redis counts expired keys until somebody asks for them
        expect([b"DBSIZE"], machine.ask([[b"DBSIZE"]])[1], redis.ask([b"DBSIZE"]), where)
    elif sort < 0.045:
        words = [b"SET", draw.choice(KEYS), b"short", b"PX", b"1"]
        expect(words, machine.ask([words])[1], redis.ask(words), where)
        time.sleep(0.01)  # the key expires
    elif sort < 0.065:
        delex(draw, redis, machine, where)
    elif sort < 0.1:
        watch(draw, redis, machine, where)
    elif sort < 0.15:
        # What queues wrongly is not for the machine: only sound lines.
        calls = [words for words in (command(draw) for _ in range(6)) if redis_queues(redis, words)]
        if not calls:
            return
        redis.ask([b"MULTI"])
        for words in calls:
            assert redis.ask(words) == b"+QUEUED\r\n", words
        redis.send([b"EXEC"])
        theirs = redis.file.readline()
        done, ours = machine.ask(calls, True)
        assert (done, theirs) == (len(calls), b"*%d\r\n" % len(calls)), f"{where}: MULTI: {ours[:200]} {theirs}"
        for words in calls:
            reply = redis.reply()
            mine = ours[:len(reply)]
            if words[0].upper() in TIMES:
                mine = ours[:ours.index(b"\r\n") + 2]
            expect(words, mine, reply, f"{where}, in MULTI")
            ours = ours[len(mine):]
        assert ours == b""
    else:
        words = command(draw)
        expect(words, machine.ask([words])[1], redis.ask(words), where)


def redis_queues(redis, words):
    redis.ask([b"MULTI"])
    queued = redis.ask(words) == b"+QUEUED\r\n"
    redis.ask([b"DISCARD"])
    return queued


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("machine")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--seeds", type=int, default=4)
    parser.add_argument("--steps", type=int, default=4000)
    arguments = parser.parse_args()
    program = shutil.which("redis-server")
    if program is None or "v=7.0." not in execute(program, "--version", status=0).stdout:
        print("no redis-server 7.0: skipped")
        return 77
    with tempfile.TemporaryDirectory() as directory:
        redis = Redis(program, directory)
        with redis.process:
            for seed in range(arguments.seed, arguments.seed + arguments.seeds):
                draw = random.Random(seed)
                machine = Machine(arguments.machine)
                redis.ask([b"FLUSHALL"])
                for number in range(arguments.steps):
                    step(draw, redis, machine, f"--seed {seed} --seeds 1, step {number}")
                assert machine.process.end(0) == 0
    print(f"{arguments.seeds * arguments.steps} steps, all equal")
    return 0


if __name__ == "__main__":
    sys.exit(main())
