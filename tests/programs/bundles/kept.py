#!/usr/bin/env python3
"""The bundles in this folder still open, and replay with the hashes of hashes.txt, with cpuid trapped or patched.

usage: kept.py BUILD [--update | --add FOLDER]

  --update       rewrites hashes.txt, after a change that alters runs of programs
  --add FOLDER   builds tiny.c and packs a new set, such as format-3, for a new version of the format

Never replace a bundle: it shows that later releases can open what earlier ones have written. Release 0.4.0
wrote format-1. Release 0.5.0 wrote format-2, from an image of tiny.c with owners, a hard link and a FIFO.
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
HASHES = HERE / "hashes.txt"
SIM = pathlib.Path(sys.argv[1]).resolve() / "tools/octo-sim"
ADVICE = "If runs of programs have changed on purpose, run tools/check --update."
HEAD = "summary: a kept bundle\nhost: programs\nedition: 1\nmix: none\n"
# The name of each scenario begins with the verdict that every release must give.
SCENARIOS = {
    "broken-power-loss": "nodes: 1\nfaults:\n  power-loss: on\ndisk:\n  file-system: ext4\n"
                         "programs:\n  root: root\n  node: save\n  check-node: verify\n  time: 500ms\n",
    "broken-register": "nodes: 2\nsteps:\n  - at 1s kill n1\n  - at 1500ms restart n1\n"
                       "programs:\n  root: root\n  node: serve\n  client: client\n  clients: 1\n  time: 2s\n",
    "ok-tree": "nodes: 1\nprograms:\n  root: root\n  node: serve\n  check: look\n  time: 100ms\n",
}


def root_make(root):
    def build(name, *flags):
        subprocess.run(["cc", "-Os", "-s", "-nostdlib", "-ffreestanding", "-fno-stack-protector", "-mgeneral-regs-only",
                        "-Wl,--build-id=none,-z,noseparate-code,-z,norelro", *flags, "-o", root / name,
                        HERE / "tiny.c"], check=True)

    (root / "usr/bin").mkdir(parents=True)
    (root / "usr/lib").mkdir()
    (root / "bin").symlink_to("usr/bin")
    (root / "lib").symlink_to("/usr/lib")
    build("usr/bin/sh", "-static", "-no-pie")
    build("usr/bin/dynamic", "-fpie", "-pie", "-Wl,--dynamic-linker=/lib/loader")
    build("usr/lib/loader", "-fpie", "-static-pie", "-DLOADER")
    (root / "usr/bin/script").write_text("#!/bin/dynamic\n")
    (root / "usr/bin/script").chmod(0o755)
    (root.parent / "note").write_text("a note beside the scenario\n")


def add(target):
    target.mkdir()
    with tempfile.TemporaryDirectory() as folder:
        root_make(pathlib.Path(folder, "root"))
        for name, text in SCENARIOS.items():
            pathlib.Path(folder, f"{name}.yaml").write_text(f"name: {name}\n{HEAD}{text}")
            for seed in range(1, 100):
                done = subprocess.run([SIM, "--scenario", f"{name}.yaml", "--seed", str(seed), "--json", "--pack",
                                       target / f"{name}.bundle"], cwd=folder, capture_output=True)
                if json.loads(done.stdout)["verdict"] == name.split("-")[0]:
                    break


def replay(bundle, **variables):
    done = subprocess.run([SIM, "--replay", bundle, "--json"], env=os.environ | variables, capture_output=True,
                          text=True)
    if "programs cannot be simulated here" in done.stderr or "on Linux on x86-64" in done.stderr:
        print(done.stderr.strip())
        sys.exit(77)
    if not done.stdout:
        sys.exit(f"{bundle} does not open: {done.stderr}")
    run = json.loads(done.stdout)
    if run["verdict"] != bundle.name.split("-")[0]:
        sys.exit(f"{bundle} is {run['verdict']}: {run['why']}\n{done.stderr}")
    return f"{run['hash']} {bundle.relative_to(HERE)} {run['signature'] or 'ok'}\n"


def main():
    if sys.argv[2:3] == ["--add"]:
        add(HERE / sys.argv[3])
    bundles = sorted(HERE.glob("*/*.bundle"))
    lines = "".join(map(replay, bundles))
    if sys.argv[2:]:
        HASHES.write_text(lines)
    patched = "".join(replay(bundle, OCTO_CPUID="patch") for bundle in bundles)
    if not bundles or not lines == patched == HASHES.read_text():
        sys.exit(f"expected:\n{HASHES.read_text()}found:\n{lines}with cpuid patched:\n{patched}{ADVICE}")
    print(f"{len(bundles)} bundles have their hashes")


if __name__ == "__main__":
    main()
