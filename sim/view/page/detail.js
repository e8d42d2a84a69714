'use strict';
// The run in words: what is selected, with its cause and effects; and the story.

const EFFECTS_SHOWN = 40;
const CAUSES_SHOWN = 6;
const MOMENTS_SHOWN = 400;
const READABLE = 1500; // With more moments in sight, a single one cannot be seen.

/**
 * An element with text in it.
 * @param {string} tag
 * @param {string} text
 * @param {Object<string, string>} [attributes]
 */
function made(tag, text, attributes = {}) {
    const node = document.createElement(tag);
    node.textContent = text;
    for (const [name, value] of Object.entries(attributes))
        node.setAttribute(name, value);
    return node;
}

/**
 * @param {View} view
 * @param {number[]} lines
 */
function listLines(view, lines) {
    const list = document.createElement('ul');
    for (const line of lines) {
        const item = document.createElement('li');
        item.append(made('a', view.run.lines.text(line).trim(), {href: `#line=${line}`}));
        list.append(item);
    }
    return list;
}

/**
 * What led to a line, the nearest first.
 * @param {Run} run
 * @param {number} line
 */
function causesOf(run, line) {
    const lines = [];
    for (let at = run.line.cause[line]; at !== NONE && lines.length < CAUSES_SHOWN; at = run.line.cause[at])
        lines.push(at);
    return lines;
}

/**
 * For who hears the page: the thing, and how one goes on from it.
 * @param {string} what
 * @param {number} causes
 * @param {number} effects
 */
function saidOf(what, causes, effects) {
    const ways = [causes > 0 ? 'c: its cause' : '', effects > 0 ? `e: the first of ${effects} effects` : ''].filter(Boolean);
    return [what, ...ways].join('; ');
}

/**
 * The command that repeats the run up to the event of a line. For programs, it can also look around there.
 * @param {Run} run
 * @param {number} line
 */
function stopCommand(run, line) {
    const command = `${run.header.command} --until ${Math.max(run.line.event[line], 1)}`;
    const node = nodeText(run, run.line.node[line] || 1);
    const code = made('code', command, {id: 'stop'});
    const copy = made('button', 'Copy');
    const bar = made('div', '', {class: 'bar'});
    copy.addEventListener('click', () => {
        getSelection()?.selectAllChildren(code);
        copy.textContent = document.execCommand('copy') ? 'Copied' : 'Press Ctrl+C'; // also over plain HTTP
    });
    bar.append(copy);
    if (run.header.programs) {
        const then = /** @type {HTMLSelectElement} */ (made('select', '', {'aria-label': 'What to do there'}));
        then.append(...[['only stop', ''], ['print stacks', ' --stacks'], [`open gdb on ${node}`, ` --gdb ${node}`],
            [`run a command on ${node}`, ` --exec '${node}: ls -l'`]].map(([text, value]) => made('option', text, {value})));
        then.addEventListener('change', () => {
            code.textContent = command + then.value;
            copy.textContent = 'Copy';
        });
        bar.append(then);
    }
    const fault = run.word('what', run.line.what[line]) === 'fault';
    return [made('h3', fault ? 'stop at the last event up to this fault' : 'stop at this event'), code, bar];
}

/**
 * Marks the link of a list that leads to a line.
 * @param {HTMLElement} list
 * @param {number} line
 */
function markCurrent(list, line) {
    list.querySelector('[aria-current]')?.removeAttribute('aria-current');
    list.querySelector(`[href="#line=${line}"]`)?.setAttribute('aria-current', 'true');
}

/** @param {View} view */
function showDetail(view) {
    markCurrent(element('story'), view.line);
    const section = element('detail');
    const {run, line} = view;
    if (line === NONE) {
        element('said').textContent = 'Nothing is selected';
        section.replaceChildren(made('h2', 'Nothing is selected'),
            made('p', 'Click anything for its cause, its effects and the command that stops there.', {class: 'soft'}));
        return;
    }
    const shape = view.shapeOf(line);
    const {shapes} = view.frame;
    const effects = view.model.effects(line);
    const causes = causesOf(run, line);
    const what = shape < 0 ? `Line ${line + 1} of the trace` : thingText(view.model, shapes.kind[shape], shapes.row[shape]);
    element('said').textContent = saidOf(shape < 0 ? `${what}: ${run.detail(line).trim()}` : what, causes.length, effects.length);
    section.replaceChildren(made('h2', shortened(what, 90)), made('code', run.lines.text(line).trim()));
    if (run.header.command !== '' && !run.header.untimed)
        section.append(...stopCommand(run, line));
    if (causes.length > 0)
        section.append(made('h3', 'because of, the nearest first'), listLines(view, causes));
    if (effects.length > 0)
        section.append(made('h3', 'and so'), listLines(view, effects.slice(0, EFFECTS_SHOWN)));
    if (effects.length > EFFECTS_SHOWN)
        section.append(made('p', `and ${effects.length - EFFECTS_SHOWN} more`, {class: 'soft'}));
    const around = [];
    for (let at = line - 1; at <= line + 1; at++) {
        if (at >= 0 && at < run.line.time.length && at !== line)
            around.push(at);
    }
    section.append(made('h3', 'the lines before and after'), listLines(view, around));
}

/** @typedef {{time: number, line: number, kind: number, row: number}} Moment */

/**
 * What matters in a run, in order: elections, what fails, what is cut, what breaks.
 * @param {View} view
 * @returns {Moment[]}
 */
function momentsOf({run}) {
    const {mark, band} = run.tables;
    const usual = run.header.words.mark.map((kind) => USUAL.test(kind) || LOGGED.test(kind));
    const story = [];
    for (let row = 0; row < mark.kind.length; row++) {
        if (!usual[mark.kind[row]])
            story.push({time: mark.time[row], line: mark.line[row], kind: THING.mark, row});
    }
    for (let row = 0; row < band.kind.length; row++)
        story.push({time: band.from[row], line: band.line[row], kind: THING.band, row});
    return story.sort((a, b) => a.time - b.time || a.line - b.line);
}

/**
 * @param {View} view
 * @param {Moment} moment
 * @returns {string} empty: a note's line that goes on with the one before
 */
function momentText({model, run}, {kind, row}) {
    const {band, mark} = run.tables;
    const length = band.to[row] - band.from[row];
    if (kind === THING.band)
        return `${thingText(model, kind, row)}, for ${timeText(length, length < 1000 ? 1 : 1000)}`;
    switch (run.word('mark', mark.kind[row])) {
    case 'note':
        return model.note(row);
    case 'broke':
        return `${failureText(run)}: ${run.header.verdict.why}`;
    case 'elected':
        return electedText(model, row);
    default:
        return thingText(model, kind, row);
    }
}

/**
 * @param {Model} model
 * @param {number} row of a mark
 */
function electedText(model, row) {
    const {mark, state} = model.run.tables;
    const at = model.at(model.states[mark.node[row]], mark.time[row]);
    return `${nodeText(model.run, mark.node[row])} is elected${at < 0 || model.run.header.programs ? '' : ` in term ${state.term[at]}`}`;
}

/**
 * An item of a list that leads to a line of the trace.
 * @param {Run} run
 * @param {number} line
 * @param {number} time
 * @param {string} text
 * @param {boolean} bad
 */
function storyItem(run, line, time, text, bad) {
    const item = document.createElement('li');
    const link = made('a', '', {href: `#line=${line}`});
    if (!run.header.untimed)
        link.append(made('time', timeText(time, 1000)));
    // The functions that make a call are there for those who look for them.
    const callers = run.header.programs ? / \(\w+ in \S.*\)$/.exec(text)?.[0] ?? '' : '';
    const words = link.appendChild(made('span', text.slice(0, text.length - callers.length), bad ? {class: 'bad'} : {}));
    if (callers !== '')
        words.append(made('small', callers, {class: 'soft'}));
    item.append(link);
    return item;
}

/**
 * Lists every election, and the latest other moments.
 * @param {View} view
 * @param {HTMLElement} list
 * @param {number} latest so many
 */
function listMoments(view, list, latest = MOMENTS_SHOWN)
{
    const {run} = view;
    const all = momentsOf(view);
    const shown = all.filter(({kind, row}, at) =>
                                 at >= all.length - latest ||
                                 kind === THING.mark &&
                                     run.word('mark', run.tables.mark.kind[row]) === 'elected');
    list.replaceChildren();
    if (shown.length < all.length) {
        const more = made('button', `Show more of the ${all.length - shown.length} earlier events`);
        more.addEventListener('click', () => {
            listMoments(view, list, 4 * latest);
            /** @type {HTMLElement | null} */ (list.querySelector('button, a'))?.focus();
        });
        list.appendChild(made('li', '')).append(more);
    }
    for (const moment of shown) {
        const text = momentText(view, moment);
        if (text !== '')
            list.append(storyItem(run, moment.line, moment.time, text,
                                  moment.line === run.header.verdict.line));
    }
}

/**
 * Gives the counts of the terminal's summary, and says why the page has others.
 * @param {Run} run
 */
function showCounts(run)
{
    const {counts, programs} = run.header;
    if (counts === undefined)
        return;
    const {acknowledged, failed, unknown, elections} = counts;
    const all = seriesOf(run);
    const outcomes = OUTCOMES.map(
        (_, outcome) => all.reduce(
            (sum, series) => sum + (series.outcome === outcome ? series.rows.length : 0), 0));
    const why =
        programs
            ? 'The plot has every request in the trace, also those that set up and check the run.'
            : 'The plot counts requests as the nodes saw them. An operation can cause several or none, a refused one is ' +
                  'shown as unknown, and the final checks add more.';
    element('counts').hidden = acknowledged + failed + unknown === 0;
    element('counts').textContent =
        `Operations of the clients: ${acknowledged} acknowledged, ${failed} failed, ` +
        `${unknown} with an unknown outcome.${
            String(outcomes) === String([ acknowledged, unknown, failed ]) ? '' : ` ${why}`}`;
    const elected =
        run.tables.mark.kind.filter((kind) => run.word('mark', kind) === 'elected').length;
    element('elections').hidden = elections + elected === 0;
    element('elections').textContent =
        `${elections} ${elections === 1 ? 'election' : 'elections'}` +
        (elected > elections
             ? `, and ${
                   elected - elections} more in the final checks, which the summary leaves out.`
             : '.');
}

/**
 * A click on a line of the story brings its moment into the diagram, and the diagram into the
 * window.
 * @param {View} view
 */
function listenToStory(view)
{
    for (const id of ['lead', 'story', 'moments']) {
        element(id).addEventListener('click', (/** @type {MouseEvent} */ event) => {
            const link = /** @type {HTMLElement} */ (event.target).closest('a');
            if (link === null || event.ctrlKey || event.metaKey || event.shiftKey)
                return;
            view.select(Number(link.hash.slice('#line='.length)));
            if (view.line !== NONE && view.frame.span * view.model.clock.moments.length > READABLE)
                view.visit(view.cursor);
            view.canvas.scrollIntoView({block : 'nearest'});
        });
    }
}

/**
 * The story is the text alternative of the picture. For a failed run it is the chain of causes that octo-min prints,
 * numbered as in the picture. For other runs it lists the elections and faults.
 * @param {View} view
 */
function showStory(view) {
    const {run} = view;
    const {story, verdict} = run.header;
    const list = element('story');
    listenToStory(view);
    showCounts(run);
    element('all').hidden = story.steps.length === 0;
    listMoments(view, story.steps.length === 0 ? list : element('moments'));
    element('stacks').hidden = story.stacks.length === 0;
    element('stacks').textContent = story.stacks.join('\n');
    element('lead').hidden = story.lead.length === 0;
    for (const {line, text} of story.lead) {
        const label = text.slice(0, text.indexOf(': ') + 1);
        const link = made('a', text.slice(label.length), {href: `#line=${line}`});
        link.prepend(made('b', label));
        element('lead').appendChild(made('li', '')).append(link);
    }
    if (story.steps.length === 0)
        return;
    if (story.incomplete)
        list.append(made('li', 'More distant causes are left out.', {class: 'soft'}));
    for (const [at, {line, text}] of story.steps.entries()) {
        const item = storyItem(run, line, run.line.time[line], text, false);
        item.firstElementChild?.prepend(made('b', String(at + 1)));
        list.append(item);
    }
    const last = storyItem(run, verdict.line === NONE ? run.line.time.length - 1 : verdict.line, run.end,
        run.header.programs ? failureText(run) : `${failureText(run)}: ${verdict.why}`, true);
    last.firstElementChild?.prepend(made('b', '✕'));
    list.append(last);
    list.classList.add('chain');
}
