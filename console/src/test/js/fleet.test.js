import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { areNames, mapValuesOf, MAX_TEXTS, SeenFields } from '#page/common/fields.js';
import { flatten } from '#page/common/readings.js';
import { PALETTE } from '#page/common/scale.js';
import { stacksOf } from '#page/map/stacks.js';

/** Returns the fields that Color by offers after each payload has come from an entity of its own. */
function offered(...payloads) {
    const fields = new SeenFields();
    for (const [index, payload] of payloads.entries())
        for (const [path, value] of mapValuesOf(flatten(payload))) fields.add(path, value, `van/${index}`);
    return fields.offered();
}

describe('fields.js', () => {
    it('should take quoted numbers for numbers, unless they are among a few names', () => {
        const speeds = Array.from({ length: 20 }, (_, index) => String(index));
        assert.deepEqual(offered(...speeds.map((speed) => ({ speed }))), ['speed']);
        assert.equal(areNames(['7', 'M41', '7']), true);
        for (const values of [
            ['7', '9'],
            [7, 'none'],
            [...speeds, 'nan'],
        ])
            assert.equal(areNames(values), false);
    });

    it('should offer no coordinates, ids and times', () => {
        const position = { latitude: 43.5, longitude: -79.6, speed: 3 };
        const ids = { id: 7, trip_id: 't9', routeId: 12 };
        const times = { timestamp: '1761500000', last_reported: 1691740800, due: '2023-08-11T09:30:00Z' };
        assert.deepEqual(offered({ position, lat: 1, gpsLon: 2, ...ids, ...times }), ['position.speed']);
    });

    it('should offer values whose names only resemble those', () => {
        const payload = { humid: 40, flat: true, travel_time: 95, valid: 'yes', latency: 3 };
        assert.deepEqual(offered(payload), Object.keys(payload));
    });

    it('should offer a text only while it is short and each of its values can have a color', () => {
        const vans = (length) => Array.from({ length }, (_, index) => ({ status: 'loaded', driver: `d${index}` }));
        assert.equal(PALETTE.length, MAX_TEXTS);
        assert.deepEqual(offered(...vans(MAX_TEXTS)), ['status', 'driver']);
        assert.deepEqual(offered(...vans(MAX_TEXTS + 1)), ['status']);
        assert.deepEqual(offered({ note: 'n'.repeat(41), axles: [1, 2], empty: '' }), []);
    });

    it('should leave room for other entities after one with many fields', () => {
        const wide = Object.fromEntries(Array.from({ length: 1000 }, (_, index) => [`f${index}`, 1]));
        assert.equal(offered(wide, { speed: 1 }).at(-1), 'speed');
    });

    it('should offer a number after any number of texts', () => {
        const texts = (van) => Object.fromEntries(Array.from({ length: 300 }, (_, index) => [`${van}${index}`, 'a']));
        assert.equal(offered(...[...'abcdefghijk'].map(texts), { ...texts('l'), speed: 1 }).at(-1), 'speed');
        assert.equal(offered({ ...texts('a'), speed: 1 }).at(-1), 'speed');
    });
});

describe('stacks.js', () => {
    it('should put each point into one stack near it, and begin no two stacks within reach', () => {
        let seed = 1;
        const random = () => ((seed = (seed * 48271) % 0x7fffffff) / 0x7fffffff) * 200 - 50;
        const points = Array.from({ length: 2000 }, () => ({ x: random(), y: random() }));
        const isNear = (a, b) => Math.hypot(a.x - b.x, a.y - b.y) <= 6;

        const stacks = stacksOf(points, 6);

        assert.equal(stacks.flat().length, points.length);
        assert.equal(new Set(stacks.flat()).size, points.length);
        for (const stack of stacks) {
            assert.ok(stack.every((point) => isNear(point, stack[0])));
            assert.equal(stacks.filter(([first]) => isNear(first, stack[0])).length, 1);
        }
    });
});
