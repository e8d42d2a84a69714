"""Compiles mutants, and links simulators that contain them."""
import hashlib
import subprocess
from pathlib import Path

from .build import PLANTED, PROGRAM, Bad, MesonBuild, tool
from .rules import Mutant, digest

# A mutant may leave something unused, but these warnings mean that it is not valid C or has no defined behaviour.
ERRORS = ("incompatible-pointer-types", "int-conversion", "return-type", "uninitialized")


class Programs:
    def __init__(self, build: MesonBuild, scratch: Path) -> None:
        self.build, self.scratch = build, scratch
        self.clean = build.clean_program()
        self.built_ns = self.clean.stat().st_mtime_ns
        self.sources = {file: (build.root / file).read_text() for file in sorted(build.objects)
                        if file.startswith(PLANTED)}
        self.clean_objects: dict[str, bytes] = {}

    def identity(self) -> str:
        return digest(hashlib.sha256(self.clean.read_bytes()).hexdigest(), *self.sources.values())

    def compiler(self) -> str:
        """The compiler's version and the optimization level."""
        words = self.build.words(self.build.objects[PROGRAM])
        name = words[:next(at for at, word in enumerate(words) if word.startswith("-"))]
        version = tool([*name, "--version"], self.build.meson, "the compiler does not run").splitlines()[0]
        return " ".join([version.partition(" ")[2], *(word for word in words if word.startswith("-O"))])

    def compile(self, file: str, text: str, output: Path) -> str | None:
        """Returns the compiler's errors, if any. The object has no debug information and no path, so that equal code
        gives equal bytes."""
        words = [word for word in self.build.compile_command(file, output) if word != "-Werror"]
        done = subprocess.run([*words, "-g0", *(f"-Werror={name}" for name in ERRORS), "-x", "c", "-"],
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

    def link(self, mutant: Mutant, folder: Path) -> Path:
        """Links a mutant that `defect` has compiled."""
        if self.clean.stat().st_mtime_ns != self.built_ns:
            raise Bad(f"{self.clean} was rebuilt during the hunt")
        program = folder / f"octo-sim-{mutant.id}"
        self.build.link(PROGRAM, [self.scratch / f"{mutant.id}.o"], program)
        return program
