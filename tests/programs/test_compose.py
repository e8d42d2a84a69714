"""Compose files (docs/programs/containers.md). A service without an image runs on the host's root."""
import json
import re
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

    def test_optional_dependencies(self):
        def web(condition, required):
            return shell("echo starts", depends_on={"aid": {"condition": f"service_{condition}", "required": required}})

        sick = {"command": SLEEPS, "healthcheck": {"test": ["CMD", "false"], "interval": "1s"}}
        for aid, condition, what, failures in [
                (sick, "healthy", "health check", 3),
                ({**sick, "healthcheck": {**sick["healthcheck"], "retries": 2}}, "healthy", "health check", 2),
                ({"command": ["false"]}, "completed_successfully", "job", 0)]:
            with self.subTest(aid):
                self.compose({"aid": aid, "web": web(condition, False)})
                self.assertIn(f"a passing {what} of the optional aid", self.traced()["missing_evidence"])
                self.assertGreaterEqual(self.first("log", "starts"), 1000 * failures)
                self.assertEqual(len(self.seen("health", "exits with status 1")), failures)
                self.compose({"aid": aid, "web": web(condition, False), "strict": web(condition, True)})
                self.traced(verdict="broken")
        self.compose({"aid": {**sick, "healthcheck": {"test": ["CMD", "true"], "interval": "2s"}}, "web": web("healthy", False)})
        self.assertNotIn("optional", str(self.traced()["missing_evidence"]))
        self.assertGreaterEqual(self.first("log", "starts"), self.first("health", "passes"))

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

    def test_groups_do_not_cut_across_shards(self):
        groups = {"shard1": "shard1-a shard1-b", "shard2": "shard2-a shard2-b", "rs1": "rs1-1 rs1-2", "rs2": "rs2-1 rs2-2",
                  "pg1": "pg1-primary pg1-replica", "shard7": "main-shard7 spare-shard7", "zone-db": "zone1-db zone2-db"}
        services = {name: {"command": SLEEPS} for names in groups.values() for name in names.split()}

        def printed(*words, **roles):
            self.compose(services, roles=roles)
            return dict(re.findall(r"fault-group (\S+): (.*)", self.tool("octo-sim", "--scenario", "test.yaml", *words).stdout))

        self.assertEqual(printed("--seed", 1), groups)
        del groups["pg1"], groups["shard7"]
        self.assertEqual(printed("--seeds", "1..1", pg1={"fault-group": "both"}, shard7={"fault-group": "both"}),
                         groups | {"both": "main-shard7 pg1-primary pg1-replica spare-shard7"})

    def test_names_of_replicas_and_networks(self):
        names = "demo-web-2 web.demo_default demo-web-1.demo_default db.rear.example box db.demo_default demo-web-3"
        self.compose({
            "app": shell(f"sleep 0.1; for name in {names} host far; do echo $(getent hosts $name | cut -d' ' -f1); done; "
                         "head -1 /etc/resolv.conf; ls /.dockerenv", extra_hosts=["host=host-gateway", "far=[fd00::1]"]),
            "db": {"command": SLEEPS, "networks": {"back": None}, "extra_hosts": {"a": "192.0.2.1", "b": ["::1"]}},
            "web": {"command": SLEEPS, "scale": 2, "hostname": "box"}}, top={"networks": {"back": {"name": "rear.example"}}})
        self.assertEqual(self.output("app").splitlines(), [
            "10.0.0.4", "10.0.0.3 10.0.0.4", "10.0.0.3", "10.0.0.2", "10.0.0.3 10.0.0.4", "", "", "10.0.1.1", "fd00::1",
            "nameserver 127.0.0.11", "/.dockerenv"])

    def test_stopped_container_has_no_name(self):
        services = {"app": shell("for i in 1 2 3; do echo $(getent hosts db | cut -d' ' -f1); sleep 0.4; done"),
                    "db": {"command": SLEEPS, "init": True}}
        outage = ["at 200ms kill db", "at 600ms start db"]
        for programs, steps, wanted in [({}, outage, ["10.0.0.2"] * 3),
                                        ({"survives": "address-change"}, outage, ["10.0.0.2", "", "10.0.0.2"]),
                                        ({}, ["at 200ms change address db for 400ms"], ["10.0.0.2", "", "10.0.4.2"])]:
            self.compose(services, programs, steps=steps)
            self.assertEqual(self.output("app").splitlines(), wanted)

    def test_dockers_name_server(self):
        (self.folder / "ask.py").write_text(r"""if 1:
            import _socket
            query = b"\0\1\1\0\0\1\0\0\0\0\0\0\3app\0\0\1\0\1"
            for kind, length in (_socket.SOCK_DGRAM, b""), (_socket.SOCK_STREAM, bytes([0, len(query)])):
                end = _socket.socket(type=kind)
                end.connect(("127.0.0.11", 53)), end.send(length + query)
                answer = end.recv(512)
                print(int.from_bytes(answer[-10:-6], "big"), _socket.inet_ntoa(answer[-4:]))""")
        self.compose({"app": shell("/usr/bin/python3 -S /octo/files/ask.py")})
        self.assertEqual(self.output("app").splitlines(), ["600 10.0.0.1"] * 2)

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

    def test_inline_files_and_permissions(self):
        (self.folder / "certs").mkdir()
        (self.folder / "certs/key").touch(0o600)
        paths = "/etc/app/conf /run/secrets/token /certs/key /scratch /other"
        self.compose({"app": shell(
            f"cat /etc/app/conf; echo $(cat /run/secrets/token /etc/passwd); stat -c '%a %u:%g' {paths}; echo x >/quiet/log; "
            "cat /quiet/log", configs=[{"source": "conf", "target": "/etc/app/conf", "uid": "70", "mode": "0440"}],
            secrets=["token"], tmpfs=["/run", "/scratch:mode=700,uid=5,gid=6"],
            volumes=["./certs:/certs:ro", "/dev/null:/quiet/log:ro", {"type": "bind", "source": "/dev/null", "target": "/etc/passwd"},
                     {"type": "tmpfs", "target": "/other", "tmpfs": {"mode": 0o750}}])},
            roles={"app": {"permissions": {"/certs/key": "600 999:998"}}}, faults={"disk-slow": "on"},
            top={"configs": {"conf": {"content": "a: $$b\n  'c'\n"}}, "secrets": {"token": {"environment": "TOKEN"}}},
            steps=["at 300ms power off app", "at 500ms start app"])
        self.assertIn("needs the variable TOKEN", self.refusal())
        wanted = ["a: $b", "  'c'", "$$x", "440 70:0", "444 0:0", "600 999:998", "700 5:6", "750 0:0"]
        self.assertEqual(self.output("app", env={"TOKEN": "$$x"}).splitlines(), wanted * 2)
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--json", "--pack", "run.bundle", env={"TOKEN": "y"})
        again = self.tool("octo-sim", "--replay", "run.bundle", "--json")
        self.assertEqual(json.loads(again.stdout)["hash"], json.loads(done.stdout)["hash"])

    def test_volumes_with_one_name(self):
        self.compose({"a": shell("echo shared >/a/file", volumes=["first:/a"]),
                      "b": shell("sleep 0.2; cat /b/file; ls /c", volumes=["second:/b", "third:/c"])},
                     top={"volumes": {"first": {"name": "data"}, "second": {"name": "data"}, "third": {"name": "other"}}})
        self.assertEqual(self.output("b"), "shared\n")

    def test_nested_mounts_see_each_others_writes(self):
        (self.folder / "site/conf").mkdir(parents=True)
        (self.folder / "site/conf/a").write_text("old\n")
        (self.folder / "site/link").symlink_to("conf")
        fails = "2>&- || echo read-only"
        self.compose({
            "inner": shell(f"echo up >/in/uploads/b; sleep 0.4; cat /in/uploads/c /in/a /in/linked/a; touch /in/a {fails}; "
                           "cd /in/uploads; pwd -P; cd -P ..; pwd",
                           volumes=["./site/uploads:/in/uploads", "./site/conf/a:/in/a:ro", "./site/link:/in/linked"]),
            "outer": shell("sleep 0.2; cd /site/uploads; cat b; pwd -P; echo moved >../c; perl -e 'rename q(../c), q(c) or die'; "
                           "echo new >../conf/a; echo later >a; mv a ../conf", volumes=["./site:/site"]),
            "own": shell(f"sleep 0.6; touch /app/conf/x {fails}; echo twice >/app/uploads/d; cat /aa/d; "
                         "ls -d /aa/../aa /app/uploads/../conf /zz/../zz",
                         volumes=["./site/uploads:/aa:ro", "./site:/app", "./site/conf:/app/conf:ro", "./site/new:/zz"])},
            faults={"disk-slow": "on"})
        self.assertEqual(self.output("inner").split(), ["moved", "new", "old", "read-only", "/in/uploads", "/in"])
        self.assertEqual((self.folder / "kept/outer.log").read_text().split(), ["up", "/site/uploads"])
        self.assertEqual((self.folder / "kept/own.log").read_text().split(),
                         ["read-only", "twice", "/aa/../aa", "/app/uploads/../conf", "/zz/../zz"])
        self.assertEqual([path.name for path in (self.folder / "site").rglob("?")], ["a"])

    def test_fault_that_a_nested_mount_hides_is_a_warning(self):
        loss, erasure = "a power loss of the shared volume of db", "an erasure of the shared volume of db"
        for outer, last, faults, wanted in [
                ("./site", ":", ["power off db"], [loss]), ("./site", ":", ["erase disk of db"], [erasure]),
                ("./site", "sync", ["power off db"], []), ("./site", ":", ["power off app"], []),
                ("./site", ":", ["power off db", "power off app"], []),
                ("./other", ":", ["power off db"], []), ("./other", ":", ["erase disk of db"], [])]:
            with self.subTest(outer=outer, last=last, faults=faults):
                self.compose({"db": shell(f"echo a >/data/a; {last}", volumes=["./site/data:/data"]),
                              "app": shell(":", volumes=[f"{outer}:/app:ro"])}, roles={"db": {"erase-budget": 1}},
                             steps=[*(f"at 400ms {fault}" for fault in faults), "at 600ms start"])
                self.assertEqual([name for name in self.run_seed()["missing_evidence"] if "volume" in name], wanted)

    def test_sweep_warns_of_a_power_loss_that_a_nested_mount_hides(self):
        self.compose({"db": shell("sleep 0.5; echo a >/data/a", volumes=["./site/data:/data"]),
                      "app": shell(":", volumes=["./site:/app:ro"])}, faults={"crash-at-io": "on"})
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--sweep", "plans")
        self.assertEqual(done.stderr.count("a power loss of the shared volume of db"), 1, done.stderr)

    def test_source_of_a_mount_is_removed(self):
        self.compose({"inner": shell("sleep 0.4; touch /in/a 2>&- || echo gone", volumes=["./site/sub:/in"]),
                      "outer": shell("sleep 0.2; rmdir /site/sub; sync", volumes=["./site:/site"])})
        self.assertEqual(self.output("inner"), "gone\n")

    def test_folder_and_list_of_files(self):
        """This Compose prints its folder and its words, as the variable of a service."""
        (self.folder / "app").mkdir()
        for name in "compose.yaml", "compose.override.yml":
            (self.folder / "app" / name).touch()
        project = json.dumps({"name": "My_App", "services": {
            "app": shell("echo $HOW", environment={"HOW": "%s"}), "db": {"image": "db:1@sha256:00", "scale": 0}}})
        program = self.folder / "docker-compose"
        program.write_text(f"#!/bin/sh\nprintf '{project}' \"$PWD $*\"")
        program.chmod(0o755)
        how, here = {"env": {"PATH": str(self.folder)}}, self.folder.resolve()
        for files, words, noted in [
                ("app", f"{here}/app", False), ("app/compose.yaml", f"{here} --file {here}/app/compose.yaml", True),
                (["app/compose.yaml", "app/compose.override.yml"],
                 f"{here} --file {here}/app/compose.yaml --file {here}/app/compose.override.yml", False)]:
            self.roles(None, {"compose": files})
            done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--record", "run.plan", status=0, **how)
            self.assertEqual("no effect: compose.override.yml" in done.stderr, noted)
            self.assertEqual(self.output("app", **how), f"{words} config --format json\n")
            self.tool("octo-sim", "--replay", "run.plan", status=0, **how)
        for files in [], ["app", "app/compose.yaml"]:
            self.roles(None, {"compose": files})
            self.assertIn("a folder, a file or a list of files", self.refusal(**how))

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
        self.assertEqual([(time // 1000, node) for time, node, _ in self.seen("health", "passes")[:2]], [(2, "n1"), (4, "n2")])
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--json", "--pack", "run.bundle")
        self.assertRegex(done.stderr, r"(?s)files  from any folder of the images.*passwords.* cmd  A B\n")
        self.assertNotIn("/octo/images", done.stderr)
        run = json.loads(done.stdout)
        shutil.rmtree(self.folder / "images")
        self.assertEqual(json.loads(self.tool("octo-sim", "--replay", "run.bundle", "--json").stdout)["hash"], run["hash"])

    def test_name_with_tar_is_no_path(self):
        layout = Layout(self.folder / "images")
        names = ["hub.target.example/app:1", "app:1.tar", "app.tar"]
        for name in names:
            layout.tag(name, layout.manifest(base(), Cmd=SLEEPS))
        self.compose({name: {"image": image} for name, image in zip("abc", names)}, {"images": "images"})
        self.traced()
        self.compose({"a": {"image": "hub.target.example/db"}}, {"images": "all.tar"})
        self.assertIn("`docker save -o all.tar hub.target.example/db`", self.refusal())


class Alone(Compose):
    """These have no workload and no `check`."""

    def alone(self, services, **sections):
        self.compose(services, {"check": None, "recovery": "4s"}, **sections)

    def test_health_is_the_test(self):
        def db(lock):
            return shell(f"while [ -e {lock} ]; do sleep 9; done; touch {lock} /dev/shm/up",
                         healthcheck={"test": ["CMD", "test", "-e", "/dev/shm/up"], "interval": "1s"})

        steps = ["at 100ms kill db", "at 200ms start db"]
        self.alone({"db": db("/dev/shm/lock"), "worker": {"command": SLEEPS}}, steps=steps)
        report = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=0).stdout
        self.assertIn("no data was checked, no health check of worker\n", report)
        self.assertIn("checks that were on: health\n", report)
        self.alone({"db": db("/lock")}, steps=steps)
        self.assertRegex(self.traced(verdict="broken")["signature"], "liveness: the service on .* is not healthy after healing")

    def test_service_that_keeps_failing_needs_no_health_check(self):
        for end, verdict in ("exit 1", "broken"), ("exit 0", "ok"), ("[ -e /again ] || { touch /again; exit 1; }", "ok"):
            self.alone({"db": shell(":", healthcheck={"test": ["CMD", "true"], "interval": "1s"}),
                        "worker": shell(f"if [ -e /old ]; then sleep 1.5; {end}; fi; touch /old", restart="always")},
                       steps=["at 100ms kill worker", "at 200ms start worker"])
            self.assertEqual(self.run_seed()["verdict"], verdict, end)

    def test_without_evidence_it_is_undecided(self):
        self.alone({"app": {"command": SLEEPS}})
        self.assertIn("nothing was checked", self.traced(verdict="undecided")["why"])
        self.alone({"app": {"command": ["sleep", "2"]}})
        self.assertEqual(self.traced(verdict="broken")["property"], "crash")
        holds = json.dumps({"antithesis_assert": {"id": "a", "message": "a", "assert_type": "always", "display_type": "Always",
                                                  "hit": True, "must_hit": True, "condition": True}})
        self.alone({"app": shell(f"echo '{holds}' >$ANTITHESIS_OUTPUT_DIR/sdk.jsonl")})
        self.traced()


class Mistakes(Compose):
    def test_unsupported_keys_are_named_and_can_be_ignored(self):
        keys = {"network_mode": "host", "future": 1, "platform": "linux/arm64", "post_start": [{"command": "x"}],
                "env_file": "a", "user": [1], "networks.ipv4_address": {"a": {"ipv4_address": "10.0.0.9"}},
                "deploy.devices": {"resources": {"reservations": {"devices": [{}]}}}, "extra_hosts": ["a=b"],
                "configs.external": [{"source": "text"}], "tmpfs.huge": ["/a:rw,huge=always"],
                "networks.enable_ipv6": {"six": None}, "deploy.max_attempts": {"restart_policy": {"max_attempts": 1}},
                "healthcheck.interval": {"interval": "soon"}}
        cases = {name: {name.split(".")[0]: value} for name, value in keys.items()}
        cases["/run/app.sock"] = {"volumes": [{"type": "bind", "source": "/run/app.sock", "target": "/s"}]}
        top = {"configs": {"text": {"external": True}}, "networks": {"six": {"enable_ipv6": True}}}
        service = {"command": SLEEPS}
        for name, case in cases.items():
            self.compose({"app": {"command": SLEEPS, **case}}, top=top)
            self.assertIn(f"does not support '{name}' of app;", self.refusal())
            service |= case
        self.compose({"app": service}, {"compose-ignore": list(cases)}, top=top)
        self.traced()

    def test_limits_privileges_and_separation_give_one_note(self):
        def noted(db, web={}):
            self.compose({"db": {"command": SLEEPS, **db}, "web": {"command": SLEEPS, **web}})
            errors = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=0).stderr
            return set(errors.partition("no effect: ")[2].replace(",", "").split())

        keys = {"privileged": True, "cap_drop": ["ALL"], "security_opt": ["no-new-privileges:true"], "mem_limit": "1g",
                "ulimits": {"nofile": 64}, "deploy.limits": {"resources": {"limits": {"cpus": 1}}},
                "tmpfs.size": ["/a:rw,size=1m"], "networks.separation": ["back"]}
        self.assertEqual(noted({name.split(".")[0]: value for name, value in keys.items()}), set(keys))
        hidden = {"networks": {"back": {"aliases": ["pg"]}, "front": None}}
        self.assertEqual(noted(hidden, {"networks": ["front"]}), {"networks.separation"})
        self.assertEqual(noted(hidden, {"networks": ["front", "back"]}), set())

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
                     {"setup-cluster": "true", "time": "2s", "recovery": "4s"}, faults={"kill": "on"})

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
        self.tool("octo-sim", "--verify", "small.plan", "--no-search", cwd=away, status=0)
        self.tool("octo-sim", "--verify", "away/small.bundle", "--no-search", status=0)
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
