"""The rules that make mutants, and the order in which a seed samples them."""
import collections
import difflib
import hashlib
import itertools
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from .syntax import CLOSING, CONTROL, JUMPS, OPENING, Function, Source, Statement

RULES = ("comparison", "condition", "assignment", "reset", "call", "variable")
OFF_BY_ONE = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}
ASSIGNMENTS = {"=", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "<<=", ">>="}
OPERAND_ENDS = {"||", "?", ":", ",", ";", "return", *ASSIGNMENTS}
RESET = re.compile(r" = (0u?|false|NULL|OCTO_NEVER|\w+_NONE|'\\0'|\(.*\) \{ 0 \})$|&= ~|^memset \(.* , 0 ,")
# Assertions, coverage probes and the kernel's checks of invariants are the detectors, not the code under test.
DETECTORS = {"octo_assert", "static_assert", "_Static_assert", "octo_step_probe"}
INVARIANT_CHECK = re.compile(r"\b(void|uint32_t) \w+_check \( const ")


class Edit(NamedTuple):
    """Replaces a range of tokens."""
    rule: str
    first: int
    end: int
    replacement: str


@dataclass(frozen=True)
class Mutant:
    """Replaces a range of characters in a file."""
    id: str
    rule: str
    file: str
    function: str
    first: int
    end: int
    replacement: str
    statement: int  # where its statement begins
    original: str = field(repr=False)

    def line(self) -> int:
        return self.original.count("\n", 0, self.first) + 1

    def text(self) -> str:
        """The changed file. Lines keep their numbers, which assertions put into the object code."""
        newlines = "\n" * self.original.count("\n", self.first, self.end)
        return self.original[:self.first] + self.replacement + newlines + self.original[self.end:]

    def diff(self) -> str:
        changed = self.original[:self.first] + self.replacement + self.original[self.end:]
        return "".join(difflib.unified_diff(self.original.splitlines(True), changed.splitlines(True),
                                            f"a/{self.file}", f"b/{self.file}"))


def digest(*parts: object) -> str:
    return hashlib.sha256("\0".join(map(str, parts)).encode()).hexdigest()[:12]


def comparisons(source: Source, statement: Statement) -> Iterator[Edit]:
    for at in range(statement.first, statement.end):
        if source.words[at] in OFF_BY_ONE:
            yield Edit("comparison", at, at + 1, OFF_BY_ONE[source.words[at]])


def conditions(source: Source, statement: Statement) -> Iterator[Edit]:
    """Drops each operand of && and ||, and the whole condition of an `if`."""
    words = source.words
    if words[statement.first] == "if":
        for constant in ("0", "1"):
            yield Edit("condition", statement.first + 2, statement.end - 1, constant)
    for at in range(statement.first, statement.end):
        if words[at] not in ("&&", "||"):
            continue
        first, end = at, at + 1
        while end < statement.end and words[end] not in (words[at], *OPERAND_ENDS, *CLOSING):
            end = source.after(end)
        yield Edit("condition", at, end, "")
        while first > statement.first and words[first - 1] not in (words[at], *OPERAND_ENDS, *OPENING):
            first = source.partner.get(first - 1, first - 1)
        if words[first - 1] != words[at]:  # Otherwise the previous operator has dropped this operand.
            yield Edit("condition", first, at + 1, "")


def dropped_statements(source: Source, statement: Statement) -> Iterator[Edit]:
    words = source.words[statement.first:statement.end]
    if statement.declares or words[0] in CONTROL + JUMPS:
        return
    outermost = {source.words[at] for at in source.outermost(statement.first, statement.end)}
    if RESET.search(" ".join(words)):
        yield Edit("reset", statement.first, statement.end, "(void)0")
    elif outermost & {"++", "--", *ASSIGNMENTS}:
        yield Edit("assignment", statement.first, statement.end, "(void)0")
    elif words[-1] == ")":
        yield Edit("call", statement.first, statement.end, "(void)0")


def swapped_variables(source: Source, statement: Statement) -> Iterator[Edit]:
    """Each use gets one replacement, so that functions with many variables do not dominate a sample."""
    for at in range(statement.first, statement.end):
        name = source.words[at]
        if name not in statement.variables or source.words[at - 1] in (".", "->", "struct", "enum", "goto"):
            continue
        others = [other for other, kind in statement.variables.items()
                  if other != name and kind == statement.variables[name]]
        if others:
            context = " ".join(source.words[statement.first:at + 1])
            yield Edit("variable", at, at + 1, min(others, key=lambda other: digest(context, other)))


def statements_of(file: str, source: Source) -> Iterator[tuple[Function, Statement]]:
    """The statements that may be changed, in the order of the text."""
    in_kernel = file.startswith("kernel/")
    for function in source.functions():
        if in_kernel and INVARIANT_CHECK.search(function.head):
            continue
        for statement in function.statements:
            word = source.words[statement.first]
            if not (word in DETECTORS or in_kernel and word.endswith("_check")):
                yield function, statement


def mutants_of(file: str, text: str) -> Iterator[Mutant]:
    """All mutants of a file. An ID depends on the tokens of the statement, and not on its line or layout."""
    source = Source(text)
    seen: collections.Counter[str] = collections.Counter()
    for function, statement in statements_of(file, source):
        place = " ".join([file, function.name, *source.words[statement.first:statement.end]])
        seen[place] += 1
        for edits in (comparisons, conditions, dropped_statements, swapped_variables):
            for rule, first, end, replacement in edits(source, statement):
                yield Mutant(digest(place, seen[place], first - statement.first, end - first, replacement),
                             rule, file, function.name, source.spans[first][0], source.spans[end - 1][1],
                             replacement, source.spans[statement.first][0], text)


def sample(mutants: Iterable[Mutant], seed: int, is_usable: Callable[[Mutant], bool]) -> Iterator[Mutant]:
    """Yields the usable mutants in the seed's order, one of each rule in turn.

    Each mutant has its own rank, so adding or removing one changes at most one member of a sample.
    """
    ranked = sorted(mutants, key=lambda mutant: digest(seed, mutant.id))
    queues = collections.deque(filter(is_usable, [mutant for mutant in ranked if mutant.rule == rule])
                               for rule in RULES)
    while queues:
        queue = queues.popleft()
        for mutant in itertools.islice(queue, 1):
            queues.append(queue)
            yield mutant
