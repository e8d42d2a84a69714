'use strict';
// The whole picture, from back to front.

const CHAIN_APART = 44; // pixels between the labels of the story's steps on one lane

/**
 * Text in lines of so many letters; what does not fit into the last one is cut off.
 * @param {string} text
 * @param {number} letters
 * @param {number} most lines
 */
function wrapped(text, letters, most) {
    const lines = [''];
    for (const word of text.split(' ')) {
        const line = lines[lines.length - 1];
        if (line === '' || line.length + 1 + word.length <= letters)
            lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
        else if (lines.length < most)
            lines.push(word);
        else
            return [...lines.slice(0, -1), `${line.slice(0, letters - 1)}…`];
    }
    return lines.map((line) => line.length > letters ? `${line.slice(0, letters - 1)}…` : line);
}

/**
 * What an episode says about itself.
 * @param {Sheet} sheet
 */
function drawNotes({frame, pen, colors}) {
    const {time} = frame.model.run.tables.mark;
    const rows = frame.model.noteRows;
    for (let at = 0; at < rows.length; at++) {
        const x = frame.x(time[rows[at]]);
        const next = at + 1 < rows.length ? frame.x(time[rows[at + 1]]) : frame.right;
        if (next < frame.left || x > frame.right)
            continue;
        const from = Math.max(x, frame.left) + 4;
        const letters = Math.floor((Math.min(next, frame.right) - from - 4) / (11 * LETTER));
        pen.start();
        pen.move(x, frame.notes);
        pen.to(x, frame.foot);
        pen.stroke(colors.soft, 1, DOTTED);
        frame.shapes.add(THING.mark, rows[at], from, frame.notes, next, frame.clients);
        if (letters < 4)
            continue;
        wrapped(frame.model.note(rows[at]), letters, NOTE_LINES).forEach((line, number) =>
            pen.text(from, frame.notes + 7 + 14 * number, line, colors.ink));
    }
}

/**
 * Where the property broke: a line through all lanes, and why at its foot.
 * @param {Sheet} sheet
 */
function drawVerdict({frame, pen, colors}) {
    const {verdict} = frame.model.run.header;
    if (!frame.breaks)
        return;
    const x = frame.x(verdict.time);
    if (x < frame.left || x > frame.right)
        return;
    const y = frame.lane(verdict.node);
    pen.start();
    pen.move(x, 18);
    pen.to(x, frame.foot + 4);
    pen.stroke(colors.bad, 2);
    if (frame.model.order === null)
        drawBurst({frame, pen, colors}, x, y);
    drawWhy({frame, pen, colors}, x, frame.model.run.header.programs ? verdict.why : `${verdict.property}: ${verdict.why}`);
}

/**
 * The steps of the story: their numbers stand above the lane of their node. Steps that are too close for a label each
 * share one.
 * @param {Sheet} sheet
 */
function drawChain({frame, pen, colors, slots}) {
    const {line, header} = frame.model.run;
    /** @type {{node: number, x: number, line: number, numbers: number[]}[]} */
    const labels = [];
    for (const [at, step] of header.story.steps.entries()) {
        const node = line.node[step.line];
        const x = frame.x(line.time[step.line]);
        if (x < frame.left || x > frame.right || node === 0)
            continue;
        const near = labels.find((label) => label.node === node && x - label.x < CHAIN_APART);
        if (near === undefined)
            labels.push({node, x, line: step.line, numbers: [at + 1]});
        else
            near.numbers.push(at + 1);
    }
    // No label lies under the line of the violation.
    const end = frame.breaks ? Math.min(frame.x(header.verdict.time) - 2, frame.right) : frame.right;
    const ends = new Array(frame.model.nodes + 1).fill(end); // A label gives way to the next one on its lane.
    for (const {node, x, line: at, numbers} of labels.reverse()) {
        const text = numbers.length > 2 ? `${numbers[0]}–${numbers.at(-1)}` : numbers.join(',');
        const width = textWidth(text, 11) + 8;
        const from = Math.max(frame.left, Math.min(x - width / 2, ends[node] - width));
        ends[node] = from - 1;
        const y = frame.lane(node) - BAR / 2 - 24;
        pen.start();
        pen.move(x, y);
        pen.to(x, frame.lane(node));
        pen.stroke(colors.ink, 1);
        pen.rect(from, y - 7, width, 14, colors.ink);
        pen.text(from + 3, y, text, colors.card, 10, 'left', true);
        slots.hold(y, from, from + width);
        frame.shapes.add(THING.line, at, from, y - 7, from + width, y + 7);
    }
}

/**
 * The events that the verdict speaks of: a ring around what the node did then.
 * @param {Sheet} sheet
 */
function drawNamed({frame, pen, colors, slots}) {
    const {line} = frame.model.run;
    for (const at of frame.model.named) {
        const x = frame.x(line.time[at]);
        const y = frame.lane(line.node[at]);
        if (x < frame.left || x > frame.right || line.node[at] === 0)
            continue;
        pen.start();
        pen.move(x - 7, y - 11);
        pen.to(x + 7, y - 11);
        pen.to(x + 7, y + 11);
        pen.to(x - 7, y + 11);
        pen.to(x - 7, y - 12);
        pen.stroke(colors.bad, 2);
        const text = `event ${line.event[at]}`;
        const from = slots.beside(y - 18, x - 8, x - 8, textWidth(text, 10), frame);
        if (from > 0)
            pen.text(from, y - 18, text, colors.bad, 10, 'left', true);
        frame.shapes.add(THING.line, at, x - 7, y - 11, x + 7, y + 11);
    }
}

/**
 * @param {{frame: Frame, pen: Pen, colors: Colors}} sheet
 * @param {number} x
 * @param {number} y
 */
function drawBurst({pen, colors}, x, y) {
    pen.start();
    for (let point = 0; point < 16; point++) {
        const reach = point % 2 === 0 ? 15 : 7;
        const angle = point * Math.PI / 8;
        if (point === 0)
            pen.move(x + reach * Math.cos(angle), y + reach * Math.sin(angle));
        else
            pen.to(x + reach * Math.cos(angle), y + reach * Math.sin(angle));
    }
    pen.fill(colors.bad);
    pen.text(x, y, '!', colors.card, 12, 'center', true);
}

/**
 * @param {{frame: Frame, pen: Pen, colors: Colors}} sheet
 * @param {number} x
 * @param {string} text
 */
function drawWhy({frame, pen, colors}, x, text) {
    wrapped(text, Math.floor((frame.width - 12) / (13.5 * LETTER)), 2).forEach((line, number) => {
        const half = textWidth(line, 13.5) / 2;
        const middle = Math.min(Math.max(x, half + 6), frame.width - half - 6);
        pen.text(middle, frame.foot + 12 + 15 * number, line, colors.bad, 12, 'center', true);
    });
}

/**
 * The end of each node's log at a moment, a box an entry: its index, its term; committed ones are full.
 * @param {Sheet} sheet
 * @param {number} time
 */
function drawLogs({frame, pen, colors}, time) {
    const {commit} = frame.model.run.tables;
    if (frame.logs === 0)
        return;
    const left = frame.right + 18;
    pen.text(left, 10, 'logs at the cursor: index, term', colors.soft, 10);
    let newest = 0;
    let least = Infinity;
    for (let node = 1; node <= frame.model.nodes; node++) {
        const {last} = frame.model.log(node, time, 1);
        newest = Math.max(newest, last);
        least = last === 0 ? least : Math.min(least, last);
    }
    const cell = Math.max(20, 7 * String(newest).length + 5);
    const count = Math.floor((frame.logs - 20) / cell);
    // Where one is a little behind, its end is in sight, too, and not that of the others.
    const behind = newest - least < 4 * count;
    const first = Math.max(1, Math.min(newest - count + 1, behind ? least - 1 : Infinity));
    for (let node = 1; node <= frame.model.nodes; node++) {
        const log = frame.model.log(node, time, 5 * count);
        const row = frame.model.at(frame.model.commits[node], time);
        const committed = row < 0 ? 0 : commit.index[row];
        const end = Math.min(log.last, first + count - 1);
        for (let index = first; index <= end; index++)
            drawEntry({pen, colors}, left + (index - first) * cell, frame.lane(node), cell, index,
                log.terms[log.last - index] ?? 0, index <= committed);
        if (end < log.last)
            pen.text(left, frame.lane(node) + 20, `… up to ${log.last}`, colors.soft, 10);
    }
}

/**
 * @param {{pen: Pen, colors: Colors}} sheet
 * @param {number} x
 * @param {number} y
 * @param {number} width
 * @param {number} index
 * @param {number} term 0: not known
 * @param {boolean} committed
 */
function drawEntry({pen, colors}, x, y, width, index, term, committed) {
    const ink = committed ? colors.card : colors.ink;
    pen.fade(committed ? 1 : 0.25);
    pen.rect(x, y - 13, width - 2, 26, termColor(colors, term));
    pen.fade(1);
    pen.text(x + width / 2 - 1, y - 6, String(index), ink, 10, 'center', true);
    pen.text(x + width / 2 - 1, y + 6, term === 0 ? '?' : `t${term}`, ink, 9, 'center');
}

/**
 * Draws a frame. The frame's shapes say afterwards what is in sight.
 * @param {Sheet} sheet
 * @param {number} cursor the time at which logs are shown
 */
function drawPicture(sheet, cursor) {
    const {frame, pen, colors, slots} = sheet;
    frame.shapes.count = 0;
    slots.count = 0;
    if (frame.model.order === null)
        drawAxis(sheet);
    pen.clip(frame.left - 1, 0, frame.right - frame.left + 2, frame.height);
    drawHistory(sheet);
    drawNotes(sheet);
    if (frame.hasOperations)
        drawOperations(sheet);
    eachPartition(sheet, drawCut);
    drawMessages(sheet);
    for (let node = 1; node <= frame.model.nodes; node++)
        drawLane(sheet, node);
    drawNamed(sheet);
    drawChain(sheet);
    drawNoReturn(sheet);
    const marks = frame.model.marks.map((_, node) => node === 0 ? [] : marksInSight(frame, node));
    // What went wrong takes its room first, votes what all others leave.
    marks.forEach((list, node) => {
        drawMarkWords(sheet, node, list.filter(({kind}) => !FINE.test(kind)));
        drawMarkWords(sheet, node, list.filter(({kind, rank}) => FINE.test(kind) && rank !== RANKS.vote));
    });
    for (let node = 1; node <= frame.model.nodes; node++) {
        drawAilments(sheet, node);
        drawCommits(sheet, node);
    }
    marks.forEach((list, node) => drawMarks(sheet, node, list));
    eachPartition(sheet, drawCutWords);
    drawSayings(sheet);
    marks.forEach((list, node) => drawMarkWords(sheet, node, list.filter(({rank}) => rank === RANKS.vote)));
    drawDisks(sheet);
    pen.unclip();
    for (let node = 1; node <= frame.model.nodes; node++)
        pen.text(4, frame.lane(node), nodeText(frame.model.run, node), colors.ink, 13, 'left', true);
    frame.model.programs.forEach((client, lane) => pen.text(4, frame.clients + 19 + (lane + frame.model.clients.topRows) * OPERATION,
        clientText(frame.model.run, client), colors.soft, 10));
    drawClients(sheet);
    drawVerdict(sheet);
    drawLogs(sheet, cursor);
}
