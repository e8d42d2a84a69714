#!/usr/bin/env python3
"""Leaves only machine code in the installed archives of a build with link-time optimization.

usage: remove_lto.py LIBDIR ARCHIVE... -- COMPILER...       (Meson runs this after it has installed them)

Intermediate code in an archive makes every user's link optimize all of Octo again, which takes most of a minute, and
only the compiler version that wrote it can read it. gcc's objects also hold machine code, so their intermediate code is
removed. clang's hold none, so they are compiled.
"""
import concurrent.futures
import os
import pathlib
import subprocess
import sys
import tempfile

BITCODE_MAGIC = b"BC\xc0\xde"
GCC_SECTIONS = ["-R", ".gnu.lto_*", "-R", ".gnu.debuglto_*", "-N", "__gnu_lto_v1"]


def convert(member: pathlib.Path, compiler: list[str]) -> None:
    if member.read_bytes().startswith(BITCODE_MAGIC):
        bitcode = member.rename(member.with_suffix(".bc"))
        subprocess.run([*compiler, "-O2", "-fPIC", "-w", "-c", bitcode, "-o", member], check=True)
    else:
        subprocess.run([os.environ.get("OBJCOPY", "objcopy"), *GCC_SECTIONS, member], check=True)


def rewrite(archive: pathlib.Path, compiler: list[str]) -> None:
    names = subprocess.run(["ar", "t", archive], check=True, text=True, stdout=subprocess.PIPE).stdout.split()
    with tempfile.TemporaryDirectory() as temporary, concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        members = []
        for place, name in enumerate(names):  # members may have equal names, so each gets a folder
            folder = pathlib.Path(temporary, str(place))
            folder.mkdir()
            subprocess.run(["ar", "xN", str(names[:place + 1].count(name)), archive, name], check=True, cwd=folder)
            members.append(folder / name)
        list(pool.map(lambda member: convert(member, compiler), members))
        native = pathlib.Path(temporary, archive.name)
        subprocess.run(["ar", "qcsD", native, *members], check=True)
        archive.write_bytes(native.read_bytes())


def main() -> None:
    split = sys.argv.index("--")
    libdir, *archives = sys.argv[1:split]
    installed = pathlib.Path(os.environ["MESON_INSTALL_DESTDIR_PREFIX"], libdir)
    if os.path.isabs(libdir):
        installed = pathlib.Path(os.environ.get("DESTDIR", "") + libdir)
    for archive in archives:
        rewrite((installed / os.path.basename(archive)).resolve(), sys.argv[split + 1:])


if __name__ == "__main__":
    main()
