#!/usr/bin/env python3
"""The page of octo-view in a real browser: what it shows of known runs, and how one moves in it.

usage: test_page.py OCTO_VIEW OCTO_SIM OCTO_CHECK [unittest's arguments]

What a picture shows is compared as words (tests/view/*.shapes), which OCTO_VIEW_UPDATE=1 writes anew.
OCTO_VIEW_PICTURES=DIR keeps screenshots.
"""
import collections
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import browser
import shapes

HERE = pathlib.Path(__file__).resolve().parent
EPISODES = HERE.parent / "golden"
HISTORIES = HERE.parent / "histories"
MARKUP = "</script><img/src=x/onerror=document.title=1>"
CTRL = 2  # as DevTools numbers it
VIEW = SIM = CHECK = None


class Page(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory()
        cls.browser = browser.Browser(1280, 800)

    @classmethod
    def tearDownClass(cls):
        cls.browser.__exit__()
        cls.folder.cleanup()

    def tearDown(self):
        self.assertEqual(self.browser.problems, [], "the page threw")

    def make(self, trace, *flags):
        page = pathlib.Path(self.folder.name) / (trace.stem + ".html")
        subprocess.run([VIEW, trace, "-o", page, *flags], check=True)
        return page

    def simulate(self, *flags):
        trace = pathlib.Path(self.folder.name) / ("-".join(flags).replace("/", "") + ".trace")
        if not trace.exists():
            subprocess.run([SIM, *flags, "--trace", trace, "-q"], check=True, stdout=subprocess.DEVNULL)
        return trace

    def open(self, page, hash=""):
        self.browser.open(page, hash)
        shapes.keep(self.browser, page.stem)

    def sight(self):
        return self.browser.run("[page.frame.from, page.frame.to]")

    def test_a_machine_of_ones_own_speaks_in_its_own_words(self):
        trace = pathlib.Path(self.folder.name) / "bank.trace"
        trace.write_text("""\
       1             0.000 n1 S    0 boot     incarnation=1 format=1
       9        204000.000 n1 L    1 request  client=3 sequence=1 size=7 | deposit 50 on 1
      10        204100.000 n1 L    1 request  client=4 sequence=1 size=7 | transfer 50 from 1 to 1
      11        204400.000 n1 L    1   trace  apply index=2 term=1 client=3 sequence=1 state=4d | deposit 50 on 1: done
      11        204400.000 n1 L    1   reply  client=3 sequence=1 ok size=9
      11        204400.000 n1 L    1   trace  apply index=3 term=1 client=4 sequence=1 state=5d | transfer 50 from 1 to 1: done
      11        204400.000 -- -     - verdict  broken machine event=11: money appears; entry 3 on n1
""")
        self.browser.open(self.make(trace))
        self.assertEqual(self.browser.run("page.run.line.node[page.run.header.verdict.line]"), 1)
        self.assertEqual(self.browser.run("thingText(page.frame.model, THING.operation, page.frame.model.clients.accused)"),
                         "c3 transfer 50 from 1 to 1: unanswered")
        self.assertEqual(self.browser.run("thingText(page.frame.model, THING.operation, 0)"), "c2 deposit 50 on 1: done")

    def test_an_operation_of_an_engine_shows_its_reply_beside_its_own_bar(self):
        trace = pathlib.Path(self.folder.name) / "engine.trace"
        rows = [(1, 0, "boot     incarnation=1")]
        for number, time in enumerate((100, 101, 900), 1):
            rows += [(number + 1, time, f"request  client=1 sequence={number} size=5 | get a"),
                     (number + 1, time, f"  reply  client=1 sequence={number} ok size=1 | get a -> {number}")]
        rows += [(5, 1000, "timer    clock=1"), (6, 2000, "timer    clock=2")]
        trace.write_text("".join(f"{event:8} {1000 * time:13}.000 n1 F    0 {rest}\n" for event, time, rest in rows))
        self.browser.open(self.make(trace))
        self.assertIn("word: c0 get a -> 3", self.browser.run(shapes.WORDS))
        self.assertEqual(self.browser.run(shapes.OVERLAPS), [])

    def test_a_cycle_is_drawn_with_the_reasons_for_its_edges(self):
        trace = pathlib.Path(self.folder.name) / "skew.trace"
        trace.write_text("""\
       1             0.000 -- -     - programs nodes=2 clients=2 file-system=none
       1             0.000 n1 F    0 boot     incarnation=1
       2             0.000 n2 F    0 boot     incarnation=1
     356        500000.000 -- -     - request  client=2 sequence=5 process=1 node=n1 | txn [[:r 10 nil] [:append 12 326]]
     356        500000.000 -- -     - request  client=1 sequence=6 process=0 node=n2 | txn [[:append 10 324] [:r 12 nil]]
     382        505346.435 -- -     -   reply  client=2 sequence=5 ok process=1 node=n1 | txn [[:r 10 []] [:append 12 326]]
     387        505708.454 -- -     -   reply  client=1 sequence=6 ok process=0 node=n2 | txn [[:append 10 324] [:r 12 []]]
     433       1300000.000 -- -     - cites    client=2 sequence=5 began-ns=500000000 transaction=1 to=2 edge=rw | T1 read key 10 as [], without the 324 that T2 appended
     433       1300000.000 -- -     - cites    client=1 sequence=6 began-ns=500000000 transaction=2 to=1 edge=rw | T2 read key 12 as [], without the 326 that T1 appended
     433       1300000.000 -- -     - verdict  broken consistency event=433: G2-item; each of 2 transactions must precede the next, in a cycle with consecutive anti-dependencies (rw)
""")
        self.open(self.make(trace))
        picture = self.browser.run("page.svg(1200, 540)")
        for text in ["T1: c2 txn", "T2: c1 txn", "rw → T2: T1 read key 10 as []", "rw → T1: T2 read key 12 as []"]:
            self.assertIn(text, picture)
        self.assertEqual(picture.count(">rw<"), 2, "each arrow has its label")
        self.assertTrue(self.sight()[0] < 500e3 < self.sight()[1] < 1300e3, "it opens at the cycle, not at the verdict")

    def test_the_times_of_a_stretched_axis_ascend(self):
        trace = pathlib.Path(self.folder.name) / "bursts.trace"
        times = [begin + 10 * at for begin in (1_411_000, 2_411_000, 3_411_000) for at in range(50)]
        trace.write_text("".join(f"{event:8} {time:13}.000 n1 F    0 timer    clock=1\n" for event, time in enumerate(times, 1)))
        self.open(self.make(trace, "--whole"))
        labels = [float(time) for time in re.findall(r">([\d.]+) s<", self.browser.run("page.svg(1200, 540)"))]
        self.assertGreater(len(labels), 4)
        self.assertEqual(labels, sorted(set(labels)))

    def open_programs(self):
        """20 s with 2000 operations and as many log lines. The add of 800 takes 5 ms, is lost, and a read shows that."""
        rows = [(0, "--", "programs nodes=2 clients=1"), (0, "n1", "boot     incarnation=1"), (0, "n2", "boot     incarnation=1"),
                (3000, "--", f"fault    partition-symmetric detail={2 * 10**9:x} cut=n1|n2"),
                (8507, "n2", "fault    kill detail=1"), (8509, "n2", "boot     incarnation=2"),
                (8608, "n2", f"log      WARN drops {MARKUP}"), (8609, "--", "log      c1 drops (a) call")]
        for at in range(2000):
            words = MARKUP if at == 7 else f"read [{at}]" if at % 2 else f"add {at}"
            outcome, name = {100: "failed", 102: "unknown"}.get(at, "ok"), f"client=1 sequence={at + 1}"
            rows += [(10 * at, "--", f"request  {name} process=0 node=n1 | {words}"),
                     (10 * at + (5 if at == 800 else 1), "--", f"  reply  {name} {outcome} process=0 node=n1 | {words}"),
                     (10 * at + 2, f"n{1 + at % 2}", f"log      INFO tick {at}")]
        rows += [(20000, "--", rest) for rest in ("cites    client=1 sequence=801 role=witness | acknowledges 800",
                                                  "cites    client=1 sequence=902 role=wrong | lacks 800", "run      octo-sim --replay p",
                                                  "verdict  broken consistency event=20000: lost")]
        trace = pathlib.Path(self.folder.name) / "programs.trace"
        trace.write_text("".join(f"{time:8} {1000 * time:13}.000 {node} {'-     -' if node == '--' else 'F    0'} {rest}\n"
                                 for time, node, rest in sorted(rows, key=lambda row: row[0])))
        self.open(self.make(trace))

    def texts(self, selector):
        return self.browser.run(f"[...document.querySelectorAll({json.dumps(selector)})].map((one) => one.textContent)")

    def in_plot(self, time, latency):
        return self.browser.run(f"(({{x, y}}) => [x + page.plot.x({time}), y + page.plot.y({latency})])"
                                "(page.plot.canvas.getBoundingClientRect())")

    def test_the_failure_and_the_faults_of_programs_have_plain_names(self):
        self.open_programs()
        self.assertEqual(self.texts("#verdict"), ["✕ data is lost or wrong"])
        self.assertEqual(self.texts("#lead b")[:2], ["Failure:", "Faults:"])
        self.assertRegex(" ".join(self.texts("#moments span")), " partition: .* n2: kill ")

    def test_stacks_and_operations_on_keys_are_plain_text(self):
        tag = "</script><img src=x onerror=alert(1)>"
        rows = ["-- -     - programs nodes=1 clients=1", "n1 F    0 boot     incarnation=1"]
        for number, (ask, reply) in enumerate((("read [1 nil]", "read [1 24]"), ("read [2 nil]", "read [2 nil]"), ("read nil", "read [1 24]"),
                                               ("cas [1 [24 25]]",) * 2, (f"write [1 7] {tag}",) * 2), 1):
            rows += [f"-- -     - request  client=1 sequence={number} process=0 | {ask}",
                     f"-- -     -   reply  client=1 sequence={number} ok process=0 | {reply}"]
        rows += ["n1 F    0 fault    kill detail=1", "-- -     - stacks   where the programs wait", "-- -     - stack    thread 1 waits for a lock",
                 f"-- -     - frame    {tag}", f"-- -     - verdict  broken liveness event=16: {tag}"]
        trace = pathlib.Path(self.folder.name) / "keys.trace"
        trace.write_text("".join(f"{at:8} {1000 * at:13}.000 {row}\n" for at, row in enumerate(rows)))
        subprocess.run([VIEW, trace, "-o", trace.with_suffix(".html")], check=True)
        self.browser.open(trace.with_suffix(".html"))
        self.assertEqual(self.texts("#stacks"), [f"stacks: where the programs wait\n  thread 1 waits for a lock\n    {tag}"])
        self.assertEqual(self.texts("#lead li")[0], f"Failure: {tag}")
        self.assertEqual(self.texts("img"), [])
        self.assertEqual(self.browser.run("[0, 1, 2, 3, 4].map((row) => operationText(page.run, row))"),
                         ["c1 read key 1: 24", "c1 read key 2: absent", "c1 read [1 24]", "c1 compare-and-set key 1 from 24 to 25",
                          f"c1 write 7 to key 1 {tag}"])

    def test_the_plot_leads_to_the_diagram(self):
        self.open_programs()
        run = self.browser.run
        self.assertEqual(self.texts("#series button"),
                         ["● add ok 998", "● add unknown 1", "● add failed 1", "▲ read ok 999", f"■ {MARKUP} ok 1"])
        self.assertEqual(run("page.plot.periods.map(({text, from, to}) => [text, from, to])"),
                         [["n1 | n2", 3e6, 5e6], ["kill", 8507e3, 8509e3]])
        self.assertTrue(7e6 < self.sight()[0] < 8e6 and 9011e3 < self.sight()[1] < 10e6, "it opens at the cited operations")
        for color, label in ("cut", "• c1 add 800 on n1: acknowledges 800"), ("bad", "✕ c1 read [901] on n1: lacks 800"):
            self.assertRegex(run("page.svg()"), f'fill="{run("page.sheet.colors." + color)}"[^>]*>{re.escape(label)}<')
        self.browser.click(*self.in_plot(15e6, 3000))
        self.assertTrue(14e6 < self.sight()[0] < 15e6 < self.sight()[1] < 16e6)
        self.browser.wait("element('log-lines').textContent.includes('tick 1500')")
        self.browser.click(*self.in_plot(8e6, 5000))
        self.browser.wait("element('stop')")
        self.assertEqual(self.texts("#detail h2, #stop"), ["c1 add 800", "octo-sim --replay p --until 8000"])
        self.browser.mouse("mousePressed", *self.in_plot(2e6, 3000), button="left", buttons=1)
        self.browser.mouse("mouseMoved", *self.in_plot(6e6, 3000), button="left", buttons=1)
        self.browser.mouse("mouseReleased", *self.in_plot(6e6, 3000), button="left")
        self.assertEqual([round(time / 1e5) for time in self.sight()], [20, 60])
        self.assertIn(100, run("page.plot.points"))
        run("document.querySelectorAll('#series button')[2].click()")
        self.assertNotIn(100, run("page.plot.points"))

    def test_the_logs_are_merged_and_searched(self):
        self.open_programs()

        def choose(name, key, value):
            self.browser.run(f"element('{name}').{key} = {json.dumps(value)}; element('{name}').dispatchEvent(new Event('input'))")
            return self.texts("#log-lines span")

        lines = self.texts("#log-lines span")
        self.assertEqual(lines[lines.index("INFO tick 850"):][:4], ["INFO tick 850", "fault kill", "boot incarnation=2", "INFO tick 851"])
        self.assertNotIn("INFO tick 950", lines)
        self.browser.run("element('log-lines').lastChild.firstChild.click()")
        self.assertIn("INFO tick 950", self.texts("#log-lines span"))
        self.assertEqual(choose("log-query", "value", "(a -warn"), ["drops (a) call"])
        self.assertEqual(choose("log-query", "value", "nowhere"), [])
        self.assertEqual(choose("log-query", "value", "DROPS"), [f"WARN drops {MARKUP}", "drops (a) call"])
        self.assertEqual(self.texts("#log-lines b, #log-lines mark"), ["n2", "drops", "c1", "drops"])
        self.assertEqual(choose("log-warnings", "checked", True), [f"WARN drops {MARKUP}"])
        self.browser.run("document.querySelector('#log-lines a').click()")
        self.browser.wait("element('stop')")
        self.browser.run("{ const then = document.querySelector('#detail select'); then.selectedIndex = 2; "
                         "then.dispatchEvent(new Event('change')); }")
        self.assertEqual(self.texts("#stop"), ["octo-sim --replay p --until 8608 --gdb n2"])
        self.assertIn(MARKUP, self.texts("#story")[0])
        self.assertEqual(self.texts("img"), [], "a program's text stays text")
        self.assertEqual(choose("log-node", "value", "1"), [])

    def test_the_offered_command_stops_at_its_event(self):
        trace = self.simulate("--seed", "7", "--nodes", "3", "--ops", "30")
        self.open(self.make(trace), "#line=400")
        self.browser.wait("element('stop')")
        done = subprocess.run([SIM, *self.texts("#stop")[0].split()[1:], "--json"], capture_output=True, check=True)
        self.assertEqual(json.loads(done.stdout)["events"], int(trace.read_text().splitlines()[400].split()[0]))

    def servers(self, hash=""):
        """A run of servers with many faults, and its trace."""
        trace = self.simulate("--seed", "42", "--nodes", "5", "--ops", "300")
        if not trace.with_suffix(".html").exists():
            self.make(trace)
        self.open(trace.with_suffix(".html"), hash)
        return trace.read_text().split("\n")

    def arrows(self):
        return self.browser.run("page.model.sent.flatMap(({rows}) => [...rows])"
                                ".map((row) => [page.run.tables.message.sent_line[row], thingText(page.model, THING.message, row)])")

    def test_equal_messages_keep_their_own_outcomes(self):
        lines = self.servers("#find=pre-vote&only=1")
        self.browser.wait("page.model.only !== null")
        arrows, sends, wanted = dict(self.arrows()), collections.defaultdict(list), {}
        for at, (event, time, _, _, _, kind, *rest) in enumerate(map(str.split, lines[:-1])):
            if kind == "send" and rest[0] != "n0":
                sends[event].append(at)
            elif kind in ("message", "dropped"):
                event, number = rest[-1].removeprefix("sent=").split(".")
                sent = sends[event][int(number) - 1]
                wanted[sent] = (float(time) - float(lines[sent].split()[1])) / 1000 if kind == "message" else rest[0]
        unsent, tricky = set(), 0
        for at, text in sorted(arrows.items()):
            if wanted.get(at) == "unsent":
                self.assertRegex(text, ": never sent$")
                unsent.add(lines[at][26:29] + lines[at][36:])
            elif isinstance(wanted.get(at), float) and wanted[at] < 1000:
                self.assertAlmostEqual(float(re.search(r"arrived after (\S+) ms", text)[1]), wanted[at], delta=0.001)
                tricky += lines[at][26:29] + lines[at][36:] in unsent
        self.assertGreater(tricky, 0, "a message arrives whose text is that of an earlier one that was never sent")

    def test_faults_last_as_long_as_they_did_and_counts_are_the_summarys(self):
        lines = self.servers()
        while self.texts("#story button"):
            self.browser.run("document.querySelector('#story button').click()")
        told = dict(self.browser.run("[...document.querySelectorAll('#story a')].map((one) => [one.hash, one.textContent])"))
        partitions = [at for at, line in enumerate(lines) if re.search(" fault    partition-(?!stays)", line)]
        self.assertGreater(len(partitions), 3)
        for at in partitions:
            began = float(lines[at].split()[1])
            end, = (float(line.split()[1]) for line in lines if " ends     partition" in line and line.endswith(f"={round(began * 1000)}"))
            number, unit = re.search(r", for (\S+) (m?s)$", told[f"#line={at}"]).groups()
            self.assertAlmostEqual(float(number) * (1e6 if unit == "s" else 1e3), end - began, delta=501)
        self.servers()
        run = json.loads(subprocess.run([SIM, "--seed", "42", "--nodes", "5", "--ops", "300", "--json"], capture_output=True).stdout)
        self.assertRegex(self.texts("#counts")[0], f"{run['acked']} acknowledged, {run['failed']} failed, {run['unknown']} with an "
                                                   "unknown outcome. The plot counts requests")
        first, more = re.match(r"(\d+) elections(?:, and (\d+) more)?", self.texts("#elections")[0]).groups()
        self.assertEqual(int(first), run["elections"])
        self.assertEqual(sum(" is elected" in text for text in self.texts("#story a")), run["elections"] + int(more or 0))

    def open_rows(self, *rows):
        trace = pathlib.Path(self.folder.name) / "rows.trace"
        trace.write_text("".join(f"{event:8} {1000 * time:13}.000 {rest}\n" for event, (time, rest) in enumerate(rows, 1)))
        self.open(self.make(trace, "--whole"))
        return self.browser.run(shapes.SHAPES)

    def test_a_disk_waits_only_until_its_operation_ends(self):
        self.open_rows((0, "n1 F    1 boot     incarnation=1"), (0, "-- -     - format   2"), (1, "n1 F    1   disk   #7 sync main.1"),
                       (2, "-- -     - ends     io n1 operation=7"), (100, "n1 F    1   disk   #8 sync main.1"),
                       (150, "-- -     - ends     io n1 up-to=5"), (900, "n1 F    1 boot     incarnation=2"),
                       (1500, "n1 F    1 fault    kill detail=2"))
        self.assertEqual([text for text in self.texts("#story span") if "disk" in text], ["n1: disk-waits, for 50 ms"])

    def test_a_spare_is_off_and_programs_have_no_terms(self):
        shown = self.open_rows((0, "-- -     - programs nodes=3 clients=1"), (0, "n1 F    0 boot     incarnation=1"),
                               (0, "-- -     - format   2"), (500, "n2 -     - fault    clock-step detail=1"),
                               (900, "n1 L    0 leader   is the leader"), (1500, "n1 L    0 spare    is taken out of service"),
                               (1600, "n1 -     - exit     status 0"), (2000, "-- -     - final    reads"))
        self.assertEqual([shape for shape in shown if shape.startswith("state")],
                         [f"state: {text}" for text in ("n1 runs", "n1 is leader", "n1 is off", "n2 is off", "n3 is off")])
        self.assertEqual(self.browser.run("page.plot.periods.map(({from, to}) => to - from)"), [0, 0], "a jump has no length")

    def test_the_story_leads_to_the_diagram_and_the_wheel_scrolls(self):
        self.servers()
        run = self.browser.run
        self.browser.key("0")
        self.browser.click_on("[...document.querySelectorAll('#story a')].find((one) => one.textContent.includes('elected'))")
        top, bottom = run("(({top, bottom}) => [top, bottom])(page.canvas.getBoundingClientRect())")
        self.assertTrue(-1 <= top < bottom <= 801, (top, bottom))
        self.assertIn("elected", run("thingText(page.model, THING.mark, page.frame.shapes.row[page.shapeOf(page.line)])"))
        before, scrolled = self.sight(), run("scrollY")
        self.assertLess(before[1] - before[0], run("page.run.end") / 10)
        self.browser.mouse("mouseWheel", 600, (top + bottom) / 2, deltaX=0, deltaY=120)
        self.browser.wait(f"scrollY > {scrolled}")
        self.assertEqual(self.sight(), before)

    def test_a_word_hides_and_a_kind_is_exact(self):
        self.servers()
        everything = [text for _, text in self.arrows()]
        self.browser.key("/")
        self.browser.call("Input.insertText", text="-append")
        self.browser.key("Enter", "\r")
        self.browser.wait("page.model.only !== null")
        self.assertEqual([text for _, text in self.arrows()], [text for text in everything if "append" not in text])
        self.browser.run("element('query').value = ''; element('kind').value = 'vote-request'; "
                         "element('kind').dispatchEvent(new Event('change'))")
        self.browser.wait(f"page.model.sent.reduce((sum, {{rows}}) => sum + rows.length, 0) === {sum(' vote-request' in text for text in everything)}")
        self.assertEqual({text.split()[3] for _, text in self.arrows()}, {"vote-request,"})

    def test_the_logs_have_the_faults_and_take_keys(self):
        self.open_programs()
        run, key = self.browser.run, self.browser.key
        run("element('log-warnings').focus()")
        while run("document.activeElement.tagName") != "A":
            key("Tab")
        first = run("document.activeElement.hash")
        self.assertTrue(run("element('log-lines').contains(document.activeElement)"))
        key("ArrowDown")
        second = run("document.activeElement.hash")
        self.assertGreater(int(second[6:]), int(first[6:]))
        key("Enter", "\r")
        self.browser.wait(f"page.line === {second[6:]}")
        key("End")
        self.assertIn("tick 1999", run("document.activeElement.textContent"))
        run("element('log-query').focus()")
        self.browser.call("Input.insertText", text="kill")
        self.assertEqual(self.texts("#log-lines span"), ["fault kill"])

    def test_the_address_has_the_whole_view(self):
        self.open_programs()
        run = self.browser.run
        state = """[...['even', 'log-warnings'].map((id) => element(id).checked), ...['log-query', 'log-node'].map((id) => element(id).value),
            page.model.clock.even, element('log-lines').textContent, page.plot.series.map(({shown}) => shown), Math.round(page.frame.from)]"""
        plain = run(state)
        run("element('even').click(); element('log-warnings').click(); element('series').children[1].click(); "
            "element('log-node').value = '2'; element('log-query').focus()")
        self.browser.call("Input.insertText", text="drops & -x")
        self.browser.wait("location.hash.includes('logs=drops')")
        chosen, address = run(state), run("location.hash")
        self.assertEqual(chosen[:5], [False, True, "drops & -x", "2", False])
        self.open(pathlib.Path(self.folder.name) / "programs.html", address)
        self.assertEqual(run(state), chosen)
        run("location.hash = 'from=0&to=1000000'")
        self.browser.wait("element('log-query').value === ''")
        self.assertEqual(run(state)[:5], plain[:5])

    def test_episodes(self):
        for name in ("figure-8", "election", "log-repair", "split-vote", "read-deposed-leader"):
            with self.subTest(name):
                self.open(self.make(EPISODES / f"{name}.trace"))
                shapes.compare(self, self.browser, HERE / f"{name}.shapes")

    def test_moves(self):
        self.open(self.make(self.simulate("--seed", "7", "--nodes", "3", "--ops", "30")))
        run = self.browser.run
        self.browser.run("page.canvas.focus()")
        self.browser.key("0")
        whole = self.sight()
        self.assertLessEqual(whole[0], 0)
        self.assertGreaterEqual(whole[1], run("page.run.end"))
        box = run("(({x, y, width, height}) => [x, y, width, height])(page.canvas.getBoundingClientRect())")
        middle = (box[0] + box[2] / 2, box[1] + box[3] / 2)
        time = run(f"page.frame.time({box[2] / 2})")
        for _ in range(8):
            self.browser.mouse("mouseWheel", *middle, deltaX=0, deltaY=-200, modifiers=CTRL)
        self.browser.frame()
        self.browser.frame()
        near = self.sight()
        self.assertLess(near[1] - near[0], (whole[1] - whole[0]) / 4, "the wheel with Ctrl goes closer")
        self.assertAlmostEqual(run(f"page.frame.time({box[2] / 2})"), time, delta=(near[1] - near[0]) / 20)
        self.browser.mouse("mousePressed", *middle, button="left", buttons=1)
        self.browser.mouse("mouseMoved", middle[0] - 200, middle[1], button="left", buttons=1)
        self.browser.mouse("mouseReleased", middle[0] - 200, middle[1], button="left")
        self.browser.frame()
        self.assertGreater(self.sight()[0], near[0], "what is dragged to the left lets the later in")
        self.browser.key("ArrowLeft")
        self.browser.key("-")
        self.assertLess(self.sight()[0], near[0])

    def test_selects(self):
        self.open(self.make(EPISODES / "figure-8.trace"))
        run = self.browser.run
        x, y, line = run("""(() => {
            const {shapes} = page.frame;
            const shape = shapes.kind.indexOf(THING.message);
            const box = page.canvas.getBoundingClientRect();
            const [x1, y1, x2, y2] = shapes.places.subarray(4 * shape, 4 * shape + 4);
            return [box.x + (x1 + x2) / 2, box.y + (y1 + y2) / 2, page.lineOf(THING.message, shapes.row[shape])];
        })()""")
        self.browser.click(x, y)
        self.browser.wait("document.querySelector('#detail code')")
        lines = (EPISODES / "figure-8.trace").read_text().splitlines()
        chosen = run("page.line")
        self.assertEqual(run("document.querySelector('#detail code').textContent"), lines[chosen].strip())
        self.assertIn("pre-vote-request", lines[chosen])
        self.assertLess(abs(chosen - line), 12)
        self.browser.run("page.canvas.focus()")
        self.browser.key("c")
        cause = run("page.line")
        self.assertLess(cause, chosen)
        self.browser.key("e")
        self.assertGreater(run("page.line"), cause)
        self.browser.key("Escape")
        self.assertEqual(run("page.line === NONE"), True)
        self.browser.key("n")
        self.assertEqual(run("page.line === NONE"), False)
        link = run("[...document.querySelectorAll('#detail a')].at(-1).hash")
        run("[...document.querySelectorAll('#detail a')].at(-1).click()")
        self.browser.wait(f"page.line === {link.partition('=')[2]}")

    def test_finds(self):
        page = self.make(self.simulate("--seed", "7", "--nodes", "3", "--ops", "30"))
        text = (pathlib.Path(self.folder.name) / (page.stem + ".trace")).read_text().splitlines()
        self.open(page)
        self.browser.run("page.canvas.focus()")
        self.browser.key("/")
        self.browser.call("Input.insertText", text="n2 vote-request")
        self.browser.key("Enter", "\r")
        self.browser.wait("page.line !== NONE")
        found = self.browser.run("[...page.found]")
        self.assertTrue(found)
        self.assertEqual(found, [at for at, line in enumerate(text) if "n2 " in line and " vote-request" in line])
        everything = self.browser.run("page.model.sent.reduce((sum, list) => sum + list.rows.length, 0)")
        self.browser.run("element('only').click()")
        self.browser.wait("page.model.only !== null")
        some = self.browser.run("page.model.sent.reduce((sum, list) => sum + list.rows.length, 0)")
        self.assertLess(some, everything)
        self.assertGreater(some, 0)

    def test_filters(self):
        page = self.make(self.simulate("--seed", "7", "--nodes", "3", "--ops", "30"))
        text = (pathlib.Path(self.folder.name) / (page.stem + ".trace")).read_text().splitlines()
        self.open(page)

        def find(question):
            self.browser.run(f"element('query').value = {json.dumps(question)}; element('search').requestSubmit()")
            self.browser.wait("element('found').textContent.startsWith(page.found.length + ' line') && page.found.length > 0")
            return {text[line] for line in self.browser.run("[...page.found]")}

        for word in ("term=1", "client=5", "n3", "append-request"):
            with self.subTest(word):
                wanted = {line for line in text if re.search(rf"(?<!\w){word}(?!\d)", line)}
                self.assertEqual(find(word), wanted)
        about = find("index=4")
        self.assertLess({line for line in text if re.search(r" index=4\b", line)}, about, "and the ranges that hold it")
        self.assertTrue(any(re.search(r"prev_index=3 .*entry_count=[1-9]", line) for line in about))
        self.browser.run("element('query').value = ''; element('node').value = 'n2'; "
                         "element('node').dispatchEvent(new Event('change'))")
        self.browser.wait("page.model.only !== null")
        self.assertEqual(self.browser.run("element('query').value"), "n2")

    def test_links(self):
        page = self.make(self.simulate("--seed", "7", "--nodes", "3", "--ops", "30"))
        self.open(page, "#from=100000&to=200000&line=400")
        start, end = self.sight()
        self.assertEqual(self.browser.run("page.line"), 400)
        self.browser.key("+")
        self.browser.wait("Math.abs(new URLSearchParams(location.hash.slice(1)).get('to') - page.frame.to) < 1")
        address = self.browser.run("location.hash")
        before = self.sight()
        self.assertLess(before[1] - before[0], end - start)
        self.open(page, address)
        for was, now in zip(before, self.sight()):
            self.assertAlmostEqual(was, now, delta=1)

    def test_phone_and_dark(self):
        self.browser.size(390, 800, dark=True, touch=True)
        self.open(self.make(EPISODES / "figure-8.trace"))
        shapes.keep(self.browser, "phone")
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 390)
        self.assertTrue(self.browser.run("document.documentElement.classList.contains('dark')"))
        self.browser.run("element('theme').click()")
        self.assertFalse(self.browser.run("document.documentElement.classList.contains('dark')"))
        self.browser.size(1280, 800)

    def test_touch(self):
        self.browser.size(390, 800, touch=True)
        self.open(self.make(self.simulate("--seed", "7", "--nodes", "3", "--ops", "30"), "--whole"))
        self.browser.run("page.canvas.scrollIntoView()")
        left, top, width, height = self.browser.run(
            "(({x, y, width, height}) => [x, y, width, height])(page.canvas.getBoundingClientRect())")
        x, y = left + width / 2, top + min(height, 400) / 2
        start = self.sight()
        held = self.browser.run(f"page.frame.time({width / 2})")
        self.browser.touch("touchStart", (x - 30, y), (x + 30, y))
        for reach in range(40, 130, 10):
            self.browser.touch("touchMove", (x - reach, y), (x + reach, y))
        self.browser.touch("touchEnd")
        self.browser.frame()
        near = self.sight()
        self.assertLess(near[1] - near[0], (start[1] - start[0]) / 2, "fingers that part go closer")
        self.assertTrue(near[0] < held < near[1], "what lay between them stays")
        self.assertEqual(self.browser.run("page.line === NONE"), True, "a pinch selects nothing")
        self.browser.touch("touchStart", (x, y))
        for way in range(10, 110, 10):
            self.browser.touch("touchMove", (x - way, y))
        self.browser.touch("touchEnd")
        self.browser.frame()
        moved = self.sight()
        self.assertGreater(moved[0], near[0], "a drag to the left lets the later in")
        self.browser.run("page.opening()")
        self.browser.frame()
        place = self.browser.run("""(() => {
            const {shapes} = page.frame;
            const shape = shapes.kind.subarray(0, shapes.count).lastIndexOf(THING.state);
            const box = page.canvas.getBoundingClientRect();
            return [box.x + (shapes.places[4 * shape] + shapes.places[4 * shape + 2]) / 2, box.y + shapes.places[4 * shape + 1] + 3];
        })()""")
        self.browser.touch("touchStart", place)
        self.browser.touch("touchEnd")
        self.browser.wait("page.line !== NONE")
        self.browser.size(1280, 800)

    def test_keys_alone(self):
        self.open(self.make(EPISODES / "figure-8.trace"))
        run, key = self.browser.run, self.browser.key
        order = []
        for _ in range(30):
            key("Tab")
            order.append(run("document.activeElement.id"))
            if order[-1] == "picture":
                break
        self.assertEqual(order[0], "query")
        self.assertEqual(order[-1], "picture", order)
        self.assertNotIn("map", order)
        key("n")
        said = run("element('said').textContent")
        self.assertNotEqual(said, "")
        key("n")
        self.browser.wait(f"element('said').textContent !== {json.dumps(said)}")
        self.browser.frame()
        self.assertIn(run("document.querySelector('#detail h2').textContent"), run("element('said').textContent"))
        key("Enter", "\r")
        self.assertEqual(run("document.activeElement.id"), "detail")
        key("Tab")
        line = run("document.activeElement.hash")
        self.assertTrue(line.startswith("#line="), "a link to a cause, an effect or a neighbour")
        key("Enter", "\r")
        self.browser.wait(f"page.line === {line.partition('=')[2]}")
        key("Escape")
        self.browser.wait("element('said').textContent === 'Nothing is selected'")

    def test_screen_reader(self):
        self.open(self.make(EPISODES / "figure-8.trace"))
        tree = self.browser.tree()
        self.assertEqual([node for node in tree if node[2] and not node[1] and node[0] not in ("RootWebArea", "generic")], [])
        roles = {role for role, _, _ in tree}
        self.assertLessEqual({"application", "search", "navigation", "main", "status", "heading", "banner"}, roles)
        self.assertTrue(any(role == "application" and "story" in name for role, name, _ in tree))

    def test_history(self):
        page = pathlib.Path(self.folder.name) / "history.html"
        done = subprocess.run([CHECK, HISTORIES / "small" / "stale-read.txt", "--html", page], stdout=subprocess.DEVNULL)
        self.assertEqual(done.returncode, 1)
        self.open(page)
        self.assertIn("linearizable", self.browser.run("element('verdict').textContent"))
        bars = self.browser.run(shapes.SHAPES)
        self.assertEqual(len(bars), 3)
        self.assertIn("get -> hello", bars[2])
        self.assertEqual(self.browser.run("[...page.model.order.rows]"), [0, 1])
        self.assertEqual(self.browser.run("page.run.header.verdict.line"), 2)

    def test_story_says_it_all(self):
        self.open(self.make(EPISODES / "figure-8.trace"))
        story = self.browser.run("element('story').innerText")
        for part in ("n1 is elected in term 1", "n5 is elected in term 2", "n1: crash"):
            self.assertIn(part, story)


if __name__ == "__main__":
    VIEW, SIM, CHECK = sys.argv.pop(1), sys.argv.pop(1), sys.argv.pop(1)
    if browser.program() is None:
        print("no Chromium: not tested")
        sys.exit(77)
    unittest.main()
