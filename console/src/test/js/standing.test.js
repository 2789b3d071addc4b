import assert from 'node:assert/strict';
import { test } from 'node:test';

import { headline } from '#page/common/standing.js';

test('the headline of a text is its beginning, on one line', () => {
    assert.equal(headline(' Ice on\nthe bridge '), 'Ice on the bridge');
    assert.equal(headline('🔥'.repeat(41)), `${'🔥'.repeat(40)}…`);
});

test('the headline of JSON is its best text, even if the preview ends within that text', () => {
    assert.equal(headline('{"name": "B 96", "title": "A \\"big\\" fire", "link": "htt'), 'A "big" fire');
    assert.equal(headline('{"title": "", "description": "Stra\\u00dfe \\u00'), 'Straße');
    assert.equal(headline('{"title": 7, "level": 3}'), '{"title": 7, "level": 3}');
});
