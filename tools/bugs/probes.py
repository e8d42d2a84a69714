"""Puts a probe before each statement that has mutants. A run that misses a statement cannot notice its mutants.

A probe sets one byte of an array. The array is mapped from the file that the environment names, so it survives a
crash, and the children of a test add to it.
"""
import resource
from dataclasses import dataclass

from .rules import Mutant, digest, statements_of
from .syntax import Source

VARIABLE = "OCTO_BUGS_REACHED"
RUNTIME = """
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
__attribute__((visibility("hidden"), aligned({page}))) unsigned char reached[{size}];
__attribute__((constructor(101))) static void reached_map(void)
{{
    const char *const path = getenv("{variable}");
    const int file = path == NULL ? -1 : open(path, O_RDWR);
    if (file < 0 || mmap(reached, sizeof reached, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, file, 0) != reached)
        abort();
    close(file);
}}
"""


def symbol(file: str) -> str:
    """Each file has its own name for its part of the array, so an edit changes only the object of that file."""
    return f"reached_{digest(file)}"


def probed(file: str, text: str) -> tuple[str, list[int]]:
    """Returns the text with probes, and the positions of their statements. Lines keep their numbers."""
    source = Source(text)
    parts: list[str] = []
    positions: list[int] = []
    done = 0
    for _, statement in statements_of(file, source):
        words = source.words[statement.first:statement.end]
        # A pragma must stay next to its loop. A macro without a semicolon hides the end of a statement.
        if ("#pragma" in text[source.spans[statement.first - 1][1]:source.spans[statement.first][0]] or
                "case" in words or "default" in words):
            continue
        probe, at, before = f"{symbol(file)}[{len(positions)}] = 1", statement.first, source.words[statement.first - 1]
        if words[0] == "while":  # It may be the end of a `do`.
            probe, at = f"{probe}, ", at + 2
        elif before in (";", "{", "}") or statement.declares:
            probe = f"{probe}; "
        else:
            probe = f"if ({probe}, 0) {{}} else "
        parts += [text[done:source.spans[at][0]], probe]
        done = source.spans[at][0]
        positions.append(source.spans[statement.first][0])
    head = f'extern __attribute__((visibility("hidden"))) unsigned char {symbol(file)}[];\n#line 1\n'
    return "".join([head, *parts, text[done:]]), positions


@dataclass(frozen=True)
class Place:
    """Where the array has the probes of a mutant's file, and that of its statement."""
    file: range
    statement: int | None  # Any run may reach a statement without a probe.

    def is_reached(self, reached: bytes) -> bool:
        return self.statement is None or reached[self.statement] != 0

    def coverage(self, reached: bytes) -> int:
        """How many statements of the file a run has executed, or 0 if it has missed the mutant's."""
        return max(1, reached.count(1, self.file.start, self.file.stop)) if self.is_reached(reached) else 0


class Layout:
    def __init__(self, positions: dict[str, list[int]]) -> None:
        self.positions = positions
        self.parts: dict[str, range] = {}
        end = 0
        for file, found in positions.items():
            self.parts[file] = range(end, end + len(found))
            end += len(found)
        self.size = (end // resource.getpagesize() + 1) * resource.getpagesize()

    def place(self, mutant: Mutant) -> Place:
        part, positions = self.parts.get(mutant.file, range(0)), self.positions.get(mutant.file, [])
        return Place(part, part[positions.index(mutant.statement)] if mutant.statement in positions else None)

    def runtime(self) -> str:
        return RUNTIME.format(page=resource.getpagesize(), size=self.size, variable=VARIABLE) + "".join(
            f'__asm__(".globl {symbol(file)}\\n.set {symbol(file)}, reached + {part.start}");\n'
            for file, part in self.parts.items())
