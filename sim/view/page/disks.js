'use strict';
// Close up: what each node asks of its disk, from asking to the answer.

const CLOSE = 300; // lines in sight

/** @param {string} result */
function isFine(result) {
    return /^(ok|not found)/.test(result);
}

/**
 * What failed takes the room for its words first.
 * @param {Sheet} sheet
 */
function drawDisks(sheet) {
    const {frame} = sheet;
    const {line} = frame.model.run;
    const done = frame.model.run.header.words.what.indexOf('disk');
    const from = after(line.time, frame.from);
    const to = after(line.time, frame.to);
    if (to - from > CLOSE)
        return;
    /** @type {[number, string][]} */
    const answers = [];
    for (let at = from; at < to; at++) {
        if (line.what[at] === done && line.cause[at] !== NONE)
            answers.push([at, frame.model.run.detail(at).replace(/^#\d+ +/, '')]);
    }
    for (const [at, result] of answers.filter(([, result]) => !isFine(result)))
        drawOperation(sheet, at, result);
    for (const [at, result] of answers.filter(([, result]) => isFine(result)))
        drawOperation(sheet, at, result);
}

/**
 * @param {Sheet} sheet
 * @param {number} answer the line
 * @param {string} result
 */
function drawOperation({frame, pen, colors, slots}, answer, result) {
    const {run} = frame.model;
    const asked = run.line.cause[answer];
    const [, number, what] = /^#(\d+) +(.*?)(?: offset=.*)?$/.exec(run.detail(asked)) ?? ['', '0', ''];
    const fine = isFine(result);
    const x = frame.x(run.line.time[asked]);
    const end = Math.max(frame.x(run.line.time[answer]), x + 2);
    const y = frame.lane(run.line.node[answer]) + BAR / 2 + 18 + Number(number) % 3 * 4;
    const text = what.trim().replace(/ +/g, ' ') + (fine ? '' : `: ${result}`);
    pen.rect(x, y, end - x, 2.5, fine ? colors.soft : colors.bad);
    frame.shapes.add(THING.line, answer, x, y - 1, end, y + 4);
    const width = textWidth(text, 9);
    const from = Math.min(x, frame.right - width);
    if (slots.take(y + 19 - Number(number) % 3 * 4, from, from + width))
        pen.text(from, y + 19 - Number(number) % 3 * 4, text, fine ? colors.soft : colors.bad, 9);
}
