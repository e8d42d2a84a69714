#!/usr/bin/env python3
"""Proves that an archive is pure: no system call, no heap, no clock, no mutable global (K1, K2).

usage: kernel_purity.py ARCHIVE [--server KERNEL_ARCHIVE] [--allow SYMBOL ...]

Every symbol that the archive needs from outside must be on the allow-list, and it may define no
data that can change. Exit status 0 if pure, 1 if not (each offence on a line), 2 on bad usage,
77 if the archive holds only intermediate code, in which offences cannot be seen.

With --server the archive is that of server/. It may also call the kernel, and the string, formatting
and libsodium functions that are listed here.
"""
import argparse
import os
import re
import subprocess
import sys

# Memory moves, the assert hook, what compilers insert (clang makes bcmp of a memcmp that only asks for
# equality), and the calls of lz4 and libsodium that work in the caller's memory. Nothing that does I/O or
# allocates.
LZ4 = {"LZ4_compress_fast_extState", "LZ4_decompress_safe"}
BLAKE2B = {"crypto_generichash_init", "crypto_generichash_update", "crypto_generichash_final"}
ALLOWED = LZ4 | BLAKE2B | {"memcpy", "memmove", "memset", "memcmp", "bcmp", "octo_assert_failed",
                 "_GLOBAL_OFFSET_TABLE_", "__stack_chk_fail"}
# For server/: functions whose results depend on their arguments alone. That leaves out strtol (errno), isdigit and
# strcasecmp (the locale), and randombytes (the system). Compilers turn some of these into others.
STRINGS = {"memchr", "memrchr", "memmem", "mempcpy", "stpcpy", "strchr", "strcmp", "strcpy", "strcspn", "strlen",
           "strncmp", "strncpy", "strnlen", "strpbrk", "strrchr", "strspn", "strstr", "snprintf", "vsnprintf",
           "inet_ntop", "inet_pton"}
SODIUM = {"crypto_aead_chacha20poly1305_ietf_decrypt", "crypto_aead_chacha20poly1305_ietf_encrypt",
          "crypto_generichash", "crypto_generichash_blake2b_final", "crypto_generichash_blake2b_init",
          "crypto_generichash_blake2b_update", "crypto_scalarmult", "crypto_scalarmult_base", "crypto_stream_chacha20",
          "sodium_bin2hex", "sodium_hex2bin", "sodium_memcmp", "sodium_memzero"}
ALLOWED_IN_SERVER = STRINGS | SODIUM | {"__popcountdi2"}
FORTIFIED = re.compile(r"^__(\w+)_chk$")  # what _FORTIFY_SOURCE makes of a call
# Added by instrumented builds only.
INSTRUMENTED = ("__asan_", "__ubsan_", "__sanitizer_", "__gcov_", "__llvm_prof", "__lsan_")
WRITABLE = re.compile(r"\.[lst]?(data|bss)(?!\.rel\.ro)|\*COM\*")  # constant tables of pointers are in .data.rel.ro
SYMBOL = re.compile(r"[0-9a-f]+ (.{7}) (\S+)\s+[0-9a-f]+ (?:\.\w+ )?(\S+)")
SKIPPED = 77


def symbols(table):
    """Yields the member, name, section and locality of each symbol in the output of objdump -t."""
    member = ""
    for line in table.splitlines():
        if " file format " in line:
            member = line.split(":")[0]
        elif (found := SYMBOL.fullmatch(line)) and "d" not in found[1]:  # "d" marks the name of a section or file
            yield member, found[3], found[2], found[1].startswith("l")


def objdump(archive):
    # Not nm: for an LTO archive it lists the compiler's own table, which has neither static variables nor calls of
    # built-in functions such as malloc and printf.
    return subprocess.run(["objdump", "-t", archive], capture_output=True, text=True,
                          env={**os.environ, "LC_ALL": "C"})


def exported(table):
    return {name for _, name, section, local in symbols(table) if section != "*UND*" and not local}


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], allow_abbrev=False)
    parser.add_argument("archive")
    parser.add_argument("--server", metavar="KERNEL_ARCHIVE")
    parser.add_argument("--allow", action="append", default=[])
    arguments = parser.parse_args()
    allowed = ALLOWED | set(arguments.allow)
    if arguments.server:
        allowed |= ALLOWED_IN_SERVER | exported(objdump(arguments.server).stdout)
    dump = objdump(arguments.archive)
    if "__gnu_lto_slim" in dump.stdout or "file format not recognized" in dump.stderr:
        print(f"{arguments.archive} holds no machine code: check a build without LTO, or with -ffat-lto-objects")
        return SKIPPED
    every = list(symbols(dump.stdout))
    if dump.returncode != 0 or not every:
        print(f"{dump.stderr}{arguments.archive}: no symbols: nothing was checked")
        return 1
    defined = exported(dump.stdout)
    offences = []
    for member, name, section, _ in every:
        if name.startswith(INSTRUMENTED) or name.startswith("__odr_asan"):
            continue
        if section == "*UND*" and name not in defined and FORTIFIED.sub(r"\1", name) not in allowed:
            offences.append(f"{member}: needs {name}, which is not on the allow-list")
        if WRITABLE.match(section) and not name.startswith((".L", "_.asan")):
            offences.append(f"{member}: defines {name}, data that can change")
    for offence in sorted(set(offences)):
        print(offence)
    print(f"{arguments.archive}: {len(defined)} symbols, {len(set(offences))} offences")
    return 1 if offences else 0


if __name__ == "__main__":
    sys.exit(main())
