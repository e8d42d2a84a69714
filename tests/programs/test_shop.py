"""The example of docs/programs/compose.md, which `examples/programs/install shop` must have built. It takes minutes."""
import os
import shutil
import unittest

from scenario import EXAMPLES, Case

SHOP = EXAMPLES / "shop"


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


if __name__ == "__main__":
    unittest.main()
