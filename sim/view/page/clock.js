'use strict';
// The picture's axis. Time stretches where much happens: a run waits for hundreds of milliseconds,
// and then decides in one.

const TIME_SHARE = 0.15; // of the axis goes by time, the rest by events

/**
 * How much room a kind of event gets, where it is not 1: disks and timers do much that says little.
 * @type {Object<string, number>}
 */
const ROOM = {'disk': 0.25, 'timer': 0.25, '  disk': 0, '  trace': 0, 'other': 0};

// The last lines before the property broke get more, the last one most.
const LAST = 40;
const LAST_ROOM = 6;

// Programs chatter all the time, so each step of their story gets up to this much more.
const STORY_ROOM = 60;

class Clock {
    /** @param {Run} run */
    constructor({line: {time, what}, header, end}) {
        const rooms = header.words.what.map((word) => ROOM[word] ?? 1);
        /** @type {number[]} */
        const moments = [];
        /** @type {number[]} */
        const places = [];
        const broke = header.verdict.line === NONE ? -1 : header.verdict.line;
        const told = new Set(header.programs ? header.story.steps.map(({line}) => time[line]) : []);
        let place = 0;
        for (let line = 0; line < time.length; line++) {
            const late = line > broke ? 0 : LAST_ROOM * Math.exp((line - broke) / LAST);
            const room = header.untimed ? 1 : rooms[what[line]] * (1 + late);
            if (line === 0 || time[line] > time[line - 1]) {
                place += room + (told.has(time[line]) ? Math.min(STORY_ROOM, time.length / told.size) : 0);
                moments.push(time[line]);
                places.push(place);
            }
        }
        this.end = Math.max(end, 1);
        this.even = !header.history; // whose lines are in no order of time
        this.last = 0; // moment that was asked for: the next one is near
        this.moments = Float64Array.from(moments);
        const first = places[0];
        const all = Math.max(place - first, 1e-9);
        this.places = Float64Array.from(places, (at, moment) =>
            TIME_SHARE * moments[moment] / this.end + (1 - TIME_SHARE) * (at - first) / all);
    }

    /**
     * Where a time stands on the axis: 0 the run's begin, 1 its end.
     * @param {number} time
     */
    place(time) {
        return this.even ? this.between(this.moments, this.places, time, this.end, 1) : time / this.end;
    }

    /**
     * The time of a place.
     * @param {number} place
     */
    time(place) {
        return this.even ? this.between(this.places, this.moments, place, 1, this.end) : place * this.end;
    }

    /**
     * What belongs to a value, in a straight line between its neighbours; beyond the ends, in proportion.
     * @param {Float64Array} from
     * @param {Float64Array} to
     * @param {number} value
     * @param {number} fromEnd
     * @param {number} toEnd
     */
    between(from, to, value, fromEnd, toEnd) {
        const next = this.last = afterNear(from, value, this.last);
        if (next === 0 || next === from.length)
            return value * toEnd / fromEnd;
        const part = (value - from[next - 1]) / (from[next] - from[next - 1]);
        return to[next - 1] + part * (to[next] - to[next - 1]);
    }
}
