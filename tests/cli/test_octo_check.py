#!/usr/bin/env python3
"""Tests octo-check from outside: formats, models, verdicts, what it explains, and what it refuses.

usage: test_octo_check.py PATH-TO-octo-check [unittest arguments]
"""
import gzip
import heapq
import itertools
import json
import pathlib
import random
import re
import resource
import tempfile
import unittest

from harness import ROOT, execute, take_paths

PROGRAM, = take_paths(1)
BAD_USAGE = [
    ([], "needs the file"),
    (["--frobnicate"], "--frobnicate"),
    (["--format", "csv", "x"], "csv"),
    (["--model", "stack", "x"], "stack"),
    (["--isolation", "chaos", "x"], "chaos"),
    (["--consistency", "causal", "x"], "causal"),
    (["--failed-cas", "maybe", "x"], "maybe"),
    (["--nil-read", "maybe", "x"], "maybe"),
    (["--steps", "0", "x"], "--steps"),
    (["--memory", "1", "x"], "--memory"),
]

OCTO = """octo-history 1
# octo-load --clients 3
1 10 20 set k a%20b = ok
2 11 25 get k = -
2 30 40 get k = a%20b
1 31 50 append k c = 4
1 60 70 cas k a%20bc %2D = ok
1 70 75 cas k a%20bc x = no
2 61 71 get k = %2D
3 62 - set k v = ?
2 76 78 set k never = failed
1 80 90 get k = v
1 91 92 del k = 1
1 93 94 del k = 0
1 95 96 cas k - % = ok
1 97 98 get k = %
"""
REGISTER = """{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value %s}
"""
# The start of a jepsen.log, and what Jepsen appends to one. LOGGED is the layout of an event.
LOGGED = "2025-03-04 08:00:01,250{GMT}\tINFO\t[jepsen worker 0] jepsen.util: %s\n"
LOG_START = """2025-03-04 08:00:00,000{GMT}\tINFO\t[jepsen test runner] jepsen.core: Running test:
{:concurrency 10
 :partitions
 {1 ["n1" "n2"]
  2 ["n3"]}}
2025-03-04 08:00:00,500{GMT}\tINFO\t[jepsen node n1.example.org] jepsen.store: 3 nodes set up
2025-03-04 08:00:01,000{GMT}\tINFO\t[jepsen test runner] jepsen.core: Relative time begins now
""" + LOGGED % ":nemesis\t:info\t:set\t[:isolated {\"n1\" #{\"n2\"}}]" + "".join(LOGGED % event for event in (
    "0\t:invoke\t:write\t[0 3]", "0\t:ok\t:write\t[0 3]", "1\t:invoke\t:write\t[0 4]",
    "1\t:fail\t:write\t[0 4]\tunavailable (the server said:\n503 Service Unavailable\n\tat jepsen.util$retry.invoke(util.clj:1)"))
LOG_RESULTS = """2025-03-04 08:00:02,000{GMT}\tINFO\t[jepsen test runner] jepsen.core: {:stats {:by-f {:read {:ok-count 1}}},
 :results
 {0 {:valid? true},
  1 {:valid? true,
     :op {:process 1, :type :ok, :f :read, :value 9}},
  2
  {:previous-ok {:process 1 :type :ok :f :read :value 9}},
  3 :ok,
  4 :unknown},
 :failures [5
            6 7
            8]}

Everything looks good! ヽ(‘ー`)ノ
1 successes
0 failures, 0 errors.
"""
STALE = ("2\t:invoke\t:read\t[0 nil]", "2\t:ok\t:read\t[0 nil]")


def edn(*operations):
    """A sequential history of (function, value) or (function, invoked value, completed value)."""
    lines = []
    for function, *values in operations:
        invoked = "nil" if function in ("read", "get") and len(values) == 1 else values[0]
        lines.append(f"{{:process 0, :type :invoke, :f :{function}, :value {invoked}}}\n")
        lines.append(f"{{:process 0, :type :ok, :f :{function}, :value {values[-1]}}}\n")
    return "".join(lines)


# What it is, the text, the exit status, what the output mentions.
HISTORIES = [
    ("an append to the empty string", "octo-history 1\n1 1 2 set k % = ok\n1 3 4 append k a = 1\n1 5 6 get k = a\n", 0,
     "linearizable"),
    ("octo's own", OCTO, 0, "kv, 13 operations"),
    ("octo's own, in any order", "\n".join([OCTO.split("\n")[0], *reversed(OCTO.split("\n")[1:])]), 0, ""),
    ("a failed write that was seen", OCTO + "1 100 110 get k = never\n", 1, "but the write of never had failed\n    line 11, process"),
    ("a stale read", OCTO + "1 100 110 get k = v\n", 1, "client 1 read v from key k, but client"),
    ("an append that was lost", "octo-history 1\n1 1 2 append k ab = 2\n1 3 4 append k cd = 2\n", 1,
     "needs a value of 0 bytes; the key holds ab"),
    ("an append whose answer is too short", "octo-history 1\n1 1 2 append k abc = 2\n", 1, "less than its own"),
    ("an append that is answered with 0", "octo-history 1\n1 1 2 append k a = 0\n", 1, "less than its own"),
    ("an empty append that finds nothing", "octo-history 1\n1 1 2 append k % = 0\n1 3 4 append k % = 0\n", 0, ""),
    ("an empty append that misses a write", "octo-history 1\n1 1 2 set k a = ok\n1 3 4 append k % = 0\n", 1, "holds a"),
    ("a cas that was refused wrongly", "octo-history 1\n1 1 2 set k a = ok\n1 3 4 cas k a b = no\n", 1,
     "anything but a"),
    ("a key that was deleted", "octo-history 1\n1 1 2 set k a = ok\n1 3 4 del k = 1\n1 5 6 get k = a\n", 1,
     "holds nothing"),
    ("answers of the same nanosecond", "octo-history 1\n1 1 5 set k a = ok\n2 5 6 get k = -\n", 0, ""),
    ("a register", REGISTER % "1", 0, "register, 2 operations"),
    ("a wrong read", REGISTER % "2", 1, "needs 2; the register holds 1"),
    ("a read of nil after a write", REGISTER % "nil", 1, "--nil-read nothing"),
    ("a read of nil before a write", edn(("read", "nil"), ("write", "1")), 0, "2 operations"),
    ("a read of a nil that was written", edn(("write", "1"), ("write", "nil"), ("read", "nil")), 0, "3 operations"),
    ("a read of 0 that nobody wrote", edn(("read", "0"), ("write", "3")), 1, "--initial"),
    ("a cas from 0 that nobody wrote", edn(("cas", "[0 1]")), 1, "needs 0; the register holds nothing"),
    ("a read of 0 that was written to another key",
     edn(("write", "[1 0]"), ("read", "[2 nil]", "[2 0]")), 1, "Key 2"),
    ("a cas that expects a map in another order",
     edn(("write", "{:a 1 :b 2}"), ("cas", "[{:b 2, :a 1} #{1 2}]"), ("read", "#{2 1}")), 0, "3 operations"),
    ("appends with escapes",
     edn(("append", r'"\u0061"'), ("append", r'"\n"'), ("append", '"b"'), ("get", r'"a\12\u0062"')), 0, "4 operations"),
    ("appends that only spell an escape", edn(("append", r'"\\"'), ("append", '"n"'), ("get", r'"\n"')), 1, ""),
    ("numbers that are appended", edn(("append", "1"), ("append", "2"), ("get", '"12"')), 0, ""),
    ("a string is no number on a key without appends",
     edn(("append", '[1 "x"]'), ("put", "[2 3]"), ("get", "[2 nil]", '[2 "3"]')), 1, "Key 2"),
    ("a string is no number", REGISTER % '"1"', 1, 'needs "1"; the register holds 1'),
    ("members in another order, and more of them",
     '{:f :write, :value 1, :time 5, :type :invoke, :index 0, :process 0, :node "n1"}\n'
     "{:index 1, :value 1, :f :write, :process 0, :type :ok :time 6, :extra {:a [1 {:b #{2}}]}}\n", 0, ""),
    ("one vector, with comments", "; seen in the wild\n[" + REGISTER % "1 ; it is 1\n" + " #_{:process 7} ]", 0,
     "2 operations"),
    ("tagged maps and the nemesis",
     "#jepsen.history.Op{:index 0, :type :info, :process :nemesis, :f :start, :value [:isolated {\"n1\" #{}}]}\n"
     "#jepsen.history.Op{:index 1, :type :invoke, :process 3, :f :write, :value 1}\n"
     "#jepsen.history.Op{:index 2, :type :info, :process 3, :f :write, :value 1, :error [:timeout \"a ] b\"]}\n"
     "#jepsen.history.Op{:index 3, :type :invoke, :process 8, :f :read, :value nil}\n"
     "#jepsen.history.Op{:index 4, :type :ok, :process 8, :f :read, :value 1}\n", 0, "2 operations"),
    ("independent keys",
     "{:process 0, :type :invoke, :f :write, :value [0 3]}\n{:process 0, :type :ok, :f :write, :value [0 3]}\n"
     "{:process 0, :type :invoke, :f :cas, :value [1 [3 4]]}\n{:process 0, :type :fail, :f :cas, :value [1 [3 4]]}\n"
     "{:process 0, :type :invoke, :f :read, :value [0 nil]}\n{:process 0, :type :ok, :f :read, :value [0 4]}\n",
     1, "Key 0: the longest order explains 1 of 2"),
    ("independent keys with versions",
     "{:process 0, :type :invoke, :f :write, :value [0 [nil 3]]}\n{:process 0, :type :ok, :f :write, :value [0 [7 3]]}\n"
     "{:process 0, :type :invoke, :f :cas, :value [0 [nil [3 4]]]}\n{:process 0, :type :ok, :f :cas, :value [0 [8 [3 4]]]}\n"
     "{:process 0, :type :invoke, :f :read, :value [0 [nil nil]]}\n{:process 0, :type :ok, :f :read, :value [0 [8 4]]}\n",
     0, "3 operations"),
    ("events out of order, with an index",
     "{:process 0, :type :ok, :f :read, :value 1, :index 3}\n{:process 0, :type :invoke, :f :read, :index 2}\n"
     "{:process 0, :type :ok, :f :write, :value 1, :index 1}\n"
     "{:process 0, :type :invoke, :f :write, :value 1, :index 0}\n", 0, "2 operations"),
    ("events of one process after the other, with a time",
     "{:process 0, :type :invoke, :f :read, :time 30}\n{:process 0, :type :ok, :f :read, :value 1, :time 40}\n"
     "{:process 1, :type :invoke, :f :write, :value 1, :time 10}\n"
     "{:process 1, :type :ok, :f :write, :value 1, :time 20}\n", 0, "2 operations"),
    ("a call without an answer may have had an effect",
     "{:process 0, :type :invoke, :f :write, :value 2}\n" + (REGISTER % "2").replace("process 0", "process 5"), 0, ""),
    ("a cas that failed for whatever reason",
     "{:process 0, :type :invoke, :f :cas, :value [0 1]}\n{:process 0, :type :fail, :f :cas, :value [0 1]}\n", 0, ""),
    ("a key-value store",
     '{:process 0, :type :invoke, :f :get, :key "a", :value nil}\n{:process 0, :type :ok, :f :get, :key "a", :value ""}\n'
     '{:process 0, :type :invoke, :f :append, :key "a", :value "x"}\n{:process 0, :type :ok, :f :append, :key "a", :value "x"}\n'
     '{:process 0, :type :invoke, :f :put, :key "b", :value "z"}\n{:process 0, :type :ok, :f :put, :key "b", :value "z"}\n'
     '{:process 0, :type :invoke, :f :append, :key "a", :value "y"}\n{:process 0, :type :ok, :f :append, :key "a", :value "y"}\n'
     '{:process 0, :type :invoke, :f :get, :key "a", :value nil}\n{:process 0, :type :ok, :f :get, :key "a", :value "xy"}\n',
     0, "kv, 5 operations"),
    ("a log",
     "INFO  jepsen.core - Running test\nINFO  jepsen.util - :nemesis\t:info\t:start\tnil\n"
     "INFO  jepsen.util - 0\t:invoke\t:write\t3\nINFO  jepsen.util - 0\t:ok\t:write\t3\n"
     "INFO  jepsen.util - 1\t:invoke\t:read\tnil\nINFO  jepsen.util - 1\t:fail\t:read\t:timed-out\n", 0, "register, 1 operation"),
    ("a log in which nil is what nobody has written yet",
     "0 :invoke :write 3\n0 :ok :write 3\n0 :invoke :read nil\n0 :ok :read nil\n", 1, "needs nothing; the register holds 3"),
    ("a log with times and independent keys",
     "2021-02-26 23:39:01,300{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:write\t[0 2]\n"
     "2021-02-26 23:39:01,303{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:write\t[0 2]\n"
     "2021-02-26 23:39:01,526{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:read\t[0 nil]\n"
     "2021-02-26 23:39:01,527{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:read\t[0 3]\n", 1, "Key 0"),
    ("a log with results", LOG_START + LOG_RESULTS, 0, "1 operation"),
    *((f"a stale read as {layout!r}, {where} the results",
       LOG_START + LOG_RESULTS * (where == "after") + "".join(layout % event for event in STALE) + LOG_RESULTS, 1, "Key 0")
      for where in ("before", "after")
      for layout in (LOGGED, "%s\n", "control | INFO [2025-03-04 08:00:01,250] jepsen worker 2 - jepsen.print %s\n",
                     "08:00:01.250 [n1.example.org] INFO  my.test - %s\n", "%s\tsee jepsen.util\n", "%s\r")),
    ("a log with the report of an old Jepsen",
     LOG_START + "Not linearizable. Linearizable prefix was:\n" + "\n".join(STALE) + "\n1\t:ok\t:read\t[0 3]\n", 0, "1 operation"),
    ("events that are commented out", LOG_START + "".join(f"# {event}\n" for event in STALE), 0, "1 operation"),
    ("a value that quotes an event", '0 :invoke :write "a 1 :ok :read 2"\n0 :info :write "a 1 :ok :read 2" :timeout\n', 0, ""),
    *((f"a log with the process {name}", f"0 :invoke :write 1\n0 :ok :write 1\n{name} :invoke :read nil\n{name} :ok :read 2\n",
       1, "needs 2") for name in (":reader", "c1", '"a"', "-1")),
    ("a keyword process that is no client", REGISTER % "1" + "{:process :clock, :type :ok, :f :bump}", 0, "2 operations"),
    ("a :client beside the :process",
     '{:process 0, :client "a", :type :invoke, :f :read}{:process 1, :client "a", :type :invoke, :f :read}', 0, ""),
    ("times since 1970, one process after the other",
     "".join(f"{{:process {process}, :type :{kind}, :f :{function}, :value 1, :time {17 * 10**17 + time}}}\n" for
             process, kind, function, time in [(0, "invoke", "write", 30), (0, "ok", "write", 40),
                                               (1, "invoke", "read", 10), (1, "ok", "read", 20)]), 1, "needs 1"),
    ("a comment that ends in CR among lines that end in LF",
     "octo-history 1\n1 1 2 set k a = ok\n# note\r1 3 4 get k = b\n", 1, "needs b"),
    ("a cas that a log has as refused", "0 :invoke :write 3\n0 :ok :write 3\n0 :invoke :cas [3 4]\n0 :fail :cas [3 4]\n",
     1, "anything but 3"),
    ("a cas that a log has as failed for a reason",
     "0 :invoke :write 3\n0 :ok :write 3\n0 :invoke :cas [3 4]\n0 :fail :cas [3 4] :connection-refused\n", 0, ""),
]

# The spellings in one row are equal in Clojure, and differ from those in all other rows.
VALUES = [
    ["8", "+8", "8N", "0x8", "0X08N", "010", "2r1000", "36R8", "16/2", "^:meta 8", "#_7 8"],
    ["-8", "-0x8", "-24/3"], ["0", "-0", "00", "0/5"], ["10", "0xA", "0xa"], ["23", "36rN"], ["08"],
    ["18446744073709551624", "0x10000000000000008N"], ["9" * 50, "+" + "9" * 50 + "N"], ["9" * 49 + "8"],
    ["8.0", "8.", "0.8e1", "80E-1", "8.0000000000000000001"], ["-8.0"], ["0.0", "-0.0", "0e9"], ["8.000000000000002"],
    ["8M", "8.00M", "0.08e+2M", "80e-1M"], ["80M"], ["0.8M"], ["-8M"], ["0M", "-0.00M"], ["8.0000000000000000001M"],
    ["1/2", "2/4"], ["-1/2"], ["0.5"], ["##NaN"], ["##Inf"], ["##-Inf"], ["true"], ["false"], ["nil"],
    ['"8"', r'"\u0038"', r'"\70"'], ['"nil"'], ['""'], ['"a"'], ['#"a"'], ['"a b"'], ['"a  b"'], ['"a,b"'],
    [r'"\t\"\\"', r'"\u0009\u0022\u005C"'], [r'"\n"'], [r'"\\n"'], ['"é😀"', r'"\u00e9\uD83D\ude00"'],
    [r"\a", r"\u0061", r"\o141"], [r"\newline", r"\u000a"], [r"\n"], [r"\)"], [":a"], ["a"], [":x/a"], [":xa"], ["#'a"],
    ["[1 2]", "(1 2)", "[ 1, 2N ]", "[1 #_[3] 2]"], ["[2 1]"], ["[12]"], ["[[1] 2]"], ["[1 [2]]"], ["[]", "()"], ["[nil]"],
    ["#{1 2}", "#{2, 1}"], ["{1 2}"], ["{2 1}"], ["{}"], ["#{}"], ["[#{}]"], ['["a"]', r'("\u0061")'], ["[a]"],
    ["{:a 1, :b 2}", "{:b 2 :a 1}"], ["{:a 2, :b 1}"], ["{:a 1}"], ["{:a 1, :b nil}"],
    ["{:k #{[1 {:x 1 :y 2}] 3}, {1 2 3 4} ()}", "{{3 4, 1 2} [] :k #{3 (1 {:y 2 :x 0x1})}}"],
    ["#:x{:a 1, :_/b 2, :y/c :d, nil 3}", "{:x/a 1, :b 2, :y/c :d, nil 3}"],
    ["#x 8", "#x 8N"], ["#y 8"], ["#x #y 8"], ["#x nil"], ["#x{:a 1, :b 2}", "#x {:b 2, :a 1}"], ["[#x 8]"],
    ['#inst "2024-03-01T00:30:00.50Z"', '#inst"2024-02-29T23:00:00.5-01:30"'], ['#inst "2024-03-01T00:30:00.05Z"'],
    ['#inst "2024"', '#inst "2024-01-01T00:00:00.000-00:00"', '#inst "2023-12-31T23:00-01:00"'], ['"2024"'],
    ['#uuid "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"', '#uuid "F81D4FAE-7DEC-11D0-A765-00A0C91E6BF6"'],
    ["[" * 60 + "]" * 60, "(" * 60 + ")" * 60],
]

# What it is, the text, the line, what the message mentions.
REFUSED = [
    ("nothing", "", 1, "empty"),
    ("only blanks", "\n  \n", 1, "empty"),
    ("no operation", "[]", 1, "no operation"),
    ("prose", "Dear Sir,\nthis is none.\n", 1, "no history"),
    ("JSON without a function", '[{"process": 0}]', 1, "without :f"),
    ("JSON with a comment", '[{"process": 0}] # end', 1, "JSON"),
    ("another version", "octo-history 2\n", 1, "octo-history 1"),
    ("a line that was cut off", "octo-history 1\n1 2 3 set k v = ok\n1 2 3 se", 3, "is incomplete"),
    ("a wrong word", "octo-history 1\n1 2 3 put k v = ok\n", 2, "get|set"),
    ("a wrong answer", "octo-history 1\n1 2 3 set k v = yes\n", 2, "yes is no answer to set"),
    ("a wrong escape", "octo-history 1\n1 2 3 get k = a%2\n", 2, "hexadecimal"),
    ("an answer before the call", "octo-history 1\n1 3 2 get k = a\n", 2, "before it is called"),
    ("an answer without a time", "octo-history 1\n1 3 - get k = a\n", 2, "no time"),
    ("an answer without a call", "0 :invoke :read nil\n0 :ok :read 1\n0 :ok :read 1\n", 3, "no call"),
    ("an answer to something else", "0 :invoke :read nil\n0 :ok :write 1\n", 2, "line 1"),
    ("two calls at a time", "0 :invoke :read nil\n\n0 :invoke :read nil\n", 3, "line 1"),
    ("an unknown type", "0 :invoke :read nil\n0 :okay :read 1\n", 2, ":okay"),
    ("an unknown function", "{:process 0, :type :invoke, :f :push, :value 1}", 1, ":push"),
    ("an event without a process", "{:type :invoke, :f :read}", 1, ":process"),
    ("a cas of one value", "{:process 0, :type :invoke, :f :cas, :value 1}", 1, "[EXPECTED NEW]"),
    ("an index twice", "{:process 0, :type :invoke, :f :read, :index 1}\n{:process 0, :type :ok, :f :read, :index 1}", 2,
     "line 1"),
    ("a vector that is not closed", "[{:process 0, :type :invoke, :f :read}\n", 2, "too early"),
    ("a wrong bracket", "[{:process 0,\n :type :invoke, :f :read])", 2, "bracket"),
    ("two events in one line", "0 :invoke :read nil\n0 :ok :read 1 1 :invoke :write 2\n", 2, "1 :invoke :write"),
    ("two logged events in one line", (LOGGED % "0 :invoke :cas [1 2]").strip() + LOGGED % "0 :ok :cas [1 2]", 1, "0 :ok :cas"),
    ("an event after the nemesis", "0 :invoke :read nil\n:nemesis :info :stop nil0 :ok :read 1\n", 2, "0 :ok :read"),
    ("an event inside a message", "0 :invoke :read nil\ndownloading 50% 0\t:ok\t:read\t1\n", 2, "looks like an event"),
    ("a damaged event among messages", "starting\n0 :invoke :read nil\n0 :okay :read 1\n", 3, ":okay"),
    ("a logged event that was cut off", LOGGED % "0 :invoke :read nil" + LOGGED % "0 :o", 2, ":o"),
    ("an event that was cut off", "0 :invoke :read nil\n0\n", 2, "nothing"),
    ("an unknown function among messages", "starting\n0 :invoke :read nil\n1 :invoke :push 1\n", 3, ":push"),
    ("a bracket in place of a value", "0 :invoke :read nil\n0 :ok :read ]\n", 2, "not closed"),
    ("deep nesting in a log", "0 :invoke :write " + "[" * 65 + "]" * 65, 1, "64 deep"),
    ("two test runs", LOG_START + LOG_START, LOG_START.count("\n") + 7, "second test run"),
    ("a client with an unknown function",
     "{:process :a, :type :invoke, :f :read}\n{:process :a, :type :ok, :f :read}\n{:process :a, :type :invoke, :f :push}", 3,
     "is a client"),
    ("an answer for another key", edn(("write", "[1 5]"), ("read", "[1 nil]", "[2 5]")), 4, "different key"),
    ("a member twice", "{:process 0, :type :invoke, :f :write, :value 1, :value 2}", 1, ":value twice"),
    ("a duplicate key", edn(("write", "1"), ("write", "{:a 1, :a 2}")), 3, "duplicate"),
    ("a duplicate element", edn(("read", "#{[1] (1N)}")), 2, "duplicate"),
    ("half a map", edn(("write", "[{:a}]")), 1, "without a value"),
    ("a tag without a value", edn(("write", "[#x]")), 1, "incomplete"),
    ("deep nesting", edn(("write", "[" * 100000 + "]" * 100000)), 1, "64 deep"),
    ("an append of a list", '{:process 0, :type :invoke, :f :append, :value "1"}\n'
     '{:process 1, :type :invoke, :f :read}\n{:process 1, :type :ok, :f :read, :value [1]}', 3, "list"),
]


def run(*words, data=None):
    return execute(PROGRAM, *words, input=data, text=False)


def run_limited(mebibytes, *words, data=None):
    """Runs the program as `ulimit -v` would."""
    return execute(PROGRAM, *words, input=data,
                   preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (mebibytes << 20,) * 2), text=False)


def crowded(rng, clients=64, count=2000, unknown=0.02):
    """What so many clients do to one key, each in turn; some are never answered, and may be done late."""
    kinds = rng.choices(("get", "set", "cas", "append", "del"), (50, 35, 8, 4, 3), k=count)
    lines, events, value, known = [], [(client, client, None) for client in range(clients)], None, "0,"
    numbers = itertools.count(clients)
    heapq.heapify(events)
    while events:
        now, number, asked = heapq.heappop(events)
        if asked is None and kinds:  # it asks
            kind, mine = kinds.pop(), f"{len(kinds)},"
            words = {"get": "", "del": "", "cas": f" {known} {mine}"}.get(kind, f" {mine}")
            lost = rng.random() < unknown
            if not lost or rng.random() < 0.6:
                wait = rng.randint(1, 200000) if lost and rng.random() < 0.3 else rng.randint(1, 1500)
                heapq.heappush(events, (now + wait, next(numbers), (now, kind, words, mine, known, lost)))
            if lost:
                lines.append(f"{number} {now} - {kind} k{words} = ?")
                heapq.heappush(events, (now + 5000, next(numbers), None))
        elif asked is not None:  # it is done
            called, kind, words, mine, expected, lost = asked
            answer = {"get": value or "-", "set": "ok", "append": len((value or "") + mine),
                      "cas": "ok" if value == expected else "no", "del": int(value is not None)}[kind]
            if kind in ("set", "append") or answer == "ok":
                value = (value or "") + mine if kind == "append" else mine
            value = None if kind == "del" else value
            if not lost:
                back = now + rng.randint(1, 1500)
                lines.append(f"{number} {called} {back} {kind} k{words} = {answer}")
                known = mine if answer == "ok" else known
                heapq.heappush(events, (back + 1, next(numbers), None))
    return "octo-history 1\n" + "\n".join(lines) + "\n"


def jepsen_events(rng, functions, value, clients, count=300):
    """(process, type, function, value) of clients of one key. Each operation is done at some time between its call and
    its answer; a few writes are never answered, done or not. Returns what the key holds in the end, too."""
    events, numbers, lost = [], itertools.count(1), itertools.count(clients)

    def client(process):
        nonlocal value
        while (number := next(numbers)) <= count:
            function = rng.choice(functions)
            reads = function in ("read", "get")
            mine = f"x {number % 200} y" if function in ("put", "append") else rng.randrange(5)
            asked = None if reads else [rng.randrange(5), mine] if function == "cas" else mine
            events.append((process, "invoke", function, asked))
            yield
            unknown = not reads and rng.random() < 0.02
            refused = function == "cas" and value != asked[0]
            if not (reads or refused or unknown and rng.random() < 0.5):
                value = value + mine if function == "append" else mine
            answer = (process, "info" if unknown else "fail" if refused else "ok", function, value if reads else asked)
            yield
            events.append(answer)
            process = next(lost) if unknown else process

    running = [client(process) for process in range(clients)]
    while running:
        if next(one := rng.choice(running), "over") == "over":
            running.remove(one)
    return events, value


def jepsen_text(events, line):
    return "".join(line % (*event, json.dumps(value).replace("null", "nil").replace(",", "")) for *event, value in events)


class OctoCheck(unittest.TestCase):
    def test_bad_usage_says_what_was_expected(self):
        for words, mention in BAD_USAGE:
            with self.subTest(words):
                done = run(*words)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(mention, done.stderr.decode())
                self.assertEqual(done.stderr.count(b"\n"), 1)
                self.assertEqual(done.stdout, b"")

    def test_help_and_manual_know_the_same_flags(self):
        flags = set(re.findall(r"^  .*?(--[a-z-]+)", run("--help").stdout.decode(), re.M))
        self.assertGreater(len(flags), 8)
        manual = (ROOT / "docs/octo-check.1.scd").read_text()
        self.assertEqual(set(re.findall(r"^\*.*(--[a-z-]+)\*", manual, re.M)), flags)

    def test_histories(self):
        for name, text, status, mention in HISTORIES:
            with self.subTest(name):
                done = run("-", data=text.encode())
                self.assertEqual(done.returncode, status, done.stdout.decode() + done.stderr.decode())
                self.assertIn(mention, done.stdout.decode())

    def test_an_encoding_is_not_guessed(self):
        text = HISTORIES[0][1]
        for data, mention in ((text.encode("utf-16-be"), b"byte-order mark"), (text.encode("utf-16-le"), b"byte-order mark"),
                              (text.encode("utf-16")[:-1], b"damaged UTF-16")):
            done = run("-", data=data)
            self.assertEqual(done.returncode, 2)
            self.assertIn(mention, done.stderr)

    def test_histories_as_people_save_them(self):
        for name, text, status, _ in HISTORIES:
            for how, data in {
                "with a mark": b"\xef\xbb\xbf" + text.encode(),
                "with CRLF": text.replace("\n", "\r\n").encode(),
                "with CR": text.replace("\n", "\r").encode(),
                "as UTF-16": text.encode("utf-16"),
                "as UTF-16, the other way": b"\xfe\xff" + text.encode("utf-16-be"),
                "without a last newline": text.rstrip("\n").encode(),
                "with blank lines": ("\n \n" + text.replace("\n", "\n\n")).encode(),
                "with blanks at the ends of lines": text.replace("\n", " \t\n").encode(),
            }.items():
                with self.subTest(f"{name}, {how}"):
                    done = run("-", data=data)
                    self.assertEqual(done.returncode, status, done.stdout.decode() + done.stderr.decode())

    def test_what_cannot_be_read_is_said_with_its_line(self):
        for name, text, line, mention in REFUSED:
            with self.subTest(name):
                done = run("-", data=text.encode())
                message = done.stderr.decode()
                self.assertEqual(done.returncode, 2, done.stdout.decode() + message)
                self.assertTrue(message.startswith(f"octo-check: -:{line}: "), message)
                self.assertIn(mention, message)
                self.assertEqual(message.count("\n"), 1)
                answer = json.loads(run("--json", "-", data=text.encode()).stdout)
                self.assertEqual((answer["verdict"], answer["line"]), ("refused", line))

    def test_compressed_files_are_named(self):
        done = run("-", data=gzip.compress(OCTO.encode()))
        self.assertEqual(done.returncode, 2)
        self.assertIn("gzip", done.stderr.decode())

    def test_flags_overrule_what_is_seen(self):
        failed = b"0 :invoke :write 3\n0 :ok :write 3\n0 :invoke :cas [3 4]\n0 :fail :cas [3 4]\n"
        self.assertEqual(run("--failed-cas", "nothing", "-", data=failed).returncode, 0)
        failed = b"{:process 0, :type :invoke, :f :cas, :value [0 1]}{:process 0, :type :fail, :f :cas}"
        self.assertEqual(run("--failed-cas=different", "--initial=0", "-", data=failed).returncode, 1)
        self.assertEqual(run("--failed-cas=different", "--initial=0", "-", data=failed[:-1] + b" :error nil}").returncode, 1)
        first = b"{:process 0, :type :invoke, :f :read}{:process 0, :type :ok, :f :read, :value %s}"
        for value, initial, status in [(b"0", None, 1), (b"0", "0", 0), (b"5", None, 1), (b"5", "5", 0), (b"0", "5", 1),
                                       (b"0", "nil", 1)]:
            flags = [] if initial is None else ["--initial", initial]
            self.assertEqual(run(*flags, "-", data=first % value).returncode, status, (value, initial))
        self.assertEqual(run("--model", "kv", "-", data=first % b'""').returncode, 0)
        self.assertEqual(run("--model", "register", "-", data=failed).returncode, 2)
        self.assertEqual(run("--format", "log", "-", data=failed).returncode, 2)

    def verdicts(self, texts):
        with tempfile.TemporaryDirectory() as folder:
            paths = [pathlib.Path(folder) / str(number) for number in range(len(texts))]
            for path, text in zip(paths, texts):
                path.write_bytes(text.encode())
            verdicts = [json.loads(line)["verdict"] for line in run("--json", *paths).stdout.splitlines()]
        self.assertEqual(len(verdicts), len(texts))
        return verdicts

    def test_equal_values_and_keys_may_be_spelled_differently(self):
        cases = []
        for first, other in ((row[0], other) for row in VALUES for other in row):
            cases += [(edn(("write", first), ("read", other)), "ok"),
                      (f"0 :invoke :write {other}\n0 :ok :write {other}\n0 :invoke :read nil\n0 :ok :read {first}\n", "ok"),
                      (edn(("write", f"[{first} 1]"), ("read", f"[{other} nil]", f"[{other} nil]")), "broken")]
        for (text, expected), verdict in zip(cases, self.verdicts([text for text, _ in cases])):
            self.assertEqual(verdict, expected, text)

    def test_different_values_are_told_apart(self):
        firsts = [row[0] for row in VALUES]
        writes = [[("write", other) for other in firsts if other != first] for first in firsts]
        # The writes are concurrent with the read, so it could return any of them.
        texts = [edn(("write", ":start")) + "{:process 1, :type :invoke, :f :read}\n" + edn(*others) +
                 f"{{:process 1, :type :ok, :f :read, :value {first}}}\n" for first, others in zip(firsts, writes)]
        for first, verdict in zip(firsts, self.verdicts(texts)):
            self.assertEqual(verdict, "broken", first)

    def test_the_initial_value_is_a_value(self):
        for initial, text, status in [
            (" {:b 2 :a 1} ", edn(("read", "{:a 1, :b 2}")), 0),
            ("0", edn(("append", "[1 1]"), ("get", "[1 nil]", '[1 "01"]'), ("get", "[2 nil]", "[2 0]")), 0),
            *((bad, REGISTER % "1", 2) for bad in ("[1", "1 2", '"a', "]", "#{1 1}", "[" * 1000)),
        ]:
            self.assertEqual(run("--initial", initial, "-", data=text.encode()).returncode, status, initial)

    def test_what_a_read_of_nil_means(self):
        pending = "{:process 1, :type :invoke, :f :write, :value 1}\n{:process 2, :type :invoke, :f :write, :value 0}\n"
        for text, absent, unwritten in [
            (edn(("read", "nil"), ("read", "0"), ("read", "nil"), ("cas", "[0 1]")), 1, 0),
            (edn(("write", "1"), ("read", "nil")), 1, 1),
            (edn(("write", "0"), ("read", "nil")), 1, 1),
            (edn(("write", "nil"), ("read", "nil")), 0, 0),
            (edn(("write", "[1 1]"), ("read", "[2 nil]", "[2 nil]")), 1, 0),
            (pending + edn(("read", "nil"), ("read", "1")), 1, 0),
            (pending + edn(("read", "1"), ("read", "nil")), 1, 1),
        ]:
            for flags, status in [([], unwritten), (["--nil-read=unwritten"], unwritten), (["--nil-read=absent"], absent),
                                  (["--nil-read=nothing"], 0)]:
                with self.subTest(text=text, flags=flags):
                    self.assertEqual(run("--initial=0", *flags, "-", data=text.encode()).returncode, status)
        self.assertIn(b"1 operation", run("--nil-read=nothing", "-", data=(REGISTER % "nil").encode()).stdout)
        self.assertEqual(run("--initial=0", "-", data=b"0 :invoke :read nil\n0 :ok :read nil\n").returncode, 1)

    def test_without_steps_it_is_undecided(self):
        text = "octo-history 1\n" + "".join(f"{i} {i} {1000 + i} set k {i} = ok\n" for i in range(1, 300))
        text += "999 2000 2001 get k = nobody\n"
        done = run("--steps", "100", "-", data=text.encode())
        self.assertEqual(done.returncode, 4)
        self.assertIn("--steps", done.stdout.decode())
        self.assertEqual(json.loads(run("--steps=9", "--json", "-", data=text.encode()).stdout)["verdict"], "undecided")

    def test_limited_memory_never_gives_a_wrong_verdict(self):
        if b"__asan_init" in (program := pathlib.Path(PROGRAM).read_bytes()) or b"__tsan_init" in program:
            self.skipTest("a sanitizer reserves terabytes of address space")
        self.assertEqual(run_limited(32, "--memory=16384GiB", "-", data=OCTO.encode()).returncode, 0)
        self.assertIn(b"client 0 read 1 from the register, but client 0 had changed it to 2 before", run_limited(32, "-", data=edn(("write", 1), ("write", 2), ("read", 1)).encode()).stdout)
        octo = "octo-history 1\n" + "".join(f"1 {2 * i} {2 * i + 1} set k {i} = ok\n" for i in range(60000))
        writes = edn(*(("write", i) for i in range(60000)))
        for text, status in [(octo, 0), (writes + edn(("read", 0)), 1)]:
            outputs = [run_limited(limit, "-", data=text.encode()) for limit in (12, 16, 24, 32, 48, 128)]
            statuses = [done.returncode for done in outputs]
            self.assertEqual((statuses[0], statuses[-1], set(statuses)), (4, status, {4, status}), outputs)
            self.assertIn(b"not enough memory", outputs[0].stdout)
            self.assertTrue(any(b"limit of the process" in done.stdout for done in outputs), outputs)
        self.assertEqual(json.loads(run_limited(12, "--json", "-", data=writes.encode()).stdout)["verdict"], "undecided")
        done = run("--memory=1MiB", "-", data=octo.encode())
        self.assertEqual((done.returncode, done.stdout.count(b"\n")), (4, 2))
        self.assertIn(b"--memory", done.stdout)

    def test_a_file_beyond_the_limit_is_refused_before_it_is_read(self):
        with tempfile.NamedTemporaryFile() as file:
            file.write(OCTO.encode())
            file.truncate(5 << 30)
            before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss
            done = run(file.name)
        self.assertEqual(done.returncode, 2)
        self.assertIn(b"is larger than 4 GiB", done.stderr)
        self.assertLessEqual(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss, max(before, 1 << 20))

    def test_unknown_outcomes_among_many_clients_are_decided(self):
        for seed in (8, 20, 21):
            with self.subTest(seed):
                text = crowded(random.Random(seed))
                self.assertEqual(run("--steps=2000000", "-q", "-", data=text.encode()).returncode, 0)

    def test_long_histories_of_jepsen_knossos_and_porcupine(self):
        register = ("read", "write", "cas")
        for whole, line, functions, initial, (old, new) in (
                ("%s", "INFO  jepsen.util - %d\t:%s\t:%s\t%s\n", register, None, (7, 8)),
                ("[%s]", " {:process %d, :type :%s, :f :%s, :value %s}\n", register, 0, (7, 8)),
                ("%s", '{:process %d, :type :%s, :f :%s, :key "0", :value %s}\n', ("get", "put", "append"), "", "ab")):
            read, write = functions[:2]
            for seed in range(15):
                events, last = jepsen_events(random.Random(seed), functions, initial, clients=1 + seed % 8)
                for status, end in ((0, [(read, last)]), (1, [(write, old), (write, new), (read, old)])):
                    with self.subTest(line=line, seed=seed, status=status):
                        after = [(999, kind, function, None if (kind, function) == ("invoke", read) else value)
                                 for function, value in end for kind in ("invoke", "ok")]
                        flags = ["--initial=0"] if initial == 0 else []
                        done = run(*flags, "-", data=(whole % jepsen_text(events + after, line)).encode())
                        self.assertEqual(done.returncode, status, done.stdout.decode() + done.stderr.decode())

    def test_values_that_come_again_among_many_clients_are_decided(self):
        line = '{:process %d, :type :%s, :f :%s, :key "0", :value %s}\n'
        for seed in range(5):
            events, last = jepsen_events(random.Random(seed), ["get", "append"] * 5 + ["put"], "", clients=16)
            for status, seen in ((0, last), (1, last + "garbled")):
                with self.subTest(seed=seed, status=status):
                    text = jepsen_text(events + [(999, "invoke", "get", None), (999, "ok", "get", seen)], line)
                    self.assertEqual(run("--steps=5000000", "-q", "-", data=text.encode()).returncode, status)

    def test_several_files(self):
        with tempfile.TemporaryDirectory() as folder:
            good, bad, none = (pathlib.Path(folder) / name for name in ["good", "bad", "none"])
            good.write_text(OCTO)
            bad.write_text(REGISTER % "2")
            self.assertEqual(run(good, good).returncode, 0)
            self.assertEqual(run("-q", "--", good).stdout, b"")
            self.assertEqual(run(good, none).returncode, 2)
            self.assertEqual(run(none, bad, good).returncode, 1)
            self.assertEqual(run("-q", good).stdout, b"")
            lines = [json.loads(line) for line in run("--json", good, bad, none).stdout.splitlines()]
            self.assertEqual([line["verdict"] for line in lines], ["ok", "broken", "refused"])
            self.assertEqual((lines[1]["order"], lines[1]["called_line"], lines[1]["answered_line"]), ([1], 3, 4))
            self.assertEqual((lines[1]["needs"], lines[1]["holds"]), ("2", "1"))


if __name__ == "__main__":
    unittest.main()
