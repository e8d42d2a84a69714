#!/usr/bin/env python3
"""Runs the commands of the operator's manual as they are written, each procedure twice, on four machines that are
namespaces.

usage: test_running.py octod octoctl octo-wal octo-load octo-check octod.service octo.conf [unittest arguments]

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
import unittest

from harness import ROOT, FolderCase, execute, take_paths, wait_for

DOCS = ROOT / "docs/kernel"
PAGES = (DOCS / "running.md", DOCS / "backups.md", DOCS / "members.md", DOCS / "upgrading.md", DOCS / "monitoring.md",
         DOCS / "troubleshooting.md")
MANUAL = "".join(page.read_text() for page in PAGES)
USED = set()
SETTINGS = "/etc/octo/octod.yaml"
TWICE = (1, 2)
*PROGRAMS, UNIT, CONF = take_paths(7)
NEEDED = ("unshare", "nsenter", "ip", "runuser", "systemd-sysusers", "redis-cli", "setsid", "openssl", "flock")

MACHINE = """
mount --bind {folder} /var/lib && mount -t tmpfs none {folder} && cd {folder} && mkdir etc etc.work local local.work &&
mount -t overlay none -o lowerdir=/etc,upperdir=etc,workdir=etc.work /etc &&
mount -t overlay none -o lowerdir=/usr/local,upperdir=local,workdir=local.work /usr/local &&
mount -t tmpfs none /var/backups && mount -t tmpfs none /run &&
ip link set lo up && echo ready && exec cat
"""

SYSTEMCTL = """#!/bin/sh
unit=/usr/local/lib/systemd/system/octod.service
value() { sed -n "s/^$1=//p" $unit; }
start() {
    # shellcheck disable=SC2046
    setsid runuser -u "$(value User)" -- $(value ExecStart) </dev/null >>/run/octod.log 2>&1 &
    while ! octoctl status "/var/lib/$(value StateDirectory)" >/dev/null 2>&1; do sleep 0.02; done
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


def section(heading):
    return re.search(rf"(?ms)^## {heading}$(.*?)(?=^## |\Z)", MANUAL)[1]


def block(heading, number=0, kind="sh"):
    """The number-th block of code under a heading."""
    USED.add((heading, number, kind))
    return re.findall(rf"(?ms)^```{kind}\n(.*?)^```$", section(heading))[number]


def inline(heading, start):
    """The command in the text under a heading that begins like this."""
    return re.search(rf"`({start}[^`]*)`", section(heading))[1]


def ended(directory):
    """This command waits until a killed node is gone, which a person need not do."""
    return f"flock {directory}/lock true"


class Machine:
    def __init__(self, number, test):
        self.number, folder = number, test.home / str(number)
        folder.mkdir()
        self.process = test.spawn("unshare", "-n", "-m", "--propagation", "private", "sh", "-c",
                                  MACHINE.format(folder=folder), stderr=subprocess.STDOUT)
        line = self.process.stdout.readline()
        if line != "ready\n":
            raise unittest.SkipTest(f"no machine: {line}")

    def run(self, script, *words, **options):
        return execute("nsenter", "-t", self.process.pid, "-n", "-m", "sh", "-eu", "-c", script, *words, status=0,
                       **options).stdout

    def put(self, path, content, mode=0o644):
        """Writes a file there; one that exists keeps its owner and its mode."""
        self.run('mkdir -p "$(dirname "$1")"; [ -e "$1" ] || install -m "$2" /dev/null "$1"; cat >"$1"', "sh", path,
                 f"{mode:o}", input=content, text=False)

    def get(self, path):
        return self.run(f"cat {path}", text=False)


class Running(FolderCase):
    def setUp(self):
        self.machines = [Machine(number, self) for number in (1, 2, 3, 4)]
        self.addCleanup(self.stop)
        self.network()
        self.password, self.value, self.identity = "password", 0, None

    def stop(self):
        for machine in self.machines:
            with contextlib.suppress(AssertionError):
                machine.run("octoctl stop /var/lib/octo /run/trial/octo-data/n1 /run/trial/octo-data/n2 "
                            "/run/trial/octo-data/n3")

    def network(self):
        """A bridge in the first machine's network joins them all."""
        first = self.machines[0].process.pid
        self.machines[0].run("ip link add br0 type bridge; ip link set br0 up; "
                             "ip addr add 10.0.0.1/24 dev br0")
        for machine in self.machines[1:]:
            name = f"to{machine.number}"
            execute("ip", "link", "add", name, "netns", first, "type", "veth", "peer", "name", "eth0", "netns",
                    machine.process.pid, status=0)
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
        wait_for(condition, what, retry=(AssertionError,),
                 logs=lambda: "\n".join(machine.run("cat /run/octod.log || true") for machine in self.machines))

    def redis(self, number, words, password=None):
        return self.machines[number - 1].run(
            f'REDISCLI_AUTH="$(cat /etc/octo/{password or self.password})" redis-cli -p 7001 {words}').strip()

    def serves(self, *machines):
        """A new value is written, and every one of these machines returns it."""
        self.value += 1
        self.wait(lambda: self.redis(machines[0].number, f"SET greeting {self.value}") == "OK", "a write")
        self.holds(self.value, *machines)

    def holds(self, value, *machines):
        for machine in machines:
            self.wait(lambda: self.redis(machine.number, "GET greeting") == str(value), f"host {machine.number}")

    def restarts(self, machine, script):
        """On a busy host, a transfer may time out before the restart."""
        before = machine.get("/var/lib/octo/pid")
        self.wait(lambda: machine.run(script) and machine.get("/var/lib/octo/pid") != before, script)

    def logs(self, machine, word, script):
        """Runs the script, and waits until the node has logged the word once more."""
        def count():
            return machine.get("/run/octod.log").count(word.encode())
        before = count()
        machine.run(script)
        self.wait(lambda: count() > before, word)

    def succeeds(self, machine, command):
        """Repeats a command that may be refused while the cluster settles."""
        self.wait(lambda: machine.run(command) is not None, command)

    def try_out(self):
        """The load runs for a shorter time, and the programs are built already."""
        machine = self.machines[3]
        machine.put("/run/trial/tools/cluster", (ROOT / "tools/cluster").read_bytes(), 0o755)
        machine.put("/run/trial/tools/build", b"#!/bin/sh\n", 0o755)
        machine.run("mkdir /run/trial/build; ln -s /usr/local/bin /run/trial/build/tools")
        start, write, kill, *rest, stop = block("A local trial cluster").splitlines()
        for _ in TWICE:
            printed = machine.run("\n".join(["cd /run/trial", start, write, kill, ended("octo-data/n1"), *rest,
                                             block("Load testing").replace("--time 10s", "--time 1s"), stop]))
            self.assertRegex(printed, r"(?s)\nOK\n.*linearizable")
        machine.run("rm -r /run/trial")

    def set_up(self):
        settings = block("Three computers", kind="yaml")
        for machine in self.machines:
            machine.put(SETTINGS, settings.replace("node-id: 1", f"node-id: {machine.number}").encode())
            machine.run(block("Three computers", 0))
        password = self.machines[0].get("/etc/octo/password")
        for machine in self.machines:
            machine.put("/etc/octo/password", password)
            for other in self.machines[:3]:
                machine.put(f"/etc/octo/keys/{other.number}.pub", other.get("/etc/octo/key.pub"))
        for machine in self.machines[:3]:
            machine.run(block("Three computers", 1))
        self.serves(*self.machines[:3])
        for number in (0, 1):  # This is the one procedure that must not work twice.
            self.assertRaises(AssertionError, self.machines[0].run, block("Three computers", number))
        self.assertEqual(self.machines[0].get("/etc/octo/password"), password)

    def restore(self, backup, machines, value):
        for machine in machines:
            machine.run("systemctl stop octod")
        for machine in machines:
            machine.put("/var/backups/octo", backup, 0o600)
            printed = machine.run(block("Restore"))
            self.assertIn("the founding members are taken from the backup: voters", printed)
        self.identity = re.search(r"new cluster (\d+)", printed)[1]
        self.holds(value, *machines)
        self.serves(*machines)
        for machine in machines:
            machine.run("rm -r /var/lib/octo/old.*")

    def back_up_and_restore(self, machines):
        for _ in TWICE:
            self.serves(*machines)
            machines[1].run(block("Backup"))
        backup, value = machines[1].get("/var/backups/octo"), self.value
        self.serves(*machines)
        self.restore(backup, machines, value)
        for machine in self.machines:
            machine.run(f"sed -i 's/^cluster-id: 7411/cluster-id: 7412/' {SETTINGS}")
        self.restore(backup, machines, value)

    def metrics(self, machine):
        return machine.run("/usr/bin/python3 -c 'import urllib.request as u; "
                           "print(u.urlopen(\"http://127.0.0.1:9477/metrics\").read().decode())'")

    def restart(self, machines, mib):
        for machine in self.machines:
            machine.run(f"sed -i '/^memory-bytes:/d' {SETTINGS}; echo 'memory-bytes: {mib}MiB' >>{SETTINGS}")
        for machine in machines:
            self.restarts(machine, block("Restarting a node"))
        self.wait(lambda: f"octo_memory_max_bytes {mib << 20}\n" in self.metrics(machines[0]), "the higher limit")

    def upgrade(self, machines):
        """tests/cluster/test_previous_rolling.py runs these commands on release 0.8.0, and rolls back."""
        upgrade, defer, undefer, rise = (block("Upgrade", number) for number in range(4))
        machines[0].run(defer)
        for machine in machines:
            self.restarts(machine, upgrade.removeprefix("meson install -C build-install\n"))
        self.succeeds(machines[0], rise + undefer)
        self.serves(*machines)

    def renew_certificates(self, machine):
        def renew(name):
            machine.run(f"cd /etc/octo; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
                        f"-subj /CN={name} -keyout node.key -out node.crt; "
                        "chown octo:octo node.key; cp node.crt /run/ca")

        def is_served():
            return self.redis(machine.number, "--tls --cacert /run/ca GET greeting") == str(self.value)
        plain = machine.get(SETTINGS)
        settings = "".join(re.findall(r"(?m)^    (tls-\S+: \S+\n)", section("TLS for clients")))
        machine.put(SETTINGS, plain + settings.encode())
        renew("first")
        self.restarts(machine, block("Restarting a node"))
        for number in TWICE:
            self.wait(is_served, "TLS")
            renew(f"renewal{number}")
            self.assertRaises(AssertionError, is_served)
            machine.run("systemctl reload octod")
        self.wait(is_served, "TLS")
        machine.put(SETTINGS, plain)
        self.restarts(machine, block("Restarting a node"))

    def rotate_password(self, machines, name):
        reload, old = inline("Rotating the password", "systemctl"), self.password
        for machine in self.machines:
            machine.put(f"/etc/octo/{name}", f"{name}-secret\n".encode(), 0o600)
            machine.run(f"chown octo:octo /etc/octo/{name}; echo 'second-password-file: {name}' >>{SETTINGS}")
        for machine in machines:
            machine.run(reload)
        self.serves(*machines)
        self.password = name
        self.serves(*machines)
        for machine in self.machines:
            machine.run("sed -i -e '/^second-password-file:/d' "
                        f"-e 's/^password-file: .*/password-file: {name}/' {SETTINGS}")
        for machine in machines:
            machine.run(reload)
            self.wait(lambda: "NOAUTH" in self.redis(machine.number, "GET greeting", old), "the old password is gone")
        self.serves(*machines)

    def rotate_key(self):
        generate, reload, *rest = block("Rotating a node's key").splitlines()
        third = self.machines[2]
        third.run(inline("Rotating a node's key", "octoctl can-stop"))
        third.run(generate)
        key = third.get("/etc/octo/key.new.pub")
        for machine in self.machines:
            machine.put("/etc/octo/keys/3.pub", key)
        for machine in self.machines[:2]:
            self.logs(machine, "key-changed", reload)
        self.serves(*self.machines[:2])
        third.run("\n".join(rest))
        self.serves(*self.machines[:3])
        self.assertEqual(third.get("/etc/octo/key.pub"), key)

    def move(self):
        """Node 3 moves to a second network, and back. Then a wrong address is corrected."""
        first, _, third = machines = self.machines[:3]
        for machine in machines:
            machine.run(f"ip addr add 10.0.1.{machine.number}/24 dev {'br0' if machine is first else 'eth0'}")
        for moves, (old, new) in enumerate((("10.0.0.3", "10.0.1.3"), ("10.0.1.3", "10.0.0.3")), 1):
            self.succeeds(first, block("Moving a member").replace("10.0.1.3", new))
            self.wait(lambda: first.get("/run/octod.log").count(b"node-moved") >= moves, "the move at node 1")
            third.run(f"sed -i 's/{old}:/{new}:/' {SETTINGS}; systemctl restart octod")
            self.serves(third, *machines[:2])
        local, correct = block("Moving a member", 1).splitlines()
        self.succeeds(first, correct.replace("10.0.0.3", "10.0.1.3"))
        for machine in machines[:2]:
            self.wait(lambda: machine.get("/run/octod.log").count(b"node-moved") >= 3, "the wrong move")
            self.logs(machine, "address-overridden", local)
        self.succeeds(first, correct)
        self.serves(third, *machines[:2])

    def join(self, machine, node, member, member_node):
        """The machine becomes that node. Its settings list only itself and one member."""
        add, init, promote, _, _ = re.sub("#.*", "", block("Adding and removing members")).splitlines()
        member.put("/run/key.pub", machine.get("/etc/octo/key.pub"))
        self.succeeds(member, f"cd /run; {add.replace('10.0.0.4', f'10.0.0.{machine.number}')}")
        settings = re.sub(r"(?m)^(nodes:|clients:|  \d.*|node-id:.*)\n", "", machine.get(SETTINGS).decode())
        settings += f"node-id: {node}\nnodes:\n"
        for host, number in ((machine, node), (member, member_node)):
            settings += f"  {number}: 10.0.0.{host.number}:7101\n"
            machine.put(f"/etc/octo/keys/{number}.pub", host.get("/etc/octo/key.pub"))
        machine.put(SETTINGS, settings.encode())
        machine.run(f"rm -f /var/lib/octo/*; {init} --cluster-id {self.identity}; systemctl start octod")
        self.succeeds(member, promote.replace("promote 4", f"promote {node}"))
        self.serves(machine, member)

    def has_voters(self, machine, *nodes):
        show = block("Adding and removing members").splitlines()[-1]
        self.wait(lambda: re.findall(r"(?m)^ +(\d) +voter", machine.run(show)) == list(map(str, nodes)), "the voters")

    def change_members(self):
        """Afterwards, hosts 3, 4 and 1 have the nodes 3, 4 and 5."""
        remove = block("Adding and removing members").splitlines()[3]
        first, second, third, fourth = self.machines
        for new, node, old in ((fourth, 4, first), (first, 5, second)):
            self.join(new, node, third, 3)
            self.succeeds(third, remove.replace("remove 1", f"remove {old.number}"))
            self.succeeds(old, "grep 'warning removed' /run/octod.log && [ ! -e /var/lib/octo/pid ]")
        self.has_voters(third, 3, 4, 5)

    def replace(self, failed, node):
        third, fourth = self.machines[2:]
        third.run('kill -9 "$(cat /var/lib/octo/pid)"; ' + ended("/var/lib/octo"))
        self.succeeds(fourth, block("Replacing a failed node").replace("remove 3", f"remove {failed}"))
        self.join(third, node, fourth, 4)
        self.has_voters(fourth, 4, 5, node)

    def recover(self):
        back_up, recover = block("Recovering from quorum loss").splitlines()
        first, _, third, fourth = self.machines
        self.serves(first, third, fourth)
        for machine in (third, fourth, first):  # One of any two has the last write.
            machine.run("systemctl stop octod")
        fourth.run(f"cd /run; {back_up}")
        first.put("/run/n4.backup", fourth.get("/run/n4.backup"))
        first.run(f"cd /run; {recover}")
        self.restore(first.get("/run/left.backup"), (first, third, fourth), self.value)

    def warns_of_memory(self, machine):
        """The machine's own view of the control groups gets a limit."""
        self.assertNotIn(b"memory-too-small", machine.get("/run/octod.log"))
        machine.run("mount -t tmpfs none /sys/fs/cgroup; cd /sys/fs/cgroup; mkdir memory; "
                    "echo 104857600 | tee memory.max memory/memory.limit_in_bytes")
        self.logs(machine, "available=104857600 limit=cgroup", "systemctl restart octod")

    def test_the_manual(self):
        three = self.machines[:3]
        self.install()
        self.try_out()
        self.set_up()
        self.back_up_and_restore(three)
        for number in TWICE:
            self.restart(three, 256 + 16 * number)
        for _ in TWICE:
            self.upgrade(three)
        self.renew_certificates(three[1])
        for number in TWICE:
            self.rotate_password(three, f"password{number}")
        for _ in TWICE:
            self.rotate_key()
        self.move()
        self.change_members()
        for failed, node in ((3, 6), (6, 7)):
            self.replace(failed, node)
        for _ in TWICE:
            self.recover()
        self.warns_of_memory(self.machines[0])

        blocks = {(heading, number, "sh") for heading in re.findall(r"(?m)^## (.*)$", MANUAL)
                  for number in range(section(heading).count("```sh\n"))}
        self.assertEqual(blocks - USED, {("Install", 0, "sh")}, "commands of the manual that this test does not run")


if __name__ == "__main__":
    if os.geteuid() != 0 or not all(map(shutil.which, NEEDED)) or execute("unshare", "-n", "-m", "true").returncode:
        print(f"this needs root, namespaces and the programs {', '.join(NEEDED)}")
        sys.exit(77)
    unittest.main()
