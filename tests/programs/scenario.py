"""What the tests of `host: programs` share. The first argument of each is the build folder."""
import json
import pathlib
import re
import shutil
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "cli"))
from harness import FolderCase, execute  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLES = HERE.parent.parent / "examples/programs"
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
TOOLS = BUILD / "tools"
CANNOT = "programs cannot be simulated here"


def example(name, top=EXAMPLES):
    """Returns the path of a small example's file, whose name begins with its system."""
    system = re.match("[a-z]*", name)[0]
    folder = f"{system}/features" if system in ("etcd", "nats", "octod") else system if system in ("postgres", "redis") else ""
    return top / folder / name


def is_expected(signature, expect):
    """A plan of release 0.6.0 or earlier expects a signature without the description in braces."""
    return signature == expect or (signature.startswith(expect + " {") and signature.endswith("}"))


class Case(FolderCase):
    def setUp(self):
        self.folder = self.home

    def scenario(self, nodes=1, more="", mix="none", strict=False, **programs):
        """Writes the scenario. JSON's strings are YAML's too. It has `edition: 1`, so that a run has only the faults
        and demands that its test names, unless `strict` or `more` asks for the defaults."""
        head = "host: programs" if strict or "edition" in more else "edition: 1"
        keys = "".join(f"  {key}: {json.dumps(str(value))}\n"
                       for key, value in {"node": "exec sleep 1000", "time": "1s", **programs}.items())
        (self.folder / "test.yaml").write_text(
            f"name: test\nsummary: a test\n{head}\nnodes: {nodes}\nmix: {mix}\nprograms:\n{keys}{more}")

    def tool(self, name, *words, status=None, env={}, **how):
        done = execute(TOOLS / name, *words, errors="replace", variables=env, **{"cwd": self.folder, **how})
        if done.returncode == 2 and CANNOT in done.stderr:
            self.skipTest(done.stderr.strip())
        if status is not None:
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def run_seed(self, *words, seed=1, scenario="test.yaml", **how):
        """Returns the JSON object of one run."""
        done = self.tool("octo-sim", "--scenario", scenario, "--seed", seed, "--json", *words, **how)
        self.assertTrue(done.stdout, done.stderr)
        return json.loads(done.stdout)

    def seeds_until(self, case, most=64):
        """Yields seeds. The caller leaves the loop when it has met its case, or else the test fails."""
        yield from range(1, most + 1)
        self.fail(f"{most} seeds do not show {case}")

    def assert_seeds_show(self, wanted, shown_by, least=1, only=True):
        """Runs `least` seeds or more, until the sets shown_by(seed) cover `wanted`. With `only`, they have nothing
        else. Returns the last seed."""
        missing = set(wanted)
        for seed in self.seeds_until(missing):
            shown = set(shown_by(seed))
            if only:
                self.assertLessEqual(shown, set(wanted), f"seed {seed}")
            missing -= shown
            if not missing and seed >= least:
                return seed

    def failing_run(self, signature, *words, besides=None, **how):
        """Returns the first run whose signature matches. Those before it pass, or fail in a way that matches `besides`."""
        for seed in self.seeds_until(signature):
            run = self.run_seed(*words, seed=seed, **how)
            if run["verdict"] == "broken" and re.fullmatch(signature, run["signature"]):
                return run
            if not (besides and run["verdict"] == "broken" and re.fullmatch(besides, run["signature"])):
                self.assertEqual(run["verdict"], "ok", f"seed {seed}: {run['signature']}: {run['why']}")

    def output(self, computer="c1", **how):
        """Returns what a computer prints in a run that is ok."""
        shutil.rmtree(self.folder / "kept", ignore_errors=True)
        run = self.run_seed("--keep", "kept", **how)
        log = self.folder / "kept" / f"{computer}.log"
        text = log.read_text() if log.exists() else ""
        self.assertEqual(run["verdict"], "ok", f"{run['why']}\n{text}")
        return text

    def with_own_tools(self, plan):
        """Returns a copy of a released plan whose shell runs the commands of coreutils.c in place of the host's."""
        tools = self.folder / "tools"
        tools.mkdir(exist_ok=True)
        for name in "mv", "seq", "sleep", "sync":
            if (BUILD / "tests/coreutils").exists():  # Only x86-64 has it, and can simulate programs.
                shutil.copy(BUILD / "tests/coreutils", tools / name)
        text, of_test = re.subn("PATH=/usr/bin", f"PATH={tools}:/usr/bin", plan.read_text())
        if not of_test:
            text = text.replace("\nhost programs\n", f"\nfolder {tools}\nhost programs\nenv PATH=/octo/files\n")
        (self.folder / "copy.plan").write_text(text)
        return self.folder / "copy.plan"

    def needs(self, program, module=None):
        if shutil.which(program) is None:
            self.skipTest(f"{program} is not installed")
        if module and execute("/usr/bin/python3", "-c", f"import {module}").returncode:
            self.skipTest(f"python3-{module} is not installed")
