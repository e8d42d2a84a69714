#!/usr/bin/env python3
"""Compares pages of the manual with the code. These cases are apart, so that a changed page repeats no long test.

usage: test_pages.py OCTO-SIM BUILD MESON [unittest's arguments]
"""
# Reads: docs/meson.build tools/sdk/meson.build *.h
# Lists: docs/ examples/ scenarios/
import collections
import json
import pathlib
import re
import unittest

from harness import ROOT, FolderCase, execute, take_paths

SIM, BUILD, MESON = take_paths(3)


class Pages(FolderCase):
    def replay(self, text):
        (self.home / "example.plan").write_text(text)
        return json.loads(execute(SIM, "--replay", self.home / "example.plan", "--json", "--strict", status=0).stdout)

    def test_the_example_of_a_plan_runs_on_both_hosts(self):
        example = re.search(r"```\n(octo-plan 2\nnodes 3\n.*?)```", (ROOT / "docs/plans.md").read_text(), re.S)[1]
        run = self.replay(example)
        self.assertEqual((run["acked"], run["crashes"]), (example.count("\nop "), 1))
        run = self.replay(example.replace("\n", "\nhost server\n", 1))
        self.assertEqual((run["host"], run["crashes"]), ("server", 1))
        self.assertEqual(run["acked"] + run["failed"] + run["unknown"], example.count("\nop "))

    def test_the_tutorial_of_engines_shows_the_whole_example(self):
        page = (ROOT / "docs/linked/tutorial.md").read_text()
        blocks = re.findall(r"^```c\n(.*?)^```$", page.split("\n## Run it")[0], re.M | re.S)
        source = (ROOT / "examples/engines/primary-backup.c").read_text()
        self.assertEqual("\n".join(blocks), source[source.index("#include"):])

    def test_the_header_and_the_manual_name_the_languages_that_cannot_be_engines(self):
        for path in ROOT / "sim/engine.h", ROOT / "docs/linked/reference.md":
            self.assertRegex(path.read_text(), "(?s)longjmp.*Python, Go")

    def test_the_options_of_sockets_without_effect_are_listed(self):
        table = (ROOT / "sim/programs/linux/network/options.def").read_text()
        inert = re.findall(r"^INERT_\w+\(\w+, (\w+)", table, re.M)
        section = (ROOT / "docs/programs/network.md").read_text().split("### Options without effect")[1].split("\n#")[0]
        self.assertGreater(len(inert), 10)
        self.assertEqual(sorted(re.findall(r"`((?:SO|IP|IPV6|TCP|NETLINK)_\w+)`", section)), sorted(inert))

    def test_the_findings_name_each_plan_of_a_cluster(self):
        plans = sorted((ROOT / "examples/programs/findings/clusters").glob("*.plan"))
        self.assertTrue(plans)
        manual = (ROOT / "docs/findings.md").read_text()
        self.assertEqual([plan.stem for plan in plans if f"`{plan.stem}`" not in manual], [])

    def test_what_headers_and_messages_name_is_installed(self):
        execute(MESON, "install", "-C", BUILD, "--no-rebuild", "--quiet", "--tags", "doc", "--destdir", self.home, status=0)
        manual = next(self.home.rglob("docs/installing.md")).parent.parent
        headers = json.loads(pathlib.Path(BUILD, "meson-info/intro-install_plan.json").read_text())["headers"]
        self.assertGreater(len(headers), 30)
        texts = [pathlib.Path(name).read_text() for name in headers]
        for folder in ("sim", "shim", "tools", "kernel"):  # in messages: what stands in quotes
            for path in (ROOT / folder).rglob("*.c"):
                texts += re.findall(r'"(?:[^"\\\n]|\\.)*"', path.read_text())
        named = {name for text in texts
                 for name in re.findall(r"\b((?:docs(?:/\w+)?|examples|scenarios)/[\w-]+\.\w+)", text)}
        self.assertGreater(len(named), 5)
        self.assertEqual([name for name in sorted(named) if not (manual / name).exists()], [])


def fixed_keys():
    """The keys that the reader of scenarios knows, for each section. Those at the top are in the section ""."""
    keys = {"": set()}
    for name, value in json.loads(execute(SIM, "--schema").stdout)["properties"].items():
        if value.get("type") not in ("object", "array"):
            keys[""].add(name)
        else:
            keys[name] = set((value["additionalProperties"] if name in ("roles", "actions") else value).get("properties", ()))
    return keys


class Scenarios(FolderCase):
    def setUp(self):
        """A section has a second heading if some of its keys are not for programs."""
        text = re.sub("(?mi)^### .*top-level keys", "### ``", (ROOT / "docs/scenarios.md").read_text())
        self.sections = collections.defaultdict(str)
        for part in re.split("\n###? ", text):
            for name in re.findall(r"`([a-z-]*)`", part.splitlines()[0]):
                self.sections[name] += part

    def test_every_section_has_a_heading(self):
        self.assertEqual(set(self.sections), set(fixed_keys()))

    def test_each_section_lists_exactly_its_keys(self):
        # The other keys of these sections name faults, properties and coverage probes.
        known = {name: keys for name, keys in fixed_keys().items() if keys and name not in ("faults", "oracles", "require")}
        self.assertIn("| `answered-within: ", self.sections["require"])
        self.assertGreater(len(known), 10)
        for section, keys in known.items():
            with self.subTest(section):
                rows = "".join(re.findall(r"(?m)^\| Key.*\n((?:\|.*\n)+)", self.sections[section])).splitlines()
                listed = [key for row in rows for key in re.findall(r"`(.*?)`", row.split("|")[1])]
                self.assertCountEqual(listed, keys)

    def test_every_kind_of_fault_is_listed(self):
        kinds = fixed_keys()["faults"]
        self.assertGreater(len(kinds), 70)
        self.assertEqual(kinds - set(re.findall(r"`(.*?)`", self.sections["faults"])), set())

    def test_its_example_runs(self):
        text = (ROOT / "docs" / "scenarios.md").read_text().split("failover.yaml -->\n```yaml\n")[1].split("```")[0]
        (self.home / "failover.yaml").write_text(text)
        execute(SIM, "--scenario", self.home / "failover.yaml", "--seeds", "1..5", "-q", status=0)


if __name__ == "__main__":
    unittest.main()
