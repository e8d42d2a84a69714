"""What saved files must not have: secrets, the paths of the user's computer, and bytes that are not UTF-8."""
import json
import shutil
import unittest

from scenario import BUILD, Case

SECRETS = {"API_TOKEN": "made-up-token", "DB_PASSWORD": "s3cr3t!", "PLAIN_NAME": "ghp_4f9Kx2mQ7zT1bW8nR5vY",
           "AWS_SECRET_ACCESS_KEY": "/MadeUpKEY+bPxRfiCYEXAMPLEKEYabcDEF"}
ORDINARY = {"POSTGRES_PASSWORD": "postgres", "MAX_TOKENS": "1000000", "KEY_FILE": "/etc/keys/4f9Kx2mQ7zT1bW8nR5vY.pem",
            "MODE": "connection refused", "FILTER": "TestSha256Sum", "GIT_AUTHOR_NAME": "Some Body",
            "TARGET": "x86_64-linux-gnu", "SERVER": "https://example.org/api/v2"}


class Secrets(Case):
    def sim(self, *words, status=1, env={}, **how):
        return self.tool("octo-sim", *words, status=status, env={"OCTO_CACHE": str(self.home / "cache"), **env}, **how)

    def printed(self, script, env):
        """Returns the result of an existing test, and the lines of its trace."""
        run = json.loads(self.sim("--seed", 1, "--json", "--trace", "trace", "--", "sh", "-c", script + "; exit 1", env=env).stdout)
        return run, [line.partition(" log ")[2].strip() for line in (self.folder / "trace").read_text().splitlines() if " log " in line]

    def assert_nowhere(self, *texts, but=()):
        for path in self.home.rglob("*"):
            for text in texts if path.is_file() and path.name not in but else ():
                self.assertNotIn(text.encode(), path.read_bytes(), path)

    def test_secrets_are_masked_and_ordinary_values_stay(self):
        variables = {**SECRETS, **ORDINARY}
        _, lines = self.printed("; ".join(f'echo "is ${name}."' for name in variables), variables)
        self.assertEqual(lines, ["is [secret]."] * len(SECRETS) + [f"is {value}." for value in ORDINARY.values()])

    def test_parts_of_values(self):
        (self.folder / ".env").write_text("# A=b\nexport OTHER_SECRET='from the file'\n")
        variables = {"DATABASE_URL": "postgres://app:made-up-1@db/app", "DSN": "host=db password=made-up-2",
                     "TLS_KEY": "-----BEGIN-----\nmade+up+line\n-----END-----"}
        _, lines = self.printed('. ./.env; echo $DATABASE_URL; v=${DATABASE_URL%@*}; echo ${v##*:}; echo $DSN; '
                                'echo "$TLS_KEY"; echo $OTHER_SECRET; echo http://db:80/a@b', variables)
        self.assertEqual(lines, ["postgres://app:[secret]@db/app", "[secret]", "host=db password=[secret]", "-----BEGIN-----",
                                 "[secret]", "-----END-----", "[secret]", "http://db:80/a@b"])

    def test_a_long_line_is_masked_before_it_is_cut(self):
        _, lines = self.printed("echo $API_TOKEN", {"API_TOKEN": "made-up-" * 100})
        self.assertEqual(lines, ["[secret]"])

    def test_a_signature_depends_on_no_variable(self):
        script = "echo error: $API_TOKEN is refused for 4f9Kx2mQ7zT1bW8nR5vY in $PWD/data"
        signatures = {self.printed(script, env)[0]["signature"] for env in (
            {"API_TOKEN": "made-up-token"}, {"API_TOKEN": "another/one", "A": "refused", "B": "4f9Kx2mQ7zT1bW8nR5vY"})}
        self.assertEqual(signatures, {"always: the test on # exits with status #: error: # is refused for # in ./data"})

    def test_masking_changes_no_run(self):
        """The trigger and the words of the leader are parts of the secret."""
        self.scenario(node='sleep 0.2; echo "is $A$API_TOKEN"; exec sleep 9', check="true", leader="up-token",
                      more="steps:\n  - when n1 prints 'made-up' restart n1\n")
        runs = []
        for secret, other in ("API_TOKEN", "API_TAKEN"), ("API_TAKEN", "API_TOKEN"):
            (self.folder / "test.yaml").write_text((self.folder / "test.yaml").read_text().replace(other, secret))
            runs.append(self.run_seed("--env", f"{secret}=made-up-token", "--trace", "trace"))
            trace = (self.folder / "trace").read_text()
            self.assertEqual("is [secret]" in trace, secret == "API_TOKEN")
            self.assertIn("is the leader", trace)
            self.assertIn("incarnation=2", trace)
        self.assertEqual(runs[0]["hash"], runs[1]["hash"])

    def test_a_secret_of_env_is_in_no_file_and_a_replay_asks_for_it(self):
        self.scenario(check='echo "error: $API_TOKEN is refused"; test ${#API_TOKEN} != 13', time="100ms")
        given = "--env", "API_TOKEN=made-up-token"
        done = self.sim("test.yaml", "--seed", 1, *given, "--record", "plan", "--html", "page", "--trace", "trace", "--keep", "kept")
        self.assertNotIn("made-up", done.stdout)
        self.assertIn("--pack-secrets", self.sim("plan", *given, "--pack", "bundle", status=2).stderr)
        self.assert_nowhere("made-up")
        self.sim("plan", *given)
        self.sim("plan", env={"API_TOKEN": "made-up-token"})
        self.assertRegex(self.sim("plan", status=2).stderr, "needs the value of a secret.*API_TOKEN")
        self.assertIn("fails 10 of 10", self.sim("test.yaml", *given, "--findings", "list", "--seeds", "1..1", "--jobs", 1).stdout)
        self.assert_nowhere("made-up")

    def test_bytes_on_sockets_are_quoted_only_on_request(self):
        shutil.copy(BUILD / "tests/reset-calls", self.folder)
        self.scenario(node="exec $OCTO_FILES/reset-calls sink",
                      check="bash -c 'exec 3>/dev/tcp/n1/7000; for i in 1 2 1; do printf AUTH%s $i >&3; done'")
        self.run_seed("--trace", "trace")
        sends = [line.partition("sends to n1 ")[2] for line in (self.folder / "trace").read_text().splitlines() if "sends to" in line]
        self.assertRegex(" ".join(sends), r"^5 bytes first=(\d+) 5 bytes first=(?!\1 )\d+ 5 bytes first=\1$")
        self.assert_nowhere("AUTH1")

    def test_a_bundle_takes_in_a_secret_file_only_with_consent(self):
        for name, text, status in ((".env", "A=1", 2), (".env.local", "A=1", 2), (".env.example", "A=1", 0),
                                   ("a.pem", "-----BEGIN EC PRIVATE KEY-----", 2), ("b.pem", "-----BEGIN CERTIFICATE-----", 0)):
            with self.subTest(name):
                (self.folder / name).write_text(text + "\n")
                self.scenario(check=f"read line <$OCTO_FILES/{name}", time="100ms")
                done = self.sim("test.yaml", "--seed", 1, "--pack", f"{name}.bundle", status=status)
                self.assertEqual((self.folder / f"{name}.bundle").exists(), status == 0)
                self.assertEqual(f"{name}, which may be a secret" in done.stderr, status != 0)
        self.scenario(check="read line <$OCTO_FILES/.env", time="100ms")
        self.sim("test.yaml", "--seed", 1, "--pack", "bundle", "--pack-secrets", "--record", "plan", status=0)
        self.assertNotRegex((self.folder / "plan").read_text(), r"(?m)^input .*\.env$")
        (self.folder / ".env").unlink()
        self.sim("bundle", status=0)

    def test_a_list_of_defects_has_no_secret_and_is_utf_8(self):
        (self.folder / "t.sh").write_text(r'printf "error: bad key \377\355\240\200 $API_TOKEN in $PWD/a\n"; exit 1')
        self.sim("--findings", "findings", "--seeds", "1..1", "--jobs", 1, "--", "sh", "t.sh", env={"API_TOKEN": "made-up-token"})
        self.assert_nowhere("made-up")
        texts = {path.name: path.read_text(encoding="utf-8") for path in (self.folder / "findings").rglob("*") if path.is_file()}
        self.assertIn("[secret] in ./a", texts["report.md"])
        self.assertEqual([name for name, text in texts.items() if str(self.folder) in text], [])

    def test_a_list_of_defects_has_no_secret_from_the_name_of_a_file(self):
        self.scenario(more="steps:\n  - at 50ms power off n1 for 10ms\nfaults:\n  power-loss: on\n", time="200ms", check="true", node="""
            [ -e started ] && [ ! -s "key-$API_TOKEN" ] && echo "fatal: the key is gone" && exit 3
            echo 1 >"key-$API_TOKEN"; : >started; sync started; exec sleep 1000""")
        done = self.sim("test.yaml", "--env", "API_TOKEN=made-up-token-4f9K", "--findings", "list", "--seeds", "1..8", "--jobs", 1)
        self.assertRegex(done.stdout, r"needs a power loss \(lost \w+ of key-\*secret\*")
        self.assert_nowhere("made-up")

    def test_a_list_of_defects_has_no_path_of_the_computer_and_works_in_a_copy(self):
        home, first, second = self.home / "user", self.home / "user/first", self.home / "second"
        (first / ".git").mkdir(parents=True)
        (first / "t.sh").write_text('echo "error in $0 of $HOME/a"; exit 1')
        self.folder, env = first, {"HOME": str(home), "PATH": f"{home}/bin:/usr/bin:/bin"}
        self.scenario(check="sh $OCTO_FILES/t.sh", time="100ms")
        for name, words in ("a", [first / "test.yaml"]), ("b", ["--", "sh", first / "t.sh"]):
            self.sim("--findings", name, "--seeds", "1..1", "--jobs", 1, *words, env=env)
            for path in (first / name).rglob("*.*"):
                self.assertNotIn(str(self.home), path.read_text(), path)
        shutil.copytree(first, second)
        (first / "t.sh").write_text("exit 0")
        for name in "a", "b":
            plan, = (second / name).glob("*/failure.plan")
            self.sim(plan, cwd=second, env=env)


if __name__ == "__main__":
    unittest.main()
