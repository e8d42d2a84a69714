'use strict';
// The nodes' lanes: who is what in which term, what fails, what is committed.

/**
 * @typedef {{ink: string, soft: string, line: string, page: string, card: string, bad: string,
 *     good: string, cut: string, terms: string[]}} Colors
 */
/** @typedef {{frame: Frame, pen: Pen, colors: Colors, slots: Slots, sayings: Sayings}} Sheet */

/**
 * @param {Colors} colors
 * @param {number} term
 */
function termColor(colors, term) {
    return term === 0 ? colors.soft : colors.terms[(term - 1) % colors.terms.length];
}

const HAIR = 3; // pixels; what is narrower is not worth a bar of its own

/** @param {Sheet} sheet */
function drawAxis({frame, pen, colors}) {
    const step = 2 ** Math.ceil(Math.log2(frame.span * 90 / (frame.right - frame.left)));
    const {untimed} = frame.model.run.header;
    for (let place = Math.max(0, Math.ceil(frame.begin / step) * step); place <= Math.min(1, frame.begin + frame.span); place += step) {
        const time = frame.clock.time(place);
        const x = frame.x(time);
        const gap = Math.min(frame.clock.time(place + step) - time, time - frame.clock.time(place - step));
        const fine = 10 ** Math.floor(Math.log10(Math.max(1e-3, gap)));
        pen.start();
        pen.move(x, 18);
        pen.to(x, frame.foot);
        pen.stroke(colors.line, 1);
        if (x < frame.right - 30)
            pen.text(x + 3, 10, untimed ? `line ${Math.round(time / 1e3) + 1}` : timeText(time, fine), colors.soft);
    }
}

/**
 * A node's state: a leader is a full bar in its term's color, a candidate a hollow one, a follower
 * a thin one; nothing but dots where it is down.
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} x
 * @param {number} end
 * @param {number} y
 */
function drawState(sheet, row, x, end, y) {
    const {frame, pen, colors} = sheet;
    const {state} = frame.model.run.tables;
    const role = String.fromCharCode(state.role[row]);
    const color = termColor(colors, state.term[row]);
    const width = Math.max(end - x, 0.75);
    const top = y - BAR / 2;
    if (width < 3) {
        pen.rect(x, top, width, BAR, role === 'L' ? color : role === '-' ? colors.bad : colors.line);
        return;
    }
    if (role === '-' || role === 'S' || role === 'O') {
        pen.start();
        pen.move(x, y);
        pen.to(x + width, y);
        pen.stroke(role === 'S'   ? colors.ink
                   : role === 'O' ? colors.soft
                                  : colors.bad,
                   role === 'S' ? 2 : 1.5, role === 'S' ? DASHED : DOTTED);
    } else if (role === 'L' || role === 'H') {
        pen.rect(x, top, width, BAR, role === 'L' ? color : colors.ink);
    } else {
        pen.rect(x, top, width, BAR, colors.card);
        pen.fade(role === 'F' ? 0.16 : 0.4);
        pen.rect(x, top, width, BAR, color);
        pen.fade(1);
        pen.rect(x, y + BAR / 2 - 2, width, 2, color);
        if (role !== 'F') {
            pen.rect(x, top, width, 2, color);
            pen.rect(x, top, Math.min(2, width), BAR, color);
        }
    }
    drawStateWords(sheet, row, x, end, y);
}

/**
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} x
 * @param {number} end
 * @param {number} y
 */
function drawStateWords({frame, pen, colors, slots}, row, x, end, y) {
    const {state} = frame.model.run.tables;
    const letter = String.fromCharCode(state.role[row]);
    const beside = /[-SO]/.test(letter); // their bar is a line
    const booted = x >= frame.left && !beside && frame.model.run.word('what', frame.model.run.line.what[state.line[row]]) === 'boot';
    const from = Math.max(x, frame.left) + (letter === '-' || booted ? 9 : 4);
    const room = Math.min(end, frame.right) - from;
    const {programs} = frame.model.run.header;
    const role = programs && letter === 'F' ? 'runs' : roleText(state.role[row]);
    const term = programs || /[-SHO]/.test(letter) ? '' : ` ${state.term[row]}`;
    const bold = letter === 'L' || letter === 'C';
    const text = (programs ? [ role ] : [ role + term, letter + term ])
                     .find((words) => room >= textWidth(words, 11) * (bold ? BOLD : 1)) ??
                 '';
    if (text === '' || text === '-' || beside && !slots.take(y - 8, from, from + textWidth(text, 11)))
        return;
    const high = beside ? y - 8 : y - 0.5;
    pen.text(from, high, text, letter === 'L' || letter === 'H' ? colors.card : letter === '-' ? colors.bad : colors.ink,
        11, 'left', bold);
}

/**
 * @param {Sheet} sheet
 * @param {number} node
 */
function drawLane(sheet, node) {
    const {frame, pen, colors} = sheet;
    const {state} = frame.model.run.tables;
    const list = frame.model.states[node];
    const y = frame.lane(node);
    let at = Math.max(0, after(list.from, frame.from) - 1);
    let drawn = -Infinity;
    while (at < list.rows.length && list.from[at] <= frame.to) {
        const row = list.rows[at];
        const x = Math.max(frame.x(state.from[row]), frame.left - 2);
        const end = Math.min(frame.x(state.to[row]), frame.right + 2);
        // Of states narrower than a hair only some are drawn: the next one that is not where the last was.
        if (end - drawn >= HAIR) {
            drawState(sheet, row, x, end, y);
            frame.shapes.add(THING.state, row, x, y - BAR / 2, end, y + BAR / 2);
            drawn = end;
            at++;
        } else {
            at = Math.max(at + 1, afterNear(list.reach, frame.time(drawn + HAIR), at));
        }
    }
}

/**
 * What ails a node for a while: a bracket over its bar.
 * @param {Sheet} sheet
 * @param {number} node
 */
function drawAilments(sheet, node) {
    const {frame, pen, colors, slots} = sheet;
    const {band} = frame.model.run.tables;
    const list = frame.model.bands[node];
    const y = frame.lane(node) - BAR / 2 - 4;
    for (let at = after(list.reach, frame.from); at < list.rows.length && list.from[at] <= frame.to; at++) {
        const row = list.rows[at];
        const x = Math.max(frame.x(band.from[row]), frame.left);
        const end = Math.min(frame.x(band.to[row]), frame.right);
        if (end < x)
            continue;
        pen.rect(x, y - 1, Math.max(end - x, 2), 2, colors.bad);
        pen.rect(x, y, 2, 4, colors.bad);
        pen.rect(Math.max(end, x + 2) - 2, y, 2, 4, colors.bad);
        frame.shapes.add(THING.band, row, x, y - 3, end, y + 3);
        const text = faultText(frame.model.run, frame.model.run.word('fault', band.kind[row]));
        const width = textWidth(text, 10);
        const from = slots.within(y - 8, x, Math.max(end, Math.min(x, frame.right - width) + width), width);
        if (from > 0)
            drawWords(sheet, from, y - 8, text, colors.bad);
    }
}

const MANY = 60; // things in a lane: then only some are drawn

/**
 * Commits: a notch below the bar, with the last committed index.
 * @param {Sheet} sheet
 * @param {number} node
 */
function drawCommits(sheet, node) {
    const {frame, pen, colors, slots} = sheet;
    const {commit} = frame.model.run.tables;
    const list = frame.model.commits[node];
    const y = frame.lane(node) + BAR / 2;
    let at = after(list.from, frame.from);
    const apart = after(list.from, frame.to) - at > MANY ? 48 : 12;
    while (at < list.rows.length && list.from[at] <= frame.to) {
        const row = list.rows[at];
        const x = frame.x(list.from[at]);
        pen.start();
        pen.move(x - 3, y + 3);
        pen.to(x - 0.5, y + 6);
        pen.to(x + 4, y);
        pen.stroke(colors.good, 1.75);
        frame.shapes.add(THING.commit, row, x - 3, y, x + 4, y + 7);
        const text = String(commit.index[row]);
        if (slots.take(y + 9, x + 5, x + 5 + textWidth(text, 10)))
            drawWords(sheet, x + 5, y + 9, text, colors.good);
        at = Math.max(at + 1, afterNear(list.from, frame.time(x + apart), at));
    }
}

