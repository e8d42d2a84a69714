#!/usr/bin/env python3
"""The DNS server of `host: programs`, and its faults.

usage: test_dns.py BUILD
"""
import unittest

from scenario import Case

QUERIES = r"""
import socket
SERVER = "10.0.2.53", 53
def query(name, kind=1, flags=b"\1\0"):
    labels = b"".join(bytes([len(label)]) + label for label in name.split(b"."))
    return b"id" + flags + b"\0\1" + bytes(6) + labels + bytes([0, 0, kind, 0, 1])
cases = [(query(b"N2"), 0, bytes([10, 0, 0, 2])), (query(b"n2", 28), 0, None), (query(b"n3"), 3, None),
         (query(b"1.1.0.10.in-addr.arpa", 12), 0, b"\2c1\0"), (query(b"n2.example"), 3, None),
         (query(b"n2")[:-1], 1, None), (query(b"n2", flags=b"\x28\0"), 4, None)]
udp, tcp = socket.socket(type=socket.SOCK_DGRAM), socket.create_connection(SERVER)
stream = tcp.makefile("rb")
udp.sendto(b"short", SERVER)
for message, code, data in cases:
    udp.sendto(message, SERVER)
    answer, sender = udp.recvfrom(512)
    assert sender == SERVER and answer[3] & 15 == code and answer[7] == bool(data), (message, answer)
    assert answer.endswith(data or b""), (message, answer)
    for byte in bytes([0, len(message)]) + message:
        tcp.send(bytes([byte]))
    assert stream.read(int.from_bytes(stream.read(2), "big")) == answer, message
tcp.send(2 * (bytes([0, len(message)]) + message))
tcp.shutdown(socket.SHUT_WR)
assert len(stream.read()) == 2 * (2 + len(answer))
with socket.create_connection(SERVER) as abandoned:
    abandoned.send(bytes([0, len(message)]) + message)
print(socket.gethostbyname("n1"))
"""
LOOKS_UP = """
import socket, time
for _ in range(60):
    print("0 :invoke :read nil")
    began = time.monotonic()
    try:
        assert socket.gethostbyname("n1") == "10.0.0.1"
    except socket.gaierror as error:
        assert error.errno == socket.EAI_AGAIN, error
        print("failed")
    if time.monotonic() - began > 0.1:
        print("slow")
    print("0 :ok :read nil")
    time.sleep(0.5)
"""


class Dns(Case):
    def test_glibc(self):
        names = "getent ahostsv4 n2 | head -1; getent hosts 10.0.0.1; getent hosts n3 || echo none; "
        self.scenario(nodes=2, check=f"cat /etc/hosts; {names} export RES_OPTIONS=use-vc; {names}", time="100ms")
        self.assertEqual(self.output().split(), ["127.0.0.1", "localhost", "10.0.1.1", "c1",
                                                 *2 * ["10.0.0.2", "STREAM", "n2", "10.0.0.1", "n1", "none"]])

    def test_messages_over_udp_and_tcp(self):
        (self.folder / "queries.py").write_text(QUERIES)
        self.scenario(nodes=2, check="python3 -S $OCTO_FILES/queries.py", time="100ms")
        self.assertEqual(self.output(), "10.0.0.1\n")

    def test_faults_occur_only_on_request_and_replay(self):
        (self.folder / "client.py").write_text(LOOKS_UP)
        keys = {"client": "exec python3 -S $OCTO_FILES/client.py", "clients": 1, "time": "60s"}
        self.scenario(mix="all", **keys)
        self.assertFalse({"failed", "slow"} & set(self.output().split()))
        self.scenario(more="faults:\n  look-up-failed: 50%\n", **keys)
        seed = self.assert_seeds_show({"failed", "slow"}, lambda seed: self.output(seed=seed).split(), only=False)
        self.tool("octo-sim", "--scenario", "test.yaml", "--seed", seed, "--check-determinism", status=0)

    def test_some_seeds_draw_faults_that_are_survived(self):
        self.scenario(client="for i in 1 2 3 4 5 6 7 8 9 10 11 12; do echo 0 :invoke :read nil; "
                             "getent hosts n1 >/dev/null; echo 0 :ok :read nil; sleep 1; done",
                      clients=1, time="10s", mix="all", survives="look-up-failed")

        def has_failures(seed):
            run = self.run_seed(seed=seed)
            self.assertEqual(run["verdict"], "ok", run["why"])
            return {run["faults"].get("look-up-failed", 0) > 0}

        self.assert_seeds_show({False, True}, has_failures)


if __name__ == "__main__":
    unittest.main()
