'use strict';
// A recorded history: a lane for each client, and the order that its operations can be put into.

const ALIKE = 0.3; // of a step of the history lies between operations that are placed one after the other
const PATH = 3000; // operations of the order that are drawn at a time

class Order {
    /** @param {Run} run */
    constructor(run) {
        const {client, asked, answered} = run.tables.operation;
        const {place} = run.tables.order;
        /** @type {number[]} */
        this.clients = [...new Set(client)].sort((a, b) => a - b);
        const lanes = new Map(this.clients.map((number, lane) => [number, lane + 1]));
        this.lanes = Uint32Array.from(client, (number) => lanes.get(number) ?? 0);
        this.ends = Float64Array.from(answered, (time, row) => time < asked[row] ? run.end : time);
        /** Operations in the longest order, first to last, and where in its time each took effect. */
        this.rows = Uint32Array.from(place.keys()).filter((row) => place[row] !== NONE)
            .sort((a, b) => place[a] - place[b]);
        this.points = new Float64Array(asked.length).fill(-1);
        let now = -Infinity;
        for (const row of this.rows) {
            now = Math.min(Math.max(now + ALIKE, asked[row] + ALIKE), Math.max(this.ends[row], now));
            this.points[row] = now;
        }
        this.times = Float64Array.from(this.rows, (row) => this.points[row]);
    }
}

/** @param {Sheet} sheet */
function drawHistory(sheet) {
    const {frame, pen, colors} = sheet;
    const {run, asked, order} = frame.model;
    if (order === null)
        return;
    const from = after(asked.reach, frame.from);
    const to = after(asked.from, frame.to);
    const drawn = new Float64Array(order.clients.length + 1).fill(-Infinity);
    for (let at = from; at < to; at++) {
        const row = asked.rows[at];
        const end = Math.min(frame.x(order.ends[row]), frame.right);
        if (end < frame.left || end < drawn[order.lanes[row]] + 1 && row !== run.header.verdict.line)
            continue;
        drawn[order.lanes[row]] = end;
        drawBar(sheet, row, Math.max(frame.x(run.tables.operation.asked[row]), frame.left), end);
    }
    drawPath(frame, pen, colors.ink, order);
}

/**
 * The order as a path through the bars.
 * @param {Frame} frame
 * @param {Pen} pen
 * @param {string} color
 * @param {Order} order
 */
function drawPath(frame, pen, color, order) {
    const from = Math.max(0, after(order.times, frame.from) - 1);
    const to = Math.min(order.rows.length, after(order.times, frame.to) + 1, from + PATH);
    pen.start();
    for (let at = from; at < to; at++) {
        const x = frame.x(order.times[at]);
        const y = frame.lane(order.lanes[order.rows[at]]);
        if (at === from)
            pen.move(x, y);
        else
            pen.to(x, y);
        pen.rect(x - 2, y - 2, 4, 4, color);
    }
    pen.stroke(color, 1);
}

/**
 * An operation: full if it has a place in the order, hollow if it has none.
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} x
 * @param {number} end
 */
function drawBar({frame, pen, colors, slots}, row, x, end) {
    const {order, run} = frame.model;
    if (order === null)
        return;
    const high = Math.min(20, frame.pitch - 4);
    const y = frame.lane(order.lanes[row]) - high / 2;
    const width = Math.max(end - x - 1, 1);
    const broke = row === run.header.verdict.line;
    const placed = order.points[row] >= 0;
    const color = broke ? colors.bad : placed ? colors.good : colors.soft;
    pen.fade(placed || broke ? 0.3 : 0.1);
    pen.rect(x, y, width, high, color);
    pen.fade(1);
    pen.rect(x, y, Math.min(2, width), high, color);
    if (run.tables.operation.answered_line[row] !== NONE)
        pen.rect(x + width - Math.min(2, width), y, Math.min(2, width), high, color);
    frame.shapes.add(THING.operation, row, x, y, x + width, y + high);
    const text = run.lines.text(row).replace(/^line \S+ +client \S+ +(key \S+ +)?/, '').replace(/ +/g, ' ');
    const letters = Math.floor((width - 8) / (11 * LETTER));
    if (letters >= 3 && slots.take(y + high / 2, x, end))
        pen.text(x + 5, y + high / 2, wrapped(text, letters, 1)[0], broke ? colors.bad : colors.ink);
}

/**
 * The clients' names, in front of their lanes.
 * @param {Sheet} sheet
 */
function drawClients({frame, pen, colors}) {
    frame.model.order?.clients.forEach((client, lane) => {
        pen.text(4, frame.lane(lane + 1), String(client), colors.ink, 12, 'left', true);
    });
}
