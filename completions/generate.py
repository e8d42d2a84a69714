#!/usr/bin/env python3
"""Writes the completions of a program for bash (NAME), zsh (_NAME) and fish (NAME.fish).

usage: generate.py PROGRAM FOLDER

It reads the program's table of flags as --help prints it (common/command/command.c). A flag's value is completed with:

  files     if its name has FILE, PLAN or DB
  folders   if its name is DIR or FOLDER
  choices   if the help has a list of items, or lists words at its start or after a colon: "a, b (remark) or c"

A program whose usage begins with COMMAND lists its commands, and each of those has its own --help. Other arguments are
completed with files, and with the lower-case words of the usage.
"""
import dataclasses
import pathlib
import re
import shlex
import subprocess
import sys

FLAG = re.compile(r"^  (?:-(\w), )?--([\w-]+)(?: ('[^']*'|[A-Z]\S*))?(.*(?:\n {24}.*)*)((?:\n {4}.*)*)", re.M)
CHOICES = re.compile(r"(?:^|: )((?:[\w-]+, )*[\w-]+,? or [\w-]+)")
SCENARIOS = "octo-sim --list-scenarios 2>/dev/null | cut -d ' ' -f 1"


@dataclasses.dataclass
class Flag:
    name: str
    letter: str  # empty if it has no short form
    value: str  # the value's name; empty for a switch
    summary: str
    choices: list[str]

    @property
    def forms(self) -> list[str]:
        return [f"-{self.letter}"] * bool(self.letter) + [f"--{self.name}"]

    @property
    def takes_scenario(self) -> bool:
        return self.name == "scenario"

    @property
    def takes_file(self) -> bool:
        return self.takes_scenario or bool({"FILE", "PLAN", "DB"} & set(self.value.split("|")))

    @property
    def takes_folder(self) -> bool:
        return self.value in ("DIR", "FOLDER")


@dataclasses.dataclass
class Command:
    flags: list[Flag]
    words: list[str]
    takes_files: bool
    summary: str
    commands: dict[str, "Command"]


def flag_read(letter: str, name: str, value: str, text: str, items: str) -> Flag:
    text = re.sub(r" \([^()]*\)", "", " ".join(text.split()))
    choices = re.findall(r"(?m)^ {4}(\S+)", items)
    if value and (listed := CHOICES.search(text)):
        choices += re.split(r",? or |, ", listed[1])
    return Flag(name, letter, value, text.partition("; ")[0].rstrip(":"), choices)


def command_read(words: list[str], summary: str = "") -> Command:
    text = subprocess.run([*words, "--help"], stdout=subprocess.PIPE, text=True, check=True).stdout
    usage = text.partition("\n\n")[0].removeprefix("usage:")
    if usage.split()[1] == "COMMAND":
        rows = re.findall(r"(?m)^  ([a-z-]+) .*?  +(\S.*)", text)
        commands = {name: command_read([*words, name], about) for name, about in rows}
        common = [flag for flag in commands[rows[0][0]].flags if flag.name in ("help", "version")]
        return Command(common, list(commands), False, summary, commands)
    flags = [flag_read(*row) for row in FLAG.findall(text)]
    if not flags:
        sys.exit(f"generate.py: '{' '.join(words)} --help' shows no flags")
    arguments = " ".join(word for line in usage.splitlines() for word in line.split()[len(words):])
    arguments = re.sub(r"(?<![\w-])--?\w[\w-]*( [A-Z][^] ]*)?|FLAG", "", arguments)
    return Command(flags, list(dict.fromkeys(re.findall(r"\b[a-z]+\b", arguments))),
                   bool(re.search("[A-Z]", arguments)), summary, {})


def indented(lines: list[str]) -> list[str]:
    return [f"    {line}" for line in lines]


def bash_offer(*sources: str) -> str:
    """Each source holds options of compgen."""
    commands = "; ".join(f'compgen {source} -- "$word"' for source in sources if source)
    paths = "compopt -o filenames 2>/dev/null; " if {"-f", "-d"} & set(sources) else ""
    return f"{paths}mapfile -t COMPREPLY < <({commands})" if commands else ":"


def bash_words(words: list[str]) -> str:
    return f"-W '{' '.join(words)}'" if words else ""


def bash_body(command: Command) -> list[str]:
    lines = []
    for name, inner in command.commands.items():
        lines += [f"if [[ $COMP_CWORD -gt 1 && ${{COMP_WORDS[1]}} == {name} ]]; then",
                  *indented([*bash_body(inner), "return"]), "fi"]
    values = [f"{' | '.join(flag.forms)}) " +
              bash_offer(bash_words(flag.choices), f'-W "$({SCENARIOS})"' * flag.takes_scenario, "-f" * flag.takes_file,
                         "-d" * flag.takes_folder) + "; return ;;" for flag in command.flags if flag.value]
    if values:
        lines += ["case ${COMP_WORDS[COMP_CWORD - 1]} in", *values, "esac"]
    flags = bash_offer(bash_words([form for flag in command.flags for form in flag.forms]))
    if not command.words and not command.takes_files:
        return [*lines, flags]
    others = bash_offer(bash_words(command.words), "-f" * command.takes_files)
    return [*lines, "if [[ $word == -* ]]; then", f"    {flags}", "else", f"    {others}", "fi"]


def bash(name: str, command: Command) -> list[str]:
    function = "_" + name.replace("-", "_")
    body = ["local word=${COMP_WORDS[COMP_CWORD]}", "COMPREPLY=()", *bash_body(command)]
    return [f"{function}()", "{", *indented(body), "}", f"complete -F {function} {name}"]


def zsh_action(words: list[str], files: bool, more: str = "") -> str:
    parts = [f"compadd -- {' '.join(words)}" * bool(words), more, "_files" * files]
    return "{" + "; ".join(filter(None, parts)) + "}" if any(parts) else " "


def zsh_body(command: Command) -> list[str]:
    lines = []
    for name, inner in command.commands.items():
        lines += [f"if [[ $CURRENT -gt 2 && $words[2] == {name} ]]; then",
                  *indented(["shift words", "((CURRENT--))", *zsh_body(inner), "return"]), "fi"]
    specs = []
    for flag in command.flags:
        more = f"compadd -- $({SCENARIOS})" * flag.takes_scenario + "_files -/" * flag.takes_folder
        value = flag.value.replace(":", r"\:")
        summary = re.sub(r"([][\\])", r"\\\1", flag.summary)
        action = f":{value}:{zsh_action(flag.choices, flag.takes_file, more)}" * bool(value)
        specs += [f"{'*' * bool(value)}{form}[{summary}]{action}" for form in flag.forms]
    if command.commands:
        items = (shlex.quote(f"{name}:{inner.summary}") for name, inner in command.commands.items())
        lines.append(f"local -a commands=({' '.join(items)})")
        specs.append(":command:{_describe command commands}")
    elif command.words or command.takes_files:
        specs.append(f"*:argument:{zsh_action(command.words, command.takes_files)}")
    return [*lines, "_arguments " + " \\\n    ".join(map(shlex.quote, specs))]


def fish_body(start: str, command: Command) -> list[str]:
    """`start` is the command `complete` with the program's name and the conditions so far."""
    lines = [f"{start} -f"] * (not command.takes_files and not command.commands)
    for name, inner in command.commands.items():
        lines += [f"{start} -n __fish_use_subcommand -f -a {name} -d {shlex.quote(inner.summary)}",
                  *fish_body(f"{start} -n '__fish_seen_subcommand_from {name}'", inner)]
    if command.commands:
        start += " -n __fish_use_subcommand"
    elif command.words:
        lines.append(f"{start} -a '{' '.join(command.words)}'")
    for flag in command.flags:
        offered = (" ".join(flag.choices) + f"({SCENARIOS})" * flag.takes_scenario +
                   "(__fish_complete_directories)" * flag.takes_folder)
        words = ["-l", flag.name, *["-s", flag.letter] * bool(flag.letter), *["-a", offered] * bool(offered),
                 *(["-r", "-F"] if flag.takes_file else ["-x"] if flag.value else []), "-d", flag.summary]
        lines.append(f"{start} {shlex.join(words)}")
    return lines


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    program, folder = pathlib.Path(sys.argv[1]).absolute(), pathlib.Path(sys.argv[2])
    name, command = program.name, command_read([str(program)])
    note = f"# Generated from {name} --help."
    for file, lines in {name: [note, *bash(name, command)],
                        f"_{name}": [f"#compdef {name}", note, *zsh_body(command)],
                        f"{name}.fish": [note, *fish_body(f"complete -c {name}", command)]}.items():
        (folder / file).write_text("\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
