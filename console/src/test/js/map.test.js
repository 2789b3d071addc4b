import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { areNames } from '#page/common/fields.js';
import { number, numberIn } from '#page/common/values.js';
import { Prominence } from '#page/map/prominence.js';
import { largestFree } from '#page/map/rectangles.js';

describe('the values on the map', () => {
    it('should keep three significant digits of a small number', () => {
        const texts = [0, 0.0031, -0.012345, 0.5, 1.2345, 12345.678, 3e-9, 1e21, null].map(number);
        assert.deepEqual(texts, ['0', '0.0031', '-0.0123', '0.5', '1.23', '12,345.68', '3.00e-9', '1.00e+21', '–']);
    });

    it('should tell the ends of a narrow range apart, but not show rounding errors', () => {
        assert.equal(numberIn(1.00012345, { min: 1.0001, max: 1.0004 }), '1.00012');
        assert.equal(numberIn(0.1 + 0.2, { min: 0.3, max: 0.1 + 0.2 }), '0.3');
        assert.equal(numberIn(57.126, { min: 57.126, max: 57.126 }), '57.13');
    });

    it('should give booleans colors of their own, unless the field also has numbers', () => {
        assert.deepEqual([[true], [true, 'false'], [true, 2]].map(areNames), [true, true, false]);
    });
});

describe('prominence.js', () => {
    const OWN = { zone: 12, depot: 3, sensor: 400 };
    const OSM = { 'road/minor': 9000, 'amenity/bench': 5000, 'shop/bakery': 300, 'office/lawyer': 20 };
    function prominenceOf(counts, isShown = () => true) {
        const prominence = new Prominence();
        const categories = Object.entries(counts).map(([name, count]) => ({ name, count }));
        prominence.update({ entities: 20_000, categories }, isShown);
        return prominence;
    }

    it('should show small categories whatever their names are', () => {
        const prominence = prominenceOf({ ...OWN, shop: 20, 'office/branch': 7, building: 5, parking: 2001 });
        const names = ['shop', 'office/branch', 'building', 'parking'];
        assert.deepEqual(
            names.map((name) => prominence.has(name)),
            [true, true, true, false],
        );
    });

    it('should give a few categories different colors, which hiding one does not change', () => {
        const counts = { district: 10, site: 4, stop: 2657, shop: 20, office: 9 };
        const coloursOf = (prominence) => ['site', 'stop', 'shop', 'office'].map((name) => prominence.colourOf(name));
        assert.equal(new Set(coloursOf(prominenceOf(counts))).size, 4);
        assert.deepEqual(coloursOf(prominenceOf(counts, (name) => name !== 'stop')), coloursOf(prominenceOf(counts)));
    });

    it("should tell the user's shops from the details of OpenStreetMap", () => {
        const prominence = prominenceOf({ ...OSM, shop: 20 });
        assert.deepEqual(
            ['shop', 'shop/bakery', 'office/lawyer'].map((name) => prominence.has(name)),
            [true, false, false],
        );
    });

    it('should show what was just imported, and all of a few categories', () => {
        const prominence = prominenceOf(OSM);
        prominence.showImported(['amenity/bench']);
        assert.ok(prominence.has('amenity/bench'));
        assert.ok(prominenceOf(OSM, (name) => name.startsWith('amenity')).has('amenity/bench'));
    });
});

describe('rectangles.js', () => {
    const MAP = [0, 0, 600, 400];

    it('should find the largest box beside a card and between the controls', () => {
        const obstacles = [
            [0, 0, 380, 400],
            [400, 10, 590, 50],
            [300, 340, 540, 370],
            [0, 500, 600, 900],
        ];
        assert.deepEqual(largestFree(MAP, obstacles), [380, 50, 600, 340]);
    });

    it('should find nothing on a map that is covered', () => {
        assert.equal(largestFree(MAP, [[-5, -5, 700, 500]]), null);
    });
});
