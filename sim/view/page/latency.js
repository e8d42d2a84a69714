'use strict';
// What the plot shows: each operation's function, outcome and latency, and the faults as periods.

const OUTCOMES = ['ok', 'unknown', 'failed'];

/** The shapes of functions: a letter for the legend, and corners. The last one is for all further functions. */
const SYMBOLS = [
    {letter: '●', corners: Array.from({length: 8}, (_, at) => [Math.cos(at * Math.PI / 4), Math.sin(at * Math.PI / 4)])},
    {letter: '▲', corners: [[0, -1.3], [1.2, 0.9], [-1.2, 0.9]]},
    {letter: '■', corners: [[-0.9, -0.9], [0.9, -0.9], [0.9, 0.9], [-0.9, 0.9]]},
    {letter: '◆', corners: [[0, -1.3], [1.1, 0], [0, 1.3], [-1.1, 0]]},
    {letter: '▼', corners: [[0, 1.3], [1.2, -0.9], [-1.2, -0.9]]},
    {letter: '▬', corners: [[-1.4, -0.5], [1.4, -0.5], [1.4, 0.5], [-1.4, 0.5]]},
];

/** @typedef {{name: string, symbol: number, outcome: number, rows: number[], shown: boolean}} Series */
/** @typedef {{from: number, to: number, line: number, node: number, text: string, down: boolean}} Period */

/**
 * Microseconds from each request to its outcome, or for as long as its client waited.
 * @param {Model} model
 */
function latenciesOf({run, clients}) {
    const {asked, status} = run.tables.operation;
    return Float64Array.from(asked, (time, row) => (status[row] === 0 ? clients.waiting.get(row) ?? run.end : clients.ends[row]) - time);
}

/**
 * The operations by function and outcome.
 * @param {Run} run
 * @returns {Series[]}
 */
function seriesOf(run) {
    const {function: functions, status, answered_line: answered} = run.tables.operation;
    const last = SYMBOLS.length - 1;
    const fails = run.header.words.status.map((word) => /^(failed|refused)$/.test(word));
    /** @type {Series[]} */
    const series = [];
    for (let row = 0; row < functions.length; row++) {
        const named = functions[row] >= 1 && functions[row] <= last;
        const symbol = named ? functions[row] - 1 : last;
        const outcome = answered[row] !== NONE ? 0 : fails[status[row]] ? 2 : 1;
        (series[symbol * OUTCOMES.length + outcome] ??=
            {name: run.word('function', named ? functions[row] : 0), symbol, outcome, rows: [], shown: true}).rows.push(row);
    }
    return series.filter(Boolean);
}

/**
 * The faults that last, the times that nodes are down, and what an operator does to programs.
 * @param {Model} model
 * @returns {Period[]}
 */
function periodsOf(model) {
    const {run} = model;
    const {band, state, mark} = run.tables;
    const periods = [];
    for (let row = 0; row < band.kind.length; row++) {
        const kind = run.word('fault', band.kind[row]);
        if (kind !== 'disk-waits')
            periods.push({from: band.from[row], to: band.to[row], line: band.line[row], node: band.node[row], down: false,
                text: band.node[row] === 0 && model.cut(row).text || faultText(run, kind)});
    }
    for (let row = 0; row < state.node.length; row++) {
        if (roleText(state.role[row]) === 'down' && state.from[row] > 0)
            periods.push({from: state.from[row], to: state.to[row], line: state.line[row], node: state.node[row], down: true,
                text: faultText(run, / fault +(\S+)/.exec(run.lines.text(state.line[row]))?.[1] ?? 'down')});
    }
    for (let row = 0; row < mark.kind.length && run.header.programs; row++) {
        const text = run.word('mark', mark.kind[row]);
        if (mark.node[row] !== 0 && / begins$|^is |^clock-(?!offset|drift)|^disk-rot/.test(text))
            periods.push({from: mark.time[row], to: mark.time[row], line: mark.line[row], node: mark.node[row], down: false,
                text: faultText(run, text)});
    }
    return periods;
}

/** @param {number} time microseconds */
function durationText(time) {
    const [unit, name] = time >= 1e6 ? [1e6, 's'] : time >= 1e3 ? [1e3, 'ms'] : [1, 'µs'];
    return `${Number((time / unit).toPrecision(3))} ${name}`;
}
