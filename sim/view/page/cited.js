'use strict';
// The operations that show an anomaly, above those of the clients, with their text and their role beside them. The wrong
// one is red and has a cross, and its witnesses are amber and have a dot. In a cycle, all are red, and each has three
// rows: its text, its bar and the reason for its edge, which an arrow draws.

const CITED_MAX = 8;
const CYCLE_ROWS = 3;
const CITED_LETTERS = 120;
const CITED_BOW = 28; // pixels, by which the edge that closes a cycle passes the bars

/**
 * @param {Sheet} sheet
 * @param {number} at the number of a citation
 */
function citedBox({frame}, at) {
    const {run, clients} = frame.model;
    const row = clients.cited[at].operation;
    const x = frame.x(run.tables.operation.asked[row]);
    return {x, end: Math.max(frame.x(clients.ends[row]), x + 4), y: operationTop(frame, row) + (OPERATION - 3) / 2};
}

/**
 * @param {Sheet} sheet
 * @param {number} at
 * @param {number} right of all bars
 */
function drawCitedEdge(sheet, at, right) {
    const {frame, pen, colors} = sheet;
    const {to, edge} = frame.model.clients.cited[at];
    if (to === 0 || to > frame.model.clients.cited.length)
        return;
    const from = citedBox(sheet, at);
    const target = citedBox(sheet, to - 1);
    const middle = (from.x + from.end) / 2;
    const aim = (target.x + target.end) / 2;
    const bow = Math.max(right + 2, Math.min(right + CITED_BOW, frame.right - 4));
    const points = to > at + 1 ? [[middle, from.y + 6], [aim, target.y - 6]] :
        [[from.end, from.y], [bow, from.y], [bow, target.y], [target.end, target.y]];
    const [before, last] = points.slice(-2);
    pen.start();
    points.forEach(([x, y], point) => point === 0 ? pen.move(x, y) : pen.to(x, y));
    pen.stroke(colors.bad, 1.5);
    drawHead(sheet, last[0], last[1], last[0] - before[0], last[1] - before[1], colors.bad, 8);
    const width = textWidth(edge, 11) * BOLD + 8;
    const beside = bow + width > frame.right ? bow - width : bow + 6;
    drawWords(sheet, to > at + 1 ? (middle + aim) / 2 + 6 : beside, (from.y + target.y) / 2, edge, colors.bad, 11, true);
}

/**
 * An operation outside a cycle. Its words go to the side that has more room, and point to it if it is out of sight.
 * @param {Sheet} sheet
 * @param {number} at
 */
function drawCitedAlone(sheet, at) {
    const {frame, pen, colors} = sheet;
    const {run, clients} = frame.model;
    const {operation, text, witness} = clients.cited[at];
    const color = witness ? colors.cut : colors.bad;
    const {x, end, y} = citedBox(sheet, at);
    const node = Number(/^[^|]* node=n(\d+)/.exec(run.detail(run.tables.operation.asked_line[operation]))?.[1] ?? 0);
    const role = text || (operation === run.header.story.operation ? 'no order explains this' : '');
    const label = `${end < frame.left ? '←' : x > frame.right ? '→' : witness ? '•' : '✕'} ${operationLabel(run, operation, 56)}` +
        (node > 0 ? ` on ${nodeText(run, node)}` : '');
    const words = role ? `${label}: ${role}` : label;
    const width = textWidth(words, 10);
    const wanted = frame.right - end > x - frame.left ? end + 5 : x - 5 - width;
    const from = Math.max(frame.left + 2, Math.min(wanted, frame.right - width));
    if (node > 0) {
        pen.start();
        pen.move(end, y);
        pen.to(end, frame.lane(node));
        pen.stroke(color, 1, DOTTED);
    }
    frame.shapes.add(THING.operation, operation, from, y - 5, from + width, y + 5);
    drawOperationBar(sheet, operation, false);
    if (Math.min(end, frame.right) - Math.max(x, frame.left) > width) {
        pen.text(Math.max(x, frame.left) + 4, y, words, colors.card, 10);
    } else if (from !== wanted && x - frame.left > textWidth(label, 10) && frame.right - end > textWidth(role, 10)) {
        pen.text(x - 5, y, label, color, 10, 'right');
        pen.text(end + 5, y, role, color, 10);
    } else {
        drawWords(sheet, from, y, words, color);
    }
}

/** @param {Sheet} sheet */
function drawCited(sheet) {
    const {frame, pen, colors} = sheet;
    const {run, clients} = frame.model;
    if (clients.cited.length > 0)
        pen.rect(frame.left, frame.clients + 13 + clients.topRows * OPERATION - 1, frame.right - frame.left, 1, colors.line);
    if (clients.citedRows === 1) {
        clients.cited.forEach((_, at) => drawCitedAlone(sheet, at));
        return;
    }
    const boxes = clients.cited.map((_, at) => citedBox(sheet, at));
    const letters = Math.min(Math.floor((frame.right - frame.left - 8) / (10 * BOLD * LETTER)), CITED_LETTERS);
    clients.cited.forEach(({operation, transaction, to, edge, text}, at) => {
        const name = transaction > 0 ? `T${transaction}: ` : '';
        drawOperationBar(sheet, operation, false);
        drawWords(sheet, frame.left + 2, boxes[at].y - OPERATION + 2,
            wrapped(name + operationText(run, operation), letters, 1)[0], colors.ink, 10, true);
        drawWords(sheet, frame.left + 14, boxes[at].y + OPERATION - 2,
            wrapped(to > 0 ? `${edge} → T${to}: ${text}` : text, letters, 1)[0], colors.bad);
    });
    boxes.forEach((_, at) => drawCitedEdge(sheet, at, Math.max(...boxes.map(({end}) => end))));
}
