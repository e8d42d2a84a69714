"""Assembles the folder that a scenario sees as $OCTO_FILES, from the layers of its packages and from its sources."""
import pathlib
import re
from collections.abc import Sequence

import packages
from cache import Cache
from catalog import SCENARIO, Bug, Problem, test_read

CALM = "calm.yaml"
COMMAND = "command"  # the file with a flaky test's command
# How a test had to be run before `octo-sim -- COMMAND`. This is the baseline of a flaky test.
CHECK_SCENARIO = """name: test
summary: the test passes
host: programs
edition: 1
nodes: 1
mix: none
programs:
  node: exec sleep 1000
  check: exec {}
  time: 100ms
"""


def layers_link(layers: list[pathlib.Path], folder: pathlib.Path) -> None:
    for layer in layers:
        packages.execute(["cp", "--archive", "--link", "--remove-destination", f"{layer}/.", "."], folder)


def without_faults(scenario: str) -> str:
    """`--faults none` leaves the section `faults` on, so this removes it."""
    return re.sub(r"(?m)^faults:.*\n(?:(?:[ #].*)?\n)*", "", scenario + "\n")


def with_changes(scenario: str, changes: Sequence[tuple[str, str]]) -> str:
    """Sets keys of the section `programs`, whose lines are indented by two spaces."""
    if not changes:
        return scenario
    if not (section := re.search(r"(?m)^programs:.*\n((?:(?:[ #].*)?\n)*)", scenario)):
        raise Problem("its scenario has no section 'programs'")
    lines = section[1]
    for key, value in changes:
        lines = f"  {key}: {value}\n" + re.sub(rf"(?m)^  {re.escape(key)}:.*\n(?:   .*\n)*", "", lines)
    return scenario[:section.start(1)] + lines + scenario[section.end(1):]


def install(cache: Cache, bug: Bug, release: str) -> pathlib.Path:
    """Returns the folder. The name of its parent changes with the version, the packages and the sources."""
    test = test_read(bug, release)
    debian = packages.debian(test)
    conda, jars = packages.conda(cache, test), packages.maven(cache, test)
    layers = [layer for layer in (conda, jars, packages.pypi(cache, test, conda), packages.npm(cache, test, conda),
                                  packages.go(cache, test), packages.cargo(cache, test),
                                  packages.java(cache, test, jars)) if layer]
    script, command = test.manifest.get("build"), " ".join(test.manifest.get("command", "").split())

    def programs_make(out: pathlib.Path) -> None:
        layers_link(layers, out)
        packages.files_copy(test.files, out)
        if bug.is_flaky:
            packages.source_unpack(test, out)
        if script:
            packages.execute(["sh", "-ec", script], out, PACKAGE=test.package, VERSION=test.version,
                             CARGO_TARGET_DIR=str(cache.folder / "cargo"))

    # The scenario is a layer of its own, so that an edit of it builds nothing.
    programs = cache.layer("programs", [[layer.parent.name for layer in layers], test.files, script, test.package,
                                        test.version], programs_make)

    def test_make(out: pathlib.Path) -> None:
        layers_link([programs], out)
        if test.scenario:
            scenario = with_changes(test.scenario.read_text(), bug.changes)
            (out / SCENARIO).write_text(scenario)
            (out / CALM).write_text(without_faults(scenario))
        else:
            (out / COMMAND).write_text(command + "\n")
            (out / SCENARIO).write_text(CHECK_SCENARIO.format(command))

    inputs = [programs.parent.name, test.scenario or command, debian, *bug.changes]
    return cache.layer(f"{bug.name}-{release}", inputs, test_make)
