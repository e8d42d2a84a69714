#!/usr/bin/env python3
"""The pages of --findings and of a farm in a real browser: on a phone, and over HTTP.

usage: test_lists.py BUILD [unittest's arguments]

OCTO_VIEW_PICTURES=DIR keeps screenshots.
"""
import functools
import http.server
import pathlib
import sys
import threading
import unittest

import browser
import shapes

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "programs"))
from scenario import Case  # noqa: E402


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Lists(Case):
    def setUp(self):
        super().setUp()
        self.scenario(node="[ -e ran ] && echo 'error: the flag of an earlier start is still there <b>' && exit 1; : >ran; exec sleep 99",
                      check="true", time="3s", more="faults:\n  kill: on\n")
        self.browser = self.enterContext(browser.Browser(390, 800))

    def width(self, selector):
        return self.browser.run(f"document.querySelector('{selector}').getBoundingClientRect().width")

    def open_on_a_phone(self, page, name):
        self.browser.open(page)
        self.browser.run("document.querySelectorAll('details').forEach((one) => { one.open = true; })")
        shapes.keep(self.browser, name)
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 390)

    def test_the_list(self):
        self.tool("octo-sim", "test.yaml", "--findings", "found", "--seeds", "1..1", "--jobs", 1, status=1)
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Quiet, directory=self.folder)))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        for page in self.folder / "found/index.html", f"http://127.0.0.1:{server.server_port}/found/index.html":
            self.open_on_a_phone(page, "list")
            self.assertGreater(min(self.width("td:nth-child(2)"), self.width("pre")), 300)
            text = self.browser.run("document.body.innerText")
            self.assertRegex(text, r"(?s)fails \d+ of 10.*means that .* under 7 of 10 other schedules")
            for name in "report.md", "failure.plan":
                self.assertIn("\n".join(next(self.folder.glob(f"found/*/{name}")).read_text().splitlines()[:-1]).strip(), text)
            links = "[...document.links].filter((one) => one.hash === '')"
            self.assertEqual(self.browser.run(f"{links}.map((one) => one.textContent)"), ["Diagram and logs"])
            self.browser.run(f"{links}[0].click()")
            self.browser.wait("location.pathname.endsWith('/run.html') && document.getElementById('verdict')?.textContent")
        self.assertEqual(self.browser.problems, [])

    def test_a_farm(self):
        self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--jobs", 1, "--plans", "plans", "--html", "farm.html", status=1)
        self.open_on_a_phone(self.folder / "farm.html", "farm")
        self.assertGreater(self.width(".story"), 300)
        self.browser.run("document.querySelector('details').scrollIntoView({behavior: 'instant'})")
        shapes.keep(self.browser, "farm-story")


if __name__ == "__main__":
    if browser.program() is None:
        print("no Chromium: not tested")
        sys.exit(77)
    unittest.main()
