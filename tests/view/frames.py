#!/usr/bin/env python3
"""Frames a second of a page of octo-view, from the whole run down to a few messages.

usage: frames.py PAGE

At each distance the picture moves by a little and is drawn, 40 times; time is the processor's, of the
thread that draws, from the first stroke until every dot is there, and the best of five rounds, as other work on the
machine disturbs it. Not a test.
"""
import sys

import browser

MEASURE = """(async (span) => {
    const begin = 0.5 - span / 2;
    const paint = context(page.canvas);
    for (let turn = 0; turn < 40; turn++) {
        page.frame.look(begin + span * turn / 1000, span);
        page.drawNow();
        paint.getImageData(0, 0, 1, 1);
    }
    return page.frame.shapes.count;
})(%g)"""


def spent(chromium):
    metrics = chromium.call("Performance.getMetrics")["metrics"]
    return next(metric["value"] for metric in metrics if metric["name"] == "ThreadTime")


def main():
    with browser.Browser(1600, 900) as chromium:
        chromium.call("Performance.enable", timeDomain="threadTicks")
        chromium.open(sys.argv[1])
        chromium.wait("typeof page !== 'undefined'")
        print(f"{chromium.run('page.run.line.time.length'):,} lines, open after {spent(chromium):.1f} s")
        print("in sight        shapes   frames/s")
        for power in range(0, 16, 2):
            rates = []
            for _ in range(5):
                before = spent(chromium)
                shapes = chromium.run(MEASURE % (1 / 2 ** power))
                rates.append(40 / (spent(chromium) - before))
            print(f"1/{2 ** power:<10} {shapes:>8}   {max(rates):>8.0f}")


main()
