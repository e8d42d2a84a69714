"""Remembers which checks have passed, by the digests of their inputs."""
import pathlib
import re
import threading
from collections.abc import Sequence

from inputs import Check, Digest, Inputs

JOURNAL_LINES_MAX = 20000
HEADING = "# For each check, the digest of its inputs when it last passed. tools/check writes this file; commit it.\n"


def read(path: pathlib.Path | None) -> str:
    return path.read_text() if path is not None and path.exists() else ""


class Journal:
    """Two files. The journal is local, and has every result. The record is in the repository, and has the last pass of
    each check of the full suite. A failure in the journal outweighs every pass with the same inputs, earlier or later."""

    def __init__(self, inputs: Inputs, path: pathlib.Path, record: pathlib.Path | None = None) -> None:
        self.inputs, self.path, self.record_path = inputs, path, record
        self.remembers = False  # Checks that have passed with the same inputs are left out.
        self.is_gate = False  # except for those that always run
        self.renews = False  # Results go to the record too.
        self.digests: dict[str, Digest] = {}
        self.seen: set[str] = set()
        self.lock = threading.Lock()
        # The patterns do not match a line that was not written whole, or the marks of a conflict in a merge.
        lines = re.findall(r"(?m)^(passed|failed|partly) (\w{16})( .*\n)", read(path))
        self.failed = {digest for result, digest, _ in lines if result == "failed"}
        lines = [line for line in lines[:-JOURNAL_LINES_MAX] if line[0] == "failed"] + lines[-JOURNAL_LINES_MAX:]
        path.write_text("".join(f"{result} {digest}{rest}" for result, digest, rest in lines))
        recorded = re.findall(r"(?m)^(\w{16}) (.*)\n", read(record))
        self.recorded = {name: digest for digest, name in recorded}
        self.results = {digest: True for digest, _ in recorded} | {digest: result == "passed" for result, digest, _ in lines}

    def digest(self, check: Check) -> Digest:
        with self.lock:
            if repr(check) not in self.digests:
                self.digests[repr(check)] = self.inputs.digest(check)
            return self.digests[repr(check)]

    def is_good(self, check: Check) -> bool:
        """Says whether the check has passed with these inputs, and has never failed with them."""
        digest = self.digest(check).value
        return self.results.get(digest, False) and digest not in self.failed

    def is_flaky(self, check: Check) -> bool:
        digest = self.digest(check).value
        return self.results.get(digest, False) and digest in self.failed

    def has_passed(self, check: Check) -> bool:
        """Call this before a check runs: it fixes the digest."""
        digest = self.digest(check)
        self.seen.add(check.name)
        passed = self.remembers and not (self.is_gate and check.always) and self.is_good(check)
        if passed:
            self.renew(check, digest, True)
        return passed

    def record(self, check: Check, passed: bool, skipped: bool = False) -> None:
        """`skipped` means that the check has left out some of its cases."""
        digest = self.digest(check)
        if not self.inputs.tree.is_unchanged(digest.files):
            return  # Nobody knows which contents it saw.
        result = "failed" if not passed else "partly" if skipped else "passed"
        with self.lock, self.path.open("a") as file:
            file.write(f"{result} {digest.value} {' '.join(check.name.split())}\n")
            self.results[digest.value] = result == "passed"
            if not passed:
                self.failed.add(digest.value)
        self.renew(check, digest, self.is_good(check))

    def turn_among(self, checks: Sequence[Check]) -> Check:
        """Of checks that take turns, the record has the one that passed last. A change makes the next one due."""
        last = next((place for place, check in enumerate(checks) if check.name in self.recorded), -1)
        return checks[last] if last >= 0 and self.is_good(checks[last]) else checks[(last + 1) % len(checks)]

    def end_turn(self, turn: Check, checks: Sequence[Check]) -> None:
        """Forgets the others, unless this check has yet to pass."""
        with self.lock:
            if self.renews and self.recorded.get(turn.name) == self.digests[repr(turn)].value:
                others = {check.name for check in checks} - {turn.name}
                self.recorded = {name: digest for name, digest in self.recorded.items() if name not in others}
                self.write_record()

    def renew(self, check: Check, digest: Digest, passed: bool) -> None:
        with self.lock:
            if not self.renews or passed == (self.recorded.get(check.name) == digest.value):
                return
            if passed:
                self.recorded[check.name] = digest.value
            else:
                del self.recorded[check.name]
            self.write_record()

    def forget_unseen(self) -> None:
        """After a run of the whole suite, drops the checks that no longer exist."""
        if self.renews and not self.recorded.keys() <= self.seen:
            self.recorded = {name: digest for name, digest in self.recorded.items() if name in self.seen}
            self.write_record()

    def write_record(self) -> None:
        assert self.record_path is not None
        self.record_path.write_text(HEADING + "".join(f"{digest} {name}\n" for name, digest in sorted(self.recorded.items())))
