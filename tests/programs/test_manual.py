"""Runs the samples of the manual whose output depends on the host's programs: the README's search, and the bisection."""
import os
import re
import unittest

from scenario import HERE, TOOLS, Case, execute

README = HERE.parent.parent / "README.md"
FAILURES = HERE.parent.parent / "docs/failures.md"
SAVES = """#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
int main(void)
{
    int file = open("new", O_CREAT | O_WRONLY, 0644);
    write(file, "x", 1);
    fsync(file);
    rename("new", "saved");
    fsync(open(".", O_DIRECTORY));
    puts("saved");
}
"""


class Manual(Case):
    def shell(self, script, status=0):
        return execute("sh", "-ec", script, cwd=self.folder, status=status,
                       variables={"PATH": f"{TOOLS}:{os.environ['PATH']}"}).stdout

    def test_the_search_of_the_readme_lists_its_defects(self):
        sample = README.read_text().split("test_manual.py -->\n```console\n")[1].split("```")[0]
        *setup, search = re.findall(r"(?m)^\$ (.*?)(?: +#.*)?$", sample)
        entries = re.compile(r"(?m)^  \d  (.*?)  .*\n +needs (.*)")
        self.assertEqual(len(entries.findall(sample)), 2)
        self.shell("\n".join(setup))
        self.folder /= "demo"
        listed = self.tool(*search.split(), "--jobs", 1, status=1).stdout.split("(findings/index.html)")[-1]
        for entry in entries.findall(sample):
            self.assertIn(entry, entries.findall(listed))
        plans = list(self.folder.glob("findings/*/failure.plan"))
        self.assertGreaterEqual(len(plans), 2)
        for plan in plans:
            lines = re.findall(r"(?m)^([a-z-]+) (?:by|time|of|what)=", plan.read_text())
            self.assertEqual(len([line for line in lines if line not in ("op", "wait")]), 1, plan.read_text())
            self.assertLess(plan.read_text().splitlines().index("# What happens:"), 15)

    def test_the_script_for_git_bisect_finds_the_commit_and_skips_one_that_does_not_build(self):
        script = FAILURES.read_text().split("### With `git bisect`")[1].split("```sh\n")[1].split("```")[0]
        (self.folder / "bisect.sh").write_text(script.replace("make", "cc -w -o store store.c"))
        (self.folder / "store.c").write_text(SAVES)
        self.scenario(node="exec $OCTO_FILES/store", time="100ms", more="edition: 2\nfaults: {crash-at-io: on}\n",
                      **{"check-node": "if grep -q saved; then test -s saved; fi"})
        self.shell("""git init -q; git config user.name Ada; git config user.email ada@example.org
            git add store.c; git commit -qm 'Save a file'; git tag good
            edit() { sed -i "$2" store.c; git commit -qam "$1"; }
            edit 'Break the build' '$a }'
            edit 'Repair it' '$d'
            edit 'Sync less' /O_DIRECTORY/d
            edit 'Start later' '/int file/i usleep(5000);'
            cc -w -o store store.c""")
        self.tool("octo-sim", "test.yaml", "--findings", "found", "--seeds", "1..8", "--jobs", 1, status=1)
        min(self.folder.glob("found/*/failure.plan")).rename(self.folder / "lost.plan")
        self.assertRegex(self.shell("git bisect start HEAD good; git bisect run sh bisect.sh"),
                         r"(?s)is the first bad commit.*Sync less")
        self.shell("git checkout -q ':/Break the build'; sh bisect.sh", status=125)


if __name__ == "__main__":
    unittest.main()
