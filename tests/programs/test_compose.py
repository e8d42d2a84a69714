"""Compose files (docs/programs/compose.md). A service without an image runs on the host's root."""
import json
import shutil
import unittest

from layouts import ImageCase, Layout, base, entry, layer
from test_services import SLEEPS, Services


def shell(text, **keys):
    return {"command": ["sh", "-c", text.replace("$", "$$") + "; exec sleep 1000"], **keys}


class Compose(Services):
    def compose(self, services, programs={}, roles=None, top={}, **sections):
        (self.folder / "compose.json").write_text(json.dumps({"name": "demo", "services": services, **top}))
        self.roles(roles, {"compose": "compose.json", **programs}, **sections)


class Translation(Compose):
    def test_start_and_stop(self):
        self.compose({
            "app": {"entrypoint": ["sh", "-c"], "environment": {"A": "a$$b", "B": "file", "NO_COLOR": None},
                    "command": ["trap 'echo quits' QUIT; echo $$A $$B $${NO_COLOR-unset}; sleep 99 & wait; wait"],
                    "stop_signal": "SIGQUIT", "stop_grace_period": "0m0.5s", "ports": [{"target": 80}], "x-note": 1,
                    "depends_on": {"db_init": {"condition": "service_completed_successfully"},
                                   "absent": {"condition": "service_started", "required": False}}},
            "db_init": {"command": ["echo", "fills"], "depends_on": {"db": {"condition": "service_healthy"}}},
            "db": shell("test -e /tmp/a || { : >/tmp/a; exit 1; }", restart="on-failure:3", privileged=False,
                        healthcheck={"test": ["CMD-SHELL", "test -e /tmp/a"], "interval": "1m30s", "retries": 3,
                                     "start_period": "1m0s", "start_interval": "1.5s"})},
            roles={"app": {"environment": {"B": "scenario"}}}, steps=["at 100ms terminate app"])
        self.traced()
        self.assertEqual([detail for *_, detail in self.seen("log")][:3], ["fills", "a$b scenario unset", "quits"])
        self.assertAlmostEqual(self.first("health", "passes"), 1700, delta=110)
        self.assertAlmostEqual(self.first("exit", "killed") - self.first("log", "quits"), 550, delta=60)
        self.assertIn("have no effect: ports\n", self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1).stderr)

    def test_limit_of_restarts(self):
        fails_twice = "echo >>/tmp/starts; [ $(($(wc -l </tmp/starts) % 3)) = 0 ] || exit 1"
        for keys, verdict in [({"restart": "on-failure:2"}, "ok"), ({"restart": "on-failure:1"}, "broken"),
                              ({"deploy": {"restart_policy": {"condition": "on-failure", "max_attempts": 1}}}, "broken")]:
            self.compose({"app": shell(fails_twice, **keys)}, steps=["at 800ms restart app"])
            self.traced(verdict=verdict)
            self.assertEqual(len(self.seen("exit", "given up")), 4 if verdict == "ok" else 1)
        self.compose({"app": shell("true", restart="on-failure:x")})
        self.assertIn("such as on-failure:3", self.refusal())

    def test_retries_of_a_health_check(self):
        for seconds, keys, condition, verdict in [
                (250, {"retries": 5}, "healthy", "ok"), (250, {"retries": 4}, "healthy", "broken"),
                (70, {"retries": 1}, "started", "ok"),
                (250, {"retries": 2, "start_period": "200s", "start_interval": "40s"}, "healthy", "ok")]:
            with self.subTest(keys):
                check = {"test": ["CMD", "test", "-e", "/tmp/up"], "interval": "1m", **keys}
                self.compose({"db": shell(f"sleep {seconds}; : >/tmp/up", healthcheck=check),
                              "web": {"command": SLEEPS, "depends_on": {"db": {"condition": f"service_{condition}"}}}})
                run = self.traced(verdict=verdict)
                if verdict == "broken":
                    self.assertIn("check of db has not passed within its retries", run["why"])

    def test_service_that_ends(self):
        self.compose({"db": {"command": SLEEPS}, "buckets": {"command": ["true"]}})
        self.assertIn("give the role 'buckets' the key 'job: on'",
                      self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=1).stdout)
        self.compose({"db": {"command": SLEEPS}, "buckets": {"command": ["true"], "deploy": {"mode": "replicated-job"}}})
        self.traced()

    def test_names(self):
        names = ["n1", "1st", "My_DB", "c1", "leader", "my-db", "my.db", "x" * 63]
        others = ["box", "nick", "inner", "linked", "demo-leader-1", "z"]
        self.compose({name: shell("uname -n") for name in reversed(names)} | {
            "y": shell("uname -n", container_name="box", hostname="inner", networks={"default": {"aliases": ["nick"]}}),
            "z": {"command": SLEEPS, "deploy": {"replicas": 2}, "links": ["y:linked"]},
            "none": {"command": SLEEPS, "scale": 0}},
            {"check": f"getent hosts {' '.join(names + others)}".replace(" c1", "")},
            steps=["at 100ms pause 1st, a-leader, my.db for 10ms"])
        self.traced()
        self.assertEqual([self.logs(f"n{i}") for i in range(1, 10)], [[name] for name in names + ["inner"]])
        self.assertEqual([int(line.split()[0][7:]) for line in self.logs("c1")],
                         [1, 2, 3, 5, 6, 7, 8, 9, 9, 9, 9, 5, 10, 11])
        self.assertEqual(self.nodes_with("fault", "pause"), {"n2", "n5", "n7"})

    def test_numbered_services_form_a_group(self):
        images = {"kv-0": "kv:1", "kv-1": "kv:2", "kv-10": "kv:1", "kv-11": "other", "proxy": "kv:1"}
        self.compose({name: shell("echo $OCTO_MEMBERS", image=image) for name, image in images.items()},
                     roles={name: {"root": "/"} for name in ("kv", "kv-11", "proxy")})
        self.traced()
        self.assertEqual([self.logs(f"n{i}")[0] for i in range(1, 6)], ["kv-0 kv-1 kv-10"] * 3 + ["kv-11", "proxy"])

    def test_published_ports_get_the_workload(self):
        invoke = """while read op; do echo "$op" >&2; sleep 0.3; echo '{"type":"ok","value":null}'; done"""
        self.compose({"db": {"command": SLEEPS}, "web": {"command": SLEEPS, "ports": ["80:80"]}},
                     {"workload": "register", "functions": "read", "invoke": invoke, "clients": 1})
        self.run_seed("--keep", "kept")
        lines = (self.folder / "kept/c1.log").read_text().splitlines()
        self.assertEqual({json.loads(line)["node"] for line in lines if "node" in line}, {"web"})

    def test_volumes_and_secrets(self):
        (self.folder / "key.txt").write_text("secret\n")
        (self.folder / "conf").mkdir()
        (self.folder / "conf/a").write_text("bound\n")
        shared = {"type": "volume", "source": "data", "target": "/data", "volume": {}}
        self.compose({
            "app": shell("id -u; pwd; cat b /conf/a /run/secrets/key /key; touch c 2>&- || echo read-only",
                         user="70:70", working_dir="/data", secrets=[{"source": "key"}], configs=["key"],
                         volumes=[shared | {"read_only": True},
                                  {"type": "bind", "source": str(self.folder / "conf"), "target": "/conf"}],
                         depends_on={"fill": {"condition": "service_completed_successfully"}}),
            "fill": {"command": ["sh", "-c", "echo shared >/data/b"], "volumes": [shared]}},
            top={"volumes": {"data": {"name": "demo_data"}}, "secrets": {"key": {"file": "./key.txt"}},
                 "configs": {"key": {"file": "key.txt"}}})
        self.assertEqual(self.output("app").split(), ["70", "/data", "shared", "bound", "secret", "secret", "read-only"])

    def test_yaml_goes_through_compose(self):
        self.compose({"app": {"command": SLEEPS}}, {"compose": "compose.yml"})
        (self.folder / "compose.yml").write_text("services:\n")
        path = {"PATH": str(self.folder)}
        self.assertIn("docker compose config --format json", self.refusal(env=path))
        program = self.folder / "docker-compose"
        program.write_text("#!/bin/sh\necho 'env file not found' >&2; exit 1")
        program.chmod(0o755)
        self.assertIn("env file not found", self.refusal(env=path))
        program.write_text('#!/bin/sh\n[ "$1 $3 $4 $5" = "--file config --format json" ] && /bin/cat "${2%yml}json"')
        self.assertEqual(self.run_seed(env=path)["verdict"], "ok")


class Images(Compose, ImageCase):
    def test_keys_replace_the_settings_of_the_image(self):
        script = "#!/bin/sh\ntrap 'echo stops; exit' USR2; echo $0 $* $A $B; : >/tmp/up; sleep 99 & wait"
        layout = Layout(self.folder / "images")
        image = layout.manifest(
            base(), layer(entry("bin/one", script, mode=0o755), entry("bin/two", script, mode=0o755)),
            Entrypoint=["one"], Cmd=["usual"], Env=["PATH=/bin", "A=a", "B=b"], StopSignal="SIGUSR2",
            Healthcheck={"Test": ["CMD-SHELL", "test -e /tmp/up"], "Interval": 2 * 10**9})
        layout.tag("docker.io/library/app:1", image).tag("docker.io/library/demo-built:latest", image)
        self.compose({"built": {"build": {"context": "."}, "command": None, "entrypoint": None},
                      "cmd": {"image": "app:1", "command": ["own"], "environment": {"A": "c", "B": None},
                              "depends_on": {"built": {"condition": "service_healthy"}}},
                      "empty": {"image": "app:1", "command": [], "healthcheck": {"disable": True}},
                      "entry": {"image": "app:1", "entrypoint": ["two"], "healthcheck": {"test": ["NONE"]}}},
                     {"images": "images"}, steps=["at 100ms terminate built"])
        self.traced()
        self.assertEqual([self.logs(f"n{i}")[:2] for i in range(1, 5)],
                         [["/bin/one usual a b", "stops"], ["/bin/one own c"], ["/bin/one a b"], ["/bin/two a b"]])
        self.assertEqual([(time // 1000, node) for time, node, _ in self.seen("health", "passes")], [(2, "n1"), (4, "n2")])
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--json", "--pack", "run.bundle")
        self.assertRegex(done.stderr, r"(?s)files  from any folder of the images.*passwords.* cmd  A B\n")
        self.assertNotIn("/octo/images", done.stderr)
        run = json.loads(done.stdout)
        shutil.rmtree(self.folder / "images")
        self.assertEqual(json.loads(self.tool("octo-sim", "--replay", "run.bundle", "--json").stdout)["hash"], run["hash"])


class Mistakes(Compose):
    def test_unsupported_keys_are_named_and_can_be_ignored(self):
        keys = {"privileged": True, "network_mode": "host", "cap_add": ["NET_ADMIN"], "mem_limit": "1g", "future": 1,
                "platform": "linux/arm64", "post_start": [{"command": "x"}], "env_file": "a", "user": [1],
                "networks.ipv4_address": {"a": {"ipv4_address": "10.0.0.9"}}, "ulimits.nofile": {"nofile": 64},
                "deploy.limits": {"resources": {"limits": {"cpus": 1}}}, "configs.content": [{"source": "text"}],
                "extra_hosts": ["a=host-gateway"], "tmpfs.size": ["/a:rw,size=1m"],
                "deploy.delay": {"restart_policy": {"delay": "9s"}}, "networks.enable_ipv6": {"six": None},
                "deploy.max_attempts": {"restart_policy": {"max_attempts": 1}},
                "healthcheck.interval": {"interval": "soon"}}
        cases = {name: {name.split(".")[0]: value} for name, value in keys.items()}
        cases["/run/app.sock"] = {"volumes": [{"type": "bind", "source": "/run/app.sock", "target": "/s"}]}
        top = {"configs": {"text": {"content": "a"}}, "networks": {"six": {"enable_ipv6": True}}}
        service = {"command": SLEEPS}
        for name, case in cases.items():
            self.compose({"app": {"command": SLEEPS, **case}}, top=top)
            self.assertIn(f"does not support '{name}' of app;", self.refusal())
            service |= case
        self.compose({"app": service}, {"compose-ignore": list(cases)}, top=top)
        self.traced()

    def test_networks_that_separate(self):
        def networks(db, web, **programs):
            self.compose({"db": {"command": SLEEPS, "networks": db}, "web": {"command": SLEEPS, "networks": web}}, programs)

        for db, web in (["back"], None), ({"back": {"aliases": ["pg"]}, "front": None}, {"front": None}):
            networks(db, web)
            self.assertIn("'networks.separation' of db", self.refusal())
        networks(["back"], ["front"], **{"compose-ignore": "networks.separation"})
        self.traced()
        networks({"back": {"aliases": ["pg"]}}, ["front", "back"])
        self.traced()

    def test_misspelt_service(self):
        self.compose({"web": {"command": SLEEPS}}, roles={"wbe": {"serves": "on"}})
        self.assertIn("no service 'wbe'", self.refusal())

    def test_bad_files(self):
        self.compose({})
        for text, message in [
                ("", "not JSON"), ("[]", "no 'services'"), ("[" * 9999, "not JSON"), (" " * (2 << 20), "at most 1 MiB"),
                ('{"services": {"a": {"scale": 16}}}', "more than 15"), ('{"services": {"a b": {}}}', "no host name"),
                ('{"services": {"db": {"command": ["\\u001f"]}}}', "control character"),
                ('\ufeff{"services": {"db": {}}}', "or an 'image'")]:
            (self.folder / "compose.json").write_text(text)
            self.assertIn(message, self.refusal())
        (self.folder / "compose.json").unlink()
        self.assertIn("No such file", self.refusal())


class Loop(Compose):
    def store(self, cleans):
        self.compose({"db": shell("[ $CLEANS = no ] || rm -rf /tmp/lock; mkdir /tmp/lock || exit; echo up", init=True,
                                  environment={"CLEANS": cleans},
                                  healthcheck={"test": ["CMD", "test", "-e", "/tmp/lock"], "interval": "1s"}),
                      "web": {"command": SLEEPS, "depends_on": {"db": {"condition": "service_healthy"}}}},
                     {"setup-cluster": "true", "time": "2s"}, faults={"kill": "on"})

    def test_plan_follows_the_compose_file_and_bundle_keeps_it(self):
        self.store("no")
        self.replays(self.failing_run(".*the service.*")["seed"])
        self.tool("octo-min", "run.plan", "-o", "small.plan", "--pack", "small.bundle", "--jobs", 1, status=0)
        self.assertEqual((self.folder / "small.plan").read_text().count("\nfolder "), 1)
        away = self.folder / "away"
        away.mkdir()
        for name in "small.plan", "small.bundle":
            shutil.move(self.folder / name, away)
        self.assertNotIn("  hint", self.tool("octo-sim", "--verify", "small.plan", cwd=away, status=1).stdout)
        self.store("yes")
        self.tool("octo-sim", "--verify", "small.plan", cwd=away, status=0)
        self.tool("octo-sim", "--verify", "away/small.bundle", status=0)
        (self.folder / "compose.json").unlink()
        self.assertIn("compose.json", self.tool("octo-sim", "--replay", "small.plan", cwd=away, status=2).stderr)
        self.assertIn("the service on db", self.tool("octo-sim", "--replay", "small.bundle", cwd=away, status=1).stdout)

    def test_checkpoints_change_nothing(self):
        self.store("yes")
        hashes = [[json.loads(line).get("hash") for line in self.tool(
            "octo-sim", "--scenario", "test.yaml", "--seeds", "14..16", "--json", *words, status=0).stdout.splitlines()]
                  for words in ([], ["--no-checkpoints"])]
        self.assertEqual(hashes[0], hashes[1])
        self.assertEqual(len(set(hashes[0]) - {None}), 3)


if __name__ == "__main__":
    unittest.main()
