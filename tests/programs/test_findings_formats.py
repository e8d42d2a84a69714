"""--junit, --markdown and --sarif of --findings, and the order of its lists."""
import html
import json
import re
import signal
import unittest
from xml.etree import ElementTree

from scenario import TOOLS, Case
from harness import wait_for

FLAGS = "--junit", "j.xml", "--markdown", "s.md", "--sarif", "s.sarif"
HOSTILE = "]]> <b>&amp; ``` @someone [x](y) {0} | *a*"
SECRET = "made-up-token"
# What junit-10.xsd of Jenkins allows, of the elements that Octo writes
ATTRIBUTES = {"testsuites": "name time tests failures errors", "testcase": "classname name time",
              "testsuite": "name time tests failures errors skipped timestamp", "properties": "", "property": "name value",
              "failure": "type message", "error": "type message", "skipped": "type message", "system-out": ""}


def prose(markdown):
    """Returns what is left of Markdown without its code blocks and code spans."""
    text = re.sub(r"(?ms)^(```+)text\n.*?^\1$", "", markdown)
    return re.sub(r"(?<!`)(`+)(?!`).*?(?<!`)\1(?!`)", "", text)


class Reports(Case):
    def system(self, *bugs):
        """Each bug needs its own value of PART, and no fault."""
        self.scenario(more="vary:\n  PART: [crash, check]\n", time="100ms", node=". $OCTO_FILES/node.sh",
                      check='. $OCTO_FILES/bugs; [ "$PART$check" != check1 ] || { echo "error: the sum is wrong"; exit 1; }')
        (self.folder / "node.sh").write_text(rf"""
            . $OCTO_FILES/bugs
            [ "$PART$crash" != crash1 ] && exec sleep 1000
            printf 'fatal: /build/lib/store.c:7: the lock is stale; %s \001\033[31m\377 %s\n' '{HOSTILE}' "$API_TOKEN"; exit 3""")
        (self.folder / "lib").mkdir(exist_ok=True)
        (self.folder / "lib/store.c").touch()
        (self.folder / "bugs").write_text("".join(f"{bug}=1\n" for bug in bugs))

    def report(self, *words, status, tool="octo-sim"):
        """Runs a command, and checks what holds for all its reports. Returns the outcomes of JUnit's tests."""
        self.done = self.tool(tool, *FLAGS, *words, status=status)
        texts = [(self.folder / name).read_text(encoding="utf-8") for name in FLAGS[1::2]]
        for text in texts:
            self.assertNotRegex(text, rf"[\0-\t\v-\x1f]|\\u001b|{SECRET}")
        self.junit, self.markdown, (self.sarif,) = ElementTree.fromstring(texts[0]), texts[1], json.loads(texts[2])["runs"]
        for element in self.junit.iter():
            self.assertLessEqual(set(element.attrib), set(ATTRIBUTES[element.tag].split()), element.tag)
        self.assertNotRegex(prose(self.markdown), r"<b>|@|\]\(|&amp;|`")
        self.results = self.sarif["results"]
        for result in self.results:
            self.assertEqual(self.sarif["tool"]["driver"]["rules"][result["ruleIndex"]]["id"], result["ruleId"])
            self.assertNotRegex(result["message"]["text"].replace("{{", "").replace("}}", ""), r"[{}]|\]\(")
        self.assertEqual(len({str(result["partialFingerprints"]) for result in self.results}), len(self.results))
        return [case[0].tag if len(case) and case[0].tag != "system-out" else "passed" for case in self.junit.iter("testcase")]

    def search(self, *words, status, folder="found"):
        outcomes = self.report("test.yaml", "--findings", folder, "--seeds", "16..19", "--jobs", 1, "--env", f"API_TOKEN={SECRET}",
                               *words, status=status)
        self.assertEqual(bool({"failure", "error"} & set(outcomes)), status != 0)
        self.assertEqual(self.markdown.splitlines()[0].endswith(" passed"), status == 0)
        self.assertEqual(any(result["level"] == "error" for result in self.results) or
                         not self.sarif["invocations"][0]["executionSuccessful"], status != 0)
        return outcomes

    def places(self):
        places = [result["locations"][0]["physicalLocation"] for result in self.results]
        return [(place["artifactLocation"]["uri"], place["region"]["startLine"]) for place in places]

    def assert_order(self, *titles):
        page = (self.folder / "found/index.html").read_text()
        for text in (self.done.stdout.split("index.html")[-1], page, self.markdown, json.dumps(self.results),
                     ElementTree.tostring(self.junit, "unicode")):
            self.assertEqual(tuple(sorted(titles, key=text.index)), titles, text)

    def lines(self):
        return {(path, line) for path in (self.folder / "found").rglob("*") if path.name in ("index.html", "report.md")
                for line in path.read_text().splitlines()}

    def test_a_list_from_its_first_defect_to_its_last_fix(self):
        self.system("check")
        self.assertEqual(self.search(status=1), ["failure"])
        self.assertTrue((self.folder / self.places()[0][0]).is_file())
        self.system("check", "crash")
        self.assertEqual(self.search(status=1), ["failure", "failure"])
        self.assert_order("lock is stale", "sum is wrong")
        self.assertEqual([result["baselineState"] for result in self.results], ["new", "unchanged"])
        self.assertEqual(self.places()[0], ("lib/store.c", 7))
        for text in self.junit.find(".//failure").text, self.markdown:
            for part in "lib/store.c:7", "]]> <b>&amp; ``` @someone [x](y) {0}", "[secret]", "first seen 2":
                self.assertIn(part, text)
        identities, before = {str(result["partialFingerprints"]) for result in self.results}, self.lines()
        self.search(status=1)
        self.assert_order("sum is wrong", "lock is stale")
        self.assertEqual({str(result["partialFingerprints"]) for result in self.results}, identities)
        changed = self.lines() - before
        self.assertEqual({path.name for path, _ in changed}, {"index.html"})
        self.assertLessEqual(len(changed), 5, changed)  # the heading, two rows, the last search and the stamp
        self.system("crash")
        self.assertEqual(self.search(status=1), ["failure", "passed"])
        self.assertEqual(self.places(), [("lib/store.c", 7)])
        self.system()
        next((self.folder / "found").glob("2-*/failure.plan")).write_text("no plan\n")
        self.assertEqual(self.search(status=4), ["error", "passed"])

    def test_a_merge_a_gate_and_a_mark(self):
        self.system("crash")
        self.search(status=1, folder="shard")
        self.assertEqual(self.report("--findings", "found", "--merge", "shard", status=1), ["failure"])
        self.assertEqual(self.places(), [("lib/store.c", 7)])
        gate = "--baseline", "found", "--only-new"
        self.assertEqual(self.search(*gate, status=0, folder="harmless"), ["skipped"])
        self.assertEqual([result["level"] for result in self.results], ["warning"])
        self.system("crash", "check")
        self.assertEqual(self.search(*gate, status=1, folder="harmful"), ["failure", "skipped"])
        self.assertEqual(self.report("--findings", "found", "--mark", "1=known", "--why", HOSTILE, status=0), ["skipped"])
        self.assertEqual(self.results[0]["suppressions"][0]["justification"], HOSTILE)
        page = (self.folder / "found/index.html").read_text()
        for text in self.done.stdout, self.markdown, self.junit.find(".//skipped").text, html.unescape(page):
            self.assertIn(f"marked known: {HOSTILE}", text)
        self.assertNotIn("<b>", page)

    def test_a_farm_reports_by_its_list_or_else_by_its_groups(self):
        self.system("crash", "check")
        words = "--scenario", "test.yaml", "--seeds", "16..19", "--jobs", 1
        self.assertEqual(self.report(*words, "--findings", "found", status=1, tool="octo-farm").count("failure"), 2)
        self.assertEqual(self.junit[0].get("name"), "defects of test")
        self.assertEqual(len(re.findall("(?m)^###+ (?:Defect |`)", self.markdown)), 2)
        self.assertEqual(self.places()[1:], [("lib/store.c", 7)])
        self.assertEqual(self.report(*words, status=1, tool="octo-farm").count("failure"), 4)
        self.assertEqual(self.places()[1:], [("lib/store.c", 7)])

    def test_a_search_without_defects_is_green_only_with_a_verdict(self):
        self.system()
        self.assertEqual(self.search(status=0), ["passed"])
        self.assertEqual(self.report("--findings", "other", "--seeds", "1..1", "--jobs", 1, "--", "sh", "-c",
                                     "echo 'testing: warning: no tests to run'", status=4), ["error"])
        self.assertFalse(self.sarif["invocations"][0]["executionSuccessful"])
        self.assertIn("is undecided", self.markdown)

    def test_a_killed_search_leaves_no_green_report(self):
        self.system()
        self.search(status=0)
        search = self.spawn(TOOLS / "octo-sim", "test.yaml", "--findings", "found", "--for", "1h", "--jobs", 1, "-q", *FLAGS)
        wait_for(lambda: "has not finished" in (self.folder / "s.sarif").read_text(), "the reports")
        search.send_signal(signal.SIGKILL)
        search.wait()
        self.assertEqual(ElementTree.parse(self.folder / "j.xml").getroot().get("errors"), "1")
        self.assertIn("is incomplete", (self.folder / "s.md").read_text())

    def test_a_report_needs_a_list_and_a_file_of_its_own(self):
        self.system()
        words = "test.yaml", "--findings", "found", "--seeds", "1..1", "--jobs", 1
        self.assertEqual(json.loads(self.tool("octo-sim", *words, "--sarif", "-", status=0).stdout)["version"], "2.1.0")
        for flags in ("--junit test.yaml", "--junit found/state.txt", "--markdown found/index.html", "--junit a --sarif ./a",
                      "--junit - --markdown -", "--json --sarif -"):
            self.assertIn("a file of its own", self.tool("octo-sim", *words, *flags.split(), status=2).stderr)
        self.assertIn("cannot write", self.tool("octo-sim", *words, "--junit", "absent/a", status=2).stderr)
        self.assertIn("give --findings", self.tool("octo-sim", "test.yaml", "--seed", 1, "--junit", "a", status=2).stderr)

    def test_programs_do_not_see_the_reports(self):
        self.system()
        self.search(status=0)
        self.scenario(time="100ms", check="ls $OCTO_FILES")
        self.assertEqual(self.output().split(), ["bugs", "lib", "node.sh", "test.yaml"])


if __name__ == "__main__":
    unittest.main()
