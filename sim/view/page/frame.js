'use strict';
// Where things stand in a picture: which time is where, which lane, and what was drawn there.

const BAR = 16; // a node's bar
const OPERATION = 14; // a client's operation, with the room below it
const OPERATION_ROWS = 6;
const COLUMN = 3; // pixels, in which things are counted where they are too many
const NOTE_LINES = 3;

/** What can be pointed at. */
const THING = {state: 0, message: 1, operation: 2, band: 3, mark: 4, commit: 5, line: 6};
const THINGS = Object.keys(THING);

/** The things that a picture shows, with their places: for the pointer, the keys, and tests. */
class Shapes {
    constructor() {
        this.capacity = 1 << 13;
        this.count = 0;
        this.kind = new Uint8Array(this.capacity);
        this.row = new Uint32Array(this.capacity);
        this.places = new Float32Array(4 * this.capacity);
    }

    /**
     * @param {number} kind
     * @param {number} row
     * @param {number} x1
     * @param {number} y1
     * @param {number} x2
     * @param {number} y2
     */
    add(kind, row, x1, y1, x2, y2) {
        if (this.count === this.capacity)
            return;
        this.kind[this.count] = kind;
        this.row[this.count] = row;
        const at = 4 * this.count++;
        this.places[at] = x1;
        this.places[at + 1] = y1;
        this.places[at + 2] = x2;
        this.places[at + 3] = y2;
    }

    /**
     * How far a point is from a thing: from the line of a message, from the box of the others.
     * @param {number} shape
     * @param {number} x
     * @param {number} y
     */
    distance(shape, x, y) {
        const at = 4 * shape;
        const x1 = this.places[at];
        const y1 = this.places[at + 1];
        const x2 = this.places[at + 2];
        const y2 = this.places[at + 3];
        if (this.kind[shape] !== THING.message)
            return Math.hypot(Math.max(x1 - x, 0, x - x2), Math.max(y1 - y, 0, y - y2));
        const length = (x2 - x1) ** 2 + (y2 - y1) ** 2;
        const along = length === 0 ? 0 : ((x - x1) * (x2 - x1) + (y - y1) * (y2 - y1)) / length;
        const part = Math.min(1, Math.max(0, along));
        return Math.hypot(x - x1 - part * (x2 - x1), y - y1 - part * (y2 - y1));
    }

    /**
     * The shape at a point, -1: none. What is drawn later lies above.
     * @param {number} x
     * @param {number} y
     * @param {number} reach
     */
    nearest(x, y, reach) {
        let found = -1;
        let least = reach;
        for (let shape = 0; shape < this.count; shape++) {
            const distance = this.distance(shape, x, y);
            if (distance <= least) {
                least = distance;
                found = shape;
            }
        }
        return found;
    }
}

/** A window of time on a picture of a given size. */
class Frame {
    /** @param {Model} model */
    constructor(model) {
        this.model = model;
        this.clock = model.clock;
        // On the clock's axis, and as times.
        this.begin = 0;
        this.span = 1;
        this.from = 0;
        this.to = 1;
        this.shapes = new Shapes();
        this.hasOperations = model.order === null && model.run.tables.operation.asked.length > 0;
        this.hasLogs = model.run.tables.log.time.length > 0;
        this.breaks = model.run.header.verdict.line !== NONE;
        this.operationRows = Math.min(model.operationRows,
            Math.max(OPERATION_ROWS, model.programs.length) + model.clients.topRows);
        // Times lie between left and right, logs behind that. From the top: the axis, notes, clients,
        // lanes, the foot.
        this.left = Math.max(30, ...(model.run.header.words.host ?? []).map((host) => 10 + 8 * host.length));
        this.notes = 24;
        this.clients = this.notes + (model.noteRows.length > 0 ? 14 * NOTE_LINES + 6 : 0);
        this.lanes = this.clients + (this.hasOperations ? this.operationRows * OPERATION + 16 : 0);
        this.width = this.height = this.logs = this.right = this.foot = this.pitch = 0;
        /** @type {number[]} */
        this.columns = []; // empty: not reckoned yet
        this.size(1000, 600);
    }

    /**
     * @param {number} width
     * @param {number} height
     */
    size(width, height) {
        this.width = width;
        this.height = height;
        this.logs = this.hasLogs && width >= 900 ? 176 : 0;
        this.right = width - this.logs - 6;
        this.foot = height - (this.breaks ? 40 : 6);
        this.pitch = (this.foot - this.lanes) / Math.max(1, this.model.lanes);
        this.columns = [];
    }

    /**
     * The least height at which lanes have room.
     * @param {number} pitch
     */
    heightFor(pitch) {
        return this.lanes + Math.max(1, this.model.lanes) * pitch + this.height - this.foot;
    }

    /**
     * The middle of a node's lane.
     * @param {number} node
     */
    lane(node) {
        return this.lanes + (node - 0.5) * this.pitch;
    }

    /**
     * Puts a part of the clock's axis into the picture.
     * @param {number} begin
     * @param {number} span
     */
    look(begin, span) {
        this.begin = begin;
        this.span = span;
        this.from = this.clock.time(begin);
        this.to = this.clock.time(begin + span);
        this.columns = [];
    }

    /** The time at which each column of the picture ends. */
    columnEnds() {
        for (let x = this.left + this.columns.length * COLUMN; x < this.right; x += COLUMN)
            this.columns.push(this.time(x + COLUMN));
        return this.columns;
    }

    /** @param {number} time */
    x(time) {
        return this.left + (this.clock.place(time) - this.begin) / this.span * (this.right - this.left);
    }

    /**
     * The picture's axis in steps of so many pixels, which stay where they are while it moves: where the next one begins.
     * @param {number} time
     * @param {number} pixels
     */
    next(time, pixels) {
        const step = this.span * pixels / (this.right - this.left);
        return this.clock.time((Math.floor(this.clock.place(time) / step) + 1) * step);
    }

    /** @param {number} x */
    time(x) {
        return this.clock.time(this.begin + (x - this.left) / (this.right - this.left) * this.span);
    }
}

/**
 * Words on a ground of their own, so that what lies below does not cross them.
 * @param {{pen: Pen, colors: Colors}} sheet
 * @param {number} x
 * @param {number} y of the middle
 * @param {string} text
 * @param {string} color
 * @param {number} size
 * @param {boolean} bold
 */
function drawWords({pen, colors}, x, y, text, color, size = 10, bold = false) {
    pen.fade(0.75);
    pen.rect(x - 1, y - 6, textWidth(text, size) + 2, 12, colors.card);
    pen.fade(1);
    pen.text(x, y, text, color, size, 'left', bold);
}

/** Room for words: what has been written in a row of the picture. */
class Slots {
    constructor() {
        this.count = 0;
        this.places = new Float32Array(3 * 2048);
    }

    /**
     * Takes room for words at the right of a thing, or at its left; NaN: there is none.
     * @param {number} y
     * @param {number} x where the thing begins
     * @param {number} end
     * @param {number} width
     * @param {{left: number, right: number}} frame
     * @returns {number} where the words begin
     */
    beside(y, x, end, width, {left, right}) {
        if (end + 3 + width < right && this.take(y, end + 3, end + 3 + width))
            return end + 3;
        return x - 3 - width > left && this.take(y, x - 3 - width, x - 3) ? x - 3 - width : NaN;
    }

    /**
     * Takes the first room for words between two places; NaN: there is none.
     * @param {number} y
     * @param {number} from
     * @param {number} to
     * @param {number} width
     * @returns {number} where the words begin
     */
    within(y, from, to, width) {
        for (let x = from; x + width <= to; x += 12) {
            if (this.take(y, x, x + width))
                return x;
        }
        return NaN;
    }

    /**
     * Takes the room if it is free.
     * @param {number} y
     * @param {number} from
     * @param {number} to
     */
    take(y, from, to) {
        for (let i = 0; i < this.count; i++) {
            const at = 3 * i;
            if (Math.abs(this.places[at] - y) < 11 && from < this.places[at + 2] + 4 && to > this.places[at + 1] - 4)
                return false;
        }
        return this.hold(y, from, to);
    }

    /**
     * Keeps later words off a place, whether or not it is free.
     * @param {number} y
     * @param {number} from
     * @param {number} to
     */
    hold(y, from, to) {
        if (this.count === 2048)
            return false;
        const at = 3 * this.count++;
        this.places[at] = y;
        this.places[at + 1] = from;
        this.places[at + 2] = to;
        return true;
    }
}
