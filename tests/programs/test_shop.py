"""Real servers from compose files. They take minutes.

Shop is the example of examples/programs/README.md, which `examples/programs/install shop` must have built. Servers also
needs docker-compose and nginx from conda-forge, in BUILD/compose-tools.
"""
import json
import os
import pathlib
import re
import shutil
import unittest

from layouts import ImageCase, Layout, base, entry, layer
from scenario import BUILD, EXAMPLES, Case, execute

SHOP = EXAMPLES / "shop"
CONDA = (BUILD / "compose-tools").resolve()
PROXY = """
services:
  app:
    image: app
    command: [busybox, httpd, -f, -p, "8000", -h, /www]
    restart: always
    healthcheck: {test: "busybox wget -qO- http://localhost:8000/", interval: 5s}
  proxy:
    image: nginx
    ports: ["80:80"]
    restart: always
    volumes: ["./nginx.conf:/etc/nginx.conf:ro"]
    depends_on: {app: {condition: service_healthy}}
    healthcheck: {test: "busybox wget -qO- http://localhost/", interval: 5s, timeout: 3s}
"""
NGINX = """
daemon off; user app; pid /tmp/pid; error_log stderr; events {}
http {
    access_log off;
    client_body_temp_path /tmp/a; proxy_temp_path /tmp/b; fastcgi_temp_path /tmp/c; uwsgi_temp_path /tmp/d;
    scgi_temp_path /tmp/e;
    server { listen 80; location / { %s } }
}
"""


class Shop(Case):
    def test_only_the_old_celery_stops_consuming(self):
        shutil.copytree(SHOP, self.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("installed"))
        (self.folder / "installed").symlink_to(SHOP / "installed")
        scenario, compose = self.folder / "restarts.yaml", self.folder / "compose.yml"
        scenario.write_text(scenario.read_text().replace("installed/compose.json", compose.name))
        how = {"scenario": scenario,
               "env": {"PATH": f"{SHOP}/installed/bin:{os.environ['PATH']}", "OCTO_CACHE": str(self.folder / "cache")}}
        seed = self.failing_run("consistency.*lost.*", **how)["seed"]
        self.run_seed("--keep", "kept", seed=seed, **how)
        self.assertIn("Connection to broker lost", (self.folder / "kept/worker.log").read_text())
        compose.write_text(compose.read_text().replace("celery-5.2.7", "celery-5.5.3"))
        run = self.run_seed(seed=seed, **how)
        self.assertEqual(run["verdict"], "ok", run["why"])
        self.assertGreater(run["crashes"], 0)


class Servers(ImageCase):
    def tool(self, name, *words, env={}, **how):
        return super().tool(name, *words, env={"PATH": f"{CONDA}/bin:{os.environ['PATH']}"} | env, **how)

    def nginx_files(self):
        program = CONDA / "sbin/nginx"
        for path in [program, *re.findall(r"(/\S+) \(0x", execute("ldd", program).stdout)]:
            name = os.path.normpath(path).replace(str(CONDA), "/usr")
            yield entry(name[1:], pathlib.Path(path).read_bytes(), mode=0o755)

    def test_nginx_keeps_a_stale_address(self):
        (self.folder / "compose.yaml").write_text(PROXY)
        conf = self.folder / "nginx.conf"
        conf.write_text(NGINX % "proxy_pass http://app:8000;")
        self.assertIn("docker save --output images.tar app nginx\n", self.tool("octo-sim", "--init", "compose", status=0).stdout)
        layout = Layout(self.folder / "layout")
        layout.tag("app", layout.manifest(base(), layer(entry("www/index.html", "hello\n"))))
        layout.tag("nginx", layout.manifest(base(), layer(*self.nginx_files()), StopSignal="SIGQUIT",
                                            Cmd=["/usr/sbin/nginx", "-e", "stderr", "-c", "/etc/nginx.conf"]))
        (self.folder / "images.tar").write_bytes(layout.archive())
        run = self.failing_run("liveness: the service on proxy is not healthy after healing", scenario="octo.yaml")
        self.run_seed("--record", "run.plan", seed=run["seed"], scenario="octo.yaml")
        self.tool("octo-min", "run.plan", "-o", "stale.plan", "--jobs", 1, status=0)
        self.assertIn("how=address-change", (self.folder / "stale.plan").read_text())
        resolves = "resolver 127.0.0.11%s; set $app app; proxy_pass http://$app:8000;"
        conf.write_text(NGINX % (resolves % ""))  # Docker's records live for ten minutes.
        self.assertIn("still fails", self.tool("octo-sim", "--verify", "stale.plan", status=1).stdout)
        conf.write_text(NGINX % (resolves % " valid=5s"))
        self.assertIn(": fixed", self.tool("octo-sim", "--verify", "stale.plan", "--no-search", status=0).stdout)
        self.tool("octo-sim", "--scenario", "octo.yaml", "--seeds", "1..16", status=0)

    def test_postgres_accepts_its_key(self):
        execute("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=db", "-keyout", self.folder / "key",
                "-out", self.folder / "crt", status=0)
        (self.folder / ".env").write_text("PASSWORD=secret\n")
        (self.folder / "compose.yaml").write_text(json.dumps({"secrets": {"password": {"environment": "PASSWORD"}}, "services": {"db": {
            "image": "postgres", "user": "nobody", "secrets": ["password"], "volumes": ["./key:/key:ro", "./crt:/crt:ro"],
            "environment": {"PATH": "/usr/lib/postgresql/15/bin:/bin", "PGDATA": "/tmp/data", "PGPASSWORD": "secret"},
            "command": ["sh", "-c", "initdb --no-sync -A password --pwfile /run/secrets/password && "
                                    "exec postgres -k /tmp -i -l --ssl_key_file=/key --ssl_cert_file=/crt"]}}}))
        (self.folder / "compose.override.yaml").write_text(json.dumps({"services": {"db": {"healthcheck": {
            "test": "psql -c 'select 1' 'host=localhost dbname=postgres sslmode=require'", "interval": "5s"}}}}))
        text = "name: tls\nsummary: TLS\nhost: programs\nmix: none\nprograms: {compose: ., time: 1s}\nroles:\n  db:\n    root: /\n"
        (self.folder / "test.yaml").write_text(text)
        self.assertIn("private key file", self.run_seed()["why"])
        (self.folder / "test.yaml").write_text(text + "    permissions: {/key: 600 nobody}\n")
        run = self.run_seed()
        self.assertEqual(run["verdict"], "ok", run["why"])


if __name__ == "__main__":
    unittest.main()
