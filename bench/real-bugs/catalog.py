"""Reads the lists of bugs and the manifests of their tests. README.md describes both."""
import dataclasses
import datetime
import pathlib
import re
import tomllib
from typing import Any

Table = dict[str, Any]
Files = dict[str, pathlib.Path]  # by the path in the installed folder

REGISTRIES = ("pypi", "npm", "go", "cargo", "maven", "conda")
RELEASES = ("buggy", "fixed")
NEWEST = "newest"  # a third release, which is searched for unknown defects
REPLAY_FIXED = "replay-fixed"  # a key of a bug whose symptom does not tell its cause
SCENARIO = "scenario.yaml"
MANIFEST = "test.toml"
FLAKY = "flaky"  # the kind whose tests are those of the projects themselves
SECONDS = 60  # of CPU time, for a search
SECONDS_OF_KIND = {"replicated": 120, "servers": 120, "unseen": 120, "maintenance": 300}
MANIFEST_KEYS: dict[str, type] = {
    "bugs": list, "debian": list, "pypi": list, "npm": list, "npm-before": datetime.date, "go": list,
    "go-programs": list, "go-replace": list, "go-tags": list, "cgo": bool, "cargo": dict, "opt-level": int,
    "maven": list, "conda": list, "build": str, "command": str, "override": dict}


class Problem(Exception):
    """Something could not be read, installed or run. The text is for the user."""


@dataclasses.dataclass(frozen=True)
class Bug:
    name: str
    folder: pathlib.Path  # of its kind
    entry: Table
    changes: tuple[tuple[str, str], ...] = ()  # keys of the section `programs`, with other values than the test's

    @property
    def is_set_aside(self) -> bool:
        return bool(self.entry.get("set-aside"))

    @property
    def is_flaky(self) -> bool:
        return self.folder.name == FLAKY

    @property
    def releases(self) -> list[str]:
        """A bug may have no fixed release."""
        return [release for release in RELEASES if release in self.entry]

    @property
    def seconds(self) -> float:
        return SECONDS_OF_KIND.get(self.folder.name, SECONDS)


@dataclasses.dataclass(frozen=True)
class Test:
    """A bug's test for one release. It holds nothing of the report."""
    registry: str
    package: str
    version: str
    manifest: Table
    scenario: pathlib.Path | None  # A flaky test has a command instead.
    own: Files
    driver: Files

    @property
    def files(self) -> Files:
        return self.driver | self.own

    def listed(self, key: str) -> list[str]:
        return [word.replace("{version}", self.version) for word in self.manifest.get(key, [])]


def toml_read(path: pathlib.Path) -> Table:
    try:
        return tomllib.loads(path.read_text())
    except (OSError, ValueError) as error:
        raise Problem(f"{path}: {error}") from error


def bugs_read(root: pathlib.Path) -> list[Bug]:
    bugs: dict[str, Bug] = {}
    for path in sorted(root.glob("*/bugs.toml")):
        for name, entry in toml_read(path).items():
            if not isinstance(entry, dict) or not re.fullmatch(r"\w[\w.-]*", name) or name in bugs:
                raise Problem(f"{path}: '{name}' must be a table with a plain name that no other bug has")
            for key in "registry", "package", "buggy", *entry.keys() & {"fixed", NEWEST}:
                if not isinstance(entry.get(key), str):
                    raise Problem(f"{path}: {name} needs the string '{key}'")
            if not entry.keys() & {"fixed", "minimized"}:
                raise Problem(f"{path}: {name} needs the string 'fixed', or a table 'minimized'")
            if entry.get(REPLAY_FIXED) and "fixed" not in entry:
                raise Problem(f"{path}: {name} needs the string 'fixed' for '{REPLAY_FIXED}'")
            if entry["registry"] not in REGISTRIES:
                raise Problem(f"{path}: the registry of {name} must be one of {', '.join(REGISTRIES)}")
            bugs[name] = Bug(name, path.parent, entry)
    if not bugs:
        raise Problem(f"no folder in {root} has a bugs.toml with a bug")
    return list(bugs.values())


def manifest_check(manifest: Table, path: pathlib.Path) -> None:
    for key, value in manifest.items():
        if key not in MANIFEST_KEYS:
            raise Problem(f"{path}: unknown key '{key}'; the keys are {', '.join(MANIFEST_KEYS)}")
        if not isinstance(value, MANIFEST_KEYS[key]):
            raise Problem(f"{path}: '{key}' must be of the type {MANIFEST_KEYS[key].__name__}")
        if isinstance(value, list) and not all(isinstance(word, str) for word in value):
            raise Problem(f"{path}: '{key}' must be a list of strings")
    for name, part in manifest.get("override", {}).items():
        if not isinstance(part, dict):
            raise Problem(f"{path}: 'override.{name}' must be a table")
        manifest_check(part, path)


def files_in(folder: pathlib.Path) -> Files:
    return {str(path.relative_to(folder)): path for path in sorted(folder.rglob("*"))
            if path.is_file() and "__pycache__" not in path.parts}


def folder_find(bug: Bug) -> pathlib.Path:
    """Another test's broken manifest is no obstacle if the bug has a folder of its own."""
    if (bug.folder / bug.name).is_dir():
        return bug.folder / bug.name
    for path in sorted(bug.folder.glob(f"*/{MANIFEST}")):
        manifest = toml_read(path)
        if isinstance(manifest.get("bugs"), list) and bug.name in manifest["bugs"]:
            return path.parent
    raise Problem(f"it has no test: there is no folder {bug.folder / bug.name}, and no {MANIFEST} lists it")


def test_read(bug: Bug, release: str) -> Test:
    folder, version = folder_find(bug), bug.entry[release]
    manifest = toml_read(folder / MANIFEST) if (folder / MANIFEST).exists() else {}
    manifest_check(manifest, folder / MANIFEST)
    overrides = manifest.pop("override", {})
    if release == NEWEST:
        manifest.pop("npm-before", None)
    manifest |= overrides.get(bug.name, {}) | overrides.get(version, {})
    sharing = manifest.pop("bugs", [])
    scenario = folder / f"{bug.name}.yaml" if (folder / f"{bug.name}.yaml").exists() else folder / SCENARIO
    if bug.is_flaky != ("command" in manifest):
        raise Problem(f"{folder / MANIFEST}: the tests of the kind '{FLAKY}' need a 'command', and no others take one")
    if not bug.is_flaky and not scenario.exists():
        raise Problem(f"{scenario} is missing")
    left_out = {MANIFEST, SCENARIO, *(f"{name}.yaml" for name in [bug.name, *sharing])}
    own = {name: path for name, path in files_in(folder).items() if name not in left_out}
    return Test(bug.entry["registry"], bug.entry["package"], version, manifest, None if bug.is_flaky else scenario, own,
                files_in(bug.folder / "driver"))
