'use strict';
// The page: puts the run, the view and what is around them together.

/** The controls that the address records, by their names in it. */
const CONTROLS = {
    stretch : 'even',
    logs : 'log-query',
    computer : 'log-node',
    warnings : 'log-warnings'
};

/**
 * @param {HTMLInputElement} control
 * @param {boolean} first its default, instead of its present value
 */
function settingOf(control, first = false)
{
    if (control.type === 'checkbox')
        return (first ? control.defaultChecked : control.checked) ? '1' : '0';
    return first ? '' : control.value;
}

/** @param {URLSearchParams} words */
function setControls(words)
{
    for (const [name, id] of Object.entries(CONTROLS)) {
        const control = element(id);
        const value = words.get(name) ?? settingOf(control, true);
        if (value === settingOf(control))
            continue;
        if (control.type === 'checkbox')
            control.checked = value === '1';
        else
            control.value =
                control.options?.length && ![...control.options].some((one) => one.value === value)
                    ? ''
                    : value;
        for (const type of ['input', 'change'])
            control.dispatchEvent(new Event(type));
    }
    const hidden = words.get('hide')?.split(',') ?? [];
    for (const [at, button] of [...element('series').children].entries()) {
        if (hidden.includes(String(at)) !== (button.getAttribute('aria-pressed') === 'false'))
            button.click();
    }
}

/**
 * The moment that the address names, and what is asked there. A link that has only a line changes
 * nothing else.
 * @param {View} view
 * @param {Finder} finder
 */
function readAddress(view, finder) {
    const words = new URLSearchParams(location.hash.slice(1));
    const from = parseFloat(words.get('from') ?? '');
    const to = parseFloat(words.get('to') ?? '');
    const line = words.get('line');
    if ([...words.keys() ].some((name) => name !== 'line')) {
        setControls(words);
        element('query').value = words.get('find') ?? '';
        element('only').checked = words.has('only');
        showChoices();
        void finder.find(element('query').value, element('only').checked);
    }
    if (line !== null)
        view.select(/^\d+$/.test(line) ? Number(line) : NONE);
    if (from < to)
        view.show(from, to);
}

/**
 * @param {View} view
 * @param {Finder} finder
 */
function addressOf(view, finder) {
    const words = new URLSearchParams({from: view.frame.from.toFixed(3), to: view.frame.to.toFixed(3)});
    if (view.line !== NONE)
        words.set('line', String(view.line));
    if (finder.question !== '') {
        words.set('find', finder.question);
        if (view.model.only !== null)
            words.set('only', '1');
    }
    for (const [name, id] of Object.entries(CONTROLS)) {
        if (settingOf(element(id)) !== settingOf(element(id), true))
            words.set(name, settingOf(element(id)));
    }
    const hidden = (view.plot?.series ?? []).flatMap(({shown}, at) => shown ? [] : [ at ]);
    if (hidden.length > 0)
        words.set('hide', hidden.join(','));
    return `#${words}`;
}

/** The choices of a node and a kind follow the words of the question. */
function showChoices()
{
    const words = element('query').value.split(/\s+/);
    for (const select of [element('node'), element('kind')])
        select.value =
            [...select.options ].find(({value}) => value !== '' && words.includes(value))?.value ??
            '';
}

/**
 * The address follows what is in sight, so that it can be sent to somebody.
 * @param {View} view
 * @param {Finder} finder
 */
function keepAddress(view, finder) {
    let waits = 0;
    const follow = () => {
        clearTimeout(waits);
        waits = window.setTimeout(() => history.replaceState(null, '', addressOf(view, finder)), 250);
    };
    view.listeners.push(follow);
    element('logs').addEventListener('input', follow);
    element('series').addEventListener('click', follow);
    window.addEventListener('hashchange', () => readAddress(view, finder));
}

/** @param {Run} run */
function showHeader(run) {
    const {header} = run;
    const {verdict} = header;
    const broken = verdict.result === 'broken';
    const others = {none: header.title, ok: '✓ nothing broke'}[verdict.result] ?? verdict.result;
    element('verdict').textContent = broken ? `✕ ${failureText(run)}` : others;
    element('verdict').classList.toggle('bad', broken);
    element('why').textContent = verdict.why;
    element('title').textContent = [verdict.result === 'none' ? '' : header.title, header.command].filter(Boolean).join(' · ');
    document.title = `${broken ? verdict.property : 'Octo'}: ${header.title}`;
}

/** @param {View} view */
function listenToTheme(view) {
    const root = document.documentElement;
    const system = matchMedia('(prefers-color-scheme: dark)');
    /** @param {boolean} dark */
    const set = (dark) => {
        root.classList.toggle('dark', dark);
        view.sheet.colors = readColors();
        view.mapDrawn = null;
        view.draw();
        showShapes(view.sheet.colors);
    };
    system.addEventListener('change', () => set(system.matches));
    element('theme').addEventListener('click', () => set(!root.classList.contains('dark')));
    set(system.matches);
}

/**
 * @param {View} view
 * @param {Finder} finder
 */
function listenToSearch(view, finder) {
    const query = element('query');
    const only = element('only');
    const find = () => finder.find(query.value, only.checked);
    element('search').addEventListener('submit', async (/** @type {Event} */ event) => {
        event.preventDefault();
        const {wanted, unwanted} = searchWords(query.value);
        const hides = wanted.length === 0 &&
                      unwanted.length > 0; // Nearly every line is found, so none is next.
        only.checked ||= hides;
        showChoices();
        if (finder.question !== query.value || hides)
            await find();
        if (!hides)
            finder.next();
    });
    query.addEventListener('search', () => {
        if (query.value === '')
            void find();
    });
    only.addEventListener('change', find);
    // A choice is a word of the question, in the place of the one before.
    for (const [id, words] of [['node', Array.from({length: view.model.nodes}, (_, node) => `n${node + 1}`)],
        ['kind', view.run.header.words.message]]) {
        const select = element(/** @type {string} */ (id));
        select.hidden = words.length === 0;
        select.append(...[...words].sort().map((word) => made('option', word)));
        select.addEventListener('change', () => {
            const others = query.value.split(/\s+/).filter((/** @type {string} */ word) => word && !words.includes(word));
            query.value = [...others, select.value].filter(Boolean).join(' ');
            only.checked = query.value !== '';
            void find();
        });
    }
}

/** @param {View} view */
function listenToButtons(view) {
    /** @type {[string, () => void][]} */
    const buttons = [['whole', () => view.whole()], ['opening', () => view.opening()],
        ['closer', () => view.zoom(view.frame.x(view.cursor), 0.5)], ['wider', () => view.zoom(view.frame.x(view.cursor), 2)],
        ['save', () => {
            const link = document.createElement('a');
            link.href = URL.createObjectURL(new Blob([view.svg()], {type: 'image/svg+xml'}));
            link.download = `${view.run.header.title.replace(/[^\w.-]+/g, '-')}.svg`;
            link.click();
            setTimeout(() => URL.revokeObjectURL(link.href), 1000);
        }]];
    element('even').addEventListener('change', (/** @type {Event} */ event) => {
        const {from, to} = view.frame;
        view.model.clock.even = /** @type {HTMLInputElement} */ (event.target).checked;
        view.mapDrawn = null;
        view.show(from, to);
    });
    for (const [id, press] of buttons)
        element(id).addEventListener('click', press);
}

/** @returns {View} */
function openPage() {
    const data = element('run');
    const run = new Run(unpackBase64(data.textContent.trim()));
    data.remove();
    showHeader(run);
    element('map').hidden = element('stretch').hidden = Boolean(run.header.history);
    document.body.classList.toggle('programs', Boolean(run.header.programs));
    if (run.header.programs)
        element('query').placeholder = 'Find: n2 rename';
    const view = new View(new Model(run));
    view.plot = run.header.untimed || !(run.header.programs || view.frame.hasOperations) ? null : new Plot(view);
    view.resize();
    const finder = new Finder(view);
    listenToTheme(view);
    listenToPointers(view);
    listenToKeys(view);
    listenToSearch(view, finder);
    listenToButtons(view);
    view.opening();
    view.drawNow();
    let line = -1;
    view.listeners.push(() => {
        const from = Math.max(view.frame.from, 0);
        const to = Math.min(view.frame.to, run.end);
        const step = 10 ** Math.floor(Math.log10((to - from) / 100));
        element('window').textContent = run.header.untimed ? '' : `${timeText(from, step)} to ${timeText(to, step)}`;
        if (view.line !== line)
            requestAnimationFrame(() => showDetail(view));
        line = view.line;
    });
    showStory(view);
    if (run.tables.output.line.length > 0)
        new Logs(view).open();
    readAddress(view, finder);
    keepAddress(view, finder);
    window.addEventListener('resize', () => view.resize());
    view.changed();
    return view;
}

const page = openPage();
