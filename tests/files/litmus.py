"""Reads litmus.txt, and asks the model for the states that a program can leave."""
import dataclasses
import pathlib
import re
import subprocess

PROFILES = ("posix", "sqlite", "atomic-sectors", "ext4", "xfs", "btrfs", "prefix")
GROUPS = {"all": PROFILES, "none": (), "weak": ("posix", "sqlite"), "real": ("ext4", "xfs", "btrfs")}


@dataclasses.dataclass
class Program:
    name: str
    setup: str
    steps: str
    outcomes: dict  # from a pattern to the profiles that allow it

    def states(self, tool, profile):
        return set(subprocess.run([tool, profile, self.setup, self.steps], stdout=subprocess.PIPE, text=True,
                                  check=True).stdout.splitlines())


def programs():
    found = []
    for line in (pathlib.Path(__file__).parent / "litmus.txt").read_text().splitlines():
        if head := re.fullmatch(r"([\w-]+):(.*)\|(.*)", line):
            found.append(Program(head[1], head[2].strip(), head[3].strip(), {}))
        elif line.startswith(" "):
            pattern, words = re.split(r"  +", line.strip())
            found[-1].outcomes[pattern] = {name for word in words.split() for name in GROUPS.get(word, (word,))}
            assert found[-1].outcomes[pattern] <= set(PROFILES), line
        else:
            assert line == "" or line.startswith("#"), line
    return found
