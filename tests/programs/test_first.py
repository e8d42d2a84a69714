#!/usr/bin/env python3
"""A first test: --init, --try, and what a report says about a test that does not start.

usage: test_first.py BUILD [Init | Trials | Mistakes | Long]
"""
import json
import os
import re
import resource
import shutil
import signal
import unittest

from scenario import BUILD, EXAMPLES, Case

KINDS = "server", "cluster", "queue", "store", "client"


class FirstCase(Case):
    def init(self, kind, name=None):
        self.folder = self.home / (name or kind)
        self.folder.mkdir()
        return self.tool("octo-sim", "--init", kind, status=0).stdout

    def edit(self, name, old, new):
        text = (self.folder / name).read_text()
        self.assertIn(old, text)
        (self.folder / name).write_text(text.replace(old, new, 1))

    def names(self):
        return sorted(path.name for path in self.folder.iterdir())


class Init(FirstCase):
    def test_it_writes_the_examples_and_the_next_command(self):
        for kind in KINDS:
            self.assertRegex(self.init(kind), r"(?m)^  \S*octo-sim octo.yaml --try\n  \S*octo-sim octo.yaml --findings .*\n"
                                              r".* \S*docs/programs/guide.md$")
            for example in (EXAMPLES / "first" / kind).glob("*.*"):
                self.assertTrue((self.folder / example.name).read_text().endswith(example.read_text()), example)
                self.assertIn("EDIT", example.read_text())
            first_line = (self.folder / "octo.yaml").read_text().splitlines()[0]
            schema = json.loads((self.folder / first_line.removeprefix("# yaml-language-server: $schema=")).read_text())
            self.assertIn("programs", schema["properties"])

    def test_it_writes_all_files_or_none(self):
        self.init("server")
        for name in self.names():
            self.folder = self.home / f"with-{name}"
            self.folder.mkdir()
            (self.folder / name).symlink_to("nowhere")
            self.assertIn(f"'{name}' exists", self.tool("octo-sim", "--init", "server", status=2).stderr)
            self.assertEqual(self.names(), [name])
            (self.folder / "nowhere").write_text("mine")
            self.tool("octo-sim", "--init=server", status=2)
            self.assertEqual((self.folder / name).read_text(), "mine")

    def test_a_write_that_fails_leaves_nothing(self):
        def limit():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (1200, 1200))

        self.assertIn("File too large", self.tool("octo-sim", "--init", "store", status=2, preexec_fn=limit).stderr)
        self.assertEqual(self.names(), [])

    def test_bad_usage_writes_nothing(self):
        for words, text in [(["serve"], "server, cluster, queue, store, client, compose, machine or engine"), (["server/"], "not 'server/'"), ([""], "--init"),
                            (["store", "--seed", 1], "no other flag"), (["compose"], "compose")]:
            self.assertIn(text, self.tool("octo-sim", "--init", *words, status=2).stderr)
            self.assertEqual(self.names(), [])

    def test_compose_names_the_images(self):
        (self.folder / "compose.yaml").write_text("services:\n  db:\n    image: redis:7\n")
        compose = self.folder / "docker-compose"
        compose.write_text("""#!/bin/sh\necho '{"name": "demo", "services": {"db": {"image": "redis:7"}}}'\n""")
        compose.chmod(0o755)
        self.assertRegex(self.tool("octo-sim", "--init", "compose", env={"PATH": str(self.folder)}, status=0).stdout,
                         r"(?m)^  docker save --output images.tar redis:7\n  \S*octo-sim octo.yaml --try$")
        self.assertIn("compose: .", (self.folder / "octo.yaml").read_text())


class Trials(FirstCase):
    def trial(self, *words, status=0, scenario="test.yaml"):
        """Returns the output without the times."""
        return re.sub(r"(?m)^ *\d+\.\d+ s  ", "", self.tool("octo-sim", scenario, "--try", *words, status=status).stdout)

    def assert_shows(self, text, *lines):
        self.assertRegex(text, "(?s)" + ".*".join(map(re.escape, lines)))

    def test_a_server(self):
        self.init("server")
        self.assert_shows(self.trial("--fail-on-warning", scenario="octo.yaml"), "n1 listens on 0.0.0.0:7000\n",
                          'c1 gets    {"f":"add","value":1,"node":"n1"}\nc1 answers {"type": "ok"}\n', '"value": [1]}',
                          '{"f":"remove","value":1,', '"value": [4]}',
                          "n1 has stopped in good order\nn1 starts again\nn1 listens", '"value": [4]}',
                          "\ntry: ok", " octo.yaml --findings findings --for 10m\n")

    def test_a_cluster(self):
        self.init("cluster")
        self.assert_shows(self.trial("--fail-on-warning", scenario="octo.yaml"), "is the leader\n", '"add"', '"remove"',
                          *(f"the action '{name}' succeeds" for name in ("snapshot", "transfer", "join", "leave")),
                          "n4 starts again", '"local"', "\ntry: ok")

    def test_a_queue(self):
        self.init("queue")
        self.assert_shows(self.trial("--fail-on-warning", scenario="octo.yaml"), '"add"', "broker1 starts again",
                          "worker2 starts again", '"value": [1]}', "\ntry: ok")

    def test_a_store(self):
        self.init("store")
        self.assert_shows(self.trial("--fail-on-warning", scenario="octo.yaml"), '"put"', '"get"', '"batch"', '"delete"', '"scan"',
                          "n1 has two operations at once:\n", '"put"', '"put"',
                          "n1 has closed the store\nn1 starts again\n", '"scan"', '["k3", "v4-', "\ntry: ok")

    def test_a_client(self):
        self.init("client")
        self.assert_shows(self.trial("--fail-on-warning", scenario="octo.yaml"), '"write"', '"read"',
                          "c1 has two operations at once:\n", '"write"', '"write"', "starts again", '"read"',
                          "\ntry: ok")

    def test_a_restart_that_loses_data(self):
        self.init("server")
        self.edit("server.py", '"set.json" in os.listdir()', "False")
        self.edit("octo.yaml", "recovery: 10s", "recovery: 1s")
        self.assert_shows(self.trial(scenario="octo.yaml", status=1), "starts again", '"value": []', "try: broken: consistency")
        self.edit("octo.yaml", "programs:", "faults: {kill: off, terminate: off}\nprograms:")
        self.assertNotIn("again", self.trial(scenario="octo.yaml"))

    def test_each_function_of_each_workload_is_performed(self):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        for workload, functions in FUNCTIONS.items():
            with self.subTest(workload):
                self.scenario(node=f"exec $OCTO_FILES/workloads serve {workload}", workload=workload, functions=functions,
                              invoke="exec $OCTO_FILES/workloads invoke", more="faults: {kill: off, terminate: off}\n")
                self.assertEqual(set(re.findall(r'"f":"(\w+)"', self.trial())), set(functions.split()))

    def test_a_write_finds_its_node_and_a_function_that_keeps_failing_is_named(self):
        answers = """while read -r op; do case $op in
            *add*n[13]*) echo '{"type":"fail","error":"a replica"}';;
            *add*) op=${op#*value\\":}; echo ${op%%,*} >>set; echo '{"type":"ok"}';;
            *) echo "{\\"type\\":\\"ok\\",\\"value\\":[$(touch set; paste -sd, set)]}";; esac; done"""
        self.scenario(nodes=3, workload="set", invoke=answers)
        self.assert_shows(self.trial(), '"node":"n2"}\nc1 answers {"type":"ok"}', "n1 starts again", "n2 is asked", "n3 starts again")
        self.scenario(workload="set", invoke=answers)
        self.assert_shows(self.trial(status=1), "the function 'add' keeps failing", "a replica")

    def test_each_action_runs_once(self):
        self.scenario(nodes=4, spares=0, check="true", settle="100ms", more="""faults: {never: off, compact: on}
actions:
  join: {run: 'test $OCTO_TARGET = n1', before: start}
  never: 'false'
  compact: 'true'
  picky: test $OCTO_TARGET = n3
  leave: {run: 'true', after: stop}
""")
        text = self.trial()
        self.assertEqual(re.findall(r"the action '(\w+)' succeeds", text), ["compact", "picky", "leave", "join"])
        self.assert_shows(text, "n1 is the target of the action 'picky'\nthe action 'picky' fails: it exits with status 1",
                          "n3 is the target of the action 'picky'", "n4 starts again", "try: ok")

    def test_it_says_why_an_action_fails(self):
        for action, lines in [
                ("echo no such member; exit 7", ["the action 'act' fails without any fault", "status 7", "of act\n    no such member"]),
                ("{run: sleep 100, timeout: 1s}", ["the action 'act' fails without any fault", "its 'timeout'"]),
                ("{run: 'true', after: start}\n  leave: {run: 'true', after: stop}", ["the action 'act' finds no target", "see 'spares'"]),
                ("{run: 'true', after: stop}", ["the action 'act' finds no target", "see 'stop-budget'"]),
                ("{run: 'true', on: leader}", ["the action 'act' finds no target", "the text of 'leader'"])]:
            self.scenario(check="true", leader="leads", recovery="1s", more=f"actions:\n  act: {action}\n")
            self.assert_shows(self.trial(status=1), "try: broken", *lines)

    def test_faults_steps_and_requirements_are_off(self):
        self.scenario(mix="swarm", node="echo data >data; sync; echo saved; exec sleep 1000", more=(
            "edition: 2\nfaults: {power-loss: on, disk-write-error: on}\nrequire: {power-loss: 2}\n"
            "steps:\n  - at 100ms pause n1 for 200ms\n"), **{"check-node": "grep -q data data"})
        for seed in 1, 16:
            self.assertEqual(self.trial("--seed", seed, "--fail-on-warning").split("try: ok")[0].splitlines(), [
                "n1 starts", "n1 is asked to stop", "n1 has stopped in good order", "n1 starts again",
                *["n1: the command 'check-node' passes"] * 2])

    def test_a_client_that_prints_its_own_operations(self):
        self.scenario(clients=1, client="while echo 0 :invoke :write 1; sleep 0.3; echo 0 :ok :write 1; do :; done")
        self.assert_shows(self.trial(), "c1 prints 0 :ok :write 1\nn1 is asked", "again\nc1 prints 0 :ok :write 1\ntry: ok")

    def test_services_are_restarted_but_not_jobs(self):
        (self.folder / "test.yaml").write_text(
            "edition: 2\nprograms: {time: 1s}\nroles:\n  db: {node: 'touch up; exec sleep 1000', health: test -e up}\n"
            "  migrate: {node: 'true', job: on}\n")
        text = self.trial()
        self.assert_shows(text, "db1 is healthy", "the cluster serves", "db1 starts again", "db1 is healthy", "try: ok")
        self.assertNotIn("migrate1 starts again", text)

    def test_a_failure_shows_the_last_ten_lines(self):
        for command in "node", "setup", "setup-once":
            self.scenario(workload="set", invoke="sleep 1000", **{command: "seq 30; exit 3"})
            text = self.trial(status=1)
            self.assertIn("of n1, its last lines\n" + "".join(f"    {line}\n" for line in range(21, 31)), text)
            self.assertNotIn("replay", text)

    def test_setup_once_is_no_stage_of_the_trial(self):
        self.scenario(**{"setup-once": "sleep 5; echo data >data", "check-node": "grep -q data data"})
        self.assert_shows(self.trial(), "n1 starts\n", "n1 starts again", "try: ok")

    def test_bad_usage(self):
        self.scenario(check="true")
        for words in ["--try"], ["test.yaml", "--try", "--seeds", "1..2"], ["test.yaml", "--try", "--record", "plan"]:
            self.assertIn("--try ", self.tool("octo-sim", *words, status=2).stderr)


FUNCTIONS = {"register": "read write cas", "set": "add read", "list-append": "txn", "log": "send poll",
             "queue": "enqueue dequeue abandon", "lock": "acquire release", "bank": "transfer read"}
SERVER, CLIENT = "python3 $OCTO_FILES/server.py", "python3 $OCTO_FILES/client.py"
ANSWER = "print(json.dumps(answer), flush=True)"
FORM = 'one line of JSON whose "type" is "ok", "fail" or "info"'
# Each changes a file of `--init server`, and has a pattern for its cause and one for its remedy.
MISTAKES = {
    "asks localhost": ("client.py", 'op["node"]', '"localhost"',
                       r"c1 asked 127.0.0.1:7000 \d+ times in vain; n1 listens on that port", "use the host name n1"),
    "asks an address of the real network": ("client.py", 'op["node"]', '"192.168.1.5"', "asked 192.168.1.5:7000", "host name n1"),
    "asks another port": ("client.py", "7000", "7001", "asked 10.0.0.1:7001 .* n1 listens on 0.0.0.0:7000", "use a port"),
    "asks an unknown name": ("client.py", 'op["node"]', '"db.example"', "'db.example', which does not exist", "a node: n1"),
    "listens on the loopback": ("server.py", "0.0.0.0", "127.0.0.1", "n1 listens only on 127.0.0.1:7000", "listen on 0.0.0.0"),
    "listens on a foreign address": ("server.py", "0.0.0.0", "192.168.1.5", "could not bind 192.168.1.5:7000", "0.0.0.0"),
    "does not listen": ("octo.yaml", SERVER, "sleep 1000", "listens on no TCP port", "listen on 0.0.0.0:7000"),
    "names the server by a relative path": ("octo.yaml", SERVER, "python3 server.py",
                                            "n1 did not find 'server.py'", r"write \$OCTO_FILES/server.py"),
    "names the client by a relative path": ("octo.yaml", CLIENT, "./client.py",
                                            "c1 did not find 'client.py'", r"write \$OCTO_FILES/client.py"),
    "prepares with a relative path": ("octo.yaml", "  node:", "  setup-once: cat server.py\n  node:",
                                      "n1 did not find 'server.py'", r"write \$OCTO_FILES/server.py"),
    "leaves the scenario's folder": ("octo.yaml", SERVER, "$OCTO_FILES/../venv/my-server",
                                     "'..' does not lead out", "write /.*/venv/my-server, or"),
    "runs a file that is not executable": ("octo.yaml", SERVER, "$OCTO_FILES/server.py", "could not execute", r"chmod \+x"),
    "runs a program of the caller's PATH": ("octo.yaml", SERVER, "my-server", "program 'my-server': your PATH", "venv/my-server"),
    "runs a program that is not installed": ("octo.yaml", SERVER, "no-server", "program 'no-server'", "install it"),
    "needs a virtual environment": ("client.py", "import sys", "import sys, my_library",
                                    r"c1 ran /usr/\S+/python3, whereas your PATH finds \S+/venv/python3", "write /.*/venv/python3"),
    "needs a variable": ("server.py", "numbers = []", 'numbers = os.environ["MY_DATA"]', "mentions MY_DATA", "--env MY_DATA=VALUE"),
    "writes to the root": ("server.py", '"set.new", "w"', '"/var/lib/set.new", "w"', "'/var/lib/set.new'", "'container: on'"),
    "starts a server that ends": ("octo.yaml", SERVER, "true", "ended by itself", "foreground"),
    "reads all of its input": ("client.py", "sys.stdin)", "sys.stdin.readlines())", "read its input again", "answer each line"),
    "does not end the line": ("client.py", "flush=True", 'end=""', "read its input again", "flush"),
    "has no type": ("client.py", '"type": "ok", "value"', '"status": "ok", "value"', 'printed {"status": "ok"', FORM),
    "prints no JSON": ("client.py", "json.dumps(answer)", "answer", "printed {'type': ", FORM),
    "answers on standard error": ("client.py", "flush=True", "file=sys.stderr", "on standard error", "on standard output"),
    "does not read its input": ("octo.yaml", CLIENT, "true", "c1 ended without an answer", "read operations from standard input"),
    "has a syntax error": ("server.py", "while True:", "while True", "it fails before any success or fault", "--try"),
    "may need a newer Python": ("server.py", "while True:", "while True", "the cause is unknown, but n1 ran /usr/", "venv/python3"),
}


class Mistakes(FirstCase):
    def report(self, *words, scenario="octo.yaml", seed=1, **how):
        return self.tool("octo-sim", scenario, "--seed", seed, "-q", *words, status=1, **how).stdout

    def test_each_report_has_the_cause_and_the_remedy(self):
        venv = self.home / "venv"
        venv.mkdir()
        for name in "python3", "my-server":
            (venv / name).symlink_to("/usr/bin/python3")
        for number, (mistake, (name, old, new, cause, remedy)) in enumerate(MISTAKES.items()):
            with self.subTest(mistake):
                self.init("server", str(number))
                self.edit(name, old, new)
                # A client that never answers is started once for each timeout.
                self.edit("octo.yaml", "  time:", "  clients: 1\n  timeout: 100s\n  time:")
                path = "/usr/bin" if mistake == "has a syntax error" else f"{venv}:{os.defpath}"
                self.assertRegex(self.report(env={"PATH": path, "MY_DATA": "data"}),
                                 f"\n  why .*\n  cause     the test does not start: .*{cause}.*\n  remedy    .*{remedy}")

    def test_a_store_that_does_not_answer_is_explained_despite_faults(self):
        self.init("store")
        self.edit("adapter.py", "sys.stdin:", "sys.stdin.readlines():")
        self.assertRegex(self.report(), "n1 read its input again without an answer\n  remedy ")

    def test_a_finding_gets_no_cause(self):
        (self.folder / "data").touch()
        for keys in ({"check": "false"},
                     {"node": "test -e data; touch data; sleep 0.1; exit 1", "check": "true"},
                     {"node": "cat data; sleep 0.5; exit 1", "client": "echo 0 :invoke :read nil; echo 0 :ok :read nil"},
                     {"node": "test -e lock && exit 1; touch lock; exec sleep 1000", "client": "sleep 1000",
                      "more": "steps:\n  - at 100ms restart n1\n"}):
            self.scenario(**keys)
            self.assertNotRegex(self.report(scenario="test.yaml"), "cause|remedy")

    def test_a_loss_of_files_in_tmp_has_a_note(self):
        for folder in "/tmp", ".":
            self.scenario(setup=f"echo data >{folder}/data; sync {folder}/data", more="steps:\n  - at 100ms power off n1 for 100ms\n",
                          **{"check-node": "grep -q data /tmp/data"})
            self.assertEqual("note      a power loss emptied /tmp," in self.report(scenario="test.yaml"), folder == "/tmp")

    def test_a_fail_without_a_reply_has_a_note(self):
        for name, reply in ("silent", "continue"), ("refusing", 'peer.sendall(b"no\\n"); continue'):
            self.init("server", name)
            self.edit("server.py", "            save(numbers)\n", f"            if len(numbers) == 3: {reply}\n")
            self.edit("client.py", '"type": "info"', '"type": "fail"')
            self.edit("octo.yaml", "  time: 5s", "  clients: 1\n  time: 500ms")
            text = self.report("--faults", "none")
            self.assertIn("failed-but-present", text)
            self.assertEqual("that may need 'info'" in text, name == "silent")


class Long(FirstCase):
    def search(self, seeds, status):
        return self.tool("octo-sim", "octo.yaml", "--seeds", f"1..{seeds}", "-q", status=status).stdout

    def test_each_passes_as_it_is_and_finds_the_bug_that_it_mentions(self):
        for kind, name, old, new, found in [
                ("server", "server.py", "os.fsync(folder)", "", "lost"),
                ("cluster", "server.py", "self.save()  # Without", "# Without", "lost; |the replicas differ"),
                ("queue", "broker.py", "time.monotonic() + 3", "math.inf", "lost; "),
                ("store", "adapter.py", "= EXTRA", "= OFF", "broken"),
                ("client", "client.py", "peer.close()  #", "self.idle.append(peer)  #", "linearizable")]:
            with self.subTest(kind):
                self.init(kind)
                self.search(32, status=0)
                self.edit(name, old, new)
                self.assertRegex(self.search(32, status=1), found)


if __name__ == "__main__":
    unittest.main()
