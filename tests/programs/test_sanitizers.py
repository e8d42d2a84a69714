#!/usr/bin/env python3
"""Programs with sanitizers run, and their reports are failures. A leak without end meets the limit on memory.

usage: test_sanitizers.py BUILD [Sanitizers | Long]
"""
import subprocess
import unittest

from scenario import Case

SOURCE = """#include <stdlib.h>
int peek(char *bytes) { return bytes[0]; }
int main(int count, char **words)
{
    char *bytes = calloc(8, 1);
    volatile int large = 2147483647;
    if (count > 1)
        free(bytes);
    large += count - 1;
    return peek(bytes);
}
"""
RACE = """==================
WARNING: DATA RACE
Read at 0x620318 by goroutine 8:
  runtime.mapaccess1()
      /go/src/runtime/map.go:9 +0x1
  main.{}()
      /src/main.go:4 +0x24

Previous write at 0x620318 by main goroutine:
  main.{}()
      /src/main.go:5 +0xe4
==================
"""
RACES = """package main

import ("fmt"; "os"; "time")

var n int

func put() { n++ }
func main() {
    if len(os.Args) > 1 { go put() }
    time.Sleep(time.Millisecond)
    fmt.Println(n)
}
"""
GROWS = """#include <stdlib.h>
int main(int count, char **words)
{
    const size_t size = count > 1 ? 1 << 20 : 64ull << 30;
    for (;;) {
        volatile char *bytes = malloc(size);
        for (size_t i = 0; i < size; i += 256)
            bytes[i] = 1;
    }
}
"""


class Sanitizers(Case):
    def test_a_report_is_a_failure(self):
        self.needs("gcc")
        (self.folder / "bad.c").write_text(SOURCE)
        for name, cause in ("address", "AddressSanitizer reports heap-use-after-free in peek"), \
                ("undefined", "UndefinedBehaviorSanitizer reports signed integer overflow in bad.c"):
            with self.subTest(name):
                subprocess.run(["gcc", "-w", "-g", f"-fsanitize={name}", "bad.c", "-o", name], cwd=self.folder,
                               check=True)
                self.scenario(check=f"$OCTO_FILES/{name}")
                self.assertEqual(self.run_seed("--memory-hash")["verdict"], "ok")
                self.scenario(check=f"$OCTO_FILES/{name} bad; true")
                self.assertEqual(self.run_seed()["signature"], f"crash: {cause}")

    def test_options_of_the_user_leave_the_leak_check_off(self):
        self.needs("gcc")
        (self.folder / "bad.c").write_text(SOURCE)
        for name in "address", "thread":
            subprocess.run(["gcc", "-w", f"-fsanitize={name}", "bad.c", "-o", name], cwd=self.folder, check=True)
        self.scenario(node="ASAN_OPTIONS=abort_on_error=1 $OCTO_FILES/address && exec sleep 99",
                      check="$OCTO_FILES/thread")
        self.assertEqual(self.output("n1"), "")

    def test_either_order_of_a_race_has_one_signature(self):
        self.scenario(check="cat $OCTO_FILES/report")
        for functions in ("get", "put"), ("put", "get"):
            (self.folder / "report").write_text(RACE.format(*functions))
            self.assertEqual(self.run_seed()["signature"],
                             "crash: Go's race detector reports data race in main.get and main.put")

    def test_similar_lines_are_no_reports(self):
        self.scenario(check="echo 'main.go:12: runtime error: nil map'; echo 'SUMMARY: AddressSanitizer: none'")
        self.assertEqual(self.run_seed()["verdict"], "ok")


class Long(Case):
    """These need 4 GiB of memory, or Go."""

    def test_endless_allocation_meets_the_limit_on_memory(self):
        self.needs("gcc")
        (self.folder / "grow.c").write_text(GROWS)
        subprocess.run(["gcc", "grow.c", "-o", "grow"], cwd=self.folder, check=True)
        for how in "", "in-pieces":
            self.scenario(node=f"exec $OCTO_FILES/grow {how}", check="true")
            self.assertEqual(self.run_seed()["why"], "grow on n1 uses more than 4096 MiB of memory")

    def test_the_race_detector_of_go(self):
        self.needs("go")
        (self.folder / "race.go").write_text(RACES)
        subprocess.run(["go", "build", "-race", "race.go"], cwd=self.folder, check=True)
        self.scenario(check="$OCTO_FILES/race")
        self.assertEqual(self.output(), "0\n")
        self.scenario(check="$OCTO_FILES/race bad; true")
        self.assertEqual(self.run_seed()["signature"],
                         "crash: Go's race detector reports data race in main.main and main.put")


if __name__ == "__main__":
    unittest.main()
