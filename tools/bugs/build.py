"""Reads the commands of a Meson build, in order to link its programs with changed files."""
# Reads: kernel/ server/
import json
import os
import shlex
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
PROGRAM = "tools/octo-sim.c"
PLANTED = ("kernel/", "server/")


class Bad(Exception):
    """What the user can fix; exit status 2."""


def tool(command: Sequence[str | Path], folder: Path, what: str, environment: dict[str, str] | None = None) -> str:
    done = subprocess.run(command, cwd=folder, text=True, capture_output=True, env=environment)
    if done.returncode != 0:
        raise Bad(f"{what}:\n{shlex.join(map(str, command))}\n{done.stdout[-3000:]}{done.stderr}")
    return done.stdout


def without_lto(words: list[str], output: Path) -> list[str]:
    """A command that compiles or links, for another output and without link-time optimization."""
    words = [word for word in words if word != "-MD" and not word.startswith(("-flto", "-ffat-lto"))]
    for flag in ("-MF", "-MQ", "-o"):
        if flag in words:
            del words[words.index(flag):words.index(flag) + 2]
    return [*words, "-fno-lto", "-o", str(output)]


class MesonBuild:
    """Programs with and without bugs, made from a Meson build. A program is named by its main source.

    A bug's program is linked like the clean one, with the changed files in front of the archives, so
    a bug costs one compilation and one link. The build is the one in `folder` if that is suitable;
    otherwise another is made in folder/bugs/base.
    """

    def __init__(self, folder: Path, compiler: str | None = None, root: Path = ROOT) -> None:
        self.root = root.resolve()
        self.folder = folder.resolve() / "bugs"
        self.compiler = compiler
        self.meson = folder.resolve()
        self.commands: dict[str, str] = {}  # for each file that Ninja makes, its command
        self.objects: dict[str, str] = {}  # for each source, its object file

    def read_commands(self) -> None:
        tool(["ninja", "build.ninja"], self.meson, "the build cannot be configured")
        steps = json.loads(tool(["ninja", "-t", "compdb"], self.meson, "the build cannot be read"))
        self.commands = {step["output"]: step["command"] for step in steps}
        self.objects = {os.path.relpath((self.meson / step["file"]).resolve(), self.root): step["output"]
                        for step in reversed(steps) if step["output"].endswith(".o")}

    def words(self, output: str) -> list[str]:
        return shlex.split(self.commands[output])

    def is_suitable(self, programs: set[str]) -> bool:
        """Whether the build is of this checkout, has the programs, and runs seeds at full speed."""
        if not (self.meson / "build.ninja").exists():
            return False
        self.read_commands()
        if not {"kernel/node/node.c", *programs} <= self.objects.keys():
            return False
        words = self.words(self.objects["kernel/node/node.c"])
        return (bool({"-O2", "-O3"} & set(words)) and
                not any(word.startswith(("-fsanitize=", "-fprofile", "--coverage")) for word in words) and
                ("-ffat-lto-objects" in words or not any(word.startswith("-flto") for word in words)) and
                (self.compiler is None or set(shlex.split(self.compiler)) <= set(words)))

    def prepare(self, programs: set[str]) -> None:
        """Builds the clean programs. Call it before the other methods."""
        if not self.is_suitable(programs):
            self.meson = self.folder / "base"
            if not self.is_suitable(programs):
                shutil.rmtree(self.meson, ignore_errors=True)
                tests = any(program.startswith("tests/") for program in programs)
                tool(["meson", "setup", self.meson, "--buildtype=plain", "-Doptimization=2",
                      f"-Dtests={str(tests).lower()}"], self.root,
                     "the build cannot be configured; tools/install --check installs what it needs",
                     {**os.environ, "CC": self.compiler or "gcc"})
                self.read_commands()
        for program in programs:
            if program not in self.objects:
                raise Bad(f"{program} is not the source of a program that Meson builds")
        tool(["ninja", *map(self.target, programs)], self.meson, "the clean programs do not build")

    def target(self, program: str) -> str:
        return os.path.dirname(self.objects[program]).removesuffix(".p")

    def clean_program(self, program: str = PROGRAM) -> Path:
        return self.meson / self.target(program)

    def compile_command(self, file: str, output: Path) -> list[str]:
        """The command that compiles a file, without the name of the source."""
        return without_lto(self.words(self.objects[file])[:-1], output)

    def link(self, program: str, objects: list[Path], output: Path) -> None:
        self.link_target(self.target(program), objects, output, {})

    def link_target(self, target: str, objects: list[Path], output: Path, instead: Mapping[str, Path]) -> None:
        """Links `objects` in front of the target's own. `instead` replaces some of its objects or archives."""
        words = without_lto(self.words(target), output)
        if shutil.which("ld.gold") and not any(word.startswith("-fuse-ld") for word in words):
            words.append("-fuse-ld=gold")  # It takes less than half the time.
        at = next(at for at, word in enumerate(words) if word.endswith(".o"))
        tool([*words[:at], *objects, *(instead.get(word, word) for word in words[at:])], self.meson,
             f"{output.name} does not link")
