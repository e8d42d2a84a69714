"""Folders that are made once, named by a digest of their inputs, and shared by concurrent runs."""
import contextlib
import fcntl
import hashlib
import json
import os
import pathlib
import shutil
from collections.abc import Callable, Iterator

LAYOUT = 1  # Raise this when the same inputs are installed differently.


def default_folder() -> pathlib.Path:
    return pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "octo/real-bugs"


def digest(*inputs: object) -> str:
    """A path among the inputs stands for the contents of its file, and for whether that is executable."""
    def encoded(value: object) -> str:
        if isinstance(value, pathlib.Path):
            return hashlib.sha256(value.read_bytes()).hexdigest() + "x" * os.access(value, os.X_OK)
        return str(value)
    return hashlib.sha256(json.dumps(inputs, default=encoded, sort_keys=True).encode()).hexdigest()[:12]


@contextlib.contextmanager
def locked(path: pathlib.Path) -> Iterator[None]:
    """Excludes other threads and processes that lock the same path."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{path}.lock", "w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


class Cache:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder.resolve()

    def layer(self, name: str, inputs: object, make: Callable[[pathlib.Path], object]) -> pathlib.Path:
        """Returns a folder that `make` has filled. Its parent is empty at first, and `make` may work there."""
        home = self.folder / "installed" / f"{name}-{digest(LAYOUT, inputs)}"
        with locked(home):
            if not (home / "complete").exists():
                shutil.rmtree(home, ignore_errors=True)
                (home / "files").mkdir(parents=True)
                make(home / "files")
                (home / "complete").touch()
        return home / "files"
