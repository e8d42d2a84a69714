#!/usr/bin/env python3
"""When and how the processes of `invoke` start. Usage: test_client_starts.py BUILD"""
import json
import re
import unittest

from scenario import Case

# The set is in files of the only client, which exits after three operations. A request whose ID has been seen is
# dropped, as an idempotent server does.
CLIENT = r"""
read -r id </proc/sys/kernel/random/uuid
echo "id $id $$" >&2
{start}
for number in 1 2 3; do
  read -r op
  case $op in
  *'"add"'*)
    value=${{op#*'"value":'}}
    [ -e "seen-$id-$number" ] || printf ,%s "${{value%%,*}}" >>set
    : >"seen-$id-$number"
    echo '{{"type":"ok"}}' ;;
  *)
    : >>set
    read -r all <set
    echo "{{\"type\":\"ok\",\"value\":[${{all#,}}]}}" ;;
  esac
done
"""
SERVER = r"""
import _socket
server = _socket.socket(_socket.AF_INET, _socket.SOCK_DGRAM)
server.bind(("0.0.0.0", 7000))
while True:
    server.sendto(*server.recvfrom(9))
"""
ASKER = r"""
import _socket, sys
link, first = _socket.socket(_socket.AF_INET, _socket.SOCK_DGRAM), None
link.settimeout(0.05)
for line in sys.stdin:
    node = line.rsplit('"', 2)[1]
    first = first or node
    link.sendto(b"?", ("10.0.0." + {node}[1:], 7000))
    link.recv(9)
    print('{{"type":"ok","value":[]}}', flush=True)
"""
FIRST, ENDED, MOVES = ("real: the first on its computer", "real: the one before it has ended",
                       "real: the client moves to another node")


class Starts(Case):
    def client(self, start="", **keys):
        (self.folder / "client.sh").write_text(CLIENT.format(start=start))
        self.scenario(workload="set", functions="add", clients=1, invoke="exec sh $OCTO_FILES/client.sh",
                      recovery="150ms", **{"time": "300ms", **keys})

    def test_each_process_has_its_own_random_bytes_and_id(self):
        for keys in {}, {"client-copies": "on"}, {"client-copies": "off"}:
            self.client(**keys)
            run = self.run_seed(status=0)
            self.assertEqual((run["vanished_failures"], set(run["client_starts"])), ({}, {FIRST, ENDED}))
            drawn = re.findall(r"\bid (\S+) (\d+)", self.output())
            self.assertGreater(len(drawn), 3)
            self.assertEqual([len(set(column)) for column in zip(*drawn)], [len(drawn)] * 2)

    def test_a_bug_that_needs_another_name_is_found(self):
        self.client(start='[ ! -e name ] || { read -r old <name; [ $old = $id ] || : >set; }; echo $id >name')
        self.assertEqual(self.run_seed()["signature"], "consistency: lost")

    def test_a_released_plan_runs_like_a_new_one_and_gets_one_note(self):
        self.client(start="[ $$ -gt 100 ] || sleep 0.02", time="1s")
        lines = "".join(f'op time=200ms command="add {value}"\n' for value in range(1, 12))
        hashes = set()
        for rules in 1, 3, 6, 7:
            (self.folder / "old.plan").write_text(f"octo-plan 2\nscenario test.yaml\nrules {rules}\nconfirmed 1f\n\n{lines}")
            done = self.tool("octo-sim", "--replay", "old.plan", "--json", status=0)
            self.assertEqual(done.stderr.count("rules of an earlier release"), rules < 7, done.stderr)
            hashes.add(json.loads(done.stdout)["hash"])
        self.assertEqual(len(hashes), 1)

    def test_new_plans_have_no_confirmation(self):
        self.client()
        recorded = self.run_seed("--record", "run.plan")
        self.assertNotIn("confirmed", (self.folder / "run.plan").read_text())
        replayed = json.loads(self.tool("octo-sim", "--replay", "run.plan", "--json", status=0).stdout)
        self.assertEqual(replayed["hash"], recorded["hash"])


class Nodes(Case):
    def run_with(self, node="node", **keys):
        (self.folder / "server.py").write_text(SERVER)
        (self.folder / "client.py").write_text(ASKER.format(node=node))
        self.scenario(nodes=3, node="exec python3 -S $OCTO_FILES/server.py", workload="set", functions="read", clients=1,
                      ready="sleep 0.1", invoke="exec python3 -S $OCTO_FILES/client.py", time="300ms", **keys)
        return self.run_seed(status=0)

    def test_a_process_has_one_node(self):
        for keys in {}, {"client-nodes": "one"}:
            run = self.run_with("first", **keys)
            self.assertGreaterEqual(run["client_starts"][MOVES], 2)
            self.assertEqual(run["fixed_clients"], {})

    def test_a_process_serves_every_node(self):
        run = self.run_with(**{"client-nodes": "any"})
        self.assertEqual(run["client_starts"], {FIRST: 1})
        self.assertEqual((run["fixed_clients"], run["idle_nodes"], run["unread_nodes"]), ({}, {}, {}))

    def test_a_client_that_keeps_its_first_node_gets_a_warning(self):
        self.assertEqual(self.run_with("first", **{"client-nodes": "any"})["fixed_clients"], {"c1": 1})

    def test_the_key_is_checked(self):
        for keys, message in (({"workload": "set", "invoke": "true", "client-nodes": "all"}, "one or any"),
                              ({"check": "true", "client-nodes": "any"}, "needs a 'workload'")):
            self.scenario(**keys)
            self.assertIn(message, self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)


if __name__ == "__main__":
    unittest.main()
