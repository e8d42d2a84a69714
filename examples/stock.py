#!/usr/bin/env python3
"""A state machine in Python, tested by the simulator: the stock of a shop, in a dict.

    python3 stock.py --seeds 1..20          # takes all flags of octo-sim

The dynamic linker must find libocto-sim.so.1: run ldconfig after installing, or set LD_LIBRARY_PATH.

    command = item u8 | change i8       result = the item's new count u32, or nothing for a refusal

Set STOCK_BUG=1 in the environment to leave the last item out of snapshots.
"""
import ctypes as c
import itertools
import os
import struct
import sys
import traceback
from collections.abc import Callable
from typing import Any

# The number in the name stands for the layout of the structs below (kernel/machine.h).
octo = c.CDLL("libocto-sim.so.1")
octo.octo_hash.argtypes = [c.c_char_p, c.c_size_t, c.c_uint64]
octo.octo_hash.restype = c.c_uint64


class Context(c.Structure):
    """The first members of struct octo_machine_context."""
    _fields_ = [("allocator", c.c_void_p), ("state", c.c_void_p)]


class Buffer(c.Structure):
    _fields_ = [("bytes", c.c_void_p), ("capacity", c.c_uint32), ("size", c.c_uint32)]

    def put(self, data: bytes) -> None:
        assert len(data) <= self.capacity
        c.memmove(self.bytes, data, len(data))
        self.size = len(data)


class Machine(c.Structure):
    _fields_ = [("name", c.c_char_p), ("version", c.c_uint32), ("init", c.c_void_p), ("apply", c.c_void_p),
                ("query", c.c_void_p), ("snapshot", c.c_void_p), ("restore", c.c_void_p), ("compact", c.c_void_p),
                ("digest", c.c_void_p), ("sample", c.c_void_p), ("reads", c.c_void_p), ("usage", c.c_void_p),
                ("version_oldest", c.c_uint32), ("destroy", c.c_void_p)]


CONTEXT, BUFFER = c.POINTER(Context), c.POINTER(Buffer)
COMMAND, RECORD = struct.Struct("<Bb"), struct.Struct("<BI")
BUGGY = "STOCK_BUG" in os.environ
machine = Machine(name=b"stock", version=1)
callbacks = []  # C holds no reference that would keep them alive.
states: dict[int, dict[int, int]] = {}  # context->state is a key of this
handles = itertools.count(1)


def callback(result: Any, *arguments: Any) -> Callable[[Callable[..., Any]], None]:
    """Makes a function the member of `machine` that has its name. ctypes would ignore an exception."""
    def register(function: Callable[..., Any]) -> None:
        def call(*values: Any) -> Any:
            try:
                return function(*values)
            except BaseException:
                traceback.print_exc()
                os.abort()  # The simulator reports that as a crash of the machine.
        callbacks.append(c.CFUNCTYPE(result, *arguments)(call))
        setattr(machine, function.__name__, c.cast(callbacks[-1], c.c_void_p))
    return register


def records(context: Any) -> list[bytes]:
    return [RECORD.pack(*pair) for pair in sorted(states[context[0].state].items())]


@callback(c.c_int, CONTEXT)
def init(context: Any) -> int:
    context[0].state = next(handles)
    states[context[0].state] = {}
    return 0


@callback(None, CONTEXT)
def destroy(context: Any) -> None:
    del states[context[0].state]


@callback(None, CONTEXT, c.c_void_p, c.c_uint32, BUFFER)
def apply(context: Any, command: int, size: int, result: Any) -> None:
    stock = states[context[0].state]
    result[0].size = 0
    if size == COMMAND.size:
        item, change = COMMAND.unpack(c.string_at(command, size))
        if 0 <= (count := stock.get(item, 0) + change) < 2**32:
            stock[item] = count
            result[0].put(struct.pack("<I", count))


@callback(c.c_bool, CONTEXT, c.POINTER(c.c_uint64), BUFFER)
def snapshot(context: Any, cursor: Any, out: Any) -> bool:
    left = records(context)[cursor[0]:-1 if BUGGY else None]
    fitting = left[:out[0].capacity // RECORD.size]
    out[0].put(b"".join(fitting))
    cursor[0] += len(fitting)
    return len(fitting) == len(left)


@callback(c.c_int, CONTEXT, c.c_void_p, c.c_uint32, c.c_bool)
def restore(context: Any, piece: int, size: int, last: bool) -> int:
    for item, count in RECORD.iter_unpack(c.string_at(piece, size)):
        states[context[0].state][item] = count
    return 0


@callback(c.c_uint64, CONTEXT)
def digest(context: Any) -> int:
    data = b"".join(records(context))
    return int(octo.octo_hash(data, len(data), 0))  # Python's own hash() differs between processes.


@callback(None, c.c_void_p, c.c_uint64, c.c_uint64, BUFFER)
def sample(workload: int, random: int, choice: int, command: Any) -> None:
    command[0].put(COMMAND.pack(random % 8, choice % 21 - 10))


if __name__ == "__main__":
    argv = (c.c_char_p * (len(sys.argv) + 1))(*map(os.fsencode, sys.argv))
    sys.exit(octo.octo_sim_main(len(sys.argv), argv, c.byref(machine)))
