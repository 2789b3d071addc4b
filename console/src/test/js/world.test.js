import assert from 'node:assert/strict';
import { beforeEach, describe, it } from 'node:test';
import './window.js';
import { attributesOf, splitProperties, suggestedId } from '#page/world/attributes.js';
import {
    categories,
    childrenOf,
    hidden,
    setCategories,
    show,
    showOnly,
    suggestCategories,
} from '#page/map/categories.js';
import { choices, likeliestFirst } from '#page/map/choices.js';
import { kindOf } from '#page/map/kinds.js';
import { replace } from '#page/common/state.js';

const COUNTS = { 'road/major': 2, 'road/minor': 5, railroad: 90, 'site/depot': 3, 'site/straßenbahn': 1 };
setCategories(Object.entries(COUNTS).map(([name, count]) => ({ name, count })));

describe('categories.js', () => {
    const suggested = (text) => suggestCategories(text).options.map(({ value }) => value);

    beforeEach(() => replace({ hide: '' }));

    it('should count the entities of subcategories in their parents', () => {
        assert.equal(categories.get('road'), 7);
        assert.deepEqual(childrenOf(''), ['railroad', 'road', 'site']);
    });

    it('should keep the siblings hidden when it shows a part of a hidden category', () => {
        show('road', false);
        show('road/major', true);
        assert.deepEqual(hidden(), ['road/minor']);
    });

    it('should hide everything else to show only one category', () => {
        showOnly('site/depot');
        assert.deepEqual(hidden(), ['railroad', 'road', 'site/straßenbahn']);
    });

    it('should suggest better matches first, and then larger categories', () => {
        assert.deepEqual(suggested('road'), ['road', 'road/minor', 'road/major', 'railroad']);
    });

    it('should find every word, in any case and without diacritics', () => {
        assert.deepEqual(suggested('STRASSE síte'), ['site/straßenbahn']);
        assert.equal(suggestCategories('nothing').note, 'No category matches.');
    });
});

describe('kinds.js', () => {
    it('should draw well-known categories as a map does, and all others as sites', () => {
        const kinds = {
            'highway/primary': 'major',
            road: 'street',
            'council-districts': 'district',
            'depot/park': 'site',
        };
        for (const [category, name] of Object.entries(kinds)) assert.equal(kindOf(category).name, name, category);
    });
});

describe('attributes.js', () => {
    const fields = (...rows) => ({
        name: ' North ',
        nameKey: 'stop_name',
        categories: ['stop'],
        properties: rows.map(([key, value]) => ({ key, value })),
    });

    it('should edit the property that supplies the display name in the Name field', () => {
        assert.deepEqual(splitProperties({ name: 'North', properties: { side: 'North', stop_name: 'North' } }), {
            nameKey: 'stop_name',
            properties: [{ key: 'side', value: 'North' }],
        });
        assert.deepEqual(splitProperties(undefined), { nameKey: 'name', properties: [] });
    });

    it('should trim names but not values, and ignore empty rows', () => {
        assert.deepEqual(attributesOf(fields([' note ', 'a\n'], ['', ''])), {
            categories: ['stop'],
            properties: { note: 'a\n', stop_name: 'North' },
        });
    });

    it('should say what is missing or invalid', () => {
        assert.throws(() => attributesOf(fields(['', 'x'])), /with the value "x" a name/);
        assert.throws(() => attributesOf(fields(['note', ''])), /note a value/);
        assert.throws(() => attributesOf(fields(['categories', 'x'])), /cannot be called categories/);
        assert.throws(() => attributesOf(fields(['stop_name', 'x'])), /stop_name occurs twice/);
        assert.throws(() => attributesOf({ ...fields(), categories: [] }), /Add a category/);
    });

    it('should suggest an id from the name, or else the next number in the category', () => {
        assert.equal(suggestedId('Grüner Hof!', 'site/depot'), 'depot/gruner-hof');
        assert.equal(suggestedId('', 'site/depot'), 'depot/4');
        assert.equal(suggestedId('', undefined), '');
    });
});

describe('choices.js', () => {
    const zone = { id: 'zone', dimension: 2, contains: true };
    const points = [...'abcd'].map((id) => ({ id, dimension: 0, contains: false }));
    const order = (metres) => likeliestFirst([zone, ...points], metres).map(({ id }) => id);

    it('should prefer up to three nearby points to the area around them', () => {
        assert.deepEqual(order(10), ['a', 'b', 'c', 'zone', 'd']);
    });

    it('should prefer the area if the map is zoomed out too far to aim', () => {
        assert.deepEqual(order(100), ['zone', 'a', 'b', 'c', 'd']);
    });

    it('should show no tooltip for a position, which has no id', () => {
        assert.equal(choices([{ name: 'This place', category: '13.4, 52.5' }], () => {}).firstChild.title, '');
    });

    it('should report the id of the entity that the user has chosen', () => {
        const chosen = [];
        choices([zone, ...points], (id) => chosen.push(id)).children[1].click();
        assert.deepEqual(chosen, ['a']);
    });
});
