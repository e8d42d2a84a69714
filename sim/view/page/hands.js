'use strict';
// Wheel, pointer and keys.

const CLICK = 5; // pixels that a pointer may move in a click

/** @param {View} view */
function listenToPointers(view) {
    const {canvas, frame} = view;
    /** @type {Map<number, {x: number, y: number}>} */
    const held = new Map();
    let moved = 0;
    /** @param {PointerEvent | WheelEvent} event */
    const place = (event) => ({x: event.clientX - canvas.getBoundingClientRect().left,
        y: event.clientY - canvas.getBoundingClientRect().top});

    canvas.addEventListener('wheel', (event) => {
        const unit = event.deltaMode === 1 ? 16 : 1;
        if (event.ctrlKey ||
            event.metaKey) // A pinch on a touchpad is such an event too, with small steps.
            view.zoom(place(event).x,
                      Math.exp(Math.min(Math.max(event.deltaY * unit * 0.01, -0.4), 0.4)));
        else if (Math.abs(event.deltaX) > Math.abs(event.deltaY) || event.shiftKey)
            view.move((event.deltaX || event.deltaY) * unit / (frame.right - frame.left));
        else
            return; // The page scrolls.
        event.preventDefault();
    }, {passive: false});
    canvas.addEventListener('pointerdown', (event) => {
        canvas.setPointerCapture(event.pointerId);
        held.set(event.pointerId, place(event));
        moved = held.size > 1 ? Infinity : 0;
        element('tip').hidden = true;
    });
    canvas.addEventListener('pointermove', (event) => {
        const now = place(event);
        const before = held.get(event.pointerId);
        if (before === undefined) {
            point(view, now, event);
            return;
        }
        const others = [...held.entries()].filter(([id]) => id !== event.pointerId);
        moved += Math.abs(now.x - before.x) + Math.abs(now.y - before.y);
        held.set(event.pointerId, now);
        if (others.length === 0) {
            if (moved > CLICK)
                view.move((before.x - now.x) / (frame.right - frame.left));
            return;
        }
        const other = others[0][1];
        const width = Math.max(Math.abs(now.x - other.x), 20);
        view.zoom((now.x + other.x) / 2, Math.max(Math.abs(before.x - other.x), 20) / width);
        view.move((before.x - now.x) / 2 / (frame.right - frame.left));
    });
    /** @param {PointerEvent} event */
    const release = (event) => {
        if (held.delete(event.pointerId) && held.size === 0 && moved <= CLICK && event.type === 'pointerup')
            click(view, place(event), event.pointerType === 'touch' ? 18 : 8);
    };
    canvas.addEventListener('pointerup', release);
    canvas.addEventListener('pointercancel', release);
    canvas.addEventListener('pointerleave', () => {
        element('tip').hidden = true;
    });
    listenToMap(view);
}

/**
 * The map: a press or a drag brings that time into sight.
 * @param {View} view
 */
function listenToMap(view) {
    const {map, frame} = view;
    /** @param {PointerEvent} event */
    const go = (event) => {
        const x = event.clientX - map.getBoundingClientRect().left;
        view.look((x - frame.left) / (frame.width - frame.left - 6) - frame.span / 2, frame.span);
    };
    map.addEventListener('pointerdown', (event) => {
        map.setPointerCapture(event.pointerId);
        go(event);
    });
    map.addEventListener('pointermove', (event) => {
        if (event.buttons !== 0)
            go(event);
    });
}

/**
 * Says what the pointer is at, and shows the logs of that time.
 * @param {View} view
 * @param {{x: number, y: number}} at
 * @param {PointerEvent} event
 */
function point(view, at, event) {
    const {frame, model} = view;
    const shape = frame.shapes.nearest(at.x, at.y, 6);
    if (at.x >= frame.left && at.x <= frame.right && view.line === NONE) {
        view.cursor = frame.time(at.x);
        view.draw();
    }
    showTip(shape < 0 ? '' : thingText(model, frame.shapes.kind[shape], frame.shapes.row[shape]), event);
}

/**
 * @param {string} text empty: no tip
 * @param {PointerEvent} event
 */
function showTip(text, event) {
    const tip = element('tip');
    tip.hidden = text === '';
    tip.textContent = text;
    tip.style.left = `${Math.min(event.clientX + 14, window.innerWidth - tip.offsetWidth - 8)}px`;
    tip.style.top = `${event.clientY + 18}px`;
}

/**
 * @param {View} view
 * @param {{x: number, y: number}} at
 * @param {number} reach
 */
function click(view, at, reach) {
    const {frame} = view;
    const shape = frame.shapes.nearest(at.x, at.y, reach);
    if (shape < 0) {
        view.select(NONE);
        return;
    }
    const kind = frame.shapes.kind[shape];
    const row = frame.shapes.row[shape];
    view.select(kind === THING.state ? lineOfNode(view, view.run.tables.state.node[row], frame.time(at.x)) :
        view.lineOf(kind, row));
}

/**
 * What a node did last at a time.
 * @param {View} view
 * @param {number} node
 * @param {number} time
 */
function lineOfNode(view, node, time) {
    const {line} = view.run;
    let at = after(line.time, time) - 1;
    while (at > 0 && line.node[at] !== node)
        at--;
    while (at > 0 && line.cause[at] !== NONE && line.node[line.cause[at]] === node && line.time[line.cause[at]] === line.time[at])
        at = line.cause[at];
    return Math.max(at, 0);
}

/**
 * Selects the thing in sight that is next in time, 1, or the one before, -1.
 * @param {View} view
 * @param {number} way
 */
function step(view, way) {
    const {shapes, right, left} = view.frame;
    const selected = view.line === NONE ? -1 : view.shapeOf(view.line);
    /**
     * Order: by place, then by number.
     * @param {number} shape
     */
    const place = (shape) => shapes.places[4 * shape] + shape * 1e-5;
    const now = selected >= 0 ? place(selected) : way > 0 ? left - 1 : right + 1;
    let found = -1;
    for (let shape = 0; shape < shapes.count; shape++) {
        const ahead = (place(shape) - now) * way;
        if (ahead > 0 && shapes.kind[shape] !== THING.state && view.lineOf(shapes.kind[shape], shapes.row[shape]) !== view.line &&
            (found < 0 || ahead < (place(found) - now) * way))
            found = shape;
    }
    if (found >= 0)
        view.select(view.lineOf(shapes.kind[found], shapes.row[found]));
}

/**
 * What the keys of the picture do.
 * @type {Object<string, (view: View) => void>}
 */
const KEYS = {
    'ArrowLeft': (view) => view.move(-0.15),
    'ArrowRight': (view) => view.move(0.15),
    '+': (view) => view.zoom(view.frame.x(view.cursor), 0.7),
    '=': (view) => view.zoom(view.frame.x(view.cursor), 0.7),
    '-': (view) => view.zoom(view.frame.x(view.cursor), 1 / 0.7),
    'n': (view) => step(view, 1),
    'p': (view) => step(view, -1),
    'Enter': (view) => {
        if (view.line === NONE)
            step(view, 1);
        element('detail').focus(); // its links are next
    },
    'c': (view) => {
        if (view.line !== NONE && view.run.line.cause[view.line] !== NONE)
            view.select(view.run.line.cause[view.line]);
    },
    'e': (view) => {
        const effects = view.line === NONE ? [] : view.model.effects(view.line);
        if (effects.length > 0)
            view.select(effects[0]);
    },
    '0': (view) => view.whole(),
    'o': (view) => view.opening(),
    'Escape': (view) => view.select(NONE),
    '/': () => element('query').focus(),
};

/** @param {View} view */
function listenToKeys(view) {
    document.addEventListener('keydown', (event) => {
        const target = /** @type {HTMLElement} */ (event.target);
        const key = KEYS[event.key];
        if (key === undefined || event.ctrlKey || event.metaKey || event.altKey ||
            /^(INPUT|SELECT|TEXTAREA)$/.test(target.tagName) || event.key === 'Enter' && target !== view.canvas)
            return;
        event.preventDefault();
        key(view);
    });
}
