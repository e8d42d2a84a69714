"""Compiles mutants, and links programs that contain them. It also makes the clean programs with probes."""
import concurrent.futures
import hashlib
import subprocess
import sys
import threading
from pathlib import Path

from .build import PLANTED, PROGRAM, Bad, MesonBuild, tool
from .probes import Layout, probed
from .rules import Mutant, digest

# A mutant may leave something unused, but these warnings mean that it is not valid C or has no defined behaviour.
ERRORS = ("incompatible-pointer-types", "int-conversion", "return-type", "uninitialized")


def file_digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


class Programs:
    def __init__(self, build: MesonBuild, scratch: Path) -> None:
        self.build, self.scratch = build, scratch
        self.clean = build.clean_program()
        self.sources = {file: (build.root / file).read_text() for file in sorted(build.objects)
                        if file.startswith(PLANTED)}
        self.clean_objects: dict[str, bytes] = {}
        self.versions: dict[str, tuple[int, str]] = {}  # the time and the digest of each clean program
        self.layout = Layout({})
        self.with_probes: dict[str, Path] = {}  # what stands for each object, archive and program
        self.lock = threading.Lock()  # protects the programs in `with_probes`

    def identity(self) -> str:
        return digest(file_digest(self.clean), *self.sources.values())

    def compiler(self) -> str:
        """The compiler's version and the optimization level."""
        words = self.build.words(self.build.objects[PROGRAM])
        name = words[:next(at for at, word in enumerate(words) if word.startswith("-"))]
        version = tool([*name, "--version"], self.build.meson, "the compiler does not run").splitlines()[0]
        return " ".join([version.partition(" ")[2], *(word for word in words if word.startswith("-O"))])

    def compile(self, file: str, text: str, output: Path, strict: bool = True) -> str | None:
        """Returns the compiler's errors, if any. The object has no debug information and no path, so that equal code
        gives equal bytes."""
        words = [word for word in self.build.compile_command(file, output) if word != "-Werror"]
        warnings = [f"-Werror={name}" for name in ERRORS] if strict else ["-w"]
        done = subprocess.run([*words, "-g0", *warnings, "-x", "c", "-"],
                              input=f'#line 1 "{file}"\n{text}', cwd=self.build.meson, text=True, capture_output=True)
        rejected = done.returncode == 1 and file in done.stderr and "fatal error:" not in done.stderr
        if done.returncode != 0 and not rejected:
            raise OSError(f"the compiler failed on {file} with status {done.returncode}: {done.stderr[-1000:]}")
        return done.stderr if rejected else None

    def defect(self, mutant: Mutant) -> str | None:
        """Compiles a mutant. Returns why it cannot be used, or None."""
        output = self.scratch / f"{mutant.id}.o"
        if mutant.file not in self.clean_objects:
            errors = self.compile(mutant.file, mutant.original, output)
            if errors is not None:
                raise Bad(f"{mutant.file} does not compile without a change:\n{errors}")
            self.clean_objects[mutant.file] = output.read_bytes()
        if self.compile(mutant.file, mutant.text(), output) is not None:
            return "does not compile"
        return "gives identical object code" if output.read_bytes() == self.clean_objects[mutant.file] else None

    def clean_target(self, target: str) -> Path:
        return self.build.meson / target

    def version(self, target: str) -> str:
        """A digest of a clean program, which must not change during a hunt."""
        path = self.clean_target(target)
        if target not in self.versions:
            self.versions[target] = path.stat().st_mtime_ns, file_digest(path)
        if path.stat().st_mtime_ns != self.versions[target][0]:
            raise Bad(f"{path} was rebuilt during the hunt")
        return self.versions[target][1]

    def link(self, mutant: Mutant, target: str, folder: Path) -> Path:
        """Links a target with a usable mutant."""
        self.version(target)
        changed, program = self.scratch / f"{mutant.id}.o", folder / f"{Path(target).name}-{mutant.id}"
        if not changed.exists() and self.compile(mutant.file, mutant.text(), changed) is not None:
            raise Bad(f"the mutant {mutant.id} no longer compiles")
        self.build.link_target(target, [changed], program, {})
        return program

    def probe_file(self, file: str, folder: Path) -> list[int]:
        """Compiles a file with probes, unless an earlier hunt has. Returns the positions of the probes."""
        text, positions = probed(file, self.sources[file])
        clean = self.build.objects[file]
        kept = folder / f"{digest(text, self.build.commands[clean], file_digest(self.build.meson / clean))}.o"
        if not kept.exists():
            if self.compile(file, text, self.scratch / kept.name, strict=False) is not None:
                print(f"octo-bugs: {file} does not compile with probes, so its mutants get every run", file=sys.stderr)
                return []
            (self.scratch / kept.name).replace(kept)
        self.with_probes[clean] = kept
        return positions

    def probe(self, jobs: int) -> None:
        """Sets `layout`, and makes the archives that `probed` links."""
        folder = self.build.folder / "probed"
        folder.mkdir(exist_ok=True)
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            self.layout = Layout(dict(zip(self.sources, pool.map(lambda file: self.probe_file(file, folder),
                                                                 self.sources))))
        for stale in set(folder.iterdir()) - set(self.with_probes.values()):
            stale.unlink()
        errors = self.compile(PROGRAM, self.layout.runtime(), self.scratch / "probes.o", strict=False)
        if errors is not None:
            raise OSError(f"the array of the probes does not compile:\n{errors}")
        for name in [name for name in self.build.commands if name.endswith(".a")]:
            members = [word for word in self.build.commands[name].split() if word.endswith(".o")]
            if members and all((self.build.meson / member).exists() for member in members) and any(
                    member in self.with_probes for member in members):
                self.with_probes[name] = self.scratch / f"{digest(name)}.a"
                tool(["ar", "csrDT", self.with_probes[name],
                      *(self.with_probes.get(member, self.build.meson / member) for member in members)],
                     self.build.meson, f"{name} cannot be made with probes")

    def probed(self, target: str) -> Path:
        with self.lock:
            if target not in self.with_probes:
                program = self.scratch / f"{Path(target).name}-probed"
                self.build.link_target(target, [self.scratch / "probes.o"], program, self.with_probes)
                self.with_probes[target] = program
            return self.with_probes[target]
