#!/usr/bin/env python3
"""The protocol between nodes, spoken by an independent implementation of Noise (dissononce), in both
roles, against the program transport_peer; and Noise's published test vectors, if there are any.

usage: test_transport.py TRANSPORT_PEER

OCTO_NOISE_VECTORS names a file of vectors as they are published with cacophony and snow (JSON). They
are no part of the project. Without dissononce (python3-dissononce) it is skipped: exit status 77.
"""
import json
import os
import struct
import subprocess
import sys

from harness import Process, execute

try:
    from dissononce.cipher.chachapoly import ChaChaPolyCipher
    from dissononce.dh.private import PrivateKey
    from dissononce.dh.x25519.x25519 import X25519DH
    from dissononce.hash.blake2b import Blake2bHash
    from dissononce.processing.handshakepatterns.interactive.XX import XXHandshakePattern
    from dissononce.processing.impl.cipherstate import CipherState
    from dissononce.processing.impl.handshakestate import HandshakeState
    from dissononce.processing.impl.symmetricstate import SymmetricState
except ImportError:
    print("skipped: no dissononce here")
    sys.exit(77)

PEER = sys.argv[1]
CLUSTER = 4711
GREETING = b"octonet\x01"
REQUEST, MORE, WELCOME, PING, PONG = 2, 0x80, 0x10, 0x11, 0x12
REKEY = 65536
MESSAGE_MAX = 200000
CURRENT, INCARNATION = 1, b"\x01\x02\x03"


def handshake(initiator, static):
    dh = X25519DH()
    state = HandshakeState(SymmetricState(CipherState(ChaChaPolyCipher()), Blake2bHash()), dh)
    state.initialize(XXHandshakePattern(), initiator, GREETING, s=dh.generate_keypair(PrivateKey(static)))
    return state


class Cipher:
    """One direction of the transport phase: a new key after every REKEY records, the nonce going on."""

    def __init__(self, state):
        self.state, self.count = state, 0

    def step(self):
        self.count += 1
        if self.count % REKEY == 0:
            self.state.initialize_key(self.state.cipher.rekey(self.state._key)[:32])
            self.state.set_nonce(self.count)

    def seal(self, text):
        sealed = self.state.encrypt_with_ad(b"", text)
        self.step()
        return sealed

    def open(self, sealed):
        text = self.state.decrypt_with_ad(b"", sealed)
        self.step()
        return text


class Peer:
    """transport_peer as node 1; we are node 2."""

    def __init__(self, role, cluster=CLUSTER):
        self.ours, theirs = os.urandom(32), os.urandom(32)
        dh = X25519DH()
        self.public = dh.generate_keypair(PrivateKey(self.ours)).public.data
        self.their_public = dh.generate_keypair(PrivateKey(theirs)).public.data
        self.process = Process(PEER, role, theirs.hex(), self.public.hex(), cluster, stderr=subprocess.PIPE, text=False)

    def write(self, body):
        self.process.stdin.write(struct.pack(">H", len(body)) + body)
        self.process.stdin.flush()

    def read(self):
        size = self.process.stdout.read(2)
        return self.process.stdout.read(struct.unpack(">H", size)[0]) if len(size) == 2 else None

    def end(self):
        told = self.process.communicate()[1].decode().splitlines()
        return self.process.returncode, told


def total(message):
    value = 0
    for byte in message:
        value = (value * 31 + byte) % 2**64
    return value


def accept(peer):
    """We accept what it dials; returns our ciphers, sending and receiving."""
    state = handshake(False, peer.ours)
    first, payload, answer = peer.read(), bytearray(), bytearray()
    assert first[:8] == GREETING, first
    state.read_message(first[8:], payload)
    assert payload == b"", payload
    state.write_message(b"", answer)
    peer.write(bytes(answer))
    ciphers = state.read_message(peer.read(), payload)
    assert state.rs.data == peer.their_public
    assert payload[:-3] == struct.pack("<QIIB4x", CLUSTER, 1, 2, 0), payload
    assert any(payload[-3:]), "no incarnation"
    return Cipher(ciphers[1]), Cipher(ciphers[0])


def dial(peer, cluster=CLUSTER, incarnation=INCARNATION):
    """We dial it; returns our ciphers, its welcome being the first record."""
    state = handshake(True, peer.ours)
    first, payload, third = bytearray(), bytearray(), bytearray()
    state.write_message(b"", first)
    peer.write(GREETING + bytes(first))
    state.read_message(peer.read(), payload)
    assert payload == b"" and state.rs.data == peer.their_public
    ciphers = state.write_message(struct.pack("<QIIB4x", cluster, 2, 1, 0) + incarnation, third)
    peer.write(bytes(third))
    return Cipher(ciphers[0]), Cipher(ciphers[1])


def test_it_dials():
    peer = Peer("dial")
    sending, receiving = accept(peer)
    peer.write(sending.seal(bytes([WELCOME]) + struct.pack("<IIQIB", 1, MESSAGE_MAX, CLUSTER, 2, CURRENT) + INCARNATION))
    for number, size in enumerate([1, 100, 65518, 65519, MESSAGE_MAX]):
        message = b""
        while True:
            record = receiving.open(peer.read())
            if record == bytes([PING]):
                peer.write(sending.seal(bytes([PONG])))
                continue
            assert record[0] & ~MORE == REQUEST, record[0]
            message += record[1:]
            if not record[0] & MORE:
                break
        assert message == bytes((j * 7 + number) % 256 for j in range(size)), size
    _, told = peer.end()
    assert told[0] == "up", told


def test_it_accepts():
    peer = Peer("accept")
    sending, receiving = dial(peer)
    welcome = receiving.open(peer.read())
    assert welcome[:-3] == bytes([WELCOME]) + struct.pack("<IIQIB", 1, MESSAGE_MAX, CLUSTER, 1, CURRENT), welcome
    assert any(welcome[-3:]), "no incarnation"
    long = os.urandom(150000)
    wanted = []
    for message in [b"hello", long]:
        for at in range(0, len(message), 60000):
            more = MORE if at + 60000 < len(message) else 0
            peer.write(sending.seal(bytes([REQUEST | more]) + message[at:at + 60000]))
        wanted.append(f"message {REQUEST} {len(message)} {total(message)}")
    peer.write(sending.seal(bytes([PING])))
    assert receiving.open(peer.read()) == bytes([PONG])
    while sending.count < REKEY + 100:  # beyond a new key
        body = sending.seal(bytes([PING]))
        peer.write(body)
        assert receiving.open(peer.read()) == bytes([PONG])
    peer.write(sending.seal(bytes([REQUEST]) + b"."))
    status, told = peer.end()
    assert status == 0, (status, told)
    assert told[:2] == wanted, told


def test_another_cluster_is_told():
    peer = Peer("accept")
    _, receiving = dial(peer, cluster=1)
    welcome = receiving.open(peer.read())
    assert welcome == bytes([WELCOME]) + struct.pack("<IIQQ", 2, MESSAGE_MAX, CLUSTER, 1), welcome
    assert peer.read() is None
    assert peer.end() == (1, ["closed cluster"])


def test_a_peer_without_an_incarnation_is_too_old():
    peer = Peer("accept")
    dial(peer, incarnation=bytes(3))
    assert peer.read() is None
    assert peer.end() == (1, ["closed version"])


def test_a_stranger_is_told_nothing():
    peer = Peer("accept")
    peer.ours = os.urandom(32)
    dial(peer)
    assert peer.read() is None
    assert peer.end() == (1, ["closed stranger"])


def test_a_wrong_key_answers():
    peer = Peer("dial")
    peer.ours = os.urandom(32)
    state = handshake(False, peer.ours)
    answer = bytearray()
    state.read_message(peer.read()[8:], bytearray())
    state.write_message(b"", answer)
    peer.write(bytes(answer))
    assert peer.read() is None, "it says nothing about itself"
    assert peer.end() == (1, ["closed wrong-key"])


def test_altered_records():
    for at in (0, 20, -1):
        peer = Peer("accept")
        sending, receiving = dial(peer)
        receiving.open(peer.read())
        sealed = bytearray(sending.seal(bytes([REQUEST]) + b"hello, this is a record"))
        sealed[at] ^= 1
        peer.write(bytes(sealed))
        assert peer.end() == (1, ["closed altered"])


def compare_published_vectors(path):
    with open(path, encoding="utf-8") as file:
        vectors = [v for v in json.load(file)["vectors"]
                   if v.get("protocol_name", v.get("name")) == "Noise_XX_25519_ChaChaPoly_BLAKE2b"]
    assert vectors, f"{path} has no vector of this protocol"
    for vector in vectors:
        keys = [vector[f"{side}_{key}"] for side in ("init", "resp") for key in ("static", "ephemeral")]
        payloads = [message["payload"] for message in vector["messages"]]
        made = execute(PEER, "vector", vector["init_prologue"], *keys, *payloads, status=0).stdout.split()
        assert made[0:6:2] + made[6:] == [m["ciphertext"] for m in vector["messages"]], made
        assert made[3] == vector["handshake_hash"]  # what is published is the hash after message 2


def main():
    for name, test in list(globals().items()):
        if name.startswith("test_"):
            test()
            print(f"ok {name}")
    if path := os.environ.get("OCTO_NOISE_VECTORS"):
        compare_published_vectors(path)
        print(f"ok the vectors in {path}")


main()
