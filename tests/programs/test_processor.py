#!/usr/bin/env python3
"""Programs see one processor, whether the host traps cpuid or the simulator patches it.

usage: test_processor.py BUILD
"""
import json
import pathlib
import re
import shutil
import subprocess
import unittest

from scenario import BUILD, TOOLS, Case

HOST = set(re.search(r"(?m)^(?:flags|Features)\s*:(.*)", pathlib.Path("/proc/cpuinfo").read_text())[1].split())
PATCH = {"OCTO_CPUID": "patch"}
SIGNATURE = "306f2"


class Processor(Case):
    def setUp(self):
        super().setUp()
        shutil.copy(BUILD / "tests/linux-processor", self.folder / "processor")

    def both(self, command, seed=1):
        """Returns the output of a command, whose run must be the same in both ways."""
        self.scenario(check=command, time="100ms")
        runs = []
        for env in {}, PATCH:
            shutil.rmtree(self.folder / "kept", ignore_errors=True)
            run = self.run_seed("--keep", "kept", "--memory-hash", seed=seed, env=env)
            self.assertEqual(run["verdict"], "ok", run["why"])
            runs.append(((self.folder / "kept/c1.log").read_text(), run["hash"], run["memory_hash"]))
        self.assertEqual(*runs)
        return runs[0][0]

    def test_the_model(self):
        text = self.both("$OCTO_FILES/processor model")
        leaves = {int(leaf, 16): [int(word, 16) for word in words.split()]
                  for leaf, words in re.findall(r"leaf (\w+) (.*)", text)}
        self.assertEqual(leaves[1][:2], [int(SIGNATURE, 16), 0x20800])
        self.assertEqual(leaves[1][2] & ~0x3ed83203, 0, "nothing beyond the model, such as RDRAND")
        self.assertEqual(leaves[7][1] & ~0x328, 0, "nothing beyond the model, such as RDSEED")
        self.assertEqual(leaves[7][1] >> 5 & 1, "avx2" in HOST)
        for line in ("caches 32768 262144 8388608", "rdpid 0", "arch_prctl -1", "stack 1776 0",
                     "vector 33 51 16 6 17 3 4 5 7 8 9 11 12 13 14 23 25 26 31 15",
                     "frame 144 state 832 components 7", *["xgetbv 7"] * ("avx" in HOST)):
            self.assertIn(line, text.splitlines())
        # A handler starts with SSE marked as in use. A host that drops this mark does so only mostly, which xsave shows.
        marked = "SSE in use 2\n"
        if "avx" in HOST and all(subprocess.check_output([self.folder / "processor", "zeros"], text=True) == marked
                                 for _ in range(10)):
            self.assertEqual(self.both("$OCTO_FILES/processor handler"), marked)
        other = self.both("$OCTO_FILES/processor model", seed=2)
        self.assertEqual([line.split()[0] for line in set(other.splitlines()) - set(text.splitlines())], ["random"])

    def test_the_files_agree(self):
        text = self.both("cat /proc/cpuinfo; nproc; cd /sys/devices/system/cpu/cpu1\n"
                         "cat cache/index*/size cache/index3/shared_cpu_list topology/thread_siblings_list")
        flags = re.findall(r"(?m)^flags\t\t: (.*)", text)
        self.assertEqual(len(flags), 2)
        self.assertEqual({"sse2", "avx2", "rdrand", "rdseed", "avx512f"} & set(flags[0].split()), {"sse2", "avx2"} & HOST)
        self.assertEqual(text.split()[-7:], ["2", "32K", "32K", "256K", "8192K", "0-1", "1"])

    def test_patches_spare_data_and_other_instructions(self):
        self.assertEqual(self.both("$OCTO_FILES/processor code").splitlines(),
                         ["constant 90a20f90", "signatures" + f" {SIGNATURE}" * 4, "data 0f 0f a2 a2 0f 0f 01 c7 d0 f0"])

    def test_a_program_that_a_node_has_written(self):
        self.assertIn(f" {SIGNATURE}" * 4, self.both("cp $OCTO_FILES/processor copy; ./copy code"))

    def test_generated_code(self):
        self.assertEqual(self.both("$OCTO_FILES/processor generated").splitlines(),
                         ["flag 0", f"signatures {SIGNATURE} {SIGNATURE}", "unchanged 1", f"child {SIGNATURE}",
                          "not executable 11"])

    def test_a_question_after_long_flushes(self):
        self.assertEqual(self.both("$OCTO_FILES/processor flushing").split(), ["1900", SIGNATURE, "3000"])

    def test_the_report_says_what_leaks(self):
        self.scenario(check="$OCTO_FILES/processor late", time="100ms")
        self.assertEqual(self.run_seed("--trace", "run.trace", env=PATCH)["verdict"], "ok")
        self.assertEqual(len(re.findall(r"cpuid +c1 processor\[\d+\] has code at 0x\w+ in which cpuid would show the host",
                                        (self.folder / "run.trace").read_text())), 1)
        self.assertIn("warning   programs with code in which cpuid would show the host's processor: processor\n"
                      "            This matters only for replays on another processor. Use a computer with the flag\n"
                      "            cpuid_fault.\n",
                      self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, env=PATCH, status=0).stdout)
        self.scenario(check="$OCTO_FILES/processor late >/dev/null; $OCTO_FILES/processor late", time="100ms")
        self.assertEqual(self.run_seed(env=PATCH)["cpuid_leaks"], {"processor": 1})
        if "cpuid_fault" in HOST:
            self.assertEqual(self.run_seed()["cpuid_leaks"], {})
            self.assertEqual(self.output(), f"signature {SIGNATURE}\n")
        if "avx512f" in HOST:
            self.assertEqual(self.both("$OCTO_FILES/processor wide"), "7\n")

    def test_a_loop_of_cpuid_lets_others_run(self):
        self.both("$OCTO_FILES/processor loop & sleep 0.01; kill $!; echo ended")

    def test_a_host_that_cannot_trap(self):
        self.scenario(check="$OCTO_FILES/processor model; $OCTO_FILES/processor code", time="100ms")
        done = self.tool(BUILD / "tests/without", "cpuid_fault", TOOLS / "octo-sim", "--scenario", "test.yaml",
                         "--seed", 1, "--json", status=0)
        self.assertEqual(json.loads(done.stdout)["hash"], self.run_seed()["hash"])

    def test_the_switch_has_one_value(self):
        self.scenario(check="true")
        with self.assertRaisesRegex(unittest.SkipTest, "OCTO_CPUID must be 'patch'"):
            self.run_seed(env={"OCTO_CPUID": "other"})


if __name__ == "__main__":
    unittest.main()
