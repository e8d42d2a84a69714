'use strict';
// The run: its header, its tables as columns, and the lines of its trace.

/** @typedef {{result: string, property: string, event: number, why: string, line: number, node: number, time: number}} Verdict */
/** @typedef {{operation: number, transaction: number, to: number, witness: boolean, edge: string, text: string}} Citation */
/**
 * @typedef {object} Story
 * @property {number} operation
 * @property {boolean} incomplete
 * @property {number[]} events
 * @property {{line: number, text: string}[]} steps
 * @property {string[]} stacks the lines that say where stuck programs wait
 * @property {{line: number, text: string}[]} lead repeats what matters most
 * @property {Citation[]} [cited] the operations that show an anomaly
 */
/**
 * @typedef {object} Header
 * @property {string} title
 * @property {string} command
 * @property {Verdict} verdict
 * @property {Story} story
 * @property {number} nodes
 * @property {{acknowledged: number, failed: number, unknown: number, elections: number}} [counts]
 * as octo-sim prints them
 * @property {boolean} [untimed]
 * @property {boolean} [programs] the nodes and clients are unmodified programs
 * @property {Object<string, string>} [faults] for programs, the plain name of each kind of fault
 * @property {boolean} [history]
 * @property {[number, number]} opens
 * @property {Object<string, string[]>} words
 * @property {Object<string, {type: string, at: number, count: number}>} arrays
 * @property {{at: number, bytes: number, blocks: number}} text
 */
/** @typedef {Uint8Array | Uint32Array | Float64Array} Column */
/** @typedef {Object<string, Column>} Table */

const NONE = 0xffffffff;

/** What becomes of a message, as numbered in the tables. */
const FATES = {
    arrived : 0,
    late : 1,
    duplicate : 2,
    damaged : 3,
    lost : 4,
    cutOff : 5,
    nodeDown : 6,
    onItsWay : 7,
    unsent : 8
};

/** The tables and their columns. One that a page does not bring is empty. */
const TABLES = {
    line: 'time event node what cause',
    message: 'sent arrived from to kind fate sent_line arrived_line term entries',
    state: 'node from to role term line',
    band: 'kind node from to line',
    link: 'band from to',
    operation: 'client node asked answered status asked_line answered_line read function',
    output: 'line level',
    attempt: 'operation line says kind status',
    order: 'place',
    commit: 'node time index line',
    mark: 'node time kind line first last',
    log: 'node kind time first last term line',
    text: 'block_at block_bytes block_line',
};

/** Lines of text in packed blocks; the last few that were read stay unpacked. */
class Lines {
    /**
     * @param {Uint8Array} bytes
     * @param {Table} blocks columns block_at, block_bytes, block_line
     * @param {number} count
     */
    constructor(bytes, blocks, count) {
        this.bytes = bytes;
        this.blocks = blocks;
        this.count = count;
        this.room = new Uint8Array(1 << 18);
        /** @type {Map<number, string[]>} */
        this.kept = new Map();
    }

    /**
     * All lines of a block.
     * @param {number} block
     * @returns {string[]}
     */
    block(block) {
        const {block_at: at, block_bytes: bytes} = this.blocks;
        const size = unpackLz4(this.bytes.subarray(at[block], at[block] + bytes[block]), this.room);
        const lines = new TextDecoder().decode(this.room.subarray(0, size)).split('\n');
        if (lines.at(-1) === '')
            lines.pop();
        return lines;
    }

    /**
     * @param {number} line
     * @returns {string} empty: there is no such line
     */
    text(line) {
        if (line >= this.count)
            return '';
        const first = this.blocks.block_line;
        const block = after(first, line) - 1;
        let lines = this.kept.get(block);
        if (lines === undefined) {
            lines = this.block(block);
            if (this.kept.size === 32)
                this.kept.delete(this.kept.keys().next().value ?? 0);
            this.kept.set(block, lines);
        }
        return lines[line - first[block]] ?? '';
    }
}

/**
 * How many of a sorted column are value or less: the place of the first that is more.
 * @param {ArrayLike<number>} column
 * @param {number} value
 * @returns {number}
 */
function after(column, value) {
    let low = 0;
    let high = column.length;
    while (low < high) {
        const middle = low + high >>> 1;
        if (column[middle] <= value)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/**
 * As after, for a place that is near `hint`: quick where one value comes after the other.
 * @param {ArrayLike<number>} column
 * @param {number} value
 * @param {number} hint
 * @returns {number}
 */
function afterNear(column, value, hint) {
    let step = 1;
    let low = hint;
    let high = hint;
    while (low > 0 && column[low - 1] > value) {
        high = low - 1;
        low = Math.max(0, low - step);
        step *= 2;
    }
    while (high < column.length && column[high] <= value) {
        low = high + 1;
        high = Math.min(column.length, high + step);
        step *= 2;
    }
    while (low < high) {
        const middle = low + high >>> 1;
        if (column[middle] <= value)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

class Run {
    /** @param {Uint8Array} bytes the page's block of data */
    constructor(bytes) {
        const size = new DataView(bytes.buffer).getUint32(0, true);
        const start = 4 + size + 7 & ~7;
        /** @type {Header} */
        this.header = JSON.parse(new TextDecoder().decode(bytes.subarray(4, 4 + size)));
        const empty = new Float64Array(0);
        /** @type {Object<string, Table>} */
        this.tables = {};
        for (const [name, columns] of Object.entries(TABLES))
            this.tables[name] = Object.fromEntries(columns.split(' ').map((column) => [column, empty]));
        for (const [name, array] of Object.entries(this.header.arrays)) {
            const [table, column] = name.split('.');
            const kind = {u8: Uint8Array, u32: Uint32Array, f64: Float64Array}[array.type];
            if (kind === undefined)
                throw new Error(`a column of type ${array.type}`);
            (this.tables[table] ??= {})[column] = new kind(bytes.buffer, start + array.at, array.count);
        }
        const text = start + this.header.text.at;
        this.line = this.tables.line;
        this.lines = new Lines(bytes.subarray(text, text + this.header.text.bytes), this.tables.text,
            this.line.time.length);
        this.end = this.line.time.at(-1) ?? 0;
        for (const time of this.header.history ? this.tables.operation.answered : [])
            this.end = Math.max(this.end, time);
    }

    /**
     * @param {string} list
     * @param {number} number
     * @returns {string}
     */
    word(list, number) {
        return this.header.words[list]?.[number] ?? '';
    }

    /**
     * The detail of a line: what stands behind its columns.
     * @param {number} line
     * @returns {string}
     */
    detail(line) {
        const text = this.lines.text(line);
        return this.header.untimed ? text.replace(/^n\d \S+ +/, '') : text.slice(46);
    }
}

/**
 * A number that a line's detail gives, as in " index=17"; NaN: it gives none.
 * @param {string} detail
 * @param {string} name
 * @returns {number}
 */
function numberOf(detail, name) {
    const at = detail.indexOf(` ${name}=`);
    return at < 0 ? NaN : parseInt(detail.slice(at + name.length + 2), 10);
}
