#!/usr/bin/env python3
"""Makes a library of nodes of an older release: host.c, compiled against that release's kernel.

usage: build.py KERNEL.tar.xz OUTPUT COMPILER...
"""
import pathlib
import subprocess
import sys
import tarfile
import tempfile


def main() -> int:
    sources, output, *compiler = sys.argv[1:]
    host = [str(pathlib.Path(__file__).with_name(name)) for name in ("host.c", "directory.c")]
    with tempfile.TemporaryDirectory() as folder:
        with tarfile.open(sources) as archive:
            archive.extractall(folder)
        kernel = sorted(map(str, pathlib.Path(folder, "kernel").rglob("*.c")))
        return subprocess.run([*compiler, "-std=c11", "-O1", "-w", "-shared", "-fPIC", "-D_GNU_SOURCE", f"-I{folder}",
                               *host, *kernel, "-llz4", "-o", output]).returncode


if __name__ == "__main__":
    sys.exit(main())
