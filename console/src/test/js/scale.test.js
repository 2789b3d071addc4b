import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseLimits, RAMP, rampColour, scaleOf } from '#page/common/scale.js';

/** Returns a scale as its legend shows it. */
function ends(values, limits = '') {
    const { min, max, hasLower, hasHigher } = scaleOf(values, parseLimits(limits));
    return `${hasLower ? '≤' : ''}${min} ${hasHigher ? '≥' : ''}${max}`;
}

const upTo = (end) => Array.from({ length: end + 1 }, (_, index) => index);

describe('scale.js', () => {
    it('cuts nothing from values without outliers', () => {
        assert.equal(ends(upTo(1000)), '0 1000');
        assert.equal(ends([58, 1, 20, 9, 30, 12]), '1 58');
        assert.equal(ends([10, 11, 400]), '10 400');
        assert.equal(ends([7]), '7 7');
        assert.equal(scaleOf([]), null);
    });

    it('does not let outliers set the range', () => {
        assert.equal(ends([10, 999, 30, 58]), '10 ≥58');
        assert.equal(ends([-999, ...upTo(58), 999, 1e308]), '≤0 ≥58');
        assert.equal(ends([0, 1691740800, 1691740900, 1691741000]), '≤1691740800 1691741000');
    });

    it('keeps a range if nearly all values are equal', () => {
        const zeros = Array(100).fill(0);
        assert.equal(ends(zeros), '0 0');
        assert.equal(ends([...zeros, 1]), '0 1');
        assert.equal(ends([...zeros, 20, 30, 50, 999]), '0 ≥50');
    });

    it('uses the ends that the user has set, and ignores invalid ones', () => {
        assert.equal(ends(upTo(50), '-10_20.5'), '-10 ≥20.5');
        assert.equal(ends(upTo(50), '10_'), '≤10 50');
        assert.equal(ends(upTo(50), '_0'), '0 ≥0');
        assert.equal(ends(upTo(50), '60_'), '≤60 60');
        for (const invalid of ['_', '9_1', '5_5', '<img>_Infinity']) assert.equal(ends(upTo(50), invalid), '0 50');
    });

    it('gives the values beyond an end the color of that end', () => {
        const colours = (scale, values) => values.map((value) => RAMP.indexOf(rampColour(scale, value)));
        assert.deepEqual(colours({ min: 0, max: 70 }, [-5, 0, 30, 70, 999]), [0, 0, 3, 7, 7]);
        assert.deepEqual(colours({ min: 7, max: 7 }, [6, 7, 8]), [0, 0, 7]);
        assert.deepEqual(colours({ min: -1.7e308, max: 1.7e308 }, [1e308]), [6]);
    });
});
