"""Splits C source into functions and statements, without a preprocessor.

This is not a full parser. If it misreads a statement, the compiler rejects the resulting mutant.
"""
import re
from collections.abc import Iterator
from dataclasses import dataclass

TOKEN = re.compile(r"""
    /\*.*?\*/ | //[^\n]* | \#(?:/\*.*?\*/|\\\n|[^\n])*
  | (?P<token> "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | \w+
             | <<=? | >>=? | -> | \+\+ | -- | && | \|\| | [-+*/%&|^<>=!]= | \S )""", re.S | re.X)
OPENING, CLOSING = ("(", "[", "{"), (")", "]", "}")
CONTROL = ("if", "while", "for", "switch")
JUMPS = ("return", "break", "continue", "goto")


@dataclass(frozen=True)
class Statement:
    """A simple statement without its semicolon, or the head of a control statement. Ranges are half open."""
    first: int
    end: int
    variables: dict[str, str]  # the types of the parameters and local variables in scope
    declares: bool


@dataclass(frozen=True)
class Function:
    name: str
    head: str  # such as "void f ( int x )"
    statements: list[Statement]


class Source:
    def __init__(self, text: str) -> None:
        tokens = [match for match in TOKEN.finditer(text) if match["token"]]
        self.words = [match[0] for match in tokens]
        self.spans = [match.span() for match in tokens]
        self.partner: dict[int, int] = {}  # for each bracket, the matching one
        unclosed = []
        for at, word in enumerate(self.words):
            if word in OPENING:
                unclosed.append(at)
            elif word in CLOSING and unclosed:
                self.partner[at] = unclosed.pop()
                self.partner[self.partner[at]] = at

    def after(self, at: int) -> int:
        """The position after a token, or after the brackets that it opens."""
        return max(at, self.partner.get(at, at)) + 1

    def outermost(self, first: int, end: int) -> Iterator[int]:
        while first < end:
            yield first
            first = self.after(first)

    def find(self, word: str, first: int, end: int) -> int:
        return next((at for at in self.outermost(first, end) if self.words[at] == word), end)

    def declared(self, first: int, end: int) -> dict[str, str]:
        """The names and types in a declaration or a list of parameters. Other statements have none."""
        found: dict[str, str] = {}
        base: list[str] = []
        while first < end and self.words[first] not in JUMPS:
            stop = first
            while stop < end and (self.words[stop].isidentifier() or self.words[stop] == "*"):
                stop += 1
            words = [word for word in self.words[first:stop] if word not in ("const", "static")]
            base = [word for word in words[:-1] if word != "*"] or base
            if not base or not words:
                break
            if words[-1] != "*" and self.words[stop] != "(":
                found[words[-1]] = " ".join(base) + "*" * (words.count("*") + (self.words[stop] == "["))
            first = self.find(",", first, end) + 1
        return found

    def statement(self, at: int, end: int, variables: dict[str, str], found: list[Statement]) -> int:
        """Adds one statement and its parts to `found`, and its declarations to `variables`. Returns its end."""
        word = self.words[at]
        if word == "{":
            inner, stop, at = dict(variables), self.after(at), at + 1
            while at < stop - 1:
                at = self.statement(at, stop - 1, inner, found)
            return stop
        if at >= end or word in ("else", "do", ";"):
            return at + 1
        if word == "case" or self.words[at + 1] == ":":
            return self.find(":", at, end) + 1
        stop = self.after(at + 1)
        if self.words[at + 1] == "(" and (word in CONTROL or word != "return" and self.words[stop] == "{"):
            counters = self.declared(at + 2, self.find(";", at + 2, stop)) if word == "for" else {}
            found.append(Statement(at, stop, variables | counters, False))
            return self.statement(stop, end, variables | counters, found)
        stop = self.find(";", at, end)
        declared = self.declared(at, stop)
        found.append(Statement(at, stop, dict(variables), bool(declared)))
        variables.update(declared)
        return stop + 1

    def functions(self) -> Iterator[Function]:
        first = 0
        for at in self.outermost(0, len(self.words)):
            if self.words[at] == "{" and self.words[at - 1] == ")" and at - 1 in self.partner:
                parameters = self.partner[at - 1]
                statements: list[Statement] = []
                self.statement(at, self.after(at), self.declared(parameters + 1, at - 1), statements)
                yield Function(self.words[parameters - 1], " ".join(self.words[first:at]), statements)
            if self.words[at] in ("{", ";"):
                first = self.after(at)
