'use strict';
// What all computers have printed, in one order of time, with the faults and restarts in between. The list holds only
// the lines around the selected time, so a long run costs no more than a short one.

const LOG_PAGE = 200; // lines
const LOG_SLICE = 20000; // lines that a search reads before it lets the page go on
const LEVELS = ['', 'warning', '', 'error', 'error']; // by enum log_level

class Logs {
    /** @param {View} view */
    constructor(view) {
        this.view = view;
        this.run = view.run;
        this.list = /** @type {HTMLElement} */ (element('log-lines'));
        const {mark} = view.run.tables;
        /** @type {Set<number>} the lines of faults and restarts */
        this.events = new Set([
            ...(view.plot?.periods ?? []).map(({line}) => line),
            ...mark.line.filter(
                (_, row) => /^(boot|crash|terminate)$/.test(view.run.word('mark', mark.kind[row])))
        ]);
        /** @type {Uint32Array} the lines that pass the filters */
        this.lines = new Uint32Array(0);
        /** @type {string[]} */
        this.words = [];
        this.first = this.end = this.turn = 0;
    }

    open() {
        const {view, run} = this;
        element('logs').hidden = false;
        for (const node of [...new Set(run.tables.output.line.map((line) => run.line.node[line]))].sort((a, b) => a - b))
            element('log-node').append(made('option', nodeText(run, node), {value: String(node)}));
        for (const id of ['log-query', 'log-node', 'log-warnings'])
            element(id).addEventListener('input', () => this.filter());
        this.list.addEventListener('keydown', (event) => this.move(event));
        let [shown, waits] = [this.wanted(), 0];
        view.listeners.push(() => {
            clearTimeout(waits);
            waits = window.setTimeout(() => {
                if (shown !== this.wanted())
                    this.show();
                shown = this.wanted();
                markCurrent(this.list, view.line);
            }, 60);
        });
        void this.filter();
    }

    /**
     * The arrow keys, Home and End move the focus among the lines.
     * @param {KeyboardEvent} event
     */
    move(event)
    {
        const link = /** @type {HTMLElement} */ (event.target).closest('a');
        const now = after(this.lines, Number(link?.hash.slice('#line='.length))) - 1;
        const at = {ArrowUp : now - 1,
                    ArrowDown : now + 1,
                    Home : 0,
                    End : this.lines.length - 1}[event.key];
        if (link === null || at === undefined)
            return;
        event.preventDefault();
        this.show(Math.min(Math.max(at, 0), this.lines.length - 1))?.focus();
    }

    /** The line of the trace at which the list should stand. */
    wanted() {
        const {line, cursor, frame} = this.view;
        return line !== NONE ? line : after(this.run.line.time, cursor >= frame.from && cursor <= frame.to ? cursor : frame.from);
    }

    /**
     * The computer and the text of a line.
     * @param {number} line
     */
    read(line) {
        const node = this.run.line.node[line];
        const [, kind = '', text = ''] = /^\s*(?:\S+\s+){5}(\S+) {0,6}(.*)$/s.exec(this.run.lines.text(line)) ?? [];
        if (kind !== 'log')
            return [node === 0 ? '' : nodeText(this.run, node), `${kind} ${text.replace(/ detail=\w+/, '')}`];
        return node === 0 ? [text.split(' ', 1)[0], text.replace(/^\S* ?/, '')] : [nodeText(this.run, node), text];
    }

    async filter() {
        const {line: all, level} = this.run.tables.output;
        const {wanted, unwanted} = searchWords(element('log-query').value);
        const searches = wanted.length + unwanted.length > 0;
        const [node, warnings] = [element('log-node').value, element('log-warnings').checked];
        const turn = ++this.turn;
        /** @param {number} line */
        const matches = (line) => {
            const text = searches ? this.read(line).join(' ').toLowerCase() : '';
            return wanted.every((word) => text.includes(word)) &&
                   !unwanted.some((word) => text.includes(word));
        };
        /** @param {number} line */
        const isOfNode = (line) => node === '' || this.run.line.node[line] === Number(node);
        const found = [];
        for (let row = 0; row < all.length && turn === this.turn; row++) {
            if (row % LOG_SLICE === LOG_SLICE - 1 && searches)
                await new Promise((go) => setTimeout(go));
            if (isOfNode(all[row]) && !(warnings && LEVELS[level[row]] === '') && matches(all[row]))
                found.push(all[row]);
        }
        if (turn !== this.turn)
            return;
        // Without a word to look for, the faults of all computers stay as context.
        const events = [...this.events ].filter((line) => matches(line) &&
                                                          (wanted.length === 0 || isOfNode(line)));
        this.words = wanted;
        this.lines = Uint32Array.from(found.concat(events)).sort();
        this.first = this.end = 0;
        this.show();
        element('log-count').textContent =
            `${found.length} of ${all.length} lines` +
            (wanted.length > 0 && events.length > 0 ? `; faults and starts: ${events.length}` : '');
    }

    /** @param {number} line */
    item(line) {
        const {output} = this.run.tables;
        const [name, text] = this.read(line);
        const node = this.run.line.node[line];
        const link = made('a', '', {href: `#line=${line}`, tabindex: '-1',
            class: this.events.has(line) ? 'event' : LEVELS[output.level[after(output.line, line) - 1]]});
        const pattern = new RegExp(`(${this.words.map((word) => word.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')).join('|')})`, 'i');
        const words = made('span', '');
        words.append(...(this.words.length > 0 ? text.split(pattern) : [text]).map((part, at) => at % 2 ? made('mark', part) : part));
        link.append(made('time', timeText(this.run.line.time[line])),
            made('b', name, {style: `color: var(--${node === 0 ? 'soft' : ['blue', 'good', 'ink'][(node - 1) % 3]})`}), words);
        const item = made('li', '');
        item.append(link);
        return item;
    }

    /**
     * @param {string} text
     * @param {number} at the place in this.lines that it leads to
     */
    more(text, at) {
        const item = made('li', '');
        item.appendChild(made('button', text))
            .addEventListener('click', () => this.show(at)?.focus());
        return item;
    }

    /**
     * @param {number} at a place in this.lines, which comes into sight
     * @returns {HTMLElement | null} its link, the only one at which the Tab key stops
     */
    show(at = Math.min(after(this.lines, this.wanted() - 1), this.lines.length - 1)) {
        const {list, lines} = this;
        if (at < this.first || at >= this.end) {
            this.first = Math.max(0, Math.min(at - LOG_PAGE / 2, lines.length - LOG_PAGE));
            this.end = Math.min(this.first + LOG_PAGE, lines.length);
            list.replaceChildren(...Array.from(lines.subarray(this.first, this.end), (line) => this.item(line)));
            if (this.first > 0)
                list.prepend(this.more(`${this.first} earlier lines`, this.first - 1));
            if (this.end < lines.length)
                list.append(this.more(`${lines.length - this.end} later lines`, this.end));
        }
        markCurrent(list, this.view.line);
        const link = /** @type {HTMLElement | null} */ (list.querySelector(`[href="#line=${lines[at]}"]`));
        if (link !== null && (link.offsetTop < list.scrollTop || link.offsetTop + 16 > list.scrollTop + list.clientHeight))
            list.scrollTop = link.offsetTop - list.clientHeight / 4;
        list.querySelector('[tabindex="0"]')?.setAttribute('tabindex', '-1');
        link?.setAttribute('tabindex', '0');
        return link;
    }
}
