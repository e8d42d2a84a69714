'use strict';
// Moments of a node: crashes, boots, elections, votes, what it drops, what strikes it.

/** Every node has these when it boots: no news. */
const USUAL = /^(clock-offset|clock-drift)$/;

/** Marks that have a shape; the others are a small diamond. */
const CRASHES = /^(crash|power-loss|kill|crash-.*|majority-crash|halt|exit)$/;
const LOGGED = /^(warning|error)$/;
const VOTES = /^votes for /;

/** What a node does by itself, and nothing is wrong with it. */
const FINE = /^(boot|elected|recovered|snapshot-saved|snapshot-installed|truncate|votes for .*|admin: .*)$/;

const LESSER_APART = 120; // pixels between lesser marks, where a lane has many

/**
 * A mark in words.
 * @param {Run} run
 * @param {number} row
 */
function markWords(run, row) {
    const {kind: kinds, first, last} = run.tables.mark;
    const kind = run.word('mark', kinds[row]);
    switch (kind) {
    case 'warning':
    case 'error':
        return run.detail(run.tables.mark.line[row]).trim();
    case 'truncate':
        return `drops ${rangeText(first[row], last[row])}`;
    case 'snapshot-saved':
        return `snapshot of 1–${last[row]}`;
    case 'snapshot-installed':
        return `takes the snapshot of 1–${last[row]}`;
    case 'snapshot-failed':
        return `snapshot of 1–${last[row]} fails`;
    case 'recovering':
        return `has lost entries from ${first[row]} on`;
    case 'crash':
        return run.header.programs ? faultText(run, run.detail(run.tables.mark.line[row]).trim().split(' ')[0]) : kind;
    default:
        return faultText(run, kind);
    }
}

/**
 * @param {Sheet} sheet
 * @param {number} x
 * @param {number} y
 * @param {string} kind
 */
function drawMark({pen, colors}, x, y, kind) {
    pen.start();
    if (CRASHES.test(kind)) {
        pen.move(x - 5, y - 6);
        pen.to(x + 5, y + 6);
        pen.move(x + 5, y - 6);
        pen.to(x - 5, y + 6);
        pen.stroke(colors.bad, 3);
    } else if (kind === 'boot') {
        pen.move(x, y - 6);
        pen.to(x + 8, y);
        pen.to(x, y + 6);
        pen.fill(colors.ink);
    } else if (kind === 'elected') {
        pen.move(x - 1, y - 8);
        pen.to(x - 1, y - 18);
        pen.to(x + 8, y - 15);
        pen.to(x - 1, y - 12);
        pen.stroke(colors.ink, 1.5);
    } else if (VOTES.test(kind)) {
        pen.rect(x - 2.5, y + BAR / 2 - 2, 5, 5, colors.ink);
    } else {
        const low = y + BAR / 2;
        pen.move(x, low - 5);
        pen.to(x + 4, low);
        pen.to(x, low + 5);
        pen.to(x - 4, low);
        pen.fill(FINE.test(kind) ? colors.ink : kind === 'warning' ? colors.cut : colors.bad);
    }
}

/** Marks by how they make room for each other. */
const RANKS = {none: 0, boot: 1, vote: 2, lesser: 3, elected: 4, crash: 5};

/** @param {string} kind */
function rankOf(kind) {
    if (kind === 'broke' || USUAL.test(kind))
        return RANKS.none;
    return CRASHES.test(kind) ? RANKS.crash : VOTES.test(kind) ? RANKS.vote :
        kind === 'elected' ? RANKS.elected : kind === 'boot' ? RANKS.boot : RANKS.lesser;
}

/** @typedef {{row: number, x: number, kind: string, rank: number}} Mark */

/**
 * The marks of a node in sight; where there are many, only some of the lesser ones.
 * @param {Frame} frame
 * @param {number} node
 * @returns {Mark[]}
 */
function marksInSight(frame, node) {
    const {mark} = frame.model.run.tables;
    const kinds = frame.model.run.header.words.mark;
    const ranks = kinds.map(rankOf);
    const list = frame.model.marks[node];
    const from = after(list.from, frame.time(frame.left - 8));
    const to = after(list.from, frame.to);
    const many = to - from > MANY;
    const free = [Infinity, many ? Infinity : 0, many ? Infinity : 0, 0, 0, 0]; // of each rank the time from which there is room
    const marks = [];
    for (let at = from; at < to; at++) {
        const row = list.rows[at];
        const rank = ranks[mark.kind[row]];
        if (list.from[at] < free[rank])
            continue;
        const x = frame.x(list.from[at]);
        marks.push({row, x, rank, kind: kinds[mark.kind[row]]});
        if (many)
            free[rank] = frame.next(list.from[at], rank === RANKS.lesser ? LESSER_APART : 14);
        else if (rank === RANKS.lesser)
            free[rank] = frame.time(x + 6);
    }
    return marks;
}

/**
 * @param {Sheet} sheet
 * @param {number} node
 * @param {Mark[]} marks
 */
function drawMarks(sheet, node, marks) {
    const y = sheet.frame.lane(node);
    for (const {row, x, kind} of marks) {
        drawMark(sheet, x, y, kind);
        sheet.frame.shapes.add(THING.mark, row, x - 5, y - 6, x + 5, y + 6);
    }
}

/**
 * @param {Sheet} sheet
 * @param {number} node
 * @param {Mark[]} marks
 */
function drawMarkWords(sheet, node, marks) {
    const {frame, colors, slots} = sheet;
    const y = frame.lane(node);
    for (const {row, x, kind, rank} of marks) {
        if (rank === RANKS.boot || LOGGED.test(kind))
            continue;
        const text = markWords(frame.model.run, row);
        const elected = rank === RANKS.elected;
        const high = elected ? y - 15 : y + BAR / 2 + 9;
        const from = slots.beside(high, x + (elected ? 0 : 7), x + (elected ? 8 : -7), textWidth(text, 10), frame);
        if (from > 0)
            drawWords(sheet, from, high, text, FINE.test(kind) ? colors.ink : colors.bad);
    }
}
