"""The source files of a checkout, as they were when the checks began."""
import fnmatch
import functools
import hashlib
import os
import pathlib
import re
import subprocess
from collections.abc import Iterable

RECORD = ".ci/passed.txt"  # It is a result of the checks, and never an input.


def source_files(root: pathlib.Path) -> list[str]:
    """The files that Git tracks or could track, or, in an unpacked archive, all files outside the build folders.

    Untracked files at the top are left out, because logs and traces go there.
    """
    def git(*flags: str) -> list[str]:
        try:
            done = subprocess.run(["git", "ls-files", "-z", *flags], cwd=root, text=True, capture_output=True)
        except FileNotFoundError:
            return []
        return done.stdout.split("\0")[:-1]

    names = git()
    if names:
        names += [name for name in git("--others", "--exclude-standard") if "/" in name]
    else:
        for folder, folders, files in os.walk(root):
            folders[:] = [name for name in folders if not name.startswith(("build-", "__pycache__"))]
            if folder == str(root):
                folders[:] = [name for name in folders if name == ".ci" or not name.startswith((".", "build"))]
            names += [os.path.relpath(os.path.join(folder, name), root) for name in files if not name.startswith("build-")]
    return sorted(name for name in set(names) - {RECORD} if (root / name).is_file())


class Tree:
    def __init__(self, root: pathlib.Path, names: Iterable[str]) -> None:
        self.root = root
        self.stamps = {name: self.stamp(name) for name in names}
        self.folders = {str(folder) for name in self.stamps for folder in pathlib.PurePath(name).parents}

    def __contains__(self, name: str) -> bool:
        return name in self.stamps

    def stamp(self, name: str) -> tuple[int, int] | None:
        try:
            status = os.stat(f"{self.root}/{name}")
        except FileNotFoundError:
            return None
        return status.st_mtime_ns, status.st_size

    def is_unchanged(self, names: Iterable[str]) -> bool:
        return all(self.stamp(name) == self.stamps[name] for name in names)

    @functools.cache
    def content(self, name: str) -> bytes:
        """A file that has been deleted meanwhile is empty. `is_unchanged` then says no."""
        try:
            return (self.root / name).read_bytes()
        except FileNotFoundError:
            return b""

    def text(self, name: str) -> str:
        return self.content(name).decode(errors="replace")

    @functools.cache
    def state(self, name: str) -> str:
        return f"{name} {os.access(self.root / name, os.X_OK)} {hashlib.sha256(self.content(name)).hexdigest()}"

    @functools.cache
    def matching(self, pattern: str) -> frozenset[str]:
        """The files that a path stands for. A folder stands for all below it, and `*` for any text."""
        pattern = os.path.normpath(pattern)
        if pattern in self:
            return frozenset([pattern])
        if "*" not in pattern and pattern not in self.folders:
            return frozenset()
        matches = re.compile("." if pattern == "." else f"{fnmatch.translate(pattern)}|{fnmatch.translate(pattern + '/*')}")
        return frozenset(filter(matches.match, self.stamps))
