"""Checks the rules of users, groups and owners. It passes on the real Linux too, as root, in an empty folder."""
import ctypes
import os
import shutil
import signal
import socket
import struct
import subprocess
import traceback
from errno import EACCES, EPERM


def fails(error, call, *arguments):
    try:
        call(*arguments)
    except OSError as failure:
        assert failure.errno == error, failure
    else:
        raise AssertionError(f"{call.__name__}{arguments} succeeds")


def in_child(part):
    if os.fork() == 0:
        try:
            part()
            os._exit(0)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
    assert os.wait()[1] == 0


def become(user):
    os.setgroups([60, 50])
    os.setgid(user)
    os.setuid(user)


def make(name, mode, owner=0, group=0):
    os.mkdir(name) if name.endswith("/") else open(name, "a").close()
    os.chown(name, owner, group)
    os.chmod(name, mode)


def prints(command):
    return subprocess.check_output(command.split(), text=True)


os.chmod(".", 0o755)
shutil.copy("/usr/bin/id", "id")
for row in [("secret", 0o600), ("staff", 0o640, 0, 50), ("own", 0o066, 7, 7), ("closed/", 0o700), ("sticky/", 0o1777),
            ("sticky/other", 0o666, 8), ("project/", 0o2777, 0, 70), ("id", 0o6755, 0, 70)]:
    make(*row)
listener = socket.socket(socket.AF_UNIX)
listener.bind("socket")
listener.listen()
assert os.access("own", os.R_OK | os.W_OK) and not os.access("own", os.X_OK)


@in_child
def an_ordinary_user():
    become(7)
    assert (os.getresuid(), os.getresgid(), os.getgroups()) == ((7, 7, 7), (7, 7, 7), [50, 60])
    assert "Uid:\t7\t7\t7\t7\n" in open("/proc/self/status").read()
    open("staff").close()
    for call in [(open, "secret"), (open, "staff", "w"), (open, "own"), (os.stat, "closed/x"), (os.mkdir, "new"),
                 (socket.socket(socket.AF_UNIX).connect, "socket")]:
        fails(EACCES, *call)
    for call in [(os.setuid, 0), (os.setgid, 50), (os.setgroups, []), (os.chown, "own", 8, -1), (os.chown, "own", -1, 70),
                 (os.chmod, "staff", 0), (os.unlink, "sticky/other"), (os.kill, os.getppid(), 0)]:
        fails(EPERM, *call)
    os.chown("own", -1, 50)
    make("project/file", 0o2755, -1, -1)
    made = os.stat("project/file")
    assert (made.st_uid, made.st_gid, made.st_mode & 0o7777) == (7, 70, 0o755)
    assert (prints("./id -u"), prints("./id -ru"), prints("./id -g")) == ("0\n", "7\n", "70\n")
    assert prints("setpriv --no-new-privs ./id -u") == "7\n"


@in_child
def saved_ids():
    os.seteuid(7)
    fails(EACCES, open, "secret")
    assert os.access("secret", os.R_OK) and not os.access("secret", os.R_OK, effective_ids=True)
    os.seteuid(0)
    assert ctypes.CDLL(None).setfsuid(7) == 0
    fails(EACCES, open, "secret")
    os.setreuid(7, 8)
    assert os.getresuid() == (7, 8, 8)
    fails(EPERM, os.seteuid, 0)


os.chmod("socket", 0o777)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])


@in_child
def peer():
    become(9)
    socket.socket(socket.AF_UNIX).connect("socket")


assert signal.sigwaitinfo([signal.SIGCHLD]).si_uid == 9
assert struct.unpack("3i", listener.accept()[0].getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[1:] == (9, 9)
sets = prints("setpriv --reuid 7 --regid 7 --clear-groups --inh-caps=-all,+kill --ambient-caps=+kill "
              "--bounding-set=-all,+kill,+chown --securebits=+noroot grep ^Cap /proc/self/status").split()
assert [int(word, 16) for word in sets[1::2]] == [0x20, 0x20, 0x20, 0x21, 0x20], sets
assert ",setuid," in subprocess.run(["setpriv", "--dump"], capture_output=True, text=True).stdout
assert prints("/usr/sbin/chroot --userspec=7:8 / id -g") == "8\n"
os.chown("id", 7, -1)
assert os.stat("id").st_mode & 0o7777 == 0o755
print("passed")
