'use strict';
// Finding lines: every word of the question must be in a line. index=17 also finds ranges that hold it.

/**
 * A question as a test of a line.
 * @param {string} question
 * @returns {((line: string) => boolean) | null} null: it asks nothing
 */
function asked(question) {
    const tests = question.trim().toLowerCase().split(/\s+/).filter(Boolean).map((word) => {
        const index = /^index=(\d+)$/.exec(word);
        if (index !== null)
            return (/** @type {string} */ line) => holdsIndex(line, Number(index[1]));
        // n2 is not n20, term=1 not term=17, and "vote" is in "vote-request".
        const plain = word.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
        const pattern = new RegExp(/\d$/.test(word) ? `(^|[^\\w])${plain}(?!\\d)` : plain);
        return (/** @type {string} */ line) => pattern.test(line);
    });
    return tests.length === 0 ? null : (line) => tests.every((test) => test(line));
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
        const test = asked(question);
        const turn = ++this.turn;
        /** @type {number[]} */
        const found = [];
        this.question = question;
        for (let block = 0; test !== null && block < lines.blocks.block_line.length; block++) {
            const first = lines.blocks.block_line[block];
            lines.block(block).forEach((line, at) => {
                if (test(line.toLowerCase()))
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
        view.model.choose(test !== null && only ? marked(view.found, lines.count) : null);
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

/**
 * A byte for each line: 1 for those in the list.
 * @param {Uint32Array} lines
 * @param {number} count
 */
function marked(lines, count) {
    const marks = new Uint8Array(count + 1);
    for (const line of lines)
        marks[line] = 1;
    return marks;
}
