#!/usr/bin/env python3
"""Who can reach a node's data: other users, connections without a valid password, and readers of its files. Also
directories in memory.

usage: test_access.py octod octoctl octo-sim [unittest arguments]

The tests with other users need root.
"""
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import sys
import tempfile
import time
import unittest

from harness import WAIT_SECONDS, FolderCase, execute, free_ports, take_paths
from octo_cluster import Cluster, Failure, certify

OCTOD, OCTOCTL, SIM = take_paths(3)
NODE_USER, OTHER_USER = 61001, 61002

# It runs a program as the shipped unit does: as its user, with PrivateUsers=yes and ProcSubset=pid.
SANDBOX = f"""#!{sys.executable}
import os, subprocess, sys
os.unshare(os.CLONE_NEWNS)
subprocess.run("mount --make-rprivate / && mount -t proc -o subset=pid,hidepid=invisible proc /proc", shell=True, check=True)
wait, go = os.pipe()
if os.fork() == 0:
    os.read(wait, 1)
    for name in "uid_map", "gid_map":
        with open(f"/proc/{{os.getppid()}}/{{name}}", "w") as file:
            file.write("0 0 1\\n{NODE_USER} {NODE_USER} 1\\n")
    os._exit(0)
os.unshare(os.CLONE_NEWUSER)
os.write(go, b".")
os.wait()
os.setgid({NODE_USER})
os.setuid({NODE_USER})
os.execv(sys.argv[0] + ".real", sys.argv)
"""


def rest_of(connection):
    """Returns all that arrives until the server closes the connection."""
    received = b""
    with contextlib.suppress(ConnectionResetError):
        while chunk := connection.recv(4096):
            received += chunk
    return received


class NodeCase(FolderCase):
    def node(self, settings=""):
        return self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, 1, settings))

    def reload(self, cluster):
        before = cluster.log(1).count("reloaded")
        cluster.processes[1].send_signal(signal.SIGHUP)
        cluster.wait(lambda: cluster.log(1).count("reloaded") > before, "the reload")


@unittest.skipIf(os.geteuid() != 0, "only root can act as other users")
class Users(NodeCase):
    def connect(self, user, port, host="127.0.0.1"):
        """A socket belongs to the user who has created it."""
        os.seteuid(user)
        try:
            connection = self.enterContext(socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET))
        finally:
            os.seteuid(0)
        connection.settimeout(WAIT_SECONDS)
        connection.connect((host, port))
        return connection

    def reply(self, user, port, host="127.0.0.1", command=b"PING"):
        connection = self.connect(user, port, host)
        connection.sendall(command + b"\r\n")
        return connection.recv(4096).split()[0]

    def test_only_the_own_user_and_root_are_served_in_the_sandbox_of_the_unit(self):
        if execute("unshare", "--user", "--mount", "true").returncode != 0:
            self.skipTest("this system has no user namespaces")
        sentinel, = free_ports(1)
        cluster = self.node(f"sentinel-listen: {sentinel}\n")
        shutil.copy(OCTOD, self.home / "octod.real")
        cluster.octod = self.home / "octod"
        cluster.octod.write_text(SANDBOX)
        cluster.octod.chmod(0o755)
        execute("chown", "-R", NODE_USER, self.home, status=0)
        cluster.serve()
        for port in cluster.ports[1], sentinel:
            for host in "127.0.0.1", "::ffff:127.0.0.1":  # Java connects in the second way.
                self.assertEqual([self.reply(user, port, host) for user in (0, NODE_USER, OTHER_USER)],
                                 [b"+PONG", b"+PONG", b"-DENIED"])
        self.assertIn("the client belongs to another user", cluster.log(1))

    def test_over_ipv6(self):
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this system has no IPv6")
        cluster = self.node()
        port = cluster.ports[1]
        cluster.serve(flags=("--client-listen", f"[::1]:{port}"))
        self.assertEqual([self.reply(user, port, "::1") for user in (0, OTHER_USER)], [b"+PONG", b"-DENIED"])

    def test_a_socket_that_is_closed_before_the_node_looks_does_not_pass_for_root(self):
        cluster = self.node()
        cluster.serve()
        cluster.ask(1, "SET", "kept", "yes")
        cluster.processes[1].send_signal(signal.SIGSTOP)
        with self.connect(OTHER_USER, cluster.ports[1]) as gone:
            gone.sendall(b"FLUSHDB\r\n")
        own = self.connect(0, cluster.ports[1])
        own.sendall(b"PING\r\n")
        own.shutdown(socket.SHUT_WR)
        cluster.processes[1].send_signal(signal.SIGCONT)
        self.assertEqual(rest_of(own), b"+PONG\r\n")
        self.assertEqual(cluster.ask(1, "CLIENT", "ID"), 3)  # It has never been a client.
        self.assertEqual(cluster.ask(1, "GET", "kept"), b"yes")

    def test_a_password_or_the_setting_admits_others(self):
        (self.home / "password").write_text("secret\n")
        cluster = self.node()
        cluster.serve(flags=("--trust-local-users",))
        self.assertEqual(self.reply(OTHER_USER, cluster.ports[1]), b"+PONG")
        cluster.end(1)
        plain = cluster.config(1).read_text()
        cluster.config(1).write_text("password-file: password\n" + plain)
        cluster.serve()
        self.assertEqual(self.reply(OTHER_USER, cluster.ports[1], command=b"AUTH secret"), b"+OK")

        waiting = self.connect(OTHER_USER, cluster.ports[1])
        waiting.sendall(b"PING\r\n")
        self.assertIn(b"NOAUTH", waiting.recv(4096))
        cluster.config(1).write_text(plain)
        self.reload(cluster)
        self.assertEqual(rest_of(waiting), b"")
        self.assertEqual(self.reply(OTHER_USER, cluster.ports[1]), b"-DENIED")

    @unittest.skipUnless(shutil.which("strace"), "needs strace")
    def test_a_node_that_cannot_learn_the_user_says_so(self):
        cluster = self.node()
        cluster.serve()
        tracer = self.spawn("strace", "-p", cluster.processes[1].pid, "-e", "trace=socket", "-e",
                            "inject=socket:error=EAFNOSUPPORT", stderr=self.home / "trace")
        cluster.wait(lambda: self.reply(0, cluster.ports[1]) == b"-DENIED", "the refusal")
        self.assertIn("a sandbox must allow AF_NETLINK", cluster.log(1))
        tracer.end(signal.SIGTERM)


SCENARIO = """name: users
summary: octod without a password
edition: 1
mix: none
roles:
  node:
    count: 1
    container: on
    node: |
      printf 'cluster-id: 1\\nnode-id: 1\\ndirectory: data\\nnodes:\\n  1: 127.0.0.1:7000\\n' >octod.yaml
      octoctl init --config octod.yaml
      octod --config octod.yaml 2>log &
      until redis-cli -p 7001 PING 2>>log; do sleep 0.1; done
      redis-cli -h ::ffff:127.0.0.1 -p 7001 ECHO mapped
      setpriv --reuid 61002 redis-cli -p 7001 PING
      wait
programs:
  time: 2s
  check: "true"
"""


class Simulated(FolderCase):
    @unittest.skipUnless(shutil.which("redis-cli") and shutil.which("setpriv"), "needs redis-cli and setpriv")
    def test_the_simulator_tells_the_node_the_users_of_its_clients(self):
        if b"__asan_init" in pathlib.Path(OCTOD).read_bytes():
            self.skipTest("a sanitizer does not work in a simulated program")
        (self.home / "users.yaml").write_text(SCENARIO)
        done = execute(SIM, "--scenario", "users.yaml", "--seed", 1, "--keep", "kept", cwd=self.home)
        if done.returncode == 2 and "programs cannot be simulated here" in done.stderr:
            self.skipTest(done.stderr)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex("".join(log.read_text() for log in self.home.glob("kept/*.log")), "PONG\nmapped\nDENIED ")


class Connections(NodeCase):
    def test_the_first_password_closes_the_earlier_connections_and_a_revoked_one_its_own(self):
        cluster = self.node()
        cluster.serve()
        plain = cluster.config(1).read_text()
        for name in "ab":
            (self.home / name).write_text(f"secret-{name}\n")
        early = self.enterContext(cluster.client(1))
        early("PING")
        cluster.config(1).write_text("password-file: a\nsecond-password-file: b\n" + plain)
        self.reload(cluster)
        self.assertEqual(rest_of(early.socket), b"")

        old, new = (self.enterContext(cluster.client(1)) for _ in "ab")
        old("AUTH", "secret-a")
        new("AUTH", "secret-b")
        old.send("AWAIT", old("AWAIT", 0, 0, "GET", "k")[0], 3600000, "GET", "k")
        cluster.config(1).write_text("password-file: b\n" + plain)
        self.reload(cluster)
        self.assertEqual(new("SET", "k", "later"), b"OK")
        self.assertEqual(rest_of(old.socket), b"")
        self.assertIn("clients-revoked connections=1", cluster.log(1))

    def test_connections_that_never_authenticate_make_way(self):
        (self.home / "password").write_text("secret\n")
        cluster = self.node("password-file: password\nclients-max: 3\n")
        cluster.serve()
        began = time.monotonic()
        known, silent, busy = (self.enterContext(cluster.client(1)) for _ in range(3))
        known("AUTH", "secret")
        with self.assertRaisesRegex(Failure, "max number of clients"), cluster.client(1) as late:
            late.receive()
        with self.assertRaises(ConnectionError):
            while time.monotonic() < began + 10 + WAIT_SECONDS:
                self.assertRaisesRegex(Failure, "WRONGPASS", busy, "AUTH", "guess")
                time.sleep(0.2)  # the pace of its guesses
        self.assertEqual(rest_of(silent.socket), b"")
        self.assertGreater(time.monotonic() - began, 10)
        self.assertEqual((cluster.ask(1, "AUTH", "secret"), known("PING")), (b"OK", b"PONG"))

    def test_nothing_after_a_request_line_of_http_is_executed(self):
        cluster = self.node()
        cluster.serve()
        for line in "PUT / HTTP/1.1", "GET /k HTTP/1.0", "PATCH http://a/b HTTP/1.1", "SET /k HTTP/1.1":
            with cluster.client(1) as client:
                client.socket.sendall(f"{line}\r\nContent-Length: 9\r\n\r\nSET k v\r\n".encode())
                self.assertEqual(rest_of(client.socket), b"", line)
        self.assertEqual(cluster.ask(1, "DBSIZE"), 0)


class Files(NodeCase):
    def test_a_backup_is_a_new_private_file_whatever_was_left(self):
        cluster = self.node()
        cluster.serve()
        backup, left = self.home / "backup", self.home / "left"
        for command, leftover in (("backup", cluster.place(1), "-o", backup), "backup.part"), \
                                 (("recover", backup, "-o", left), "left.next"):
            with open(self.home / leftover, "w+b") as held:
                os.fchmod(held.fileno(), 0o666)
                cluster.control(*command)
                self.assertEqual((command[-1].stat().st_mode & 0o777, held.read()), (0o600, b""))

    def test_a_secret_that_others_can_write_is_refused(self):
        (self.home / "password").write_text("secret\n")
        (self.home / "second").write_text("other\n")
        cluster = self.node("password-file: password\nsecond-password-file: second\n")
        secrets, flags = ["password", "second"], ()
        if shutil.which("openssl"):
            certify(self.home, "tls")
            secrets, flags = [*secrets, "tls.key"], ("--tls-key", self.home / "tls.key", "--tls-certificate",
                                                     self.home / "tls.crt")
        for name, usual in zip(secrets, (0o644, 0o444, 0o644)):
            for mode in 0o666, 0o620, 0o602:
                (self.home / name).chmod(mode)
                said = execute(OCTOD, "--config", cluster.config(1), *flags, status=2).stderr
                if "this build has no TLS" in said:
                    self.skipTest(said)
                self.assertRegex(said, "other users may change .*chmod 600")
                self.assertIn(name, said)
            (self.home / name).chmod(usual)
        cluster.serve(flags=flags)
        (self.home / "password").chmod(0o666)
        self.reload(cluster)
        self.assertIn("not-reloaded", cluster.log(1))

    def test_a_public_key_that_all_can_write_is_refused(self):
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, 2))
        (self.home / "keys/2.pub").chmod(0o666)
        self.assertIn("2.pub: all users may change", execute(OCTOD, "--config", cluster.config(1), status=2).stderr)

    def test_a_directory_in_memory_needs_consent_only_when_it_is_made(self):
        memory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        cluster = self.node()
        cluster.config(1).write_text(cluster.config(1).read_text().replace("allow-tmpfs: on\n", ""))
        cluster.serve()
        cluster.ask(1, "SET", "k", "v")
        cluster.control("backup", cluster.place(1), "-o", self.home / "backup")
        cluster.end(1)
        (memory / "empty").mkdir()
        (self.home / "link").symlink_to(memory / "empty")
        for name, command in ("new", ["init"]), ("restored", ["restore", self.home / "backup"]):
            command += ["--config", cluster.config(1), "--directory"]
            for directory in memory / name, f"{memory / name}/", self.home / "link":
                self.assertIn("set allow-tmpfs", execute(OCTOCTL, *command, directory, status=1).stderr)
            self.assertFalse((memory / name).exists() or any((memory / "empty").iterdir()))
            cluster.control(*command, memory / name, "--allow-tmpfs")
        cluster.start(flags=("--directory", memory / "restored"))
        self.assertEqual(cluster.insist(1, "GET", "k"), b"v")
        cluster.end(1)


if __name__ == "__main__":
    unittest.main()
