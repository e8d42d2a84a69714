'use strict';
// Things in words: short beside their shape, whole where one asks for them.

const ROLES = {
    S : 'starting',
    F : 'follower',
    P : 'pre-candidate',
    C : 'candidate',
    L : 'leader',
    H : 'halted',
    '-' : 'down',
    O : 'off'
};

/** @param {number} code the trace's letter */
function roleText(code) {
    return ROLES[/** @type {keyof typeof ROLES} */ (String.fromCharCode(code))] ?? '';
}

/**
 * @param {Run} run
 * @param {number} node 0: the clients
 */
function nodeText(run, node) {
    return node === 0 ? 'clients' : run.word('host', node) || `n${node}`;
}

/**
 * @param {Run} run
 * @param {string} kind of fault; any other word stays as it is
 */
function faultText({header: {faults}}, kind) {
    return faults !== undefined && Object.hasOwn(faults, kind) ? faults[kind] : kind;
}

/** What the properties of programs mean to somebody who has not read the manual. */
const FAILURES = new Map([['always', 'a check fails'], ['crash', 'a program crashes'], ['liveness', 'something is stuck'],
    ['linearizable', 'an answer is wrong'], ['consistency', 'data is lost or wrong']]);

/** @param {Run} run one that has failed */
function failureText({header: {programs, verdict}}) {
    if (programs && verdict.property === 'always' && /^[^;]+ fails(:|$)/.test(verdict.why))
        return 'a test fails';
    return (programs ? FAILURES.get(verdict.property) : undefined) ?? `${verdict.property} broke`;
}

const SESSIONS_APART = 1000; // of one simulated client

/**
 * A client's name in plans. Its sessions count from 1, and one that the cluster has opened says nothing about it.
 * @param {Run} run
 * @param {number} session
 */
function clientText(run, session) {
    if (run.header.programs)
        return session > 100 ? nodeText(run, session - 100) : `c${session}`;
    return session >= 1 && session < 1e9 ? `c${(session - 1) % SESSIONS_APART}` : 'client';
}

/**
 * What an operation asks, in the words of a machine of one's own; '' where the trace has none.
 * @param {Run} run
 * @param {number} row
 */
function commandText(run, row) {
    return run.lines.text(run.tables.operation.asked_line[row]).split(/ \| (.*)/s)[1] ?? '';
}

/**
 * The command together with its result, or '' if the trace has no words for that. They are on the line of the reply, or
 * on another line of the same event and operation.
 * @param {Run} run
 * @param {number} row of an operation
 */
function replyText(run, row) {
    const answer = run.tables.operation.answered_line[row];
    if (answer === NONE || commandText(run, row) === '')
        return '';
    const name = / client=\d+ \w+=\d+ /.exec(run.lines.text(answer))?.[0];
    const {event} = run.line;
    for (const step of [-1, 1]) {
        for (let line = answer; line !== run.tables.operation.asked_line[row] && event[line] === event[answer]; line += step) {
            const [fields, words] = run.lines.text(line).split(/ \| (.*)/s);
            if (words !== undefined && `${fields} `.includes(name ?? '\n'))
                return words;
        }
    }
    return '';
}

/**
 * An operation of a program on a key, in the words of the story. Any other text stays as it is.
 * @param {Run} run
 * @param {number} row
 * @param {string} text its command or its reply
 * @param {boolean} hasResult
 */
function keyedText(run, row, text, hasResult) {
    const asks = commandText(run, row);
    if (!run.header.programs)
        return text;
    if (/^(read|get) \[\S+ nil\]$/.test(asks))
        return text.replace(/^(\w+) \[(\S+) (\[[^\]]*\]|[^\s\]]+)\]/, (_, verb, key, value) =>
            `${verb} key ${key}${!hasResult ? '' : value === 'nil' ? ': absent' : `: ${value}`}`);
    return text.replace(/^(write|append) \[(\S+) ([^\s\]]+)\]/, '$1 $3 to key $2')
        .replace(/^(put|set) \[(\S+) ([^\s\]]+)\]/, '$1 key $2 = $3')
        .replace(/^cas \[([^\s[]+) \[(\S+) ([^\s\]]+)\]\]/, 'compare-and-set key $1 from $2 to $3')
        .replace(/^cas \[([^\s[]+) ([^\s\]]+)\]/, 'compare-and-set from $1 to $2');
}

/**
 * An operation with its client and its reply, or else with what became of it.
 * @param {Run} run
 * @param {number} row
 */
function operationText(run, row) {
    const {operation} = run.tables;
    const asks = commandText(run, row) || (operation.read[row] ? 'reads' : 'writes');
    const status = run.word('status', operation.status[row]);
    const outcome = status === 'ok' && operation.answered_line[row] === NONE ? 'unanswered' : status; // The reply was lost.
    const reply = replyText(run, row);
    // A program's reply need not repeat the arguments.
    const words = asks.match(/[\w-]+/g)?.filter((word) => word !== 'nil') ?? [];
    const lacks = run.header.programs && reply !== '' && words.some((word) => !reply.includes(word));
    const asked = keyedText(run, row, asks, false);
    const told = keyedText(run, row, reply, status === 'ok');
    return `${clientText(run, operation.client[row])} ${lacks ? `${asked} → ` : ''}${told || `${asked}: ${outcome}`}`;
}

/**
 * An operation in so many letters. A long result gives way to the arguments.
 * @param {Run} run
 * @param {number} row
 * @param {number} letters
 */
function operationLabel(run, row, letters) {
    const whole = operationText(run, row);
    const asks = commandText(run, row);
    return shortened(whole.length > letters && !/^\S+( nil)?$/.test(asks) ?
        `${whole.split(' ', 1)[0]} ${keyedText(run, row, asks, false)}` : whole, letters);
}

/**
 * @param {string} text
 * @param {number} letters
 */
function shortened(text, letters) {
    return text.length > letters ? `${text.slice(0, letters - 1)}…` : text;
}

/**
 * A time as people read it, with the digits that `step` calls for.
 * @param {number} time microseconds
 * @param {number} step
 */
function timeText(time, step = 1) {
    if (step >= 1e6)
        return `${Math.round(time / 1e6)} s`;
    if (Math.abs(time) >= 1e6)
        return `${(time / 1e6).toFixed(Math.max(0, 6 - Math.floor(Math.log10(step) + 1e-9)))} s`;
    return `${(time / 1e3).toFixed(Math.max(0, 3 - Math.floor(Math.log10(step) + 1e-9)))} ms`;
}

/**
 * @param {number} first
 * @param {number} last
 */
function rangeText(first, last) {
    return first === last ? String(first) : `${first}–${last}`;
}

/**
 * What a message says, in a word or two.
 * @param {string} kind
 * @param {string} detail of its line
 * @param {number} entries
 */
function saying(kind, detail, entries) {
    /** @param {string} name */
    const number = (name) => numberOf(detail, name);
    const granted = number('granted') === 1;
    switch (kind) {
    case 'pre-vote-request':
        return 'would you vote?';
    case 'vote-request':
    case 'transfer-vote-request':
        return 'vote for me?';
    case 'pre-vote-response':
        return granted ? 'would' : 'would not';
    case 'vote-response':
        return granted ? 'my vote' : 'no vote';
    case 'append-request': {
        const before = number('prev_index');
        return entries > 0 ? `entry ${rangeText(before + 1, before + entries)}` : 'heartbeat';
    }
    case 'append-response':
        return granted ? `has ${number('index')}` : `lacks ${number('index')}`;
    case 'snapshot-request':
    case 'chunk-request':
        return `snapshot at ${number('index')}`;
    case 'snapshot-response':
    case 'chunk-response':
        return number('installed') === 1 ? 'has the snapshot' : number('offset') === 0 ? 'has none of it' : 'more of it';
    case 'fetch-request':
        return `who has ${number('index')}?`;
    case 'fetch-response':
        return `entry ${number('prev_index') + 1} on`;
    case 'log-end':
        return `my log ends at ${number('last_index')}`;
    case 'confirm-request':
        return 'still with me?';
    case 'confirm-response':
        return 'still';
    case 'timeout-now':
        return 'lead now';
    case 'standing':
        return number('able') === 0 ? 'cannot lead' : 'can lead';
    case 'lease-request':
        return 'elect nobody else?';
    case 'lease-response':
        return 'nobody else';
    case 'read-index-request':
        return 'read up to where?';
    case 'read-index-response':
        return `up to ${number('index')}`;
    default:
        return kind;
    }
}

/** Words of messages, made once. */
class Sayings {
    /** @param {Run} run */
    constructor(run) {
        this.run = run;
        /** @type {Map<number, string>} */
        this.kept = new Map();
    }

    /** @param {number} row */
    of(row) {
        let text = this.kept.get(row);
        if (text === undefined) {
            const {kind, entries, sent_line: sent, arrived_line: arrived} = this.run.tables.message;
            const line = sent[row] === NONE ? arrived[row] : sent[row];
            text = saying(this.run.word('message', kind[row]), this.run.detail(line), entries[row]);
            if (this.kept.size > 20000)
                this.kept.clear();
            this.kept.set(row, text);
        }
        return text;
    }
}

/**
 * Who does not hear whom, as "n1+n3 | n2" (neither side hears the other) or "n1 > n2+n3".
 * @param {Run} run
 * @param {number} band
 */
function cutText(run, band) {
    const {link} = run.tables;
    /** @type {Map<number, number>} receivers as bits, by sender */
    const cuts = new Map();
    for (let row = 0; row < link.band.length; row++) {
        if (link.band[row] === band)
            cuts.set(link.from[row], (cuts.get(link.from[row]) ?? 0) | 1 << link.to[row]);
    }
    /** @param {number} set */
    const names = (set) => Array.from({length: 16}, (_, node) => node)
        .filter((node) => set & 1 << node).map((node) => nodeText(run, node)).join('+');
    /** @type {Map<number, number>} senders as bits, by receivers */
    const sides = new Map();
    for (const [from, to] of cuts)
        sides.set(to, (sides.get(to) ?? 0) | 1 << from);
    const said = [];
    for (const [to, from] of sides) {
        if (sides.get(from) !== to)
            said.push(`${names(from)} > ${names(to)}`);
        else if (from < to)
            said.push(`${names(from)} | ${names(to)}`);
    }
    return said.join(', ');
}

/**
 * Programs have no terms, and no role but that of a leader.
 * @param {Run} run
 * @param {number} row of a state
 */
function stateText({header : {programs}, tables : {state}}, row)
{
    const role = roleText(state.role[row]);
    if (programs && role === 'follower')
        return 'runs';
    return programs || role === 'off' ? `is ${role}` : `is ${role}, term ${state.term[row]}`;
}

/**
 * A thing of the picture in a line.
 * @param {Model} model
 * @param {number} kind of THING
 * @param {number} row
 */
function thingText(model, kind, row) {
    const {run} = model;
    const {message, state, band, mark, commit} = run.tables;
    switch (kind) {
    case THING.message: {
        const fate = run.word('fate', message.fate[row]);
        const took = timeText(message.arrived[row] - message.sent[row]);
        return `${nodeText(run, message.from[row])} → ${nodeText(run, message.to[row])} ` +
               `${run.word('message', message.kind[row])}${
                   run.header.programs ? '' : `, term ${message.term[row]}`}` +
               `: ${fate}${message.fate[row] < 4 && !run.header.untimed ? ` after ${took}` : ''}`;
    }
    case THING.operation:
        if (run.header.history)
            return run.lines.text(row);
        return operationText(run, row);
    case THING.state:
        return `${nodeText(run, state.node[row])} ${stateText(run, row)}`;
    case THING.band:
        return band.node[row] === 0 ? `${faultText(run, run.word('fault', band.kind[row]))}: ${cutText(run, row)}` :
            `${nodeText(run, band.node[row])}: ${faultText(run, run.word('fault', band.kind[row]))}`;
    case THING.mark:
        return `${mark.node[row] === 0 ? '' : `${nodeText(run, mark.node[row])}: `}${markWords(run, row)}`;
    case THING.commit:
        return `n${commit.node[row]} has committed up to entry ${commit.index[row]}`;
    default:
        return run.lines.text(row).trim();
    }
}
