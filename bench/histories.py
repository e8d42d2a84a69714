#!/usr/bin/env python3
"""Times octo-check on histories of each model, and on ones with ten times the operations.

usage: bench/histories.py BUILD [OPERATIONS [NAME...]]

Ten clients use a correct system. In the second history of a model, one operation in a hundred times out. The third
has no timeouts, but a wrong answer near its end. Linear time shows as a ratio of about 10."""
import collections
import itertools
import os
import pathlib
import random
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator

CLIENTS = 10
KEYS = 20
WRONG = 10**9  # Nobody writes this.

type Effect = Callable[[], object]  # returns the answer's value, or REFUSED
type Operation = tuple[str, object, Effect]  # function, the invocation's value, effect
type System = Callable[[random.Random, int], Iterator[Operation]]
REFUSED = object()


def edn(value: object) -> str:
    if isinstance(value, list):
        return f"[{' '.join(map(edn, value))}]"
    return "nil" if value is None else str(value)


def register(draw: random.Random, _: int, values: int = 5, functions: str = "read write") -> Iterator[Operation]:
    held: int | None = None

    def operation(function: str, old: int | None, new: int) -> Operation:
        given = {"read": None, "write": new, "cas": [old, new]}[function]

        def effect() -> object:
            nonlocal held
            if function == "read":
                return held
            if function == "cas" and held != old:
                return REFUSED
            held = new
            return given
        return function, given, effect

    while True:
        yield operation(draw.choice(functions.split()), held if values > 5 else draw.randrange(values), draw.randrange(values))


def kv(draw: random.Random, _: int) -> Iterator[Operation]:
    held = [""] * KEYS

    def operation(function: str, key: int, text: str) -> Operation:
        def effect() -> object:
            if function != "get":
                held[key] = text if function == "put" else held[key] + text
            return f'"{held[key] if function == "get" else text}" :key {key}'
        return function, f'{"nil" if function == "get" else f'"{text}"'} :key {key}', effect

    for number in itertools.count():
        yield operation(draw.choice(["get", "get", "append", "append", "put"]), draw.randrange(KEYS), f"{number};")


def list_append(draw: random.Random, _: int) -> Iterator[Operation]:
    lists = collections.defaultdict[int, list[int]](list)

    def operation(read: int, key: int, value: int) -> Operation:
        def effect() -> object:
            seen = list(lists[read])
            lists[key].append(value)
            return [[":r", read, seen], [":append", key, value]]
        return "txn", [[":r", read, None], [":append", key, value]], effect

    for number in itertools.count():
        yield operation(number // 10 + draw.randrange(5), number // 10 + draw.randrange(5), number)


def elements(draw: random.Random, count: int) -> Iterator[Operation]:
    """A read has all elements, so there are only twenty."""
    held: set[int] = set()

    def change(function: str, value: int) -> Operation:
        return function, value, lambda: (held.add if function == "add" else held.discard)(value) or value

    for number in itertools.count(1):
        if number % max(1, count // 20) == 0:
            yield "read", None, lambda: sorted(held)
        else:
            yield change("add", number) if draw.random() < 0.8 else change("remove", draw.randrange(max(1, number - 100)))


def log(draw: random.Random, count: int) -> Iterator[Operation]:
    records: list[list[int]] = []

    def send(value: int) -> Operation:
        def effect() -> object:
            records.append([len(records), value])
            return len(records) - 1
        return "send", value, effect

    def poll(offset: int) -> Operation:
        return "poll", offset, lambda: records[offset:offset + 8]

    for number in range(count - 1):
        yield send(number) if draw.random() < 0.5 else poll(max(0, len(records) - draw.randrange(10)))
    yield "poll", 0, lambda: records


def queue(draw: random.Random, count: int) -> Iterator[Operation]:
    held = collections.deque[int]()

    def enqueue(value: int) -> Operation:
        def effect() -> object:
            held.append(value)
            return value
        return "enqueue", value, effect

    for number in range(count - 1):
        yield enqueue(number) if draw.random() < 0.4 else ("dequeue", None, lambda: held.popleft() if held else None)
    yield "drain", None, lambda: list(held)


def bank(draw: random.Random, _: int) -> Iterator[Operation]:
    balances = [20] * 5

    def transfer(source: int, target: int, amount: int) -> Operation:
        given = f"{{:from {source} :to {target} :amount {amount}}}"

        def effect() -> object:
            if balances[source] < amount:
                return REFUSED
            balances[source] -= amount
            balances[target] += amount
            return given
        return "transfer", given, effect

    while True:
        yield transfer(draw.randrange(5), draw.randrange(5), draw.randint(1, 5)) if draw.random() < 0.5 else (
            "read", None, lambda: list(balances))


def lock(draw: random.Random, _: int) -> Iterator[Operation]:
    """Holders with fencing tokens may overlap."""
    tokens = itertools.count(1)
    while True:
        yield ("acquire", None, lambda: next(tokens)) if draw.random() < 0.5 else ("release", None, lambda: None)


def store(draw: random.Random, _: int, keys: int = KEYS) -> Iterator[Operation]:
    held: dict[int, int] = {}

    def operation(function: str, key: int, value: int) -> Operation:
        def effect() -> object:
            if function == "put":
                held[key] = value
            elif function == "delete":
                held.pop(key, None)
            return [key, held.get(key)]
        return function, [key, value if function == "put" else None], effect

    for number in itertools.count():
        yield operation(draw.choice(["get", "get", "put", "put", "delete"]), draw.randrange(keys), number)


# A system, the flags of octo-check, and the operations between two starts of a store.
MODELS: dict[str, tuple[System, str, int]] = {
    "register": (register, "--model register", 0),
    "distinct-values": (lambda draw, count: register(draw, count, WRONG), "--model register", 0),
    "cas-register": (lambda draw, count: register(draw, count, 5, "read write cas"), "--model cas-register", 0),
    "distinct-cas": (lambda draw, count: register(draw, count, WRONG, "read write cas"), "--model cas-register", 0),
    "kv": (kv, "--model kv", 0),
    "list-append": (list_append, "--model list-append", 0),
    "set": (elements, "--model set --consistency linearizable", 0),
    "log": (log, "--model log", 0),
    "queue": (queue, "--model queue", 0),
    "bank": (bank, "--model bank", 0),
    "lock": (lock, "--model lock", 0),
    "store": (store, "--model store", 0),
    "growing-store": (lambda draw, count: store(draw, count, count), "--model store", 100),
}


def falsified(function: str, answer: object) -> object:
    if isinstance(answer, str):
        return f'"{WRONG};{answer[1:]}'
    if not isinstance(answer, list):
        return 1 if function == "acquire" else WRONG
    if function == "txn":
        return [[*answer[0][:2], [WRONG]], answer[1]]
    return [*answer[:-1], [WRONG, WRONG] if function == "poll" else WRONG]


def history(name: str, count: int, timeouts: float, is_wrong: bool, seed: int = 1) -> Iterator[str]:
    """Each operation takes effect between its two events. Half of those that time out never do. The last
    one runs alone."""
    draw = random.Random(seed)
    system, _, restart = MODELS[name]
    operations = system(draw, count)
    running: dict[int, tuple[str, object, Effect | None, object]] = {}
    begun, opened = 0, -1
    settings = " :octo/check {:deadlines true}" * (system is store)
    while begun < count or running:
        client = draw.randrange(CLIENTS)
        must_open = restart != 0 and begun % restart == 0 and opened < begun
        if must_open and not running:
            opened = begun
            yield from (f"{{:process 0 :type :{kind} :f :open :value nil}}" for kind in ("invoke", "ok"))
        elif client not in running and begun < count - bool(running) and not must_open:
            function, given, action = next(operations)
            running[client] = function, given, action, None
            begun += 1
            yield f"{{:process {client} :type :invoke :f :{function} :value {edn(given)}{settings * (begun == 1)}}}"
        elif client in running:
            function, given, effect, answer = running.pop(client)
            if draw.random() < timeouts / 2:
                yield f"{{:process {client} :type :info :f :{function} :value {edn(given)}}}"
            elif effect is not None:
                running[client] = function, given, None, effect()
            else:
                if is_wrong and begun > 0.9 * count and function in ("read", "get", "txn", "poll", "dequeue", "acquire"):
                    answer, is_wrong = falsified(function, answer), False
                kind, value = ("fail", given) if answer is REFUSED else ("ok", answer)
                yield f"{{:process {client} :type :{kind} :f :{function} :value {edn(value)}}}"


def check(build: pathlib.Path, name: str, count: int, timeouts: float, is_wrong: bool) -> tuple[float, int]:
    """Returns the CPU seconds and the exit status."""
    with tempfile.NamedTemporaryFile("w") as file:
        file.writelines(line + "\n" for line in history(name, count, timeouts, is_wrong))
        file.flush()
        checker = subprocess.Popen([build / "tools/octo-check", *MODELS[name][1].split(), file.name], stdout=subprocess.DEVNULL)
        _, status, usage = os.wait4(checker.pid, 0)
        checker.returncode = os.waitstatus_to_exitcode(status)
    return usage.ru_utime + usage.ru_stime, checker.returncode


def main() -> None:
    if len(sys.argv) < 2 or not set(sys.argv[3:]) <= MODELS.keys():
        sys.exit(f"{__doc__}\n\nThe names are: {', '.join(MODELS)}")
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 10000
    print(f"{'CPU seconds':26} {count:8} {10 * count:8}  ratio  exit statuses")
    for name in sys.argv[3:] or MODELS:
        for kind, timeouts, is_wrong in ("", 0, False), ("timeouts", 0.01, False), ("wrong", 0, True):
            (small, first), (large, second) = (check(pathlib.Path(sys.argv[1]), name, size, timeouts, is_wrong)
                                               for size in (count, 10 * count))
            print(f"{name:17} {kind:8} {small:8.3f} {large:8.3f} {large / small:6.0f}  {first} {second}", flush=True)


if __name__ == "__main__":
    main()
