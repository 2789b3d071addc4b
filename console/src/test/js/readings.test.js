import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { rate, sum } from '#page/operations/counters.js';
import { eventsOf, exitedIn } from '#page/common/events.js';
import { bboxParameter, idsOutsideWorld, payloadSummary, warningOf } from '#page/common/overview.js';
import { fieldsOf, numberOf, readingsOf, record } from '#page/common/readings.js';

const at = (minute) => new Date(minute * 60_000).toISOString();
const json = (payload, minute = 0, topic = 'fleet') => ({ topic, time: at(minute), encoding: 'json', payload });

describe('readings.js', () => {
    it('should flatten a payload, but keep an array of plain values on one line', () => {
        assert.deepEqual(
            Object.fromEntries(fieldsOf(json({ door: { open: true }, at: [1, 2], axles: [{ load: 3 }] }))),
            {
                'door.open': true,
                at: '[1,2]',
                'axles.0.load': 3,
            },
        );
        assert.deepEqual(fieldsOf(json(5)), [['value', 5]]);
        assert.deepEqual(fieldsOf({ encoding: 'base64', payload: 'AA==' }), [['Base64', 'AA==']]);
    });

    it('should ignore a live payload that is older than the last one', () => {
        record('late', [json({ speed: 57 }, 2), json({ speed: 3 }, 3), json({ speed: 99 }, 1)]);
        assert.equal(numberOf('late', 'speed'), 3);
    });

    it('should take an older payload from the latest state only if the tracker has received it later', () => {
        record('replayed', [json({ speed: 57 }, 5)], at(10));
        record('replayed', [json({ speed: 99 }, 1)], at(10));
        assert.equal(numberOf('replayed', 'speed'), 57);
        record('replayed', [json({ speed: 3 }, 1)], at(11));
        assert.equal(numberOf('replayed', 'speed'), 3);
    });

    it('should return the newest value of a field on any topic name, if that is a number or a boolean', () => {
        record('two', [json({ speed: 1, open: true, gear: 'P' }, 2, 'a'), json({ speed: 2, gear: 3 }, 1, 'b')]);
        assert.deepEqual(
            ['speed', 'open', 'gear'].map((field) => numberOf('two', field)),
            [1, 1, undefined],
        );
    });

    it('should limit the topic names and entities that it keeps', () => {
        for (let topic = 0; topic < 20; topic++) record('busy', [json(1, 0, `topic/${topic}`)]);
        assert.equal(readingsOf('busy').size, 16);
        for (let entity = 0; entity < 20_000; entity++) record(`entity/${entity}`, [json(1)]);
        assert.deepEqual([readingsOf('busy').size, readingsOf('entity/0').size], [0, 1]);
    });
});

describe('overview.js', () => {
    it('should wrap a box at the antimeridian, and cut it to one world', () => {
        const box = (...degrees) => bboxParameter(degrees).split(',').map(Number);
        assert.deepEqual(box(170, 1, 190, 2), [170, 1, -170, 2]);
        assert.deepEqual(box(-200, 1, 200, 2), [-180, 1, 180, 2]);
    });

    it('should summarize a payload without its own id and its timestamps', () => {
        const payload = json({ vehicleId: 7, routeId: 12, time: at(0), speed: 0.1 + 0.2 });
        assert.equal(payloadSummary('bus/7', payload), 'routeId 12 · speed 0.3');
    });

    it('should warn of a lag only if it is large for the number of entities', () => {
        const warning = (entities, records) => warningOf({ entities, behind: { records }, warnings: [] });
        assert.deepEqual([warning(1, null), warning(1, 1000), warning(1000, 5000)], [false, false, false]);
        assert.equal(warning(1, 1001), 'the state is 1,001 records behind');
    });

    it('should find the entities that are not in the world model', () => {
        const van = { id: 'van', properties: { categories: [] } };
        assert.deepEqual(idsOutsideWorld([van, { id: 'sensor', properties: { categories: ['sensor'] } }]), ['van']);
    });
});

describe('the live events of events.js', () => {
    const message = (entity, ...events) => ({ entity, topic: 'fleet', events });

    it('should list every event except inside', () => {
        const events = eventsOf([message('a', 'enter x', 'inside x'), message('b'), message('c', 'exit x', 'enter y')]);
        assert.deepEqual(
            events.map(({ entity, event }) => `${entity} ${event}`),
            ['a enter x', 'c exit x', 'c enter y'],
        );
    });

    it('should count an entity as gone only if its last event is an exit', () => {
        const events = eventsOf([
            message('a', 'exit'),
            message('b', 'enter', 'exit'),
            message('a', 'enter'),
            message(null, 'exit'),
        ]);
        assert.deepEqual(exitedIn(events), ['b', 'fleet']);
    });
});

describe('counters.js', () => {
    it('should have no rate at first, after a restart, or while the counter is unknown', () => {
        const rates = [100, 300, 10, null, 20, 20].map((total, index) => rate('published', total, 2000 * index));
        assert.deepEqual(rates, [null, 100, null, null, null, 0]);
    });

    it('should sum the known values, and not report 0 if none is known', () => {
        assert.equal(sum([{ lag: 1 }, { lag: null }, { lag: 2 }], 'lag'), 3);
        assert.equal(sum([{ lag: null }], 'lag'), null);
    });
});
