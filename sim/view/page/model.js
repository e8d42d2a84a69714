'use strict';
// What a picture asks a run for: who is in sight, in order of time, without a walk over the rest.

/** Messages by how much they matter; each kind is a list of its own. */
const MATTERS = ['votes', 'entries', 'troubled', 'others'];

/**
 * Rows of a table in order of time, with the times beside them.
 * @typedef {object} Rows
 * @property {Uint32Array} rows
 * @property {Float64Array} from
 * @property {Float64Array} reach the latest end of this row and all before it
 */

/**
 * @param {number[] | Uint32Array} rows
 * @param {ArrayLike<number>} from
 * @param {ArrayLike<number>} to
 * @returns {Rows}
 */
function rowsOf(rows, from, to) {
    const list = {rows: Uint32Array.from(rows), from: new Float64Array(rows.length),
        reach: new Float64Array(rows.length)};
    let reach = -Infinity;
    for (let i = 0; i < rows.length; i++) {
        list.from[i] = from[rows[i]];
        reach = Math.max(reach, to[rows[i]]);
        list.reach[i] = reach;
    }
    return list;
}

/**
 * Each node's rows of a table.
 * @param {Table} table
 * @param {number} nodes
 * @param {string} from
 * @param {string} to
 * @returns {Rows[]}
 */
function rowsByNode(table, nodes, from, to) {
    /** @type {number[][]} */
    const rows = Array.from({length: nodes + 1}, () => []);
    for (let row = 0; row < table.node.length; row++)
        rows[table.node[row]]?.push(row);
    return rows.map((list) => {
        list.sort((a, b) => table[from][a] - table[from][b] || a - b);
        return rowsOf(list, table[from], table[to]);
    });
}

class Model {
    /** @param {Run} run */
    constructor(run) {
        const {state, commit, mark, band, log} = run.tables;
        this.run = run;
        this.nodes = run.header.nodes;
        this.clock = new Clock(run);
        this.states = rowsByNode(state, this.nodes, 'from', 'to');
        this.commits = rowsByNode(commit, this.nodes, 'time', 'time');
        this.marks = rowsByNode(mark, this.nodes, 'time', 'time');
        this.logs = rowsByNode(log, this.nodes, 'time', 'time');
        this.bands = rowsByNode(band, this.nodes, 'from', 'to');
        this.matter = this.rank();
        this.order = run.header.history ? new Order(run) : null;
        this.lanes = this.order?.clients.length ?? this.nodes;
        /** @type {Map<number, {text: string, between: number}>} */
        this.cuts = new Map();
        this.travelled = this.stops();
        this.clients = new Clients(run);
        this.programs = run.header.programs ? [...new Set(run.tables.operation.client)].sort((a, b) => a - b) : [];
        this.operationRows = 0;
        this.rowOfOperation = this.pack();
        /** @type {Rows[]} messages in sight, by what they matter */
        this.lists = [];
        /** @type {Rows[]} and by who sent them */
        this.sent = [];
        this.asked = rowsOf([], [], []); // operations in sight
        /** @type {Uint8Array | null} lines that a search has found, when only they are to be seen */
        this.only = null;
        this.choose(null);
        /** @type {Map<number, string>} */
        this.notes = new Map();
        this.named = this.findNamed();
        this.noteRows = this.marks[0].rows.filter((row) =>
            this.note(row) !== '');
        /** @type {Uint32Array | null} */
        this.firstEffect = null;
        this.nextEffect = new Uint32Array(0);
    }

    /**
     * What a partition cuts: in words, and as bits the nodes that do not hear the next one, or are
     * not heard by it.
     * @param {number} band
     */
    cut(band) {
        let cut = this.cuts.get(band);
        if (cut === undefined) {
            const {link} = this.run.tables;
            cut = {text: cutText(this.run, band), between: 0};
            for (let row = 0; row < link.band.length; row++) {
                const first = Math.min(link.from[row], link.to[row]);
                if (link.band[row] === band && first > 0 && Math.abs(link.from[row] - link.to[row]) === 1)
                    cut.between |= 1 << first;
            }
            this.cuts.set(band, cut);
        }
        return cut;
    }

    /**
     * The text of a note, with the lines that go on with it; empty for those lines themselves, and for other marks.
     * The fault of a client that is a program is shown as a note too.
     * @param {number} mark
     */
    note(mark) {
        const kind = this.run.word('mark', this.run.tables.mark.kind[mark]);
        if (kind !== 'note')
            return this.run.header.programs && /^c\d+ /.test(kind) ? kind : '';
        let text = this.notes.get(mark);
        if (text === undefined) {
            const first = this.run.tables.mark.line[mark];
            const goesOn = first > 0 && this.run.lines.text(first - 1).startsWith('#');
            text = '';
            for (let line = first; !goesOn && this.run.lines.text(line).startsWith('#'); line++)
                text += this.run.lines.text(line).slice(1);
            text = text.trim();
            this.notes.set(mark, text);
        }
        return text;
    }

    /**
     * The lines of the events that the verdict names, but for the one where the property broke.
     * @returns {number[]}
     */
    findNamed() {
        const {verdict, story: {events}} = this.run.header;
        return events.filter((event) => event !== verdict.event)
            .map((event) => after(this.run.line.event, event - 1))
            .filter((line) => line < this.run.line.event.length && events.includes(this.run.line.event[line]));
    }

    /** Which of MATTERS each message is. */
    rank() {
        const {kind, fate, entries} = this.run.tables.message;
        const words = this.run.header.words.message;
        const rare = words.map((word) => /vote|snapshot|fetch/.test(word));
        const ranks = new Uint8Array(kind.length);
        for (let row = 0; row < ranks.length; row++)
            ranks[row] = rare[kind[row]] ? 0 : entries[row] > 0 ? 1 : fate[row] > 0 ? 2 : 3;
        return ranks;
    }

    /**
     * How many lanes far each message comes: a lost one halfway to the next lane, one that a partition
     * cuts off as far as the partition.
     */
    stops() {
        const {from, to, fate, sent} = this.run.tables.message;
        const lanes = new Float32Array(from.length);
        for (let row = 0; row < lanes.length; row++) {
            const all = Math.abs(to[row] - from[row]);
            const lost = fate[row] === FATES.lost || fate[row] === FATES.onItsWay ||
                         fate[row] === FATES.unsent;
            lanes[row] = lost ? 0.5 : fate[row] === FATES.cutOff ? this.cutAt(from[row], to[row], sent[row]) : all;
        }
        return lanes;
    }

    /**
     * @param {number} from
     * @param {number} to
     * @param {number} time
     */
    cutAt(from, to, time) {
        const {band} = this.run.tables;
        const list = this.bands[0];
        const way = to > from ? 1 : -1;
        for (let at = after(list.reach, time - 1); at < list.rows.length && list.from[at] <= time; at++) {
            if (band.to[list.rows[at]] < time)
                continue;
            const {between} = this.cut(list.rows[at]);
            for (let node = from; node !== to; node += way) {
                if (between & 1 << Math.min(node, node + way))
                    return Math.abs(node - from) + 0.5;
            }
        }
        return 0.5;
    }

    /**
     * Operations that overlap stand below each other: which row each has. The accused one has two to itself,
     * and each cited one its own. Clients that are programs have a row each.
     */
    pack() {
        const {asked, client} = this.run.tables.operation;
        const {accused, ends, topRows, citedRows} = this.clients;
        const places = new Uint8Array(asked.length);
        const free = new Array(topRows).fill(Infinity);
        for (let row = 0; row < places.length; row++) {
            if (row === accused)
                continue;
            const cited = this.clients.citedAt(row);
            let place = cited >= 0 ? citedRows * cited + (citedRows >> 1) :
                this.run.header.programs ? topRows + this.programs.indexOf(client[row]) :
                free.findIndex((time) => time < asked[row]);
            if (place < 0)
                place = free.length < 250 ? free.length : 249;
            free[place] = Math.max(ends[row], asked[row]);
            places[row] = place;
        }
        this.operationRows = free.length;
        return places;
    }

    /**
     * Shows only what these lines are about; null: everything.
     * @param {Uint8Array | null} only a byte for each line, of FOUND
     */
    choose(only) {
        const {sent, arrived, from, sent_line: sentLine, arrived_line: arrivedLine} = this.run.tables.message;
        const {asked, asked_line: askedLine, answered_line: answeredLine} = this.run.tables.operation;
        /** @type {number[][]} */
        const lists = MATTERS.map(() => []);
        /** @type {number[][]} */
        const byNode = Array.from({length: this.nodes + 1}, () => []);
        this.only = only;
        for (let row = 0; row < sent.length; row++) {
            if (only !== null && (only[sentLine[row]] | only[arrivedLine[row]]) !== FOUND.wanted)
                continue;
            lists[this.matter[row]].push(row);
            byNode[from[row]]?.push(row);
        }
        this.lists = lists.map((rows) => rowsOf(rows, sent, arrived));
        this.sent = byNode.map((rows) => rowsOf(rows, sent, arrived));
        const operations = [];
        for (let row = 0; row < asked.length; row++) {
            if (only === null || (only[askedLine[row]] | only[answeredLine[row]]) === FOUND.wanted)
                operations.push(row);
        }
        if (this.order !== null)
            operations.sort((a, b) => asked[a] - asked[b]);
        this.asked = rowsOf(operations, asked, this.order?.ends ?? this.clients.ends);
    }

    /**
     * The lines that a line led to, in their order.
     * @param {number} line
     * @returns {number[]}
     */
    effects(line) {
        const {cause} = this.run.line;
        if (this.firstEffect === null) {
            this.firstEffect = new Uint32Array(cause.length).fill(NONE);
            this.nextEffect = new Uint32Array(cause.length);
            for (let i = cause.length; i-- > 0;) {
                if (cause[i] === NONE)
                    continue;
                this.nextEffect[i] = this.firstEffect[cause[i]];
                this.firstEffect[cause[i]] = i;
            }
        }
        const lines = [];
        for (let at = this.firstEffect[line]; at !== NONE && at !== undefined; at = this.nextEffect[at])
            lines.push(at);
        return lines;
    }

    /**
     * The row that a node's list has at a time; -1: none.
     * @param {Rows} list
     * @param {number} time
     */
    at(list, time) {
        const place = after(list.from, time) - 1;
        return place < 0 ? -1 : list.rows[place];
    }

    /**
     * The end of a node's log at a time, as it follows from what was appended and truncated: the
     * last index, and the terms of the last `count` entries, newest first (0: not known).
     * @param {number} node
     * @param {number} time
     * @param {number} count
     * @returns {{last: number, terms: number[]}}
     */
    log(node, time, count) {
        const table = this.run.tables.log;
        const list = this.logs[node];
        /** @type {number[]} */
        const terms = [];
        let limit = Infinity;
        let last = 0;
        for (let at = after(list.from, time) - 1; at >= 0 && terms.length < count; at--) {
            const row = list.rows[at];
            const kind = table.kind[row];
            if (kind === 1)
                limit = Math.min(limit, table.first[row] - 1);
            else if (kind === 2)
                limit = Math.min(limit, table.last[row]);
            else if (kind === 3)
                last = Math.max(last, Math.min(limit, table.last[row]));
            if (kind !== 0)
                continue;
            const top = Math.min(limit, table.last[row]);
            if (top < table.first[row])
                continue;
            last = Math.max(last, top);
            for (let index = top; index >= table.first[row]; index--) {
                if (last - index < count)
                    terms[last - index] ??= table.term[row];
            }
            limit = Math.min(limit, table.first[row] - 1);
        }
        if (last === 0 && limit < Infinity)
            last = limit;
        return {last, terms: Array.from({length: Math.min(count, last)}, (_, i) => terms[i] ?? 0)};
    }
}
