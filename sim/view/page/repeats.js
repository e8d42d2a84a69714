'use strict';
// What nodes tell each other again and again: too many arrows to draw, and yet what matters.

const REPEATS_MOST = 20000; // messages that are looked at
const REPEATS_LEAST = 8; // fewer are no repetition
const REPEATS_SHOWN = 6; // the most frequent ones

/**
 * Messages of a kind between two nodes, from the first to the last.
 * @typedef {{first: number, last: number, count: number}} Repeat
 */

/**
 * @param {Sheet} sheet
 * @param {Rows} list
 * @param {number} from
 * @param {number} to
 */
function drawRepeats(sheet, list, from, to) {
    const {message} = sheet.frame.model.run.tables;
    /** @type {Map<number, Repeat>} */
    const repeats = new Map();
    if (to - from > REPEATS_MOST)
        return;
    for (let at = from; at < to; at++) {
        const row = list.rows[at];
        const key = message.kind[row] << 8 | message.from[row] << 4 | message.to[row];
        const repeat = repeats.get(key);
        if (repeat === undefined) {
            repeats.set(key, {first: row, last: row, count: 1});
        } else {
            repeat.last = row;
            repeat.count++;
        }
    }
    [...repeats.values()].filter(({count}) => count >= REPEATS_LEAST).sort((a, b) => b.count - a.count)
        .slice(0, REPEATS_SHOWN).forEach((repeat) => drawRepeat(sheet, repeat));
}

/**
 * A ribbon from the one lane to the other, and how often what was said.
 * @param {Sheet} sheet
 * @param {Repeat} repeat
 */
function drawRepeat(sheet, {first, last, count}) {
    const {frame, pen, colors, slots, sayings} = sheet;
    const {message} = frame.model.run.tables;
    const down = message.to[last] > message.from[last] ? 1 : -1;
    const x = Math.max(frame.x(message.sent[first]), frame.left);
    const end = Math.min(frame.x(message.arrived[last]), frame.right);
    const y = frame.lane(message.from[last]) + down * BAR / 2;
    const other = frame.lane(message.to[last]) - down * BAR / 2;
    const color = termColor(colors, message.term[last]);
    pen.start();
    pen.move(x, y);
    pen.to(end, y);
    pen.to(end, other);
    pen.to(x, other);
    pen.fade(0.07);
    pen.fill(color);
    pen.fade(1);
    const [from, to] = [message.from[last], message.to[last]].map((node) => nodeText(frame.model.run, node));
    const text = `${from} → ${to}: ${sayings.of(last)}, ${count} times`;
    const width = textWidth(text, 11);
    for (const high of [34, 48, 62].filter((high) => high < frame.pitch - BAR)) {
        const begin = slots.within(y + down * high, x + 8, end, width);
        if (!(begin > 0))
            continue;
        drawWords(sheet, begin, y + down * high, text, colors.ink, 11, true);
        drawHead(sheet, begin - 4, y + down * (high + 5), 0, down, color, 8);
        return;
    }
}
