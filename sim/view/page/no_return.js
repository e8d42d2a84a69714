'use strict';
// The point of no return: the time from which the failure was nearly certain.

const NO_RETURN = 'point of no return';

/**
 * A dashed line through all lanes, and its label below the last one.
 * @param {Sheet} sheet
 */
function drawNoReturn(sheet) {
    const {frame, pen, colors, slots} = sheet;
    const {run, marks, nodes} = frame.model;
    const {kind, time} = run.tables.mark;
    const row = marks[0].rows.find((one) => run.word('mark', kind[one]) === NO_RETURN);
    if (row === undefined || !frame.breaks)
        return;
    const x = frame.x(time[row]);
    if (x < frame.left || x > frame.right)
        return;
    pen.start();
    pen.move(x, 18);
    pen.to(x, frame.foot);
    pen.stroke(colors.bad, 1.5, DOTTED);
    const y = frame.lane(nodes) + BAR / 2 + 22;
    const from = slots.beside(y, x + 4, x - 4, textWidth(NO_RETURN, 10), frame);
    if (from > 0)
        drawWords(sheet, from, y, NO_RETURN, colors.bad);
}
