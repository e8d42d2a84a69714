"""Keys that contradict each other, and variables that are out of range, get a warning."""
import re
import unittest

from scenario import Case


class Warnings(Case):
    def warnings(self, env={}):
        return re.findall("warning: (.*)", self.tool("octo-sim", "test.yaml", "--seed", 1, "--until", 1, env=env).stderr)

    def test_keys_that_contradict_each_other(self):
        workload = {"workload": "set", "invoke": "cat"}
        for keys, more, words in (
                ({"power-losses": "off"}, "faults: {crash-at-io: on}", "'crash-at-io' occurs in spite of 'power-losses: off'"),
                ({"power-losses": "off"}, "require: {power-loss: 1}", "'power-loss' occurs .* because 'require' asks"),
                ({"disk-errors": "off", "survives": "disk-full"}, "", "'disk-full' occurs .* 'disk-errors: off', because 'survives'"),
                ({"survives": "disk-rot, clock-step"}, "faults: {clock-step: off}", "'survives: clock-step' has no effect"),
                ({"power-losses": "on"}, "faults: {power-loss: off}", "'power-losses: on' brings none"),
                ({**workload, "last-restart": "on"}, "faults: {kill: off, terminate: off}", "'last-restart: on' has no effect"),
                ({**workload, "may-lose": "1s"}, "", "'may-lose' is not below 'time'")):
            with self.subTest(words):
                self.scenario(check="true", more=more, **keys)
                self.assertRegex("\n".join(self.warnings()), f"^{words}.*$")

    def test_a_farm_warns_too(self):
        self.scenario(check="true", more="faults: {crash-at-io: on}", **{"power-losses": "off"})
        done = self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--jobs", 1)
        self.assertEqual(done.stderr.count("warning: 'crash-at-io' occurs in spite of 'power-losses: off'"), 1, done.stderr)

    def test_defaults_and_keys_that_agree_get_none(self):
        for keys, more in (({}, "edition: 2\nfaults: {power-loss: off, link-slow: off, disk-full: off}"),
                           ({}, "edition: 1\nfaults: {crash-at-io: on, disk-full: on}"),
                           ({"power-losses": "off", "disk-errors": "off", "survives": "disk-rot"}, "edition: 2"),
                           ({"power-losses": "on"}, "faults: {crash-at-io: off}")):
            with self.subTest(more):
                self.scenario(check="true", more=more, **keys)
                self.assertEqual(self.warnings(), [])

    def test_a_variable_gets_the_nearest_value_of_its_range(self):
        self.scenario(check="true")
        for name, value, used in (("OCTO_COMPUTE_SECONDS", "1", 2), ("OCTO_COMPUTE_SECONDS", "9" * 30, 30),
                                  ("OCTO_COMPUTE_SECONDS", "5s", 30), ("OCTO_PROBE_MICROSECONDS", "99", 100),
                                  ("OCTO_CALLS_PERCENT", "0", 1), ("OCTO_SECOND_PERCENT", "-1", 100)):
            with self.subTest(name, value=value):
                self.assertRegex("\n".join(self.warnings({name: value})), f"^{name} needs .*, so {used} is used$")
        for value in "", "2", "30":
            self.assertEqual(self.warnings({"OCTO_COMPUTE_SECONDS": value}), [])

    def test_a_store_gets_callers_in_place_of_clients(self):
        self.scenario(workload="store", clients=2)
        self.assertRegex(self.tool("octo-sim", "test.yaml", status=2).stderr, "takes no 'clients'.*'concurrency' gives that several")


if __name__ == "__main__":
    unittest.main()
