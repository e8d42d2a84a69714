'use strict';
// The plot of the whole run: latency over time, on the bands of the faults. It also shows which part the diagram has.

const STRIP = 13; // pixels, for the faults of a node
const PLOT_HEIGHT = 130;

/**
 * Dense points hide their shapes, so those that are ok also differ by a cool color.
 * @param {Colors} colors
 * @param {{symbol: number, outcome: number}} series
 */
function seriesColor({good, terms, soft, ink, cut, bad}, {symbol, outcome}) {
    return [[good, terms[0], terms[3], terms[4], ink, soft][symbol], cut, bad][outcome];
}

class Plot {
    /** @param {View} view */
    constructor(view) {
        this.view = view;
        this.run = view.run;
        this.canvas = /** @type {HTMLCanvasElement} */ (element('plot'));
        this.latencies = latenciesOf(view.model);
        this.series = seriesOf(view.run);
        this.periods = periodsOf(view.model);
        this.strips = [...new Set(this.periods.map(({node}) => node))].sort((a, b) => a - b);
        // The axis goes from one power of ten to another.
        const longest = this.latencies.reduce((a, b) => Math.max(a, b), 1);
        this.low = Math.floor(Math.log10(this.latencies.reduce((a, b) => b >= 1 ? Math.min(a, b) : a, longest)));
        this.high = Math.max(Math.ceil(Math.log10(longest)), this.low + 1);
        this.left = Math.max(56, view.frame.left);
        this.right = this.width = 0;
        this.top = 12 + STRIP * this.strips.length;
        this.bottom = this.top + (this.series.length > 0 ? PLOT_HEIGHT : 0);
        this.height = this.bottom + 24;
        /** @type {{colors: Colors, image: HTMLCanvasElement} | null} all that does not move with the diagram */
        this.painted = null;
        /** @type {number[]} the operations that have a point of their own */
        this.points = [];
        element('latency').hidden = this.series.length + this.periods.length === 0;
        if (this.series.length === 0)
            element('latency').querySelector('h2').textContent = 'Faults';
        element('series').append(...this.series.map((series) => this.button(series)));
        this.listen();
    }

    /** @param {Series} series */
    button(series) {
        const sorted = Float64Array.from(series.rows, (row) => this.latencies[row]).sort();
        /** @param {number} part */
        const quantile = (part) => durationText(sorted[Math.ceil(part * sorted.length) - 1]);
        const button = made('button', '', {'aria-pressed': 'true',
            'title': `median ${quantile(0.5)}, 99th percentile ${quantile(0.99)}, longest ${quantile(1)}`});
        button.append(made('span', SYMBOLS[series.symbol].letter),
            ` ${series.name} ${OUTCOMES[series.outcome]} `, made('small', String(series.rows.length)));
        button.addEventListener('click', () => {
            series.shown = !series.shown;
            button.setAttribute('aria-pressed', String(series.shown));
            this.painted = null;
            this.draw();
        });
        return button;
    }

    resize() {
        this.width = this.canvas.clientWidth;
        this.right = this.width - 14;
        this.canvas.style.height = `${this.height + 2}px`;
        fit(this.canvas, this.width, this.height);
        this.painted = null;
    }

    /** @param {number} time */
    x(time) {
        return this.left + Math.min(Math.max(time / this.view.model.clock.end, 0), 1) * (this.right - this.left);
    }

    /** @param {number} x */
    time(x) {
        return Math.min(Math.max((x - this.left) / (this.right - this.left), 0), 1) * this.run.end;
    }

    /** @param {number} latency */
    y(latency) {
        return this.bottom - Math.max(Math.log10(latency) - this.low, 0) / (this.high - this.low) * (this.bottom - this.top);
    }

    /** @param {number} row of an operation */
    place(row) {
        return [this.x(this.run.tables.operation.asked[row]), this.y(this.latencies[row])];
    }

    /** @param {number} node */
    stripTop(node) {
        return 4 + STRIP * this.strips.indexOf(node);
    }

    /**
     * @param {CanvasPen} pen
     * @param {Colors} colors
     */
    paintAxes(pen, colors) {
        const least = this.view.model.clock.end * 80 / Math.max(this.right - this.left, 80);
        const step = [1, 2, 5, 10].map((factor) => factor * 10 ** Math.floor(Math.log10(least))).find((one) => one >= least) ?? least;
        for (let time = 0; time <= this.run.end; time += step) {
            pen.rect(Math.round(this.x(time)), this.bottom, 1, 5, colors.soft);
            pen.text(this.x(time), this.bottom + 14, time === 0 ? '0' : durationText(time), colors.soft, 10, 'center');
        }
        for (let power = this.low; power <= this.high && this.series.length > 0; power++) {
            pen.rect(this.left, Math.round(this.y(10 ** power)), this.right - this.left, 1, colors.line);
            pen.text(this.left - 8, this.y(10 ** power), durationText(10 ** power), colors.soft, 10, 'right');
        }
        for (const node of this.strips)
            pen.text(this.left - 8, this.stripTop(node) + 6, node === 0 ? 'network' : nodeText(this.run, node), colors.ink, 10, 'right');
    }

    /**
     * @param {CanvasPen} pen
     * @param {Colors} colors
     */
    paintFaults(pen, colors) {
        const slots = new Slots();
        /** @type {Map<string, Path2D>} One path for each color keeps overlapping bands light. */
        const bands = new Map();
        const boxes = this.periods.map(({from, to, node, text, down}) => ({text, x: this.x(from), y: this.stripTop(node),
            width: Math.max(this.x(to) - this.x(from), 2), color: down ? colors.bad : colors.terms[node === 0 ? 0 : 3]}));
        for (const {x, y, width, color} of boxes) {
            pen.rect(x, y, width, STRIP - 1, color);
            slots.hold(y, x + 3, x + width - 3);
            const path = bands.get(color) ?? new Path2D();
            path.rect(x, y, width, this.bottom - y);
            bands.set(color, path);
        }
        pen.fade(0.09);
        for (const [color, path] of bands) {
            pen.context.fillStyle = color;
            pen.context.fill(path);
        }
        pen.fade(1);
        const inner = new Slots();
        for (const {x, y, width, text, color} of boxes.reverse()) {
            const needed = textWidth(text, 10) * BOLD;
            if (needed + 4 < width && inner.take(y, x, x + needed))
                pen.text(x + 3, y + 6.5, text, colors.card, 10);
            else if (x + width + needed < this.right && slots.take(y, x + width + 3, x + width + 3 + needed))
                pen.text(x + width + 3, y + 6.5, text, color, 10);
        }
    }

    /**
     * Points that would cover each other are drawn once, and failures lie on top.
     * @param {CanvasPen} pen
     * @param {Colors} colors
     */
    paintPoints(pen, colors) {
        const size = this.latencies.length > 5000 ? 1.6 : this.latencies.length > 500 ? 2.3 : 3.2;
        this.points = [];
        pen.fade(0.75);
        for (const {rows, symbol, outcome} of this.series.filter(({shown}) => shown).sort((a, b) => a.outcome - b.outcome)) {
            const taken = new Set();
            for (const row of rows) {
                const [x, y] = this.place(row);
                const cell = x >> 1 << 12 | y >> 1;
                if (taken.has(cell))
                    continue;
                taken.add(cell);
                this.points.push(row);
                pen.start();
                for (const [right, down] of SYMBOLS[symbol].corners)
                    pen.to(x + size * right, y + size * down);
                pen.fill(seriesColor(colors, {symbol, outcome}));
            }
        }
        pen.fade(1);
        const {cited, accused} = this.view.model.clients;
        for (const row of accused >= 0 ? [accused] : cited.map(({operation}) => operation)) {
            const [x, y] = this.place(row);
            this.points.push(row);
            pen.start();
            pen.context.arc(x, y, 7, 0, 2 * Math.PI);
            pen.stroke(colors.card, 5);
            pen.stroke(cited.some(({operation, witness}) => operation === row && witness) ? colors.cut : colors.bad, 2);
        }
    }

    draw() {
        const {frame, cursor, sheet: {colors}} = this.view;
        if (this.width === 0)
            return;
        if (this.painted?.colors !== colors) {
            this.painted = {colors, image: document.createElement('canvas')};
            fit(this.painted.image, this.width, this.height);
            const pen = new CanvasPen(context(this.painted.image));
            this.paintAxes(pen, colors);
            this.paintFaults(pen, colors);
            this.paintPoints(pen, colors);
            for (const [at, series] of this.series.entries())
                element('series').children[at].firstChild.style.color = seriesColor(colors, series);
            if (frame.breaks)
                pen.rect(this.x(this.run.header.verdict.time) - 1, 0, 2, this.bottom, colors.bad);
        }
        const pen = new CanvasPen(context(this.canvas));
        pen.context.clearRect(0, 0, this.width, this.height);
        pen.context.drawImage(this.painted.image, 0, 0, this.width, this.height);
        pen.rect(this.x(frame.from), this.bottom + 1, Math.max(this.x(frame.to) - this.x(frame.from), 3), 4, colors.ink);
        pen.start();
        pen.move(this.x(cursor), 0);
        pen.to(this.x(cursor), this.bottom);
        pen.stroke(colors.soft, 1, DASHED);
    }

    /**
     * The fault or the operation under the pointer.
     * @param {PointerEvent} event
     * @returns {{from: number, to: number, line: number, text: string} | undefined}
     */
    thingAt({offsetX: x, offsetY: y}) {
        const {asked, asked_line: lines} = this.run.tables.operation;
        const period = this.periods.find(({from, to, node}) =>
            x >= this.x(from) - 3 && x <= this.x(to) + 3 && y >= this.stripTop(node) && y < this.stripTop(node) + STRIP);
        if (period !== undefined)
            return {...period, text: period.text + (period.to > period.from ? `, for ${durationText(period.to - period.from)}` : '')};
        let [found, least] = [-1, 7];
        for (const row of this.points) {
            const [pointX, pointY] = this.place(row);
            const distance = Math.hypot(pointX - x, pointY - y) - (this.view.model.clients.citedAt(row) >= 0 ? 2 : 0);
            if (distance <= least)
                [found, least] = [row, distance];
        }
        return found < 0 ? undefined : {from: asked[found], to: asked[found] + this.latencies[found], line: lines[found],
            text: `${shortened(operationText(this.run, found), 120)}, ${durationText(this.latencies[found])}`};
    }

    listen() {
        const {canvas, view} = this;
        let start = NaN;
        let dragged = false;
        canvas.addEventListener('pointerdown', (event) => {
            canvas.setPointerCapture(event.pointerId);
            [start, dragged] = [event.offsetX, false];
        });
        canvas.addEventListener('pointermove', (event) => {
            const drags = event.buttons !== 0 && Math.abs(event.offsetX - start) > CLICK;
            dragged ||= drags;
            showTip(drags ? '' : this.thingAt(event)?.text ?? '', event);
            if (drags)
                view.show(this.time(Math.min(start, event.offsetX)), this.time(Math.max(start, event.offsetX)));
        });
        canvas.addEventListener('pointerleave', (event) => showTip('', event));
        canvas.addEventListener('pointerup', (event) => {
            const time = this.time(event.offsetX);
            const {from, to, line} = this.thingAt(event) ?? {from: time, to: time, line: NONE};
            const clicked = !dragged && !Number.isNaN(start);
            start = NaN;
            if (!clicked)
                return;
            view.cursor = from;
            view.visit(from, to);
            view.select(line);
        });
    }
}
