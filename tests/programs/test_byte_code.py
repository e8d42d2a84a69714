#!/usr/bin/env python3
"""The byte code of Python's modules in the scenario's folder.

usage: test_byte_code.py BUILD
"""
import unittest

from scenario import Case, execute

PYTHON = "/usr/bin/python3"
MAIN = """import os, sys
sys.addaudithook(lambda event, what: event == "compile" and what[1].endswith("library.py") and print("compiles", flush=True))
import library
print("starts", library.WORD, sorted(os.listdir(sys.path[0])), flush=True)
os.read(os.pipe()[0], 1)
"""
STARTS = "starts {} ['library.py', 'main.py']"


class ByteCode(Case):
    def setUp(self):
        super().setUp()
        self.needs(PYTHON)
        (self.folder / "app").mkdir()
        (self.folder / "app/main.py").write_text(MAIN)
        (self.folder / "app/library.py").write_text("WORD = 'old'\n")
        self.scenario(node=f"exec {PYTHON} -S $OCTO_FILES/app/main.py", check="true", time="6s",
                      more="steps:\n  - at 2s restart n1\n  - at 4s power off n1\n  - at 4500ms start n1\n")

    def host_compiles(self):
        self.assertEqual(execute(PYTHON, "-m", "compileall", "-qf", self.folder / "app").returncode, 0)

    def test_a_run_compiles_a_module_once(self):
        self.assertEqual(self.output("n1").splitlines(), ["compiles", *[STARTS.format("old")] * 3])

    def test_the_byte_code_of_the_host_changes_no_run(self):
        without = self.run_seed()["hash"]
        self.host_compiles()
        self.assertEqual(self.run_seed()["hash"], without)
        (self.folder / "app/library.py").write_text("WORD = 'new'\n")
        self.assertIn(STARTS.format("new"), self.output("n1"))

    def test_copies_and_bundles_have_the_cache(self):
        self.assertTrue(self.run_seed("--check-determinism")["deterministic"])
        self.host_compiles()
        packed = self.run_seed("--pack", "run.bundle")["hash"]
        self.assertIn(packed, self.tool("octo-sim", "run.bundle", "--json", status=0).stdout)


if __name__ == "__main__":
    unittest.main()
