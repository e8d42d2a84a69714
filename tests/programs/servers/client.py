"""A client of the small stores here. The request is "KEY VALUE" or "KEY", and the answer is the value or "nil".

With a number as its argument, it makes so many writes, and then only reads.
"""
import itertools
import os
import random
import socket
import sys
import time

stream = None
for value in itertools.count(100000 * int(os.environ["OCTO_CLIENT"])):
    time.sleep(random.uniform(0, 0.2))
    key = random.choice("ab")
    writes = value % 100000 < int(sys.argv[1]) if sys.argv[1:] else random.random() < 0.5
    function, argument = (":write", value) if writes else (":read", "nil")
    print(f"0 :invoke {function} [{key} {argument}]")
    try:
        stream = stream or socket.create_connection((f"n{random.randint(1, int(os.environ['OCTO_NODES']))}", 7000),
                                                    timeout=0.5).makefile("rw")
        print(f"{key} {value}" if writes else key, file=stream, flush=True)
        answer = stream.readline()
        if not answer.endswith("\n"):
            raise ConnectionError
        print(f"0 :ok {function} [{key} {answer.strip()}]")
    except OSError:
        print(f"0 {':info' if writes else ':fail'} {function} [{key} {argument}]")
        stream = None
