'use strict';
// Clients' operations: a bar each, with every attempt and every answer; the one that the broken property
// is about stands on top, in words.

const NOTCH = 2; // pixels, of another attempt

/** Of attempts, as numbered in the tables. */
const ATTEMPTS = {asked: 0, answered: 1, lost: 2};

/**
 * Bars from asking to answer; where nobody answered, a line as long as the client waits.
 * @param {Sheet} sheet
 */
function drawOperations(sheet) {
    const {frame, pen, colors} = sheet;
    const list = frame.model.asked;
    const from = after(list.reach, frame.from);
    const to = after(list.from, frame.to);
    pen.text(frame.left + 2, frame.clients + 6, 'clients', colors.soft, 10);
    drawCited(sheet);
    if (to - from > frame.right - frame.left) {
        const {accused} = frame.model.clients;
        drawDensity(sheet, list, frame.clients + 12 + frame.model.clients.topRows * OPERATION);
        drawOperationBars(sheet, accused >= 0 ? [accused] : []);
        return;
    }
    drawWaiting(sheet);
    drawOperationBars(sheet, [...list.rows.slice(from, to)].filter((row) => frame.model.clients.citedAt(row) < 0));
}

/**
 * Where there are few operations, words may stand beside a bar. All bars come first, so that no words lie on another.
 * @param {Sheet} sheet
 * @param {number[]} rows
 */
function drawOperationBars(sheet, rows) {
    const beside = rows.length < (sheet.frame.model.run.header.programs ? 80 : 24);
    for (const {row, x, end, y} of rows.flatMap((row) => drawOperationBar(sheet, row, beside)))
        drawOperationWords(sheet, row, x, end, y, beside || row === sheet.frame.model.clients.accused);
}

/**
 * The top of an operation's bar.
 * @param {Frame} frame
 * @param {number} row
 */
function operationTop(frame, row) {
    return frame.clients + 14 + frame.model.rowOfOperation[row] * OPERATION;
}

/** @param {Sheet} sheet */
function drawWaiting({frame, pen, colors}) {
    const {clients} = frame.model;
    for (const [row, until] of clients.waiting) {
        const accused = row === clients.accused;
        // Of those that were given up long ago nobody wants to know.
        if (frame.model.rowOfOperation[row] >= frame.operationRows || until < frame.from || clients.ends[row] > frame.to ||
            clients.ends[row] < frame.from && !accused)
            continue;
        const x = Math.max(frame.x(clients.ends[row]), frame.left);
        const end = Math.min(frame.x(until), frame.right);
        if (end <= x)
            continue;
        const y = operationTop(frame, row) + (OPERATION - 3) / 2;
        pen.start();
        pen.move(x, y);
        pen.to(end, y);
        pen.stroke(accused ? colors.bad : colors.soft, 1, DOTTED);
    }
}

/**
 * @param {Sheet} sheet
 * @param {number} row
 * @param {boolean} beside words may stand beside the bars
 * @returns {{row: number, x: number, end: number, y: number}[]} the bar, if it is in sight
 */
function drawOperationBar(sheet, row, beside) {
    const {frame, pen, colors, slots} = sheet;
    const {model} = frame;
    const {operation} = model.run.tables;
    if (model.rowOfOperation[row] >= frame.operationRows || model.clients.ends[row] < frame.from ||
        operation.asked[row] > frame.to)
        return [];
    const x = Math.max(frame.x(operation.asked[row]), frame.left);
    const width = Math.max(Math.min(frame.x(model.clients.ends[row]), frame.right) - x, 1.5);
    const y = operationTop(frame, row);
    const high = OPERATION - 3;
    const accused = row === model.clients.accused;
    const ok = operation.answered_line[row] !== NONE;
    pen.fade(operation.read[row] ? 0.45 : 0.8);
    const cited = model.clients.cited[model.clients.citedAt(row)];
    const color = cited ? (cited.witness ? colors.cut : colors.bad) : ok ? colors.good : colors.soft;
    pen.rect(x, y, cited ? Math.max(width, 4) : width, high, color);
    pen.fade(1);
    if (accused)
        pen.rect(x, y + high - 1, width, 2, colors.bad);
    frame.shapes.add(THING.operation, row, x, y, x + width, y + high);
    drawAttempts(sheet, row, y, high, accused);
    if (beside)
        slots.hold(y + high / 2, x + 2, x + width - 2);
    return [{row, x, end: x + width, y: y + high / 2}];
}

/**
 * In the bar, or beside it.
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} x
 * @param {number} end
 * @param {number} y
 * @param {boolean} beside
 */
function drawOperationWords(sheet, row, x, end, y, beside) {
    const {frame, pen, colors, slots} = sheet;
    const {operation} = frame.model.run.tables;
    const text = operationLabel(frame.model.run, row, frame.model.run.header.programs ? 40 : Infinity);
    const width = textWidth(text, 10);
    if (end - x > width + 6) {
        pen.text(x + 3, y, text, operation.read[row] ? colors.ink : colors.card, 10);
        return;
    }
    const from = beside ? slots.beside(y, x, end, width, frame) : NaN;
    if (from > 0)
        drawWords(sheet, from, y, text, row === frame.model.clients.accused ? colors.bad : colors.soft);
}

/**
 * Where the client asked again, and where an answer was lost; of the operation in question each answer in words, the
 * last first.
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} y
 * @param {number} high
 * @param {boolean} words
 */
function drawAttempts(sheet, row, y, high, words) {
    const {frame, pen, colors, slots} = sheet;
    const {attempt, line} = frame.model.run.tables;
    const [first, end] = frame.model.clients.attempts(row);
    let drawn = Infinity;
    for (let at = end; at-- > first;) {
        const x = frame.x(line.time[attempt.line[at]]);
        if (x < frame.left || x > frame.right || x > drawn - NOTCH && !words)
            continue;
        drawn = x;
        if (attempt.kind[at] === ATTEMPTS.lost) {
            pen.rect(x - 6, y, 12, high, colors.card); // seen without colors, too
            drawCross(sheet, x, y + high / 2, 3.5);
        } else if (attempt.kind[at] === ATTEMPTS.asked && at > first) {
            pen.rect(x - NOTCH / 2, y + high - 4, NOTCH, 4, colors.card);
        }
        if (!words || attempt.kind[at] === ATTEMPTS.asked)
            continue;
        const text = frame.model.clients.answerText(at);
        const from = slots.beside(y + OPERATION + 4, x - 6, x - 6, textWidth(text, 10), frame);
        if (from > 0)
            pen.text(from, y + OPERATION + 4, text, /^ok/.test(text) ? colors.ink : colors.soft, 10);
    }
}

/** What clients did, operation by operation. */
class Clients {
    /** @param {Run} run */
    constructor(run) {
        const {operation, attempt, line} = run.tables;
        const count = operation.asked.length;
        this.run = run;
        this.starts = new Uint32Array(count + 1); // of each operation's attempts, which stand one behind the other
        for (const row of attempt.operation)
            this.starts[row + 1]++;
        for (let row = 0; row < count; row++)
            this.starts[row + 1] += this.starts[row];
        /** Until the answer; if there is none, until the last attempt. */
        this.ends = Float64Array.from(operation.answered, (time, row) =>
            operation.answered_line[row] !== NONE || this.starts[row + 1] === this.starts[row] ? time :
                line.time[attempt.line[this.starts[row + 1] - 1]]);
        /** @type {Map<number, number>} how long those without an answer wait: until the client asks for something else */
        this.waiting = new Map();
        /** @type {Map<number, number>} */
        const next = new Map();
        for (let row = run.header.history ? 0 : count; row-- > 0;) {
            if (operation.answered_line[row] === NONE)
                this.waiting.set(row, next.get(operation.client[row]) ?? run.end);
            next.set(operation.client[row], operation.asked[row]);
        }
        /** The operation at fault, or -1. */
        this.accused = run.header.story.operation === NONE || run.header.story.cited ? -1 : run.header.story.operation;
        this.cited = (run.header.story.cited ?? []).slice(0, CITED_MAX);
        this.citedRows = this.cited.some(({to}) => to > 0) ? CYCLE_ROWS : 1;
        /** Either of these has so many rows above the others. */
        this.topRows = this.accused < 0 ? this.citedRows * this.cited.length : 2;
    }

    /**
     * The number of an operation's citation, or -1.
     * @param {number} row
     */
    citedAt(row) {
        return this.cited.findIndex(({operation}) => operation === row);
    }

    /**
     * The attempts of an operation: from, to.
     * @param {number} row
     * @returns {[number, number]}
     */
    attempts(row) {
        return [this.starts[row], this.starts[row + 1]];
    }

    /** @param {number} at an answer */
    answerText(at) {
        const {attempt, operation} = this.run.tables;
        const status = this.run.word('status', attempt.status[at]);
        const says = attempt.says[at];
        const what = status !== 'ok' || this.run.header.programs ? '' : operation.read[attempt.operation[at]] ? `, as of entry ${says}` :
            says === 0 ? ', nothing' : `, ${says} ${says === 1 ? 'byte' : 'bytes'}`;
        return status + what + (attempt.kind[at] === ATTEMPTS.lost ? ': lost' : '');
    }
}
