#!/usr/bin/env python3
"""Runs a program with a new folder and the first of three free ports, and ends as it ends.

usage: on_free_ports.py PROGRAM
"""
import subprocess
import sys
import tempfile

from harness import free_ports

if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        sys.exit(subprocess.run([sys.argv[1], folder, str(free_ports(3)[0])]).returncode)
