'use strict';
// Finding lines: a line must have every word of the question, and no -word. index=17 also finds
// ranges that hold it.

/**
 * What a search says of a line. A thing is shown if one of its lines is wanted, and none is
 * unwanted.
 */
const FOUND = {
    wanted : 1,
    unwanted : 2
};

/**
 * The words of a search, in lower case.
 * @param {string} question
 */
function searchWords(question)
{
    const words = question.toLowerCase().split(/\s+/).filter(Boolean);
    return {
        wanted : words.filter((word) => !/^-./.test(word)),
        unwanted : words.filter((word) => /^-./.test(word)).map((word) => word.slice(1))
    };
}

/**
 * @param {string} word
 * @param {string[]} kinds of message
 * @returns {(line: string) => boolean}
 */
function wordTest(word, kinds)
{
    const index = /^index=(\d+)$/.exec(word);
    if (index !== null)
        return (line) => holdsIndex(line, Number(index[1]));
    // n2 is not n20, term=1 not term=17, and the kind vote-request not pre-vote-request. But "vote"
    // is in both.
    const plain = word.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
    const pattern = new RegExp(kinds.some((kind) => kind.toLowerCase() === word)
                                   ? `(^|[^\\w-])${plain}(?![\\w-])`
                               : /\d$/.test(word) ? `(^|[^\\w])${plain}(?!\\d)`
                                                  : plain);
    return (line) => pattern.test(line);
}

/**
 * A question as a function that gives each line one of FOUND, or 0.
 * @param {string} question
 * @param {string[]} kinds of message
 * @returns {((line: string) => number) | null} null: it asks nothing
 */
function asked(question, kinds)
{
    const words = searchWords(question);
    const [wanted, unwanted] =
        [ words.wanted, words.unwanted ].map((list) => list.map((word) => wordTest(word, kinds)));
    return wanted.length + unwanted.length === 0
               ? null
               : (line) => unwanted.some((test) => test(line))  ? FOUND.unwanted
                           : wanted.every((test) => test(line)) ? FOUND.wanted
                                                                : 0;
}

/**
 * Whether a line is about an entry of the log.
 * @param {string} line
 * @param {number} index
 */
function holdsIndex(line, index) {
    /** @param {string} name */
    const number = (name) => numberOf(line, name);
    const before = number('prev_index');
    return number('index') === index || number('first') <= index && index <= number('last') ||
        before < index && index <= before + number('entry_count') ||
        line.includes(' commit ') && number('from') < index && index <= number('to');
}

class Finder {
    /** @param {View} view */
    constructor(view) {
        this.view = view;
        this.question = '';
        this.turn = 0;
    }

    /**
     * Finds all lines, a block after the other, so that the page goes on.
     * @param {string} question
     * @param {boolean} only show nothing else
     */
    async find(question, only) {
        const {view} = this;
        const {lines} = view.run;
        const test = asked(question, view.run.header.words.message);
        const marks = new Uint8Array(lines.count);
        const turn = ++this.turn;
        /** @type {number[]} */
        const found = [];
        this.question = question;
        for (let block = 0; test !== null && block < lines.blocks.block_line.length; block++) {
            const first = lines.blocks.block_line[block];
            lines.block(block).forEach((line, at) => {
                marks[first + at] = test(line.toLowerCase());
                if (marks[first + at] === FOUND.wanted)
                    found.push(first + at);
            });
            if (block % 16 === 15) {
                element('found').textContent = `${Math.round(100 * block / lines.blocks.block_line.length)} %`;
                await new Promise((go) => setTimeout(go));
                if (turn !== this.turn)
                    return;
            }
        }
        view.found = Uint32Array.from(found);
        view.model.choose(test !== null && only ? marks : null);
        element('found').textContent = test === null ? '' : `${found.length} ${found.length === 1 ? 'line' : 'lines'}`;
        view.changed();
    }

    /** Selects the next line that was found, behind the selected one or what is in sight. */
    next() {
        const {view} = this;
        const {found} = view;
        if (found.length === 0)
            return;
        const from = view.line === NONE ? after(view.run.line.time, view.frame.from) - 1 : view.line;
        view.select(found[after(found, from) % found.length]);
    }
}
