#!/usr/bin/env python3
"""Checks scenarios against the output of `octo-sim --schema`, with a validator that is not Octo's.

usage: test_schema.py PATH-TO-octo-sim [unittest arguments]

Without python3-jsonschema and python3-yaml it is skipped: exit status 77.
"""
import json
import sys
import unittest

from harness import ROOT, FolderCase, execute, take_paths

try:
    import jsonschema
    import yaml
except ImportError as error:
    print(f"skipped: {error}")
    sys.exit(77)

PROGRAM, = take_paths(1)
# These are compose files and the configuration of a CI service.
NO_SCENARIO = {"apiVersion", "services", "jobs", "stages"}
WRONG = [
    "nodez: 3", "mix: some", "seeds: many", "faults: on", "faults: {kil: on}", "faults: {kill: 5%}",
    "faults: {message-lost: 5}", "schedule: {window: 5}", "schedule: {crash-count: 16}", "network: {bandwidth: 1s}",
    "oracles: {liveness: maybe}", "steps: at 3s stop n2", "steps: [{at 3s: stop n2}]", "programs: {nod: x}",
    "programs: {node: [a, b]}", "programs: {workload: sets}", "programs: {time: 20}", "programs: {power-losses: some}",
    "roles: {db: x}", "roles: {db: {cuont: 1}}", "actions: {a: {run: x, after: never}}", "vary: {A: {b: c}}",
]


def unique(pairs):
    assert len(dict(pairs)) == len(pairs), pairs
    return dict(pairs)


def yaml_1_2(value):
    """PyYAML reads the key `on` as a boolean, unlike Octo and editors."""
    if not isinstance(value, dict):
        return value
    return {"on" if key is True else str(key): yaml_1_2(inner) for key, inner in value.items()}


SCHEMA = json.loads(execute(PROGRAM, "--schema", status=0).stdout, object_pairs_hook=unique)
VALIDATOR = jsonschema.Draft7Validator(SCHEMA)


def errors(document):
    return [f"{'/'.join(map(str, error.path))}: {error.message}" for error in VALIDATOR.iter_errors(yaml_1_2(document))]


class Schema(FolderCase):
    def refusal(self, text):
        """Returns what the parser says. No run is made, because --tries is only for --verify."""
        (self.home / "a.yaml").write_text(text)
        return execute(PROGRAM, "a.yaml", "--tries", 1, status=2, cwd=self.home).stderr

    def test_it_is_a_schema(self):
        jsonschema.Draft7Validator.check_schema(SCHEMA)

    def test_every_shipped_scenario_is_valid(self):
        count = 0
        for path in (path for folder in ("scenarios", "examples", "bench", "seeds", "tests")
                     for path in sorted((ROOT / folder).rglob("*.yaml")) if "node_modules" not in path.parts):
            with self.subTest(str(path)):
                for document in yaml.load_all(path.read_text(), getattr(yaml, "CSafeLoader", yaml.SafeLoader)):
                    if not NO_SCENARIO & set(document):
                        self.assertEqual(errors(document), [])
                        count += 1
        self.assertGreater(count, 200)

    def test_it_rejects_what_the_parser_refuses(self):
        for text in WRONG:
            with self.subTest(text):
                self.assertTrue(errors(yaml.safe_load(text)))
                self.assertIn("a.yaml:1: ", self.refusal(text))

    def test_an_action_is_a_key_of_faults(self):
        self.assertEqual(errors(yaml.safe_load("actions: {compact: {run: x, on: n1}}\nfaults: {compact: 5%}")), [])

    def test_the_parser_knows_the_keys_and_words_that_it_offers(self):
        top = SCHEMA["properties"]
        sections = [("{}", top), ("roles: {{db: {{{}}}}}", top["roles"]["additionalProperties"]["properties"])]
        sections += [(name + ": {{{}}}", top[name]["properties"]) for name in ("programs", "disk", "schedule", "consensus", "workload")]
        samples = {"#/definitions/switch": ["on"], "#/definitions/time": ["2s"], "#/definitions/count": [1]}
        count = 0
        for form, keys in sections:
            for key, value in keys.items():
                for word in value.get("enum", samples.get(value.get("$ref"), [])):
                    said = self.refusal(form.format(f"{key}: {word}"))
                    self.assertNotRegex(said, f"unknown key|, not '{word}'", key)
                    count += 1
        self.assertGreater(count, 80)


if __name__ == "__main__":
    unittest.main()
