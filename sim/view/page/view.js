'use strict';
// What is in sight and what is selected; draws it anew when either changes.

const MARGIN = 0.025; // beside the run, as a part of it
const VISITED = 150; // moments in sight after a jump

/**
 * @param {string} id
 * @returns {any} the element, of whatever kind it is
 */
function element(id) {
    return document.getElementById(id);
}

/**
 * The colors of the style sheet, as canvas and SVG want them.
 * @returns {Colors}
 */
function readColors() {
    const style = getComputedStyle(document.documentElement);
    /** @param {string} name */
    const color = (name) => style.getPropertyValue(`--${name}`).trim();
    return {ink: color('ink'), soft: color('soft'), line: color('line'), page: color('page'), card: color('card'),
        bad: color('bad'), good: color('good'), cut: color('cut'), terms: color('terms').split(' ')};
}

class View {
    /** @param {Model} model */
    constructor(model) {
        this.model = model;
        this.run = model.run;
        this.frame = new Frame(model);
        this.canvas = /** @type {HTMLCanvasElement} */ (element('picture'));
        this.map = /** @type {HTMLCanvasElement} */ (element('map'));
        this.cursor = this.run.header.verdict.line === NONE ? this.run.end : this.run.header.verdict.time;
        this.line = NONE; // selected
        /** @type {Uint32Array} lines that a search has found */
        this.found = new Uint32Array(0);
        this.waiting = false;
        /** @type {Plot | null} */
        this.plot = null;
        /** @type {{found: Uint32Array, image: HTMLCanvasElement} | null} */
        this.mapDrawn = null;
        /** @type {(() => void)[]} told after each change of what is in sight or selected */
        this.listeners = [];
        this.sheet = {frame: this.frame, pen: new CanvasPen(context(this.canvas)), colors: readColors(),
            slots: new Slots(), sayings: new Sayings(this.run)};
        this.resize();
    }

    /** Fits the picture to the page: lanes as high as there is room for, and never too low. */
    resize() {
        const width = this.canvas.clientWidth;
        const narrow = width < 640;
        this.plot?.resize();
        const above = this.canvas.getBoundingClientRect().top + window.scrollY;
        this.frame.size(width, 400);
        const history = this.model.order !== null;
        const {programs} = this.run.header;
        const least = this.frame.heightFor(history ? 26 : narrow || programs ? 58 : 76);
        const height = Math.round(Math.min(this.frame.heightFor(history ? 40 : programs ? 70 : 150), Math.max(least, window.innerHeight - above - 12)));
        this.frame.size(width, height);
        this.canvas.style.height = `${height}px`;
        fit(this.canvas, width, height);
        fit(this.map, width, this.map.clientHeight);
        this.mapDrawn = null;
        this.draw();
    }

    /**
     * Brings a part of the clock's axis into sight; never less than a few events, or more than all.
     * @param {number} begin
     * @param {number} span
     */
    look(begin, span) {
        const bounded = Math.min(Math.max(span, Math.min(1, 3 / this.model.clock.moments.length)), 1 + 2 * MARGIN);
        this.frame.look(Math.min(Math.max(begin, -MARGIN), 1 + MARGIN - bounded), bounded);
        this.changed();
    }

    /**
     * @param {number} from
     * @param {number} to
     */
    show(from, to) {
        const begin = this.model.clock.place(from);
        this.look(begin, this.model.clock.place(to) - begin);
    }

    /**
     * @param {number} x the place that stays
     * @param {number} factor below 1: closer
     */
    zoom(x, factor) {
        const {begin, span, left, right} = this.frame;
        const part = Math.min(Math.max((x - left) / (right - left), 0), 1);
        this.look(begin + part * span * (1 - factor), span * factor);
    }

    /** @param {number} part of what is in sight */
    move(part) {
        this.look(this.frame.begin + this.frame.span * part, this.frame.span);
    }

    whole() {
        this.look(-MARGIN, 1 + 2 * MARGIN);
    }

    opening() {
        const {clock} = this.model;
        const [from, to] = this.run.header.opens.map((time) => clock.place(time));
        if (this.model.clients.cited.length > 0 && this.line === NONE)
            this.cursor = this.run.tables.operation.asked[this.model.clients.cited[0].operation];
        const margin = (to - from) * MARGIN;
        this.look(from - margin, to - from + 2 * margin);
    }

    /**
     * Selects a line of the trace, NONE: nothing; and brings it into sight.
     * @param {number} line
     */
    select(line) {
        this.line = line < this.run.line.time.length ? line : NONE;
        if (this.line !== NONE) {
            const time = this.run.line.time[this.line];
            this.cursor = time;
            if (time < this.frame.from || time > this.frame.to)
                this.look(this.model.clock.place(time) - this.frame.span / 2, this.frame.span);
        }
        this.changed();
    }

    /**
     * Brings the surroundings of a time into sight, near enough to read them.
     * @param {number} from
     * @param {number} to
     */
    visit(from, to = from) {
        const {clock} = this.model;
        const [begin, end] = [clock.place(from), clock.place(to)];
        const span = Math.max(1.5 * (end - begin), Math.min(VISITED / clock.moments.length, 0.25));
        this.look((begin + end - span) / 2, span);
    }

    changed() {
        for (const listener of this.listeners)
            listener();
        this.draw();
    }

    /** Draws before the next frame of the screen, once, however often it is asked. */
    draw() {
        if (this.waiting)
            return;
        this.waiting = true;
        requestAnimationFrame(() => {
            this.waiting = false;
            this.drawNow();
        });
    }

    drawNow() {
        const {frame, sheet} = this;
        const {context} = sheet.pen;
        context.clearRect(0, 0, frame.width, frame.height);
        drawPicture(sheet, this.cursor);
        this.drawSelected();
        this.drawMap();
        this.plot?.draw();
    }

    /** A halo around what is selected, and the line of its moment. */
    drawSelected() {
        const {frame, sheet: {pen, colors}} = this;
        const x = frame.x(this.cursor);
        if (x >= frame.left && x <= frame.right) {
            pen.start();
            pen.move(x, 18);
            pen.to(x, frame.foot);
            pen.stroke(colors.soft, 1, DASHED);
        }
        if (this.line === NONE)
            return;
        const shape = this.shapeOf(this.line);
        if (shape >= 0) {
            const at = 4 * shape;
            const [x1, y1, x2, y2] = frame.shapes.places.subarray(at, at + 4);
            pen.start();
            pen.move(x1, y1);
            if (frame.shapes.kind[shape] === THING.message) {
                pen.to(x2, y2);
            } else {
                pen.to(x2, y1);
                pen.to(x2, y2);
                pen.to(x1, y2);
                pen.to(x1, y1);
            }
            pen.fade(0.5);
            pen.stroke(colors.ink, 5);
            pen.fade(1);
        }
    }

    /**
     * The line that a thing stands for.
     * @param {number} kind
     * @param {number} row
     */
    lineOf(kind, row) {
        const {message, operation, state, band, mark, commit} = this.run.tables;
        switch (kind) {
        case THING.message:
            return message.sent_line[row] === NONE ? message.arrived_line[row] : message.sent_line[row];
        case THING.operation:
            return operation.asked_line[row];
        case THING.state:
            return state.line[row];
        case THING.band:
            return band.line[row];
        case THING.mark:
            return mark.line[row];
        case THING.commit:
            return commit.line[row];
        default:
            return row;
        }
    }

    /**
     * The shape in sight that a line stands behind, -1: none.
     * @param {number} line
     */
    shapeOf(line) {
        const {shapes} = this.frame;
        const {message, operation} = this.run.tables;
        for (let shape = shapes.count; shape-- > 0;) {
            const row = shapes.row[shape];
            if (this.lineOf(shapes.kind[shape], row) === line ||
                shapes.kind[shape] === THING.message && message.arrived_line[row] === line ||
                shapes.kind[shape] === THING.operation && operation.answered_line[row] === line)
                return shape;
        }
        return -1;
    }

    /** The whole run in small: who led, what fell, what was found; and which part is in sight. */
    drawMap() {
        const {frame} = this;
        const paint = context(this.map);
        if (this.map.hidden)
            return;
        if (this.mapDrawn === null || this.mapDrawn.found !== this.found)
            this.mapDrawn = {found: this.found, image: this.paintMap()};
        paint.clearRect(0, 0, frame.width, this.map.clientHeight);
        paint.drawImage(this.mapDrawn.image, 0, 0, frame.width, this.map.clientHeight);
        const from = this.mapX(frame.from);
        const to = Math.max(this.mapX(frame.to), from + 3);
        paint.fillStyle = this.sheet.colors.ink;
        paint.globalAlpha = 0.12;
        paint.fillRect(0, 0, from, 34);
        paint.fillRect(to, 0, frame.width - to, 34);
        paint.globalAlpha = 1;
        paint.fillRect(from - 1, 0, 2, 34);
        paint.fillRect(to - 1, 0, 2, 34);
    }

    /** @param {number} time */
    mapX(time) {
        return this.frame.left + this.model.clock.place(time) * (this.frame.width - this.frame.left - 6);
    }

    paintMap() {
        const image = document.createElement('canvas');
        const {colors} = this.sheet;
        const {state} = this.run.tables;
        const high = this.map.clientHeight;
        const pitch = (high - 6) / Math.max(1, this.model.nodes);
        fit(image, this.frame.width, high);
        const pen = new CanvasPen(context(image));
        for (let row = 0; row < state.node.length; row++) {
            const role = String.fromCharCode(state.role[row]);
            const x = this.mapX(state.from[row]);
            const color = role === 'L' ? termColor(colors, state.term[row]) : role === '-' ? colors.bad : colors.line;
            pen.rect(x, 3 + (state.node[row] - 1) * pitch, Math.max(this.mapX(state.to[row]) - x, 0.7),
                role === 'L' ? Math.max(pitch - 1, 2) : 1.5, color);
        }
        for (const line of this.found.length < 20000 ? this.found : [])
            pen.rect(this.mapX(this.run.line.time[line]), high - 6, 1.5, 6, colors.ink);
        if (this.run.header.verdict.line !== NONE)
            pen.rect(this.mapX(this.run.header.verdict.time) - 1.5, 0, 3, high, colors.bad);
        return image;
    }

    /**
     * What is in sight, as an SVG file.
     * @param {number} [width]
     * @param {number} [height]
     */
    svg(width = this.frame.width, height = this.frame.height) {
        const frame = new Frame(this.model);
        const pen = new SvgPen();
        frame.look(this.frame.begin, this.frame.span);
        frame.size(width, height);
        drawPicture({...this.sheet, frame, pen, slots: new Slots()}, this.cursor);
        return pen.file(width, height, this.run.header.title, this.sheet.colors.card);
    }
}

/**
 * @param {HTMLCanvasElement} canvas
 * @returns {CanvasRenderingContext2D}
 */
function context(canvas) {
    const found = canvas.getContext('2d');
    if (found === null)
        throw new Error('this browser does not draw');
    return found;
}

/**
 * Gives a canvas as many dots as the screen has.
 * @param {HTMLCanvasElement} canvas
 * @param {number} width
 * @param {number} height
 */
function fit(canvas, width, height) {
    const dots = window.devicePixelRatio || 1;
    canvas.width = Math.round(width * dots);
    canvas.height = Math.round(height * dots);
    context(canvas).setTransform(dots, 0, 0, dots, 0, 0);
}
