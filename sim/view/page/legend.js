'use strict';
// What the shapes mean, drawn with the same strokes.

/** @param {Colors} colors */
function showShapes(colors) {
    const pen = new SvgPen();
    const [blue] = colors.terms;
    /** @type {[string, (x: number, y: number) => void][]} */
    const shapes = [
        [
            'leader, follower, candidate, down',
            (x, y) => {
                pen.rect(x, y - 6, 12, 12, blue);
                pen.fade(0.3);
                pen.rect(x + 14, y - 6, 12, 12, blue);
                pen.fade(1);
                pen.rect(x + 14, y + 4, 12, 2, blue);
                pen.rect(x + 28, y - 6, 12, 2, blue);
                pen.rect(x + 28, y + 4, 12, 2, blue);
                pen.rect(x + 28, y - 6, 2, 12, blue);
                stroke(pen, x + 42, y, x + 58, y, colors.bad, DOTTED);
            }
        ],
        [ 'arrived', (x, y) => arrow(pen, x, y, blue, SOLID) ],
        [ 'late: overtaken by others', (x, y) => arrow(pen, x, y, blue, DASHED) ],
        [ 'a duplicate', (x, y) => arrow(pen, x, y, blue, DOTTED) ],
        [
            'lost, never sent, or the node is down',
            (x, y) => {
                stroke(pen, x, y, x + 40, y, blue, SOLID);
                cross(pen, x + 42, y, colors.bad);
            }
        ],
        [
            'cut off by a partition',
            (x, y) => {
                stroke(pen, x, y, x + 40, y, blue, SOLID);
                stroke(pen, x + 41, y - 6, x + 41, y + 6, colors.bad, SOLID);
            }
        ],
        [
            'committed up to that entry',
            (x, y) => {
                pen.start();
                pen.move(x + 20, y);
                pen.to(x + 24, y + 4);
                pen.to(x + 32, y - 5);
                pen.stroke(colors.good, 2);
            }
        ],
    ];
    shapes.push(['has voted; did this; suffered that', (x, y) => {
        pen.rect(x + 4, y - 2.5, 5, 5, colors.ink);
        diamond(pen, x + 26, y, colors.ink);
        diamond(pen, x + 46, y, colors.bad);
    }]);
    shapes.push(['an operation: asked again, answer lost', (x, y) => {
        pen.rect(x, y - 5, 56, 11, colors.good);
        pen.rect(x + 18, y + 2, 2, 4, colors.card);
        pen.rect(x + 34, y - 5, 12, 11, colors.card);
        cross(pen, x + 40, y, colors.bad);
    }]);
    shapes.push(['an entry of a log: committed, and not yet', (x, y) => {
        pen.rect(x, y - 8, 18, 16, blue);
        pen.fade(0.25);
        pen.rect(x + 22, y - 8, 18, 16, blue);
        pen.fade(1);
    }]);
    shapes.push(['steps of the story, by their numbers', (x, y) => {
        pen.rect(x + 10, y - 7, 26, 14, colors.ink);
        pen.text(x + 13, y, '3,4', colors.card, 10, 'left', true);
    }]);
    shapes.forEach(([text, draw], row) => {
        draw(4, 12 + 20 * row);
        pen.text(72, 12 + 20 * row, text, colors.ink, 12);
    });
    element('shapes').innerHTML = pen.file(330, 20 * shapes.length + 8, 'What the shapes mean', colors.card);
}

/**
 * @param {SvgPen} pen
 * @param {number} x
 * @param {number} y
 * @param {number} x2
 * @param {number} y2
 * @param {string} color
 * @param {number[]} dash
 */
function stroke(pen, x, y, x2, y2, color, dash) {
    pen.start();
    pen.move(x, y);
    pen.to(x2, y2);
    pen.stroke(color, 2, dash);
}

/**
 * @param {SvgPen} pen
 * @param {number} x
 * @param {number} y
 * @param {string} color
 * @param {number[]} dash
 */
function arrow(pen, x, y, color, dash) {
    stroke(pen, x, y, x + 50, y, color, dash);
    pen.start();
    pen.move(x + 58, y);
    pen.to(x + 49, y - 4);
    pen.to(x + 49, y + 4);
    pen.fill(color);
}

/**
 * @param {SvgPen} pen
 * @param {number} x
 * @param {number} y
 * @param {string} color
 */
function diamond(pen, x, y, color) {
    pen.start();
    pen.move(x, y - 5);
    pen.to(x + 4, y);
    pen.to(x, y + 5);
    pen.to(x - 4, y);
    pen.fill(color);
}

/**
 * @param {SvgPen} pen
 * @param {number} x
 * @param {number} y
 * @param {string} color
 */
function cross(pen, x, y, color) {
    pen.start();
    pen.move(x - 4, y - 4);
    pen.to(x + 4, y + 4);
    pen.move(x + 4, y - 4);
    pen.to(x - 4, y + 4);
    pen.stroke(color, 2);
}
