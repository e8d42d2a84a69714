#!/usr/bin/env python3
"""TCP between computers: dead peers, timers, IPv6 and multicast.

usage: test_network.py BUILD [Simulated | Native]

Both classes expect the same of peers.py. Native runs it on the real Linux, in network namespaces of its own. It needs
root, and takes 16 minutes, nearly all of which it waits for TCP to give up.
"""
import json
import os
import shutil
import time
import unittest

from scenario import HERE, Case, execute

# A result, and the least and the most seconds that it takes.
REBOOTED = {
    "idle": ("[]", 9, 9.5),
    "keep_alive": ("ETIMEDOUT", 3.8, 4.6),
    "keep_alive_user_timeout": ("ETIMEDOUT", 2.8, 3.6),
    "keep_alive_meets_boot": ("ECONNRESET", 7.8, 8.8),
    "user_timeout": ("ETIMEDOUT", 2.1, 2.9),
    "write_meets_boot": ("ECONNRESET", 6, 7.2),
    "write_after_boot": ("ECONNRESET", 0, 0.5),
    "linger": ("(1, None)", 2, 2.5),
    "connect_count": ("ETIMEDOUT", 2.9, 3.6),
    "connect_user_timeout": ("ETIMEDOUT", 1.4, 2),
    "connect_meets_boot": ("None", 6.9, 7.7),
    "connect_to_nobody": ("EHOSTUNREACH", 2.9, 3.6),
}
GONE = {"write": ("ETIMEDOUT", 920, 1000), "connect": ("ETIMEDOUT", 126, 136)}
KILLED = {"read": ("b''", 0.5, 1.5), "connect": ("ECONNREFUSED", 0, 0.5)}
FORGOTTEN = {"idle": ("[]", 4, 4.5), "keep_alive": ("ETIMEDOUT", 3.8, 4.6), "user_timeout": ("ETIMEDOUT", 2.1, 2.9),
             "new": ("(1, b'x')", 0, 0.5)}
SEVERED = {name: (result, 0, 0.5) for name, result in {
    "part": "True", "end": "b''", "first write": "1", "read after it": "b''", "second write": "EPIPE",
    "new": "(1, b'x')"}.items()}
HEARD = "(b'x', ('10.0.0.2', 7005))"
ADDRESSES = {name: (result, 0, 1) for name, result in {
    "both ::1": "('::1', '::1')",
    "both 127.0.0.1": "('127.0.0.1', '::ffff:127.0.0.1')",
    "both 10.0.0.2": "('10.0.0.2', '::ffff:10.0.0.2')",
    "both ::ffff:10.0.0.2": "('::ffff:10.0.0.2', '::ffff:10.0.0.2')",
    "only ::1": "('::1', '::1')",
    "only 127.0.0.1": "ECONNREFUSED",
    "only 10.0.0.2": "ECONNREFUSED",
    "only ::ffff:10.0.0.2": "ECONNREFUSED",
    "port of both": "EADDRINUSE",
    "port of only": "None",
    "other host": "ENETUNREACH",
    "peer": "None",
    "datagram 127.0.0.1": "[('00000000000000000000ffff7f000001', '::ffff:127.0.0.1')]",
    "datagram ::1": "[('00000000000000000000000000000001', '::1')]",
    "before member": "nothing",
    "before other": "nothing",
    "twice": "EADDRINUSE",
    "joined member": f"(1, {HEARD})",
    "joined other": f"(False, {HEARD})",
    "only members member": f"(1, {HEARD})",
    "only members other": "nothing",
    "no loop member": "nothing",
    "no loop other": "nothing",
    "no member": "EADDRNOTAVAIL",
    "forbidden member": "EACCES",
    "forbidden other": "nothing",
    "broadcast member": "nothing",
    "broadcast other": f"(False, {HEARD})",
}.items()}


class Peers:
    """`peers` runs a server on n1 and a function of peers.py on n2, with steps for n1, and returns n2's output."""
    maxDiff = None

    def expect(self, expected, output):
        seen = {name: result for line in output.splitlines() for name, result in json.loads(line).items()}
        self.assertEqual({name: got[0] for name, got in seen.items()}, {name: due[0] for name, due in expected.items()})
        for name, (_, least, most) in expected.items():
            self.assertTrue(least <= seen[name][1] <= most, f"{name} takes {seen[name][1]} s")

    def test_a_peer_that_loses_power_and_boots(self):
        self.expect(REBOOTED, self.peers("rebooted", 12, {1.5: "power off", 7: "start"}))

    def test_a_peer_that_stays_silent(self):
        self.expect(GONE, self.peers("gone", 1010, {1.5: "power off"}))

    def test_a_peer_that_is_killed(self):
        self.expect(KILLED, self.peers("killed", 5, {1.5: "stop"}))

    def test_a_connection_that_is_lost(self):
        self.expect(FORGOTTEN, self.peers("forgotten", 6, {1.5: "lose connections"}))

    def test_a_connection_that_is_cut(self):
        self.expect(SEVERED, self.peers("severed", 4, {1.5: "cut connections"}))

    def test_ipv6_and_groups(self):
        self.expect(ADDRESSES, self.peers("addresses", 5, {}))


class Native(Peers, Case):
    def ip(self, space, words):
        execute("ip", "-n", space, *words.split(), status=0)

    def computer(self, name):
        space = f"octo-test-{os.getpid()}-{name}"
        if os.geteuid() != 0 or shutil.which("ip") is None or execute("ip", "netns", "add", space).returncode:
            self.skipTest("network namespaces need root and iproute2")
        self.addCleanup(execute, "ip", "netns", "delete", space)
        self.ip(space, "link set lo up")
        # Since 6.5, Linux sends the first SYNs at equal intervals.
        execute("ip", "netns", "exec", space, "sh", "-c", "echo 0 >/proc/sys/net/ipv4/tcp_syn_linear_timeouts")
        return space

    def start(self, space, function):
        return self.spawn("ip", "netns", "exec", space, "python3", HERE / "peers.py", function)

    def server(self, space, function="serve"):
        server = self.start(space, function)
        self.assertEqual(server.stdout.readline(), "listening\n")
        return server

    def peers(self, function, seconds, steps):
        """The next boot is another namespace. It gets the card at the power loss, and the address at the start."""
        one, again, two = map(self.computer, ("n1", "again", "n2"))
        self.ip(two, f"link add eth0 type veth peer name eth0 address 02:00:00:00:00:01 netns {one}")
        for number, space in (1, one), (2, two):
            self.ip(space, f"address add 10.0.0.{number}/16 brd + dev eth0")
            self.ip(space, "link set eth0 up")
        server, _ = self.server(one), self.server(again)
        if "cut connections" in steps.values():
            self.server(one, "proxy")
        client = self.start(two, function)
        self.assertEqual(client.stdout.readline(), "{}\n")
        begun = time.monotonic()
        for at, step in steps.items():
            time.sleep(max(0, begun + at - time.monotonic()))
            if step == "power off":
                self.ip(one, f"link set eth0 netns {again}")
                self.ip(again, "link set eth0 up")
                self.ip(two, "neighbour replace 10.0.0.1 lladdr 02:00:00:00:00:01 dev eth0 nud permanent")
            if step == "start":
                self.ip(again, "address add 10.0.0.1/16 dev eth0")
            elif step == "lose connections":  # Only those connections have this port.
                self.ip(one, "rule add ipproto tcp sport 7000 blackhole")
            elif step != "cut connections":
                server.end()
        return client.communicate(timeout=seconds + 60)[0]


class Simulated(Peers, Case):
    def peers(self, function, seconds, steps):
        shutil.copy(HERE / "peers.py", self.folder)
        lines = "".join(f"  - at {int(1000 * at)}ms {step} n1\n" for at, step in steps.items())
        self.scenario(nodes=2, time=f"{seconds}s", check="true", more=steps and f"steps:\n{lines}" or "", node=(
            f"python3 -S $OCTO_FILES/peers.py $([ $OCTO_NODE = 1 ] && echo serve || echo {function}); exec sleep 9999"))
        return self.output("n2")

    def pair(self, one, two, steps, seconds=20):
        """Runs Python on two nodes that have the connection `s`, and returns what n2 prints."""
        (self.folder / "pair.py").write_text(
            "import os, time\nfrom socket import *\nfrom time import sleep\nstart = time.monotonic()\n"
            "def now(): return round(time.monotonic() - start)\n"
            f"if os.environ['OCTO_NODE'] == '1':\n  s = create_server(('', 7000)).accept()[0]\n  {one}\n"
            f"else:\n  sleep(0.2)\n  s = create_connection(('n1', 7000))\n  {two}\nsleep(9999)\n")
        self.scenario(nodes=2, time=f"{seconds}s", check="true", node="exec python3 -S $OCTO_FILES/pair.py",
                      more="steps:\n" + "".join(f"  - {step}\n" for step in steps))
        return self.output("n2")

    def printed(self, computer):
        log = self.folder / "kept" / f"{computer}.log"
        return log.read_text() if log.exists() else ""

    def replayed(self):
        shutil.rmtree(self.folder / "kept", ignore_errors=True)
        self.tool("octo-sim", "--replay", "plan", "--keep", "kept", status=0)
        return self.printed("n2")

    def test_unsent_bytes_are_lost_with_the_power(self):
        program = "sleep(2); s.send(b'x')", "s.settimeout(12)\n  try: print(s.recv(1), now())\n  except OSError: print(0)"
        cut = "at 1s cut n1 from n2 until 6s"
        self.assertEqual(self.pair(*program, [cut, "at 4s power off n1"]), "0\n")
        # The kernel of a killed process still has them. It tries again after 0.2, 0.6, 1.4, 3 and 6.2 s.
        self.assertEqual(self.pair(*program, [cut, "at 4s stop n1"]), "b'x' 8\n")

    def test_a_stream_resumes_when_the_faults_end(self):
        self.assertEqual(self.pair("sleep(2); s.send(b'x')", "print(s.recv(1), now(), flush=True)",
                                   ["at 1s cut n1 from n2 until 16s"], seconds=17), "b'x' 17\n")

    def test_a_slow_link_times_out_and_then_delivers(self):
        reader = "print(s.recv(9), now(), flush=True)"
        writer = ("s.setsockopt(IPPROTO_TCP, TCP_USER_TIMEOUT, {}); sleep(2); s.send(b'x')\n"
                  "  try: s.recv(1)\n  except TimeoutError: print('timed out', now(), flush=True)")
        for link, delivered in ("n1 to n2", 11), ("n2 to n1", 2):
            for milliseconds, printed in (3000, "timed out 5\n"), (9500, ""):
                with self.subTest(link=link, milliseconds=milliseconds):
                    read = self.pair(writer.format(milliseconds), reader, [f"at 1s slow link {link} for 10s"])
                    self.assertEqual(read, f"b'x' {delivered}\n")
                    self.assertEqual(self.printed("n1"), printed)

    def test_slow_links_that_overlap_add_up(self):
        """In the last case, the acknowledgement gets through at 6 s."""
        writer = ("s.setsockopt(IPPROTO_TCP, TCP_USER_TIMEOUT, 6000); sleep(2); s.send(b'x')\n"
                  "  try: s.recv(1)\n  except TimeoutError: print('timed out', now(), flush=True)")
        out, back, late = "n1 to n2", "n2 to n1", "timed out 8\n"
        for first, second, printed in (out, out, late), (back, back, late), (out, back, late), (back, out, ""):
            with self.subTest(first=first, second=second):
                self.pair(writer, "print(s.recv(9), flush=True)",
                          [f"at 1s slow link {first} for 5s", f"at 4s slow link {second} for 7s"])
                self.assertEqual(self.printed("n1"), printed)

    def test_a_slow_link_holds_keep_alives(self):
        waiter = ("s.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)\n"
                  "  for name in TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT: s.setsockopt(IPPROTO_TCP, name, 2)\n"
                  "  try: s.recv(1)\n  except TimeoutError: print('timed out', now(), flush=True)")
        # The packets leave at 2 s and at 4 s. The shorter hold releases them before the timeout at 6 s.
        late = "timed out 6\n"
        for hold, printed in ("n2 to n1 for 4s", ""), ("n2 to n1 for 9s", late), ("n1 to n2 for 9s", late):
            self.assertEqual(self.pair("pass", waiter, [f"at 1s slow link {hold}"]), printed, hold)

    def test_two_boots_accept_one_connection(self):
        """The first boot accepts at 3 s, and n2 repeats its SYN at 4 s, after the second boot has begun."""
        (self.folder / "boots.py").write_text(
            "import os, time\nfrom socket import *\n"
            "if os.environ['OCTO_NODE'] == '1':\n  start = time.time(); s = create_server(('', 7000)).accept()[0]\n"
            "  s.send(b'first' if time.time() - start > 2 else b'again')\n"
            "else:\n  time.sleep(3); s = create_connection(('n1', 7000)); time.sleep(5)\n"
            "  try: print(s.recv(99), flush=True); s.recv(99, MSG_DONTWAIT)\n"
            "  except OSError as error: print(type(error).__name__, flush=True)\ntime.sleep(9999)\n")
        self.scenario(nodes=2, time="12s", check="true", node="exec python3 -S $OCTO_FILES/boots.py",
                      more="edition: 2\n")
        late_syn = "network by=n2 to=n1 time=3.2s how=link-slow for=4s\n"
        for more, printed in ("", "b'again'\nBlockingIOError\n"), (late_syn, "b'first'\nConnectionResetError\n"):
            (self.folder / "plan").write_text(
                "octo-plan 2\nscenario test.yaml\nrules 5\nquiet-ns 12000000000\n\n"
                f"network by=n1 to=n2 time=2.5s how=link-slow for=3s\n{more}"
                "crash by=n1 time=3.5s fault=power-loss down=50ms\n")
            self.assertEqual(self.replayed(), printed)

    def test_a_reset_truncates_a_reply(self):
        self.assertRegex(self.pair("sleep(1); s.send(bytes(100000)); s.close()",
                                   "s.send(b'unread'); sleep(2); print(len(s.recv(200000)))", ["at 9s stop n1"]),
                         r"^\d{1,5}\n$")

    def test_multicast_has_the_faults_of_datagrams(self):
        join = ("u = socket(type=SOCK_DGRAM); u.bind(('', 7001));"
                " u.setsockopt(IPPROTO_IP, IP_ADD_MEMBERSHIP, inet_aton('239.1.1.1') + bytes(4))")
        self.assertEqual(self.pair(f"{join}\n  for i in range(5): sleep(1); u.sendto(b'%d' % i, ('239.1.1.1', 7001))",
                                   f"{join}; print([u.recv(1) for _ in range(3)])",
                                   ["at 1700ms cut n1 from n2 until 3700ms"]), "[b'0', b'3', b'4']\n")


if __name__ == "__main__":
    unittest.main()
