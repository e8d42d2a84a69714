'use strict';
// The operations that show an anomaly, above those of the clients. Each has three rows: its text, its bar, and its role
// or the reason for its edge. Arrows draw the edges of a cycle.

const CITED_MAX = 8;
const CITED_ROWS = 3;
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
    const points = to > at + 1 ? [[middle, from.y + 6], [aim, target.y - 6]] :
        [[from.end, from.y], [right + CITED_BOW, from.y], [right + CITED_BOW, target.y], [target.end, target.y]];
    const [before, last] = points.slice(-2);
    pen.start();
    points.forEach(([x, y], point) => point === 0 ? pen.move(x, y) : pen.to(x, y));
    pen.stroke(colors.bad, 1.5);
    drawHead(sheet, last[0], last[1], last[0] - before[0], last[1] - before[1], colors.bad, 8);
    drawWords(sheet, (to > at + 1 ? (middle + aim) / 2 : right + CITED_BOW) + 6, (from.y + target.y) / 2, edge, colors.bad, 11, true);
}

/** @param {Sheet} sheet */
function drawCited(sheet) {
    const {frame, colors} = sheet;
    const {run, clients} = frame.model;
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
