#!/usr/bin/env python3
"""The generated completions offer every flag, its values, and the commands of octoctl.

usage: test_completions.py BUILD [unittest's arguments]

The cases run in bash, and in zsh and fish if those are installed.
"""
import os
import pathlib
import re
import shutil
import sys
import unittest

from harness import FolderCase, execute

BUILD = pathlib.Path()
PROGRAMS = "octo-check octo-farm octo-load octo-min octo-sim octo-sweep octo-view octo-wal octoctl octod".split()
COMMANDS = "keygen init status can-stop stop transfer campaign upgrade members snapshot backup restore recover wal"
# What the last word of each line is completed to, in a folder with the file `sample.plan` and the folder `saved`.
OFFERS = {
    "octo-sim --init s": "server store",
    "octo-sim --host ": "kernel server any",
    "octo-sim --faults ": "swarm none all disk",
    "octo-sim --file-system ": "posix sqlite atomic-sectors ext4 xfs btrfs any prefix",
    "octo-sim --scenario torn-wri": "torn-writes",
    "octo-sim --scenario sample": "sample.plan",
    "octo-sim --replay sa": "sample.plan saved",
    "octo-sim --keep sa": "saved",
    "octo-sim --seed ": "",
    "octo-sim --json sam": "sample.plan",
    "octo-min -o sam": "sample.plan",
    "octo-farm --host ": "kernel server any",
    "octo-farm mer": "merge",
    "octo-farm report sam": "sample.plan",
    "octo-check -f ": "octo edn json log",
    "octo-check --model ": "register cas-register kv set list-append log queue lock bank store",
    "octo-check --isolation ": "read-committed snapshot-isolation serializable strict-serializable",
    "octo-check --consistency ": "eventual linearizable",
    "octo-check --failed-cas ": "different nothing",
    "octo-check --nil-read ": "absent unwritten nothing",
    "octo-load --at ": "leader spread first",
    "octo-load --read ": "linearizable stale",
    "octo-sweep --only ": "fail crash twice damage mend",
    "octo-sweep --nodes ": "1 3",
    "octo-sweep --config ": "basic production",
    "octo-wal ver": "verify",
    "octo-wal dump --topic ": "main recovery",
    "octod --directory sa": "saved",
    "octod --transport ": "tcp quic",
    "octod --digest-check ": "stop alarm off",
    "octod --log-format ": "text json",
    "octod --log-level ": "error warning info debug",
    "octoctl ": COMMANDS,
    "octoctl status sav": "saved",
    "octoctl members saved prom": "promote",
    "octoctl wal expl": "explain",
    "octoctl restore --config sam": "sample.plan",
}
# Each script completes the lines of its input, and prints one line of words for each.
BASH = r"""
for file in "$1"/octo*; do [[ $file == *.fish ]] || . "$file"; done
while IFS= read -r line; do
    read -ra COMP_WORDS <<<"$line"
    [[ $line == *' ' ]] && COMP_WORDS+=('')
    COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
    read -r _ _ function _ < <(complete -p "${COMP_WORDS[0]}")
    "$function"
    echo "${COMPREPLY[*]}"
done
"""
FISH = r"""
set fish_complete_path $argv[1]
while read -l line
    echo (complete -C $line | cut -f 1)
end
"""
# Only zsh's line editor completes, so it runs in a terminal, where a wrapper of compadd records the matches.
ZSH = r"""
cat >.zshrc <<'END'
fpath=($COMPLETIONS $fpath)
autoload -U compinit && compinit -u -D
compadd() {
    local -a matches
    [[ ${@[1,(i)(-|--)]} == *-(O|A|D)\ * ]] || builtin compadd -O matches "$@"
    offered+=($matches)
    builtin compadd "$@"
}
offer() { offered=(); zle complete-word; print -r -- $offered >>.offered; BUFFER=; print FINI''SHED; }
zle -N offer && bindkey '^I' offer && unsetopt auto_list auto_menu
PS1=READY''NOW
END
zmodload zsh/zpty
export COMPLETIONS=$1 ZDOTDIR=$PWD TERM=vt100
zpty shell zsh -d -i
zpty -r shell output '*READYNOW*'
while IFS= read -r line; do
    zpty -w -n shell "$line"$'\t'
    zpty -r shell output '*FINISHED*'
done
zpty -d shell
cat .offered
"""


class Completions(FolderCase):
    def assert_completes(self, shell, *words):
        if not shutil.which(shell):
            self.skipTest(f"{shell} is not installed")
        (self.home / "sample.plan").touch()
        (self.home / "saved").mkdir()
        offers = {line: set(offered.split()) for line, offered in OFFERS.items()}
        for command in *PROGRAMS, *(f"octoctl {name}" for name in COMMANDS.split()):
            program, *name = command.split()
            text = execute(BUILD / "tools" / program, *name, "--help", status=0).stdout
            offers[f"{command} --"] = {"--help", "--version", *re.findall(r"(?m)^  (?:-\w, )?(--[\w-]+)", text)}
        done = execute(shell, *words, BUILD / "completions", input="".join(f"{line}\n" for line in offers), status=0,
                       cwd=self.home, variables={"PATH": f"{BUILD}/tools:{os.environ['PATH']}",
                                                 "HOME": str(self.home / "saved")})
        self.assertEqual(done.stderr, "")
        for (line, expected), offered in zip(offers.items(), done.stdout.splitlines(), strict=True):
            with self.subTest(line):
                self.assertEqual({word.rstrip("/") for word in offered.split()}, expected)

    def test_bash(self):
        self.assert_completes("bash", "-c", BASH, "bash")

    def test_zsh(self):
        self.assert_completes("zsh", "-fc", ZSH, "zsh")

    def test_fish(self):
        self.assert_completes("fish", "-c", FISH)


if __name__ == "__main__":
    BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main()
