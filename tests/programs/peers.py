"""The programs of test_network.py. They run both natively and simulated, and print JSON objects.

usage: peers.py FUNCTION. Node 1 is at 10.0.0.1, and node 2 at 10.0.0.2.
"""
import errno
import json
import os
import select
import struct
import sys
import threading
import time
import socket as constants
from socket import (AF_INET, AF_INET6, IP_ADD_MEMBERSHIP, IP_DROP_MEMBERSHIP, IP_MULTICAST_IF, IP_MULTICAST_LOOP,
                    IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, IPV6_RECVPKTINFO, SO_BROADCAST, SO_KEEPALIVE, SO_LINGER,
                    SO_REUSEADDR, SOCK_DGRAM, SOL_SOCKET, create_connection, create_server, inet_aton, socket)

SERVER = ("10.0.0.1", 7000)
ECHO = ("10.0.0.1", 7010)
PROXY_PORT = 7011
GROUP = "239.1.2.3"
START = time.monotonic()


def until(seconds):
    time.sleep(max(0, START + seconds - time.monotonic()))


def tell(name, action):
    """Prints the result or the error of an action, and how long it took."""
    begun = time.monotonic()
    try:
        result = repr(action())
    except OSError as error:
        result = errno.errorcode.get(error.errno, "nothing")
    os.write(1, (json.dumps({name: [result, time.monotonic() - begun]}) + "\n").encode())


def tuned(**options):
    made = socket()
    made.setsockopt(SOL_SOCKET, SO_KEEPALIVE, "TCP_KEEPIDLE" in options)
    for name, value in options.items():
        made.setsockopt(IPPROTO_TCP, getattr(constants, name), value)
    return made


def connected(**options):
    made = tuned(**options)
    made.connect(SERVER)
    return made


def together(**cases):
    """Runs the actions, each at its time."""
    threads = [threading.Thread(target=lambda name=name, at=at, action=action: (until(at), tell(name, action)))
               for name, (at, action) in cases.items()]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def serve():
    server = create_server(("", 7000), backlog=50)
    print("listening", flush=True)
    kept = []
    threading.Thread(target=echo, args=[create_server(("", ECHO[1]))], daemon=True).start()
    while True:
        kept.append(server.accept())


def echo(server):
    while True:
        peer = server.accept()[0]
        threading.Thread(target=lambda peer=peer: peer.sendall(peer.recv(100)), daemon=True).start()


def proxy():
    """Passes one request on, and closes in good order after half of the reply."""
    server = create_server(("", PROXY_PORT))
    print("listening", flush=True)
    with server.accept()[0] as peer, create_connection(ECHO) as behind:
        behind.sendall(peer.recv(100))
        peer.sendall(behind.recv(100)[:50])


def reads(**options):
    made = connected(**options)
    return lambda: made.recv(1)


def asks(**options):
    made = connected(**options)
    return lambda: (made.send(b"x"), made.recv(1))


def rebooted():
    """The server has no power from 1.5 s to 7 s."""
    until(0.5)
    idle, lingering = connected(), connected()
    lingering.setsockopt(SOL_SOCKET, SO_LINGER, struct.pack("ii", 1, 2))
    together(idle=(0.5, lambda: select.select([idle], [], [], 9)[0]),
             keep_alive=(0.5, reads(TCP_KEEPIDLE=2, TCP_KEEPINTVL=1, TCP_KEEPCNT=2)),
             keep_alive_user_timeout=(0.5, reads(TCP_KEEPIDLE=2, TCP_KEEPINTVL=1, TCP_USER_TIMEOUT=2500)),
             keep_alive_meets_boot=(0.5, reads(TCP_KEEPIDLE=2, TCP_KEEPINTVL=3)),
             user_timeout=(2.5, asks(TCP_USER_TIMEOUT=2000)),
             write_meets_boot=(2.5, asks()),
             write_after_boot=(9, asks()),
             linger=(2.5, lambda: (lingering.send(b"x"), lingering.close())),
             connect_count=(2.5, lambda: tuned(TCP_SYNCNT=1).connect(SERVER)),
             connect_user_timeout=(2.5, lambda: tuned(TCP_USER_TIMEOUT=1500).connect(SERVER)),
             connect_meets_boot=(2.5, lambda: tuned().connect(SERVER)),
             connect_to_nobody=(2.5, lambda: tuned().connect(("10.0.0.99", 7000))))


def gone():
    """The server has no power from 1.5 s on."""
    until(0.5)
    together(write=(2.5, asks()), connect=(2.5, lambda: tuned().connect(SERVER)))


def killed():
    """The server is killed at 1.5 s."""
    until(0.5)
    together(read=(0.5, reads()), connect=(2.5, lambda: tuned().connect(SERVER)))


def forgotten():
    """The connections that exist at 1.5 s are lost."""
    until(0.5)
    idle = connected()
    together(idle=(0.5, lambda: select.select([idle], [], [], 4)[0]),
             keep_alive=(0.5, reads(TCP_KEEPIDLE=2, TCP_KEEPINTVL=1, TCP_KEEPCNT=2)),
             user_timeout=(2.5, asks(TCP_USER_TIMEOUT=2000)),
             new=(2.5, lambda: ((made := create_connection(ECHO)).send(b"x"), made.recv(1))))


def severed():
    """The first reply after 1.5 s is cut. On the real Linux, the connection leads through `proxy`."""
    until(0.5)
    made = create_connection(ECHO if "OCTO_NODE" in os.environ else (ECHO[0], PROXY_PORT))
    until(2)
    made.send(bytes(100))
    tell("part", lambda: 0 < len(made.recv(100)) < 100)
    tell("end", lambda: made.recv(100))
    tell("first write", lambda: made.send(b"x"))
    until(2.5)
    tell("read after it", lambda: made.recv(100))
    tell("second write", lambda: made.send(b"x"))
    tell("new", lambda: ((other := create_connection(ECHO)).send(b"x"), other.recv(1)))


def receiver(family, host, port, *options):
    made = socket(family, SOCK_DGRAM)
    made.settimeout(0.2)
    for option in (SOL_SOCKET, SO_REUSEADDR, 1), *options:
        made.setsockopt(*option)
    made.bind((host, port))
    return made


def six():
    both, only = create_server(("::", 7001), family=AF_INET6, dualstack_ipv6=True), create_server(("::", 7002), family=AF_INET6)
    for host in "::1", "127.0.0.1", "10.0.0.2", "::ffff:10.0.0.2":
        tell(f"both {host}", lambda: (create_connection((host, 7001)).getsockname()[0], both.accept()[1][0]))
        tell(f"only {host}", lambda: (create_connection((host, 7002)).getsockname()[0], only.accept()[1][0]))
    tell("port of both", lambda: socket().bind(("", 7001)))
    tell("port of only", lambda: socket().bind(("", 7002)))
    tell("other host", lambda: socket(AF_INET6).connect(("2001:db8::1", 7001)))
    tell("peer", lambda: socket(AF_INET6).connect(("::ffff:10.0.0.1", 7000)))
    datagrams = receiver(AF_INET6, "::", 7003, (IPPROTO_IPV6, IPV6_RECVPKTINFO, 1))
    for family, host in (AF_INET, "127.0.0.1"), (AF_INET6, "::1"):
        socket(family, SOCK_DGRAM).sendto(b"x", (host, 7003))
        tell(f"datagram {host}", lambda: [(got[1][0][2][:16].hex(), got[3][0]) for got in [datagrams.recvmsg(9, 99)]])


def groups():
    request = inet_aton(GROUP) + inet_aton("10.0.0.2")
    member, other = receiver(AF_INET, GROUP, 7004), receiver(AF_INET, "", 7004)
    sender = receiver(AF_INET, "", 7005, (IPPROTO_IP, IP_MULTICAST_IF, inet_aton("10.0.0.2")))

    def heard(name, host):
        for which, one in ("member", member), ("other", other):
            tell(f"{name} {which}", lambda: (which == "member" and sender.sendto(b"x", (host, 7004)), one.recvfrom(9)))

    heard("before", GROUP)
    member.setsockopt(IPPROTO_IP, IP_ADD_MEMBERSHIP, request)
    tell("twice", lambda: member.setsockopt(IPPROTO_IP, IP_ADD_MEMBERSHIP, request))
    heard("joined", GROUP)
    other.setsockopt(IPPROTO_IP, 49, 0)  # IP_MULTICAST_ALL
    heard("only members", GROUP)
    sender.setsockopt(IPPROTO_IP, IP_MULTICAST_LOOP, 0)
    heard("no loop", GROUP)
    tell("no member", lambda: other.setsockopt(IPPROTO_IP, IP_DROP_MEMBERSHIP, request))
    heard("forbidden", "10.0.255.255")
    sender.setsockopt(SOL_SOCKET, SO_BROADCAST, 1)
    heard("broadcast", "10.0.255.255")


def addresses():
    until(0.5)
    six()
    groups()


if sys.argv[1] not in ("serve", "proxy"):
    print("{}", flush=True)  # The steps count from here.
globals()[sys.argv[1]]()
