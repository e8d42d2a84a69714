#!/usr/bin/env python3
"""Runs the commands of docs/running.md as they are written, on four machines that are namespaces.

usage: test_running.py octod octoctl octo-wal octod.service octo.conf [unittest arguments]

Each machine has a network, an /etc, a /usr/local and a /var/lib of its own; nothing outside changes.
Building, and systemd itself, are left out: a script stands in for systemctl and starts what the unit
says, as its user. Skipped (status 77) where that takes rights or programs that are missing.
"""
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
PROGRAMS = []
UNIT = CONF = ""
NEEDED = ("unshare", "nsenter", "ip", "runuser", "systemd-sysusers", "redis-cli", "setsid")

MACHINE = """
mount -t tmpfs none {folder} && cd {folder} && mkdir etc etc.work local local.work &&
mount -t overlay none -o lowerdir=/etc,upperdir=etc,workdir=etc.work /etc &&
mount -t overlay none -o lowerdir=/usr/local,upperdir=local,workdir=local.work /usr/local &&
mount -t tmpfs none /var/lib && mount -t tmpfs none /var/backups && mount -t tmpfs none /run &&
ip link set lo up && echo ready && exec sleep 900
"""

SYSTEMCTL = """#!/bin/sh
unit=/usr/local/lib/systemd/system/octod.service
value() { sed -n "s/^$1=//p" $unit; }
start() {
    # shellcheck disable=SC2046
    setsid runuser -u "$(value User)" -- $(value ExecStart) </dev/null >>/run/octod.log 2>&1 &
    while ! octoctl status "/var/lib/$(value StateDirectory)" >/dev/null 2>&1; do sleep 0.1; done
}
stop() { [ ! -e "/var/lib/$(value StateDirectory)/pid" ] || octoctl stop "/var/lib/$(value StateDirectory)"; }
case "$*" in
"enable --now octod" | "start octod") start ;;
"stop octod") stop ;;
"restart octod") stop && start ;;
"reload octod") MAINPID=$(cat "/var/lib/$(value StateDirectory)/pid") sh -c "$(value ExecReload)" ;;
*) echo "systemctl $*: not here" >&2; exit 1 ;;
esac
"""


def block(manual, heading, kind, number=0):
    """The number-th block of code under a heading."""
    section = re.search(rf"(?ms)^## {heading}$(.*?)(?=^## |\Z)", manual)[1]
    return re.findall(rf"(?ms)^```{kind}\n(.*?)^```$", section)[number]


class Machine:
    def __init__(self, number, stack, folder):
        self.number = number
        folder.mkdir()
        self.process = subprocess.Popen(
            ["unshare", "-n", "-m", "--propagation", "private", "sh", "-c",
             MACHINE.format(folder=folder)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        stack.callback(self.process.stdout.close)
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)
        line = self.process.stdout.readline()
        if line != "ready\n":
            raise unittest.SkipTest(f"no machine: {line}")

    def run(self, script, **options):
        done = subprocess.run(["nsenter", "-t", str(self.process.pid), "-n", "-m", "sh", "-eu", "-c",
                               script], text=True, capture_output=True, stdin=subprocess.DEVNULL,
                              timeout=120, **options)
        assert done.returncode == 0, f"machine {self.number}: {script}\n{done.stdout}{done.stderr}"
        return done.stdout

    def put(self, path, content, mode=0o644):
        """Writes a file there; one that exists keeps its owner and its mode."""
        subprocess.run(["nsenter", "-t", str(self.process.pid), "-m", "sh", "-eu", "-c",
                        'mkdir -p "$(dirname "$1")"; [ -e "$1" ] || install -m "$2" /dev/null "$1"; '
                        'cat >"$1"', "sh", path, f"{mode:o}"], input=content, check=True, timeout=60)

    def get(self, path):
        return subprocess.run(["nsenter", "-t", str(self.process.pid), "-m", "cat", path], check=True,
                              capture_output=True, timeout=60).stdout


class Running(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        path = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        self.machines = [Machine(number, self.stack, path / str(number)) for number in (1, 2, 3, 4)]
        self.stack.callback(self.stop)
        self.network()

    def stop(self):
        for machine in self.machines:
            with contextlib.suppress(AssertionError):
                machine.run("octoctl stop /var/lib/octo")

    def network(self):
        """A bridge in the first machine's network joins them all."""
        first = self.machines[0].process.pid
        self.machines[0].run("ip link add br0 type bridge; ip link set br0 up; "
                             "ip addr add 10.0.0.1/24 dev br0")
        for machine in self.machines[1:]:
            name = f"to{machine.number}"
            subprocess.run(["ip", "link", "add", name, "netns", str(first), "type", "veth", "peer",
                            "name", "eth0", "netns", str(machine.process.pid)], check=True)
            self.machines[0].run(f"ip link set {name} master br0 up")
            machine.run(f"ip addr add 10.0.0.{machine.number}/24 dev eth0; ip link set eth0 up")

    def install(self):
        for machine in self.machines:
            for program in PROGRAMS:
                machine.put(f"/usr/local/bin/{pathlib.Path(program).name}",
                            pathlib.Path(program).read_bytes(), 0o755)
            machine.put("/usr/local/bin/systemctl", SYSTEMCTL.encode(), 0o755)
            machine.put("/usr/local/lib/systemd/system/octod.service", pathlib.Path(UNIT).read_bytes())
            machine.put("/usr/local/lib/sysusers.d/octo.conf", pathlib.Path(CONF).read_bytes())
            machine.run("systemd-sysusers")

    def wait(self, condition, what):
        end = time.monotonic() + 60
        while time.monotonic() < end:
            with contextlib.suppress(AssertionError):
                if condition():
                    return
            time.sleep(0.2)
        logs = "\n".join(machine.run("cat /run/octod.log || true") for machine in self.machines)
        self.fail(f"not within a minute: {what}\n{logs}")

    def redis(self, number, words):
        return self.machines[number - 1].run(
            f'REDISCLI_AUTH="$(cat /etc/octo/password)" redis-cli -p 7001 {words}').strip()

    def succeeds(self, machine, command):
        """Repeats a command that may be refused while the cluster settles."""
        self.wait(lambda: machine.run(command) is not None, command)

    def set_up(self, manual):
        settings = block(manual, "Three machines", "yaml")
        for machine in self.machines:
            own = settings.replace("node-id: 1", f"node-id: {machine.number}")
            if machine.number == 4:
                own = own.replace("clients:", "  4: 10.0.0.4:7101\nclients:")
            machine.put("/etc/octo/octod.yaml", own.encode())
            machine.run(block(manual, "Three machines", "sh", 0))
        password = self.machines[0].get("/etc/octo/password")
        for machine in self.machines:
            machine.put("/etc/octo/password", password)
            for other in self.machines:
                machine.put(f"/etc/octo/keys/{other.number}.pub", other.get("/etc/octo/key.pub"))
        for machine in self.machines[:3]:
            machine.run(block(manual, "Three machines", "sh", 1))
        self.wait(lambda: self.redis(1, "SET greeting hello") == "OK", "a leader")

    def restore(self, manual, backup, machines):
        """Returns what the last restore has printed."""
        for machine in machines:
            machine.run("systemctl stop octod")
        for machine in machines:
            machine.put("/var/backups/octo", backup, 0o600)
            printed = machine.run(block(manual, "Restore", "sh"))
        return printed

    def rotate_key(self, manual):
        generate, reload, *rest = block(manual, "Rotating a node's key", "sh").splitlines()
        third = self.machines[2]
        third.run(generate)
        for machine in self.machines:
            machine.put("/etc/octo/keys/3.pub", third.get("/etc/octo/key.new.pub"))
        for machine in self.machines[:2]:
            machine.run(reload)
            self.succeeds(machine, "grep key-changed /run/octod.log")
        self.wait(lambda: self.redis(1, "SET greeting rotated") == "OK", "a majority without node 3")
        third.run("\n".join(rest))
        self.wait(lambda: self.redis(3, "GET greeting") == "rotated", "node 3 with its new key")

    def change_members(self, manual, identity):
        """Returns the backup that `recover` makes of nodes 2 and 4 while there are four voters."""
        add, init, promote, remove, show = block(manual, "Adding and removing members", "sh").splitlines()
        first, second, _, fourth = self.machines
        second.put("/run/key.pub", fourth.get("/etc/octo/key.pub"))
        self.succeeds(second, f"cd /run; {add}")
        fourth.run(f"runuser -u octo -- {init.partition('#')[0]} --cluster-id {identity}; systemctl start octod")
        self.succeeds(second, promote)
        self.wait(lambda: self.redis(4, "SET greeting four") == "OK", "the new node")
        self.succeeds(fourth, "octoctl snapshot /var/lib/octo")  # node 4 then has that write

        back_up, recover = block(manual, "Recovering from quorum loss", "sh").splitlines()
        for machine in (second, fourth):
            machine.run("systemctl stop octod")
        fourth.run(f"cd /run; {back_up}")
        second.put("/run/n4.backup", fourth.get("/run/n4.backup"))
        second.run(f"cd /run; {recover}")
        for machine in (second, fourth):
            machine.run("systemctl start octod")

        self.succeeds(second, remove)
        self.succeeds(first, "grep 'warning removed' /run/octod.log && [ ! -e /var/lib/octo/pid ]")
        self.wait(lambda: re.findall(r"(?m)^ +(\d) +voter", second.run(show)) == ["2", "3", "4"], "three voters")
        return second.get("/run/left.backup")

    def test_the_manual(self):
        manual = (ROOT / "docs/running.md").read_text()
        self.install()
        self.set_up(manual)

        self.machines[1].run(block(manual, "Backup", "sh"))
        backup = self.machines[1].get("/var/backups/octo")
        self.assertEqual(self.redis(2, "SET greeting later"), "OK")
        printed = self.restore(manual, backup, self.machines[:3])
        self.wait(lambda: self.redis(3, "GET greeting") == "hello", "the restored cluster")

        upgrade = block(manual, "Upgrade", "sh").replace("meson install -C build-install\n", "")
        for machine in self.machines[:3]:
            machine.run(upgrade)
            self.wait(lambda: self.redis(2, "SET greeting again") == "OK", "all goes on")
        page = self.machines[0].run("/usr/bin/python3 -c 'import urllib.request as u; "
                                    "print(u.urlopen(\"http://127.0.0.1:9477/metrics\").read().decode())'")
        self.assertIn("octo_keys 1\n", page)

        self.rotate_key(manual)
        left = self.change_members(manual, max(re.findall(r"\d+", printed), key=len))
        self.restore(manual, left, self.machines)  # the settings of nodes 1 to 3 do not list node 4
        for number in (1, 2, 3, 4):
            self.wait(lambda number=number: self.redis(number, "GET greeting") == "four", "one cluster of four")
        self.assertEqual([self.redis(number, "INCR count") for number in (1, 2, 3, 4)], ["1", "2", "3", "4"])


if __name__ == "__main__":
    if os.geteuid() != 0 or not all(map(shutil.which, NEEDED)) or subprocess.run(
            ["unshare", "-n", "-m", "true"], capture_output=True).returncode != 0:
        print(f"this needs root, namespaces and the programs {', '.join(NEEDED)}")
        sys.exit(77)
    PROGRAMS = [os.path.abspath(sys.argv.pop(1)) for _ in range(3)]
    UNIT, CONF = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main()
