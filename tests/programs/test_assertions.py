#!/usr/bin/env python3
"""Assertions in the format of Antithesis's SDKs.

Usage: test_assertions.py BUILD [TEST...]

The class RealSdks downloads the SDKs for Python and Go. The others write the same lines from scripts.
"""
import json
import shlex
import shutil
import sys
import unittest
import xml.etree.ElementTree as ElementTree

from scenario import Case, execute

FILE = "$ANTITHESIS_SDK_LOCAL_OUTPUT"
SETUP = '{"antithesis_setup": {"status": "complete", "details": null}}'


def line(name, kind="always", condition=True, hit=True, must_hit=True, **more):
    return json.dumps({"antithesis_assert": {
        "id": name, "message": name, "assert_type": kind, "condition": condition, "hit": hit, "must_hit": must_hit,
        "location": {"file": "a.py", "begin_line": 7}, "details": None, **more}})


def write(*lines, to=FILE, end="\\n"):
    return f"printf '%s{end}' {shlex.join(lines)} >> {to}"


class Lines(Case):
    def run_check(self, command):
        self.scenario(check=command, time="100ms")
        return self.run_seed()

    def run_file(self, data):
        (self.folder / "lines").write_bytes(data)
        return self.run_check(f"cat $OCTO_FILES/lines >> {FILE}")

    def test_what_holds_and_what_is_only_declared(self):
        run = self.run_check(write(
            '{"antithesis_sdk": {}}', "no JSON", "", '{"an event": {"antithesis_assert": 1}}',
            line("true"), line("declared", condition=False, hit=False),
            line("optional", condition=False, hit=False, must_hit=False),
            line("later", "sometimes", False), line("later", "sometimes"), line("never", "sometimes", False),
            line("reached", "reachability"), line("not reached", "reachability", hit=False),
            line("unreachable", "reachability", False, hit=False, must_hit=False),
            line("Go application under test compiled with CGO enabled", condition=False)))
        self.assertEqual((run["verdict"], run["assertions"], run["never_held"]),
                         ("ok", 8, ["declared", "never", "not reached"]))

    def test_violations(self):
        run = self.run_check(write(line("term 7 has 1 leader", condition=False, details={"n": 2})))
        self.assertEqual(run["signature"], "always: term 7 has 1 leader")
        self.assertEqual(run["why"], "term 7 has 1 leader; c1 finds this assertion false at a.py:7: {'n': 2}")
        run = self.run_check(write(line("a", "reachability", False, must_hit=False, message="b"),
                                   to="$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"))
        self.assertEqual(run["why"], "a; c1 reaches this unreachable assertion at a.py:7: b")
        self.assertEqual(self.run_check(write(line("a", condition=False, must_hit=False)))["signature"], "always: a")

    def test_each_name_has_its_own_signature(self):
        names = ["a;b", "a;c", 'a"b', "a\\b", "a\nb", "a\0b", "a\x1fnb", "a b", "a b ", "", "%s%n",
                 "\u00e9" * 300 + "1", "\u00e9" * 300 + "2", "1 " * 200, "\U0001f600", "a\udc80"]
        signatures = {self.run_check(write(line(name, condition=False)))["signature"] for name in names}
        self.assertEqual(len(signatures - {None}), len(names), signatures)

    def test_details_cannot_hide_a_violation(self):
        false = line("a", condition=False).encode()
        for details in [b'{"x": NaN, "y": -Infinity, "z": 1e999}', b"%d" % 2**200, b"[" * 9000 + b"]" * 9000,
                        b'"\\udc80 \xff \\" } \\\\"', b'"' + b"x" * 300000 + b'"']:
            with self.subTest(details[:20]):
                self.assertEqual(self.run_file(false.replace(b"null", details) + b"\n")["signature"], "always: a")

    def test_pieces_of_lines(self):
        false = line("a", condition=False)
        head, tail, other = false[:40], false[40:], line("b")
        for command in [
                write(false, end=""),
                write(other + false),
                f"{write(head, end='')}; sleep 1; /usr/bin/{write(tail)}",
                f"exec 3>>{FILE}; printf %s '{head}' >&3; {write(other)}; echo '{tail}' >&3",
                f"{write(other[:40], end='')}; {write(false)}",
                write(other[:40] + false),
                f"exec 3>>{FILE}; : > {FILE}; rm {FILE}; {write(other)}; echo '{false}' >&3",
                f"{write(other)}; echo '{false}' 1<> {FILE}"]:
            with self.subTest(command):
                self.assertEqual(self.run_check(command)["signature"], "always: a")
        self.assertEqual(self.run_check(write(head, end=""))["verdict"], "ok")

    def test_a_line_that_cannot_be_read_is_not_passed(self):
        for text in [line("a")[:-9], line("a", "mostly"), line("a", condition=0), line(5), '{"antithesis_assert": 1}',
                     '"antithesis_assert": {', '{"antithesis_assert":' * 20]:
            with self.subTest(text):
                self.assertIn("c1 has written an assertion that cannot be read", self.run_check(write(text))["why"])
        self.assertEqual(self.run_check(write(line(5), line("a", condition=False)))["signature"], "always: a")

    def test_restarts_and_setups(self):
        torn = write(line("torn")[:50], end="")
        self.scenario(nodes=2, check="true", time="3s", more="steps:\n  - at 1s power off n2 for 500ms\n", **{
            "setup-once": write(line("once", "sometimes", False)),
            "node": f": > {FILE}; {write(line('again', 'sometimes', False))}; "
                    f"test -e seen && {write(line('again', 'sometimes'))}; touch seen; sync; {torn}; exec sleep 9"})
        run = self.run_seed()
        self.assertEqual((run["verdict"], run["assertions"], run["never_held"]), ("ok", 2, ["once"]))
        self.scenario(check="true", **{"setup-once": write(line("once", condition=False))})
        self.assertEqual(self.run_seed()["signature"], "always: once")

    def test_the_story_and_the_plan(self):
        self.scenario(node=f"sleep 0.5; {write(line('a #1', condition=False))}; exec sleep 9", check="true")
        self.run_seed("--record", "plan")
        story = self.tool("octo-min", "plan", "--jobs", 1, "--for", 600, "-o", "short", status=0).stdout
        self.assertIn("a #1; n1 finds this assertion false at a.py:7", story)
        self.assertIn("\nexpect always: a #1\n", (self.folder / "short").read_text())
        self.tool("octo-sim", "--replay", "short", "--strict", status=1)


class Searches(Case):
    HOSTILE = "<script>]]> `x` '); DROP TABLE run; -- & \u00e9"
    RARE = "a follower, once it is far behind: gets a snapshot from the leader"

    def prepare(self, more=""):
        """Only seeds from 17 on reach RARE."""
        many = [line(f"case {n}", "sometimes", n % 1000 != 0) for n in range(3000)]
        (self.folder / "lines").write_text("\n".join([*many, line(self.HOSTILE, "sometimes", False),
                                                      line(self.RARE, "sometimes", hit=False), ""]))
        self.scenario(time="100ms", more="vary:\n  LATE: ['false', 'true']\n" + more,
                      check=f"cat $OCTO_FILES/lines >> {FILE}; "
                            f"if $LATE; then {write(line(self.RARE, 'sometimes'))}; fi")

    def test_a_search_lists_what_never_held(self):
        self.prepare()
        never = [self.HOSTILE, "case 0", "case 1000", "case 2000"]
        words = "octo-sim", "--scenario", "test.yaml", "--seeds", "16..17"
        self.assertIn("  assertions that never held: 4 of 3002\n" + "".join(f"    {name}\n" for name in never),
                      self.tool(*words, status=0).stdout)
        first, _, sums = map(json.loads, self.tool(*words, "--json", status=0).stdout.splitlines())
        self.assertIn(self.RARE, first["never_held"])
        self.assertEqual(sums["never_held"], never)

    def test_a_farm_lists_it_in_every_form(self):
        self.prepare()
        for shard in 1, 2:
            self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "16..17", "--shard", f"{shard}/2", "--db",
                      f"{shard}.db", status=0)
        self.tool("octo-farm", "merge", "all.db", "1.db", "2.db", status=0)
        text = self.tool("octo-farm", "report", "--html", "a.html", "--junit", "a.xml", "--markdown", "a.md",
                         "--ndjson", "a.json", "all.db", status=0).stdout
        self.assertIn(f"assertions that never held: 4 of 3002\n    {self.HOSTILE}\n    case 0\n", text)
        sums = json.loads((self.folder / "a.json").read_text().splitlines()[-1])
        self.assertEqual(sums["never_held"][0], self.HOSTILE)
        self.assertIn(f"- `` {self.HOSTILE} ``\n", (self.folder / "a.md").read_text())
        self.assertIn("<li>&lt;script&gt;]]&gt;", (self.folder / "a.html").read_text())
        skipped = ElementTree.parse(self.folder / "a.xml").findall(".//testcase[skipped]")
        self.assertIn(self.HOSTILE, [case.get("name") for case in skipped])

    def test_require(self):
        self.prepare(f"require:\n  {json.dumps(self.RARE)}: 1 in 2 seeds\n  case 1: 1\n")
        for tool in "octo-sim", "octo-farm":
            self.tool(tool, "--scenario", "test.yaml", "--seeds", "16..17", status=0)
            self.assertIn(f"the scenario requires {self.RARE} 1 times in 2 seeds; there were 0 in 2",
                          self.tool(tool, "--scenario", "test.yaml", "--seeds", "15..16", status=1).stdout)
        self.prepare(f"require:\n  {json.dumps(self.RARE)}: 1\n")
        run = self.run_seed("--record", "plan")
        self.assertEqual(run["property"], "non-vacuous")
        self.assertIn(self.RARE, run["why"])
        self.assertIn(self.RARE, (self.folder / "plan").read_text())
        self.assertIn(run["hash"], self.tool("octo-sim", "--replay", "plan").stdout)

    def test_more_names_than_the_table_holds(self):
        (self.folder / "lines").write_text("".join(
            '{"antithesis_assert":{"id":"%d","assert_type":"reachability"}}\n' % n for n in range(30005)))
        self.scenario(time="100ms", check=f"cat $OCTO_FILES/lines >> {FILE}; {write(line('last', condition=False))}")
        run = self.run_seed()
        self.assertEqual((run["signature"], run["never_held"]),
                         ("always: last", ["(others, beyond the limit of 30000 names)"]))


class Setup(Case):
    CLIENT = "while :; do echo 0 :invoke :read nil; sleep 1; echo 0 :ok :read nil; done"
    FAULTS = "faults:\n  kill: on\n"

    def times(self, word, seed=1):
        """Returns the times, in seconds, of the lines of the trace that have this word."""
        run = self.run_seed("--trace", "trace", seed=seed)
        lines = (self.folder / "trace").read_text().splitlines()
        return run, [int(text.split()[1].split(".")[0]) / 1e6 for text in lines if f" {word} " in text]

    def test_faults_wait_for_it_on_request(self):
        for node, client in [(f"sleep 9; {write(SETUP)};", ""), ("", f"sleep 9; {write(SETUP)};")]:
            self.scenario(node=f"{node} exec sleep 99", client=f"{client} {self.CLIENT}", clients=1, time="4s",
                          ready="antithesis_setup", more=self.FAULTS)
            for seed in 1, 2, 3:
                run, faults = self.times("kill", seed)
                self.assertEqual((run["verdict"], run["late_signals"]), ("ok", {}))
                self.assertGreater(min(faults), 9)

    def test_a_report_says_when_they_did_not(self):
        self.scenario(client=f"sleep 9; {write(SETUP)}; {self.CLIENT}", clients=1, time="4s", more=self.FAULTS)
        self.assertEqual(self.run_seed()["late_signals"], {"antithesis_setup": 1})

    def test_it_never_comes(self):
        self.scenario(check="true", ready="antithesis_setup")
        self.assertIn("no program has written antithesis_setup within 120 s", self.run_seed()["why"])

    def test_a_workload_serves_from_then_on(self):
        answer = "while read -r _; do echo '{\"type\":\"%s\",\"value\":null}'; done"
        for kind, ready in ("fail", {}), ("ok", {"ready": "antithesis_setup"}):
            self.scenario(node=f"sleep 3; {write(SETUP)}; exec sleep 99", workload="queue", clients=1, recovery="1s",
                          time="200ms", invoke=answer % kind, **ready)
            self.assertAlmostEqual(self.times("serves")[1][0], 3.1, delta=0.11)


LIBRARY = """
int lines;
void fuzz_json_data(const char *text, unsigned long size) { lines += text[size - 1] == '}'; }
void fuzz_flush(void) {}
unsigned long fuzz_get_random(void) { return lines; }
unsigned long init_coverage_module(unsigned long edges, const char *symbols) { return 0; }
_Bool notify_coverage(unsigned long edge) { return 0; }
"""

CALLER = """
#include <dlfcn.h>
#include <string.h>
void fuzz_json_data(const char *text, unsigned long size);
unsigned long fuzz_get_random(void);
int main(int count, char **words)
{
#ifdef LINKED
    fuzz_json_data(words[1], strlen(words[1]));
    return fuzz_get_random() != 1;
#else
    void *library = dlopen(words[2], RTLD_NOW);
    if (library == NULL)
        return 7;
    ((typeof(fuzz_json_data) *)dlsym(library, "fuzz_json_data"))(words[1], strlen(words[1]));
    return ((typeof(fuzz_get_random) *)dlsym(library, "fuzz_get_random"))() != 1;
#endif
}
"""


def compile_in(folder, source, output, *flags):
    (folder / "source.c").write_text(source)
    done = execute("cc", "-Os", "source.c", "-o", output, *flags, cwd=folder)
    assert done.returncode == 0, done.stderr


class NativeLibrary(Case):
    """An SDK that finds libvoidstar.so writes no file. The callers fail unless the library gets their line too."""
    FALSE, TRUE = (shlex.quote(line("a", condition=condition)) for condition in (False, True))

    def setUp(self):
        super().setUp()
        compile_in(self.folder, LIBRARY, "libvoidstar.so", "-shared", "-fPIC")
        compile_in(self.folder, CALLER, "loads", "-ldl")

    def run_check(self, command):
        self.scenario(check=f"cd $OCTO_FILES; {command}", time="100ms")
        return self.run_seed()

    def test_it_is_loaded_linked_or_copied(self):
        compile_in(self.folder, CALLER, "linked", "-DLINKED", "-L.", "-lvoidstar", "-Wl,-rpath,$ORIGIN")
        for command in ["./loads {} ./libvoidstar.so", "./linked {}",
                        "cp libvoidstar.so /tmp && ./loads {} /tmp/libvoidstar.so && cmp libvoidstar.so /tmp/*.so"]:
            with self.subTest(command):
                self.assertEqual(self.run_check(command.format(self.FALSE))["signature"], "always: a")
                run = self.run_check(command.format(self.TRUE))
                self.assertEqual((run["verdict"], run["assertions"]), ("ok", 1), run["why"])

    def test_a_container_and_its_bundle(self):
        (self.folder / "libvoidstar.so").rename(self.folder / "stub")
        command = json.dumps(["/octo/files/loads", line("a", condition=False), "/usr/lib/libvoidstar.so"])
        (self.folder / "test.yaml").write_text(
            "name: test\nsummary: a test\nhost: programs\nmix: none\nprograms: {time: 100ms, check: 'true'}\n"
            f"roles:\n  app:\n    command: {command}\n    volumes: ['./stub:/usr/lib/libvoidstar.so:ro']\n")
        run = self.run_seed("--pack", "bundle")
        self.assertEqual(run["signature"], "always: a")
        (self.folder / "stub").unlink()
        self.assertIn(run["hash"], self.tool("octo-sim", "--replay", "bundle", "--strict", status=1).stdout)

    def test_what_cannot_be_read_is_not_passed(self):
        library = self.folder / "libvoidstar.so"
        self.assertIn("cannot be read", self.run_check(f"./loads '{line(5)}' ./libvoidstar.so")["why"])
        without_sections = bytearray(library.read_bytes())
        without_sections[60:62] = 0, 0
        library.write_bytes(without_sections)
        run = self.run_check(f"./loads {self.FALSE} ./libvoidstar.so")
        self.assertEqual(run["verdict"], "undecided")
        self.assertRegex(run["why"], r"libvoidstar\.so.*no section \.dynsym; remove that library")
        self.assertEqual(self.run_check("cat libvoidstar.so >/dev/null")["verdict"], "ok")
        library.write_text("A placeholder does not load, so the SDK writes its file.")
        self.assertEqual(self.run_check(f"./loads {self.FALSE} ./libvoidstar.so; test $? = 7")["verdict"], "ok")


PYTHON = """
import os
from antithesis import assertions, lifecycle
lifecycle.setup_complete({"node": 1})
lifecycle.send_event("started", {"ratio": float("nan")})
again = os.path.exists("seen")
open("seen", "w").close()
assertions.sometimes(again, "starts again", {})
assertions.sometimes(False, "never true", {})
assertions.reachable("runs", {})
assertions.always_or_unreachable(2 > 1, "two is more", {})
assertions.always(not (again and os.environ["BUG"] == "always"), "state 1 survives", {"x": float("nan"), "y": 2**80})
if again and os.environ["BUG"] == "unreachable":
    assertions.unreachable("second start", {})
if os.environ["BUG"] == "no such value":
    assertions.reachable("dead code", {})
"""

GO = """package main

import (
	"os"

	"github.com/antithesishq/antithesis-sdk-go/assert"
	"github.com/antithesishq/antithesis-sdk-go/lifecycle"
)

func main() {
	lifecycle.SetupComplete(map[string]any{"node": 1})
	lifecycle.SendEvent("started", nil)
	_, err := os.Stat("seen")
	again := err == nil
	os.WriteFile("seen", nil, 0o644)
	assert.Sometimes(again, "starts again", nil)
	assert.Sometimes(false, "never true", nil)
	assert.Reachable("runs", nil)
	assert.AlwaysGreaterThan(2, 1, "two is more", nil)
	assert.Always(!(again && os.Getenv("BUG") == "always"), "state 1 survives", map[string]any{"x": "<y>"})
	if again && os.Getenv("BUG") == "unreachable" {
		assert.Unreachable("second start", nil)
	}
}
"""


class RealSdks(Case):
    """The older releases truncate the file. Without cgo, the newer one for Go writes to the other path."""

    def command(self, *words, **variables):
        done = execute(*words, cwd=self.folder, variables=variables)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def judge(self, program):
        self.scenario(nodes=2, node=f"{program} && exec sleep 99", check="true", ready="antithesis_setup", time="3s",
                      more="vary:\n  BUG: [none, always, unreachable]\nsteps:\n  - at 1s restart n2\n")
        good, always, unreachable = (self.run_seed(seed=seed) for seed in (1, 17, 33))
        self.assertEqual((good["verdict"], good["assertions"], good["never_held"]), ("ok", 5, ["never true"]), good)
        self.assertRegex(always["why"],
                         r"^state 1 survives; n2 finds this assertion false at .*main\.(py|go):\d+: {'x'")
        self.assertEqual(unreachable["signature"], "always: second start")

    def test_python(self):
        (self.folder / "main.py").write_text(PYTHON)
        for version in "0.1.18", "0.4.0":
            with self.subTest(version):
                self.command(sys.executable, "-m", "pip", "install", "-q", "--target", version,
                             f"antithesis=={version}")
                self.judge(f"PYTHONPATH=$OCTO_FILES/{version} python3 $OCTO_FILES/main.py")
        self.command(sys.executable, "-m", "antithesis.catalog", "main.py", "-o", "catalog.json", PYTHONPATH="0.4.0")
        self.scenario(more="vary:\n  BUG: [none]\n", check="ANTITHESIS_ASSERTION_CATALOG=$OCTO_FILES/catalog.json "
                      "PYTHONPATH=$OCTO_FILES/0.4.0 python3 $OCTO_FILES/main.py")
        self.assertEqual(self.run_seed()["never_held"], ["dead code", "never true", "starts again"])

    def test_go(self):
        self.assertIsNotNone(shutil.which("go"), "Go is not installed")
        (self.folder / "main.go").write_text(GO)
        self.command("go", "mod", "init", "example.org/main")
        for version, cgo in ("v0.4.3", "1"), ("v0.9.0", "1"), ("v0.9.0", "0"):
            with self.subTest(version=version, cgo=cgo):
                self.command("go", "get", f"github.com/antithesishq/antithesis-sdk-go@{version}")
                self.command("go", "build", "-o", "main", ".", CGO_ENABLED=cgo)
                self.judge("$OCTO_FILES/main")


if __name__ == "__main__":
    unittest.main()
