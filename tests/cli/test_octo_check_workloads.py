#!/usr/bin/env python3
"""Tests octo-check on histories of sets, transactions, logs, queues, locks, banks and stores.

usage: test_octo_check_workloads.py PATH-TO-octo-check [unittest arguments]
"""
import json
import pathlib
import tempfile
import unittest

from harness import execute, take_paths

PROGRAM, = take_paths(1)


def op(function, argument=None, result=None, *, process=0, outcome="ok", final=False):
    """An invocation and its completion. By default, the completion repeats the argument."""
    event = {"process": process, "f": function}
    return [{**event, "type": "invoke", "value": argument},
            {**event, "type": outcome, "value": argument if result is None else result, **({"final?": True} if final else {})}]


def unsafe(events):
    """A crash may have undone this operation."""
    return [events[0], {**events[1], "may-lose?": True}]


def overlap(first, second):
    return [first[0], second[0], first[1], second[1]]


def edn(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{edn(key)} {edn(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list):
        return "[" + " ".join(map(edn, value)) + "]"
    return "nil" if value is None else f":{value}" if isinstance(value, str) else json.dumps(value)


def log_line(event):
    marks = "".join(f" :{mark}" for mark in ("final", "may-lose") if f"{mark}?" in event)
    return " ".join(edn(event[key]) for key in ("process", "type", "f", "value")) + marks


FORMS = {
    "log": lambda events: "".join(log_line(event) + "\n" for event in events),
    "edn": lambda events: "".join(edn(event) + "\n" for event in events),
    "json lines": lambda events: "".join(json.dumps(event) + "\n" for event in events),
    "json array": lambda events: json.dumps(events, separators=(",", ":")),
    "indented json": lambda events: json.dumps(events, indent=2),
}

NEMESIS = [{"process": "nemesis", "type": "info", "f": "start", "value": {"n1": ["n2"]}},
           {"process": "members", "type": "info", "f": "join", "value": "n3"}]
SENT = op("send", 7, 0) + op("send", 8, 2)
QUEUED = op("enqueue", 1) + op("enqueue", 2)
STALE_SET = op("add", 1) + op("read", None, []) + op("read", None, [1])
STALE_LIST = op("txn", [["append", 1, 1]]) + op("txn", [["r", 1, None]], [["r", 1, []]])
WRITE_SKEW = overlap(op("txn", [["r", "x", None], ["append", "y", 1]]), op("txn", [["r", "y", None], ["append", "x", 1]], process=1))
LOST = op("add", 1) + op("add", 2) + op("read", None, [1, 2]) + op("read", None, [1]) + op("read", None, [1])
KEPT = op("add", 2)  # This is the evidence where the other element is excused.
HAS, LACKS = op("read", None, [1, 2]), op("read", None, [2])
ADDED = KEPT + op("add", 1) + HAS
REMOVED = ADDED + op("remove", 1)
ATOMIC = ["--consistency", "linearizable"]
TRANSFER = {"from": 0, "to": 1, "amount": 3}
MOVED = op("transfer", TRANSFER)
OPENING = ["--initial", "[100 0]"]
ABANDONED = op("enqueue", 1) + op("abandon", None, 1)
STORE = ["--model", "store"]
OPEN, SYNC = op("open"), op("sync")
PUT = op("put", [1, 10])
BATCH = [[1, 20], [2, 21]]


def got(key, value):
    return op("get", [key, None], [key, value])


# What it is, the events, the flags, and the anomaly, "ok" or "undecided".
HISTORIES = [
    ("a removed element", REMOVED + LACKS, ATOMIC, "ok"),
    ("an element that comes back", REMOVED + LACKS + HAS, [], "resurrected"),
    ("a replica that keeps it", REMOVED + op("read", None, [1, 2], final=True) + op("read", None, [2], final=True), [], "resurrected"),
    ("a replica that lags", REMOVED + HAS + LACKS, [], "ok"),
    ("a lag that is forbidden", REMOVED + HAS + LACKS, ATOMIC, "resurrected"),
    ("a removed element in a read that is not final", REMOVED + HAS + op("read", outcome="fail"), [], "undecided"),
    ("a remove that has failed", ADDED + op("remove", 1, outcome="fail") + LACKS, [], "lost"),
    ("a remove that may have happened", ADDED + op("remove", 1, outcome="info") + LACKS, [], "ok"),
    ("or not", ADDED + op("remove", 1, outcome="info") + LACKS + HAS, [], "ok"),
    ("but not both", ADDED + op("remove", 1, outcome="info") + LACKS + HAS, ATOMIC, "resurrected"),
    ("only such a remove", op("add", 1) + op("remove", 1, outcome="info") + op("read", None, []), [], "undecided"),
    ("an add that lands after the remove", KEPT + op("add", 1, outcome="info") + op("remove", 1) + LACKS + HAS, ATOMIC, "ok"),
    ("an add that has landed before", KEPT + op("add", 1, outcome="info") + HAS + op("remove", 1) + HAS, [], "resurrected"),
    ("an add that was retried", op("add", 1, outcome="info") + REMOVED + HAS, ATOMIC, "ok"),
    ("a remove that has seen one of two adds", op("add", 1) + REMOVED + HAS, [], "ok"),
    ("two reads after an add and a remove that overlap",
     KEPT + overlap(op("add", 1), op("remove", 1, process=1)) + overlap(HAS, op("read", None, [2], process=1)), ATOMIC, "incompatible-reads"),
    ("an element that is added again", REMOVED + op("add", 1) + HAS, ATOMIC, "ok"),
    ("and is lost", REMOVED + op("add", 1) + LACKS, [], "lost"),
    ("an element that goes before its remove", ADDED + LACKS + op("remove", 1) + LACKS, ATOMIC, "stale-read"),
    ("an operator who removes a node", op("remove", "n3", process="admin")[1:] + ADDED, [], "ok"),
    ("a client with a name that only removes", ADDED + op("remove", 1, process="cleaner") + LACKS, [], "ok"),
    ("removes from independent sets", op("add", [5, 1]) + op("remove", [5, 1]) + op("read", [5, None], [5, [1]]), [], "resurrected"),
    ("an add that may be lost", KEPT + unsafe(op("add", 1)) + HAS + LACKS, ATOMIC, "ok"),
    ("or kept", KEPT + unsafe(op("add", 1)) + HAS, ATOMIC, "ok"),
    ("which excuses no other", KEPT + unsafe(op("add", 1)) + op("read", None, [1]), [], "lost"),
    ("and no return after a remove", KEPT + unsafe(op("add", 1)) + HAS + op("remove", 1) + HAS, [], "resurrected"),
    ("a remove that may be lost", ADDED + unsafe(op("remove", 1)) + LACKS + HAS, ATOMIC, "ok"),
    ("an offset that is used again", op("send", 7, 0) + unsafe(op("send", 8, 2)) + op("poll", 0, [[0, 7], [2, 8]]) + op("send", 9, 1)
     + op("poll", 0, [[0, 7], [1, 9]], final=True), [], "ok"),
    ("an older record that goes with it", op("send", 7, 0) + unsafe(op("send", 8, 2)) + op("poll", 0, [], final=True), [], "lost"),
    ("an enqueue that may be lost", op("enqueue", 1) + unsafe(op("enqueue", 2)) + op("dequeue", None, 1) + op("dequeue"), [], "ok"),
    ("a dequeue that may be undone", op("enqueue", 1) + unsafe(op("dequeue", None, 1)) + op("dequeue", None, 1) + op("dequeue"), [], "ok"),
    ("but only once", op("enqueue", 1) + unsafe(op("dequeue", None, 1)) + 2 * op("dequeue", None, 1), [], "duplicated"),
    ("a store", PUT + op("batch", BATCH) + op("delete", [2, None]) + OPEN + op("scan", None, [[1, 20]]), STORE, "ok"),
    ("a write that a restart loses", PUT + OPEN + got(1, None), STORE, "lost"),
    ("a write that is not visible at once", PUT + SYNC + op("put", [1, 11]) + got(1, 10), STORE, "stale"),
    ("a write without a sync", PUT + SYNC + op("put", [1, 11]) + got(1, 11) + OPEN + got(1, 10), STORE, "ok"),
    ("a sync of the next process", PUT + OPEN + SYNC + OPEN + got(1, None), STORE, "ok"),
    ("a sync that has not succeeded", PUT + op("sync", outcome="info") + OPEN + got(1, None), STORE, "ok"),
    ("a deleted key", PUT + op("delete", [1, None]) + OPEN + op("scan", None, [[1, 10]]), STORE, "resurrected"),
    ("a value of another key", PUT + got(2, 10), STORE, "corrupt"),
    ("a key twice", PUT + op("scan", None, [[1, 10], [1, 10]]), STORE, "corrupt"),
    ("half a batch", PUT + op("batch", BATCH, outcome="info") + OPEN + got(2, 21) + got(1, 10), STORE, "half-batch"),
    ("an unknown write that takes effect later", PUT + op("put", [1, 11], outcome="info") + got(1, 10) + got(1, 11), STORE, "ok"),
    ("and vanishes at a restart", PUT + op("put", [1, 11], outcome="info") + got(1, 11) + OPEN + got(1, 10), STORE, "ok"),
    ("but not before", PUT + op("put", [1, 11], outcome="info") + got(1, 11) + got(1, 10), STORE, "stale"),
    ("a write that has failed", PUT + op("put", [1, 11], outcome="fail") + got(1, 11), STORE, "failed-but-present"),
    ("a key that changes by itself", PUT + op("put", [1, 11], outcome="info") + OPEN + got(1, 10) + got(1, 11), STORE, "unstable"),
    ("writes of a store that overlap", overlap(PUT, op("put", [1, 11], process=1)) + got(1, 10), STORE, "ok"),
    ("and change their order", overlap(PUT, op("put", [1, 11], process=1)) + got(1, 10) + got(1, 11), STORE, "stale"),
    ("a sync that overlaps a write", overlap(PUT, op("sync", process=1)) + OPEN + got(1, None), STORE, "ok"),
    ("a store that is opened during a write", overlap(PUT, op("open", process=1)) + got(1, 10), STORE, "undecided"),
    ("a bank", op("transfer", TRANSFER, ["negative", 2, -1], outcome="fail") + NEMESIS + MOVED + op("read", None, {1: 3, 0: 97}), [], "ok"),
    ("balances in a list", MOVED + op("read", None, [97, 3], final=True), OPENING, "ok"),
    ("accounts with names", op("transfer", {"from": "a", "to": "b", "amount": 100}) + op("read", None, {"b": 100}), [], "ok"),
    ("independent banks", op("transfer", [5, TRANSFER]) + op("read", [5, None], [5, {0: 97, 1: 3}]), [], "ok"),
    ("half a transfer", MOVED + op("read", None, {0: 97, 1: 0}) + op("read", None, {0: 97, 1: 3}), [], "wrong-total"),
    ("a total that may be the right one", MOVED + op("read", None, [7, 3]), [], "undecided"),
    ("a total that is given", MOVED + op("read", None, [7, 3]), ["--initial", "10"], "ok"),
    ("another total than is given", MOVED + op("read", None, [97, 3]), ["--initial", "10"], "wrong-total"),
    ("two totals", MOVED + op("read", None, [7, 3]) + op("read", None, [7, 0]), [], "wrong-total"),
    ("a total that wraps around", MOVED + op("read", None, [2 ** 62] * 4 + [100]), ["--initial", "100"], "wrong-total"),
    ("no accounts", MOVED + op("read"), OPENING, "wrong-total"),
    ("an overdraft", MOVED + op("read", None, [-3, 103]), [], "negative-balance"),
    ("an overdraft that is allowed", MOVED + op("read", None, [-3, 103]), ["--negative-balances"], "ok"),
    ("a balance of nil", MOVED + op("read", None, {0: 100, 1: None}), [], "nil-balance"),
    ("an account too many", MOVED + op("read", None, [97, 3, 0]), OPENING, "unexpected-account"),
    ("stale balances", MOVED + op("read", None, {0: 100}), OPENING, "ok"),
    ("a lost transfer", MOVED + op("read", None, {0: 100}, final=True), OPENING, "wrong-balance"),
    ("a bank that is never read", MOVED + op("read", outcome="info"), [], "undecided"),
    ("a bank that is read too early", op("read", None, {0: 100}) + MOVED, [], "undecided"),
    ("a bank without transfers", op("read", None, {0: 100}), [], "undecided"),
    ("a transfer of the leadership", op("transfer", "n2", process="admin") + op("read"), [], "ok"),
    ("a redelivery", ABANDONED + op("abandon", None, 1) + op("dequeue", None, 1) + op("dequeue"), [], "ok"),
    ("no redelivery", ABANDONED + op("dequeue"), ["--duplicates"], "not-redelivered"),
    ("a delivery before the element was stored",
     op("enqueue", 2) + op("dequeue", None, 2) + op("enqueue", 1, outcome="info") + op("abandon", None, 1) + op("dequeue"), [], "ok"),
    ("no dequeue after an abandon", ABANDONED, [], "undecided"),
    ("an abandon excuses nothing", op("enqueue", 1) + op("abandon", outcome="info") + op("dequeue"), [], "lost"),
    ("a delivery after the acknowledgement", ABANDONED + op("dequeue", None, 1) + op("abandon", None, 1), [], "duplicated"),
    ("a delivery of garbage", op("abandon", None, 1) + op("dequeue"), [], "never-enqueued"),
    ("a register", op("write", 1) + NEMESIS + op("cas", [1, {"a": None}]) + op("read", None, {"a": None}), [], "ok"),
    ("a register that loses a write", op("write", [1, 5]) + op("read", [1, None]), [], "broken"),
    ("a set", op("add", 1) + NEMESIS + op("add", 2, outcome="info") + op("read", None, [1]), [], "ok"),
    ("a lost element", LOST, [], "lost"),
    ("an add after the last read", op("add", 1) + op("read", None, [1]) + op("add", 2), [], "ok"),
    ("an add during the last read", op("add", 1) + overlap(op("read", None, [1], process=1), op("add", 2)), [], "ok"),
    ("a set that is never read", op("add", 1) + op("read", outcome="fail"), [], "undecided"),
    ("a set that is never written", op("add", 1, outcome="fail") + op("read", None, []), [], "undecided"),
    ("a final read that fails", op("add", 1) + op("read", None, []) + op("read", outcome="fail"), [], "undecided"),
    ("a final read that times out", op("add", 1) + op("read", None, []) + op("read", outcome="info"), [], "undecided"),
    ("a stale read", STALE_SET, [], "ok"),
    ("a stale read that is forbidden", STALE_SET, ["--consistency", "linearizable"], "stale-read"),
    ("a final read that is not the last", op("add", 1) + op("read", None, [], final=True) + op("read", None, [1]), [], "lost"),
    ("a stale read after the final one", op("add", 1) + op("read", None, [1], final=True) + op("read", None, []), [], "ok"),
    ("elements that are no integers", op("add", "a") + op("add", [1, 2]) + op("add", 10 ** 30) + op("add", -1) +
     op("read", None, [-1, 10 ** 30, [1, 2], "a"]), [], "ok"),
    ("an element that nobody added", op("add", 1) + op("read", None, [1, 1.5]), [], "never-added"),
    ("independent sets", op("add", [1, 5]) + op("add", [2, 6]) + op("read", [1, None], [1, [5]]) +
     op("read", [2, None], [2, [6]]), [], "ok"),
    ("an element in the wrong set", op("add", [1, 5]) + op("read", [2, None], [2, [5]]), [], "never-added"),
    ("a stale transaction", STALE_LIST, [], "G-single-realtime"),
    ("a stale transaction that is allowed", STALE_LIST, ["--isolation", "serializable"], "ok"),
    ("a stale final transaction", STALE_LIST[:2] + op("txn", [["r", 1, None]], final=True), ["--isolation=read-committed"], "lost"),
    ("write skew", WRITE_SKEW, ["--model", "list-append", "--isolation", "serializable"], "G2-item"),
    ("write skew that is allowed", WRITE_SKEW, ["--isolation", "snapshot-isolation"], "ok"),
    ("a log with a gap", SENT + op("poll", 0, [[0, 7]]) + op("poll", 1, [[2, 8]]) + op("poll", 3, []), [], "ok"),
    ("a log without its end", SENT + op("poll", 0, [[0, 7]]) + op("poll", 1, []), [], "lost"),
    ("a log that is not read to its end", SENT + op("poll", 0, [[0, 7]]), [], "undecided"),
    ("a final poll", SENT + op("poll", 0, [[0, 7]], final=True), [], "lost"),
    ("a compacted log", SENT + op("poll", 0, {"first": 1}, outcome="fail") + op("poll", 1, [[2, 8]], final=True), [], "ok"),
    ("a log that is not read from its start", SENT + op("poll", 0, outcome="fail") + op("poll", 1, [[2, 8]], final=True), [],
     "undecided"),
    ("offsets that fall", op("send", 7, 5) + op("send", 8, 2), [], "reordered"),
    ("a record that is sent again", SENT + op("poll", 0, [[0, 7], [1, 7], [2, 8]]), [], "duplicated"),
    ("at-least-once delivery", SENT + op("poll", 0, [[0, 7], [1, 7], [0, 7], [2, 8]]), ["--duplicates"], "ok"),
    ("a queue that loses an element", QUEUED + op("dequeue", None, 2) + op("dequeue"), [], "lost"),
    ("a queue that is not drained", QUEUED + op("dequeue", None, 2), [], "undecided"),
    ("an excused element", QUEUED + op("dequeue", outcome="info") + op("dequeue", None, 2) + op("dequeue"), [], "ok"),
    ("one excuse for two elements", QUEUED + op("dequeue", outcome="info") + op("dequeue"), [], "lost"),
    ("an element that is enqueued twice", QUEUED + QUEUED + op("drain", None, [1, 1, 2, 2]), [], "ok"),
    ("two drains", QUEUED + overlap(op("drain", None, [2]), op("drain", None, [1], process=1)), [], "ok"),
    ("a drain that lacks an element", QUEUED + op("drain", None, [2]), [], "lost"),
    ("a drain that is interrupted", QUEUED + op("drain", outcome="info") + op("drain", None, []), [], "undecided"),
    ("two holders", op("acquire") + op("acquire", process=1), ["--model", "mutex"], "two-holders"),
    ("a release that fails", op("acquire") + op("release", outcome="fail") + op("acquire", process=1), [], "two-holders"),
    ("a holder that exits", op("acquire") + op("acquire", process=1) + op("release", outcome="info"), [], "ok"),
    ("a reentrant lock", 2 * op("acquire", None, 4) + 2 * op("release") + op("acquire", None, 5, process=1), [], "ok"),
    ("a release by another process", op("acquire") + op("release", process=2) + op("acquire", process=1), [], "undecided"),
    ("holders with tokens", op("acquire", None, 1) + op("acquire", None, 2 ** 62, process=1), [], "ok"),
    ("tokens that fall", op("acquire", None, 2) + op("acquire", None, 1, process=1), [], "token-out-of-order"),
]

# What it is, the events, the flags, what the message mentions.
REFUSED = [
    ("a transfer without a target", op("transfer", {"from": 1}), [], ":to ACCOUNT"),
    ("a negative amount", op("transfer", {**TRANSFER, "amount": -1}), [], "an amount from 0"),
    ("a fraction as a balance", MOVED + op("read", None, [1.5]), [], "an integer as a balance"),
    *((f"the opening {text}", MOVED, [f"--initial={text}"], "its total") for text in ("[]", "[1", "1 2", "-1", "{0 1}", 10 ** 16)),
    ("overdrafts of a set", LOST, ["--negative-balances"], "does not apply"),
    ("read-write registers", op("txn", [["w", 1, 2]]), [], "rw-register"),
    ("a transaction that reads a register", op("txn", [["r", 1, None]], [["r", 1, 2]]), [], "rw-register"),
    ("an unknown micro-operation", op("txn", [["inc", 1, 2]]), [], ":append or :r"),
    ("a short micro-operation", op("txn", [["r", 1]]), [], "[:r KEY LIST]"),
    ("a completion with another key", op("txn", [["r", 1, None]], [["r", 2, []]]), [], "of the invocation"),
    ("a completion with too few parts", op("txn", [["r", 1, None]], []), [], "of the invocation"),
    ("a completion with too many parts", op("txn", [], [["r", 1, []]]), [], "of the invocation"),
    ("a counter", op("add", 1) + op("read", None, 1), [], "a list or a set"),
    ("an add of nothing", op("add"), [], "a value"),
    ("a poll without offsets", op("poll", 0, [7]), [], "[OFFSET VALUE]"),
    ("a send without an offset", op("send", 7, "done"), [], "an offset"),
    ("a token that is no number", op("acquire", None, "n1"), [], "fencing token"),
    ("a read of another set", op("add", [1, 5]) + op("read", [1, None], [2, [5]]), [], "same key"),
    ("two models", op("add", 1) + op("write", 1), [], "the model set has no :write"),
    ("another model", LOST, ["--model", "queue"], "the model queue has no :add"),
    ("a level of another model", LOST, ["--isolation", "serializable"], "--isolation does not apply"),
    ("an initial value", LOST, ["--initial", "0"], "starts empty"),
    ("a completion without an invocation", LOST[1:], [], "no call"),
]


def run(text, *words):
    return execute(PROGRAM, *words, "-", input=text if isinstance(text, bytes) else text.encode(), text=False)


def verdict_of(line):
    answer = json.loads(line)
    return answer.get("anomaly") or answer["verdict"]


class Workloads(unittest.TestCase):
    def test_every_form_gets_the_same_verdict(self):
        with tempfile.TemporaryDirectory() as folder:
            paths = [pathlib.Path(folder) / name for name in FORMS]
            for what, events, flags, verdict in HISTORIES:
                with self.subTest(what):
                    for path in paths:
                        path.write_text(FORMS[path.name](events))
                    done = execute(PROGRAM, "--json", *flags, *paths)
                    self.assertEqual([verdict_of(line) for line in done.stdout.splitlines()], [verdict] * len(paths), done.stdout)
                    self.assertEqual(done.returncode, {"ok": 0, "undecided": 4}.get(verdict, 1))

    def test_what_is_not_understood_is_refused(self):
        for what, events, flags, mention in REFUSED:
            for form in ("log", "json array"):
                with self.subTest(what, form=form):
                    done = run(FORMS[form](events), *flags)
                    self.assertEqual((done.returncode, done.stdout), (2, b""))
                    self.assertIn(mention, done.stderr.decode())

    def test_a_truncated_array_is_refused(self):
        text = FORMS["json array"](STALE_LIST)
        with tempfile.TemporaryDirectory() as folder:
            paths = [pathlib.Path(folder) / str(size) for size in range(len(text))]
            for size, path in enumerate(paths):
                path.write_text(text[:size])
            lines = execute(PROGRAM, "--json", *paths).stdout.splitlines()
        self.assertEqual([verdict_of(line) for line in lines], ["refused"] * len(text))

    def test_files_as_people_save_them(self):
        for name, form in FORMS.items():
            text = form(LOST)
            for saved in (text.encode("utf-8-sig"), text.encode("utf-16"), text.replace("\n", "\r\n"), "\n " + text.strip()):
                with self.subTest(name, saved=saved[:20]):
                    self.assertEqual(verdict_of(run(saved, "--json").stdout), "lost")

    def test_spellings_of_jepsen_and_elle(self):
        for text, verdict in [
            ("0 :invoke :add 1N\n0 :ok :add 1\n0 :invoke :read nil :final\n0 :ok :read #{1}\n", "ok"),
            ('0 :invoke :txn [["r",1,null]]\n0 :ok :txn [["r",1,[3]]]\n', "garbage-read"),
            ("{:type :invoke :value [[:r :x nil]]} {:type :ok :value ([:r :x (1)])}", "garbage-read"),
            (FORMS["edn"](SENT + [op("poll", 0)[0], {**op("poll", 0, outcome="fail")[1], "first": 1}] +
                          op("poll", 1, [[2, 8]])), "ok"),
            (FORMS["edn"]([{**event, "key": key} for key in (1, 2) for event in op("acquire", process=key)]), "ok"),
            (":members :invoke :add :n4\n:members :info :add :n4\n" + FORMS["log"](op("write", 1)), "ok"),
            (FORMS["log"](op("add", 'a:null')).replace(":a:null", '"a:null"') + '0 :invoke :read\n0 :ok :read ["a nil "]', "never-added"),
            (FORMS["json array"](op("add", 'a":null') + op("read", None, ['a" nil '])), "never-added"),
        ]:
            with self.subTest(text):
                self.assertEqual(verdict_of(run(text, "--json").stdout), verdict)

    def test_a_loss_is_explained(self):
        self.assertEqual(run(FORMS["log"](LOST).replace("2", ":two")).stdout.decode(), """\
-: not valid: lost (set, eventual, 5 operations)
  :two was acknowledged, but a final read lacks it (1 of 2 elements lost)
    line 3, process 0: add :two
      acknowledges :two
    line 5, process 0: read -> [1 :two]
      is the last read that has :two
    line 7, process 0: read -> [1]
      is the first read after that without :two
    line 9, process 0: read -> [1]
      is a final read, and lacks :two
""")

    def test_a_cycle_is_explained(self):
        with tempfile.TemporaryDirectory() as folder:
            page = pathlib.Path(folder) / "page.html"
            answer = json.loads(run(FORMS["edn"](WRITE_SKEW), "--json", "--html", page).stdout)
            self.assertTrue(page.read_text().endswith("</html>\n"))
        self.assertEqual((answer["level"], answer["cycle"]), ("strict-serializable", True))
        self.assertEqual([(item["edge"], item["called_line"], item["answered_line"]) for item in answer["citations"]],
                         [("rw", 1, 3), ("rw", 2, 4)])
        text = run(FORMS["edn"](WRITE_SKEW)).stdout.decode()
        self.assertIn("T1, line 1, process 0: txn [[:r :x nil] [:append :y 1]]\n      rw -> T2: T1 read key :x", text)
        self.assertIn(b'[ "append", "y", 1 ] ]\n', run(FORMS["indented json"](WRITE_SKEW)).stdout)

    def test_a_wrong_total_cites_the_transfers_that_may_have_caused_it(self):
        events = (MOVED + op("read", None, [97, 3]) + op("transfer", {**TRANSFER, "amount": 1}) +
                  overlap(MOVED, op("transfer", {"from": 0, "to": 2, "amount": 5}, process=1)) + op("read", None, [91, 7, 5]))
        cited = json.loads(run(FORMS["edn"](events), "--json").stdout)["citations"]
        self.assertEqual([citation["called_line"] for citation in cited], [3, 7, 8, 11])
        self.assertEqual(cited[1]["operation"], "transfer {:from 0, :to 1, :amount 3}")
        self.assertEqual(cited[3]["reason"], "has 3 too much")

    def test_stale_reads_are_counted(self):
        text = FORMS["log"](STALE_SET)
        self.assertEqual(run(text).stdout, b"-: valid (set, eventual, 3 operations, 1 stale read)\n")
        self.assertEqual(json.loads(run(text, "--json").stdout)["stale_reads"], 1)
        self.assertEqual(run(text, "-q").stdout, b"")

    def test_a_large_history_is_undecided_only_without_memory(self):
        count = 30000
        text = "".join(f"0 :invoke :add {i}\n0 :ok :add {i}\n" for i in range(count)) + FORMS["log"](op("read", None, [*range(count)]))
        self.assertEqual(run(text).returncode, 0)
        self.assertEqual(run(text, "--memory", "1MiB").returncode, 4)


if __name__ == "__main__":
    unittest.main()
