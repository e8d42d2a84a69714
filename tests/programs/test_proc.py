#!/usr/bin/env python3
"""The usual tools tell the truth about a simulated computer, and what it lacks is reported by name.

usage: test_proc.py BUILD
"""
import re
import unittest

from scenario import Case

SERVER = """
import fcntl, socket, threading, time
listener = socket.create_server(("", 4444), backlog=7)
both = socket.create_server(("::", 4445), family=socket.AF_INET6, dualstack_ipv6=True)
datagrams = socket.socket(type=socket.SOCK_DGRAM)
datagrams.bind(("127.0.0.1", 4446))
local = socket.create_server("/tmp/local", family=socket.AF_UNIX)
caller = socket.create_connection(("127.0.0.1", 4444))
caller.send(b"abc")
called = listener.accept()
data = open("data", "w")
fcntl.lockf(data, fcntl.LOCK_EX, 3, 5)
threading.Thread(target=time.sleep, args=(99,)).start()
open("/tmp/ready", "w").close()
"""
PSUTIL = """
import os, psutil, sys, time
server = psutil.Process(int(sys.argv[1]))
for process in psutil.process_iter():
    process.as_dict()
assert server in psutil.Process().parent().children()
assert psutil.Process().parents()[-1].pid == 1
assert server.cmdline()[-1] == "/octo/files/server.py" and server.cwd() == "/octo/work"
assert (server.status(), server.num_threads(), server.username()) == ("sleeping", 2, "octo")
assert server.environ()["OCTO_CLIENT"] == "1" and server.exe() == os.path.realpath(sys.executable)
assert psutil.boot_time() <= server.create_time() <= time.time() < psutil.boot_time() + 9
assert [file.path for file in server.open_files()] == ["/octo/work/data"]
assert 0 < server.memory_info().rss == server.memory_full_info().pss < server.memory_info().vms
assert sorted(one.laddr.port for one in server.connections() if one.status == "LISTEN") == [4444, 4445]
assert psutil.virtual_memory().used > 0 and psutil.virtual_memory().total == 4 << 30 and psutil.cpu_count() == 2
assert "/octo/work" in [one.mountpoint for one in psutil.disk_partitions()]
assert psutil.net_io_counters(pernic=True)["lo"].bytes_sent == 3
"""
ASKS = """
import fcntl, socket, time
tcp, netlink = socket.socket(), socket.socket(socket.AF_NETLINK, socket.SOCK_RAW)
for call, *arguments in ((fcntl.ioctl, tcp, 0x8914, bytes(40)), (fcntl.ioctl, tcp, 0x8946, bytes(40)),
                         (fcntl.ioctl, tcp, 0x8954, bytes(68)), (tcp.setsockopt, 6, 33, bytes(16)),
                         (netlink.setsockopt, 270, 12, 1), (socket.socket, socket.AF_NETLINK, socket.SOCK_RAW, 9),
                         (fcntl.ioctl, 1, 0x540F, bytes(4))):
    try:
        call(*arguments)
    except OSError as error:
        print(error.errno)
time.sleep(999)
"""


class Proc(Case):
    maxDiff = None

    def beside_a_server(self, commands, **how):
        """Returns the lines of commands, with single spaces, and with PID for the ID of the server."""
        (self.folder / "server.py").write_text(SERVER)
        self.scenario(time="100ms", check="/usr/bin/python3 -S $OCTO_FILES/server.py & pid=$!; echo $pid\n"
                      f"until [ -e /tmp/ready ]; do sleep 0.1; done; sleep 0.1; set -e\n{commands}\nkill $pid")
        pid, *lines = self.output(**how).splitlines()
        return [re.sub(rf"\b{pid}\b", "PID", " ".join(line.split())) for line in lines]

    def test_processes_and_memory(self):
        self.needs("ps")
        self.assertEqual(self.beside_a_server("""
            ps -p $pid -o pid=,user=,stat=,nlwp=,args=
            pgrep -x python3
            top -b -n 1 | awk -v pid=$pid '/^Tasks/ { print $2 } $1 == pid { print $2, $8, $12 }'
            free -m | awk '/^Mem/ { print $2, ($3 > 0) }'
            awk '{ print $2, $4, $5, $7, $8 }' /proc/locks
            df --output=target,fstype . /dev/shm | tail -n 2"""), [
            "PID octo Sl 2 /usr/bin/python3 -S /octo/files/server.py", "PID", "5", "octo S python3", "4096 1",
            "POSIX WRITE PID 5 7", "/octo/work ext4", "/dev/shm tmpfs"])

    def test_sockets(self):
        self.needs("ss")
        self.needs("lsof")
        self.assertEqual(self.beside_a_server("""
            ss -nlpH '( sport = :4444 )'
            ss -ntH 'src 127.0.0.0/8 and not dport = :4444'
            ss -nlH 'sport > :4444' | sort
            ss -xlH | cut -c 1-5
            lsof -Pn -a -p $pid -i -F nT | grep '^n\\|^TST'"""), [
            'tcp LISTEN 0 7 0.0.0.0:4444 0.0.0.0:* users:(("python3",pid=PID,fd=3))',
            "ESTAB 3 0 127.0.0.1:4444 127.0.0.1:40000",
            "tcp LISTEN 0 128 *:4445 *:*", "udp UNCONN 0 0 127.0.0.1:4446 0.0.0.0:*", "u_str",
            "n*:4444", "TST=LISTEN", "n*:4445", "TST=LISTEN", "n127.0.0.1:4446",
            "n127.0.0.1:40000->127.0.0.1:4444", "TST=ESTABLISHED",
            "n127.0.0.1:4444->127.0.0.1:40000", "TST=ESTABLISHED"])

    def test_psutil(self):
        self.needs("python3", "psutil")
        (self.folder / "look.py").write_text(PSUTIL)
        self.assertEqual(self.beside_a_server("/usr/bin/python3 $OCTO_FILES/look.py $pid"), [])

    def test_every_file_can_be_read_and_repeats(self):
        self.scenario(time="100ms", check="find /proc/[a-z]* /proc/$$/ /sys -type f -exec cat {} + >/dev/null")
        first, second = (self.run_seed("--memory-hash") for _ in range(2))
        self.assertEqual(first["verdict"], "ok", first["why"])
        self.assertEqual((first["hash"], first["memory_hash"]), (second["hash"], second["memory_hash"]))

    def test_a_computer_sees_only_its_own_processes(self):
        self.scenario(node="sleep 99 & sleep 99 & sleep 99", check="echo /proc/[0-9]*; test ! -e /proc/102/stat")
        self.assertEqual(self.output(), "/proc/1 /proc/100\n")

    def test_a_boot_begins_only_after_a_power_loss(self):
        self.scenario(time="40s", check="true",
                      node="echo $(grep btime /proc/stat) $(cat /proc/uptime) $(date +%s); exec sleep 999",
                      more="steps:\n  - at 10s kill n1\n  - at 11s start n1\n  - at 30s power off n1\n"
                           "  - at 31s start n1\n")
        starts = [[float(word) for word in line.split()[1:]] for line in self.output("n1").splitlines()]
        for boot, up, _, now in starts:
            self.assertAlmostEqual(boot + up, now, delta=1.1)
        self.assertAlmostEqual(starts[1][1] - starts[0][1], 11, delta=1)
        self.assertLess(starts[2][1], 2)


class Lacks(Case):
    def test_reports_and_farms_name_what_was_refused(self):
        (self.folder / "asks.py").write_text(ASKS)
        self.scenario(node="exec /usr/bin/python3 -S $OCTO_FILES/asks.py", check="true", time="200ms")
        self.assertEqual(self.output("n1").split(), ["1", "95", "95", "92", "92", "93", "25"])
        names = "SIOCSIFFLAGS", "SIOCETHTOOL", "SIOCGARP", "TCP_FASTOPEN_KEY", "NETLINK_GET_STRICT_CHK", "NETLINK_AUDIT"
        self.assertEqual(self.run_seed()["refused_calls"], {f"{name} (python3)": 1 for name in names})
        farm = self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..2", "--jobs", 1, "--counters", status=0).stdout
        self.assertRegex(farm, r"SIOCGARP \(python3\) +2\b")

    def test_a_missing_file_excuses_only_an_exit_that_follows_at_once(self):
        self.scenario(node="cat /proc/self/pagemap", check="true")
        run = self.run_seed()
        self.assertEqual(run["verdict"], "undecided")
        self.assertIn("did not find what is not simulated: /proc/self/pagemap", run["why"])
        for node in "cat /proc/999/stat", "cat /proc/self/fd/9", "cat /proc/self/pagemap; seq 300 >/dev/tty; exit 1":
            self.scenario(node=node, check="true")
            self.assertEqual(self.run_seed()["property"], "crash", node)


if __name__ == "__main__":
    unittest.main()
