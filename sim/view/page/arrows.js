'use strict';
// Between the lanes: messages as arrows, partitions as bands; where there are too many arrows to tell
// apart, how many there are.

/**
 * @param {Sheet} sheet
 * @param {number} x
 * @param {number} y
 * @param {number} size
 */
function drawCross({pen, colors}, x, y, size) {
    pen.start();
    pen.move(x - size, y - size);
    pen.to(x + size, y + size);
    pen.move(x + size, y - size);
    pen.to(x - size, y + size);
    pen.stroke(colors.bad, 2);
}

/**
 * @param {Sheet} sheet
 * @param {number} x
 * @param {number} y
 * @param {number} dx
 * @param {number} dy
 * @param {string} color
 * @param {number} size
 */
function drawHead({pen}, x, y, dx, dy, color, size) {
    const length = Math.hypot(dx, dy) || 1;
    const along = size / length;
    const across = along * 0.42;
    pen.start();
    pen.move(x, y);
    pen.to(x - dx * along - dy * across, y - dy * along + dx * across);
    pen.to(x - dx * along + dy * across, y - dy * along - dx * across);
    pen.fill(color);
}

/**
 * @param {Sheet} sheet
 * @param {number} row
 */
function drawMessage(sheet, row) {
    const {frame, pen, colors} = sheet;
    const {message} = frame.model.run.tables;
    const fate = message.fate[row];
    const down = message.to[row] > message.from[row] ? 1 : -1;
    // A duplicate mostly goes the same way at the same time: beside the other it is seen.
    const aside = fate === FATES.duplicate ? 5 : 0;
    const x = frame.x(message.sent[row]) + aside;
    const y = frame.lane(message.from[row]) + down * BAR / 2;
    const lanes = Math.abs(message.to[row] - message.from[row]);
    const part = frame.model.travelled[row] / lanes;
    const dx = (frame.x(message.arrived[row]) + aside - x) * part;
    const dy = down * (frame.pitch * lanes - BAR) * part;
    if (x + dx < frame.left || x > frame.right)
        return;
    const matter = frame.model.matter[row];
    const color = termColor(colors, message.term[row]);
    pen.start();
    pen.move(x, y);
    pen.to(x + dx, y + dy);
    pen.stroke(color, matter === 1 ? 1.75 : matter === 0 ? 1.5 : 0.9,
        fate === FATES.late ? DASHED : fate === FATES.duplicate ? DOTTED : SOLID);
    frame.shapes.add(THING.message, row, x, y, x + dx, y + dy);
    drawEnd(sheet, row, x + dx, y + dy, dx, dy, color);
    if (matter === 1)
        pen.rect(x - 2, y + (down > 0 ? 0 : -4), 4, 4, color);
}

/**
 * How a message ends: each fate has a shape of its own.
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} x
 * @param {number} y
 * @param {number} dx
 * @param {number} dy
 * @param {string} color
 */
function drawEnd(sheet, row, x, y, dx, dy, color) {
    const {frame, pen, colors} = sheet;
    const {message} = frame.model.run.tables;
    switch (message.fate[row]) {
    case FATES.lost:
    case FATES.nodeDown:
    case FATES.unsent:
        drawCross(sheet, x, y, 3.5);
        break;
    case FATES.cutOff:
        pen.start();
        pen.move(x - 5, y);
        pen.to(x + 5, y);
        pen.stroke(colors.bad, 2.5);
        break;
    case FATES.onItsWay:
        pen.rect(x - 1.5, y - 1.5, 3, 3, color);
        break;
    case FATES.damaged:
        drawHead(sheet, x, y, dx, dy, colors.bad, 8);
        drawCross(sheet, x - dx * 0.15, y - dy * 0.15, 3);
        break;
    default:
        drawHead(sheet, x, y, dx, dy, color, frame.model.matter[row] === 3 ? 6 : 8);
    }
}

/**
 * What the messages in sight say, beside the head of each, as far as there is room.
 * @param {Sheet} sheet
 */
function drawSayings(sheet) {
    const {shapes, left, right} = sheet.frame;
    let messages = 0;
    for (let shape = 0; shape < shapes.count; shape++)
        messages += shapes.kind[shape] === THING.message ? 1 : 0;
    if (messages > (right - left) / 4)
        return;
    for (let shape = 0; shape < shapes.count; shape++) {
        if (shapes.kind[shape] === THING.message)
            drawSaying(sheet, shapes.row[shape], shapes.places[4 * shape + 2], shapes.places[4 * shape + 3]);
    }
}

/**
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} x
 * @param {number} y
 */
function drawSaying(sheet, row, x, y) {
    const {frame, colors, slots, sayings} = sheet;
    const {message} = frame.model.run.tables;
    const fate = message.fate[row];
    const text = sayings.of(row) + (fate === FATES.arrived ? '' : ` (${frame.model.run.word('fate', fate)})`);
    const width = textWidth(text, 10);
    const away = message.to[row] > message.from[row] ? -1 : 1;
    let middle = y + 8 * away;
    let from = slots.beside(middle, x - 4, x + 4, width, frame);
    if (!(from > 0) && fate === FATES.duplicate) { // the first one has its words there
        middle += 12 * away;
        from = slots.beside(middle, x - 4, x + 4, width, frame);
    }
    if (!(from > 0))
        return;
    const failed = fate >= FATES.damaged && fate !== FATES.onItsWay;
    drawWords(sheet, from, middle, text, failed ? colors.bad : frame.model.matter[row] === 3 ? colors.soft : colors.ink);
}

/**
 * Arrows as long as they can be told apart, those that matter most first; then how many were sent.
 * @param {Sheet} sheet
 */
function drawMessages(sheet) {
    const {frame, pen} = sheet;
    const most = (frame.right - frame.left) * 0.3;
    let total = 0;
    let dense = false;
    for (let matter = 0; matter < MATTERS.length; matter++) {
        const list = frame.model.lists[matter];
        const from = after(list.reach, frame.from);
        const to = after(list.from, frame.to);
        total += to - from;
        if (total > most) {
            total -= to - from;
            dense = true;
            if (matter === 0)
                drawRepeats(sheet, list, from, to);
            continue;
        }
        pen.fade(matter === 3 ? 0.6 : 1);
        for (let at = from; at < to; at++)
            drawMessage(sheet, list.rows[at]);
        pen.fade(1);
    }
    if (dense) {
        for (let node = 1; node <= frame.model.nodes; node++)
            drawDensity(sheet, frame.model.sent[node], Math.round(frame.lane(node) + BAR / 2) + 1);
    }
}

/**
 * How much begins in each few pixels, as a skyline that hangs from a line.
 * @param {Sheet} sheet
 * @param {Rows} list
 * @param {number} y
 */
function drawDensity({frame, pen, colors}, list, y) {
    const high = Math.min(26, frame.pitch / 3);
    const usual = list.from.length * frame.span * COLUMN / (frame.right - frame.left);
    let at = after(list.from, frame.from);
    pen.fade(0.45);
    for (const [column, end] of frame.columnEnds().entries()) {
        const x = frame.left + column * COLUMN;
        const next = afterNear(list.from, end, at);
        if (next > at) {
            const part = high * (1 - Math.exp(-(next - at) / (2 * usual + 1)));
            pen.rect(x, y, COLUMN - 1, Math.max(1, Math.round(part)), colors.soft);
        }
        at = next;
    }
    pen.fade(1);
}

/**
 * A partition lies between neighbouring lanes that it cuts.
 * @param {Sheet} sheet
 * @param {(sheet: Sheet, row: number, x: number, end: number, middle: number) => void} draw
 */
function eachPartition(sheet, draw) {
    const {frame} = sheet;
    const {band} = frame.model.run.tables;
    const list = frame.model.bands[0];
    for (let at = after(list.reach, frame.from); at < list.rows.length && list.from[at] <= frame.to; at++) {
        const row = list.rows[at];
        const x = Math.max(frame.x(band.from[row]), frame.left);
        const end = Math.min(frame.x(band.to[row]), frame.right);
        const {between} = frame.model.cut(row);
        if (end < x)
            continue;
        for (let node = 1; node < frame.model.nodes; node++) {
            if (between & 1 << node)
                draw(sheet, row, x, end, frame.lane(node + 0.5));
        }
        if (between === 0)
            draw(sheet, row, x, end, frame.lanes);
    }
}

/**
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} x
 * @param {number} end
 * @param {number} middle
 */
function drawCut({frame, pen, colors}, row, x, end, middle) {
    const high = middle === frame.lanes ? 4 : frame.pitch * 0.28;
    pen.fade(0.16);
    pen.rect(x, middle - high / 2, Math.max(end - x, 1), high, colors.cut);
    pen.fade(1);
    if (end - x > 8) {
        pen.start();
        pen.move(x, middle);
        pen.to(end, middle);
        pen.stroke(colors.cut, 2, DASHED);
    }
    frame.shapes.add(THING.band, row, x, middle - high / 2, end, middle + high / 2);
}

/**
 * @param {Sheet} sheet
 * @param {number} row
 * @param {number} x
 * @param {number} end
 * @param {number} middle
 */
function drawCutWords(sheet, row, x, end, middle) {
    const {frame, colors, slots} = sheet;
    const text = `cut: ${frame.model.cut(row).text}`;
    const width = textWidth(text, 11.5);
    if (end - x < Math.min(width + 8, 60) || !slots.take(middle - 9, x + 4, x + 4 + width))
        return;
    drawWords(sheet, x + 4, middle - 9, text, colors.cut, 10, true);
}
