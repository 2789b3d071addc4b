import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { rate, sum } from '#page/operations/counters.js';
import { eventsOf, exitedIn } from '#page/common/events.js';
import { clock } from '#page/common/time.js';
import { bboxParameter, fieldSummary, idsOutsideWorld, warningOf } from '#page/common/overview.js';
import { fieldsOf, valuesOfEntity, readingsOf, record, stateValues } from '#page/common/readings.js';

const at = (minute) => new Date(minute * 60_000).toISOString();
const json = (payload, minute = 0, topic = 'fleet') => ({ topic, time: at(minute), encoding: 'json', payload });
const numberOf = (id, field) => valuesOfEntity(id).get(field);
const numbers = (id) => Object.fromEntries(valuesOfEntity(id));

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

    it('should return the newest value of a field on any topic name', () => {
        record('two', [json({ speed: 1, open: true, gear: 'P' }, 2, 'a'), json({ speed: 2, gear: 3 }, 1, 'b')]);
        assert.deepEqual(
            ['speed', 'open', 'gear'].map((field) => numberOf('two', field)),
            [1, true, 'P'],
        );
    });

    it('should change only the fields that a live message contains, each by its own time', () => {
        record('garage', [json({ free: 400, fault: 1, text: '400' }, 2), json({ battery: 80, fault: null }, 4)]);
        record('garage', [json({}, 5), json({ free: 7, fault: 2, doors: 3 }, 1)]);
        record('garage', [{ ...json(null, 6), encoding: 'omitted' }]);
        assert.deepEqual(numbers('garage'), { free: 400, text: '400', battery: 80, doors: 3 });
        const { time, fields } = readingsOf('garage').get('fleet');
        assert.deepEqual([time, fields.get('free').time], [300_000, 120_000]);
    });

    it('should add the fields of a latest state that is behind the live subscription', () => {
        record('behind', [json({ battery: 79 }, 3)]);
        record('behind', [{ ...json({ free: 400, battery: 80 }, 2), fieldTimes: { free: at(1) } }], at(2));
        assert.deepEqual(numbers('behind'), { free: 400, battery: 79 });
    });

    it('should let a result or a plain value replace all fields of its topic name', () => {
        const topic = '$hereabouts/aggregates/flow/road';
        record('road', [json({ speed: 9, reporting: 1 }, 2, topic), json({ reporting: 0 }, 1, topic)]);
        record('road', [json({ lanes: 2 }, 1), json(5, 2), json({ lanes: 3 }, 1)]);
        assert.deepEqual(numbers('road'), { reporting: 0, value: 5 });
    });

    it('should let the newest value or removal of a field hide those on other topic names', () => {
        const payloads = [
            json({ free: 400, fault: 1, gate: { in: 1 } }, 2, 'a'),
            { ...json({ free: 7, gate: { out: 2 } }, 4, 'b'), fieldTimes: { free: at(1), fault: at(3) } },
        ];
        record('hidden', payloads, at(4));
        assert.deepEqual(numbers('hidden'), { free: 400, 'gate.in': 1, 'gate.out': 2 });
        assert.deepEqual(Object.fromEntries(stateValues(payloads)), numbers('hidden'));
    });

    it('should limit the fields, topic names and entities that it keeps', () => {
        const fields = (prefix) => Object.fromEntries(Array.from({ length: 900 }, (_, index) => [prefix + index, 1]));
        for (const prefix of 'abcdefg') record('wide', [json(fields(prefix))]);
        assert.ok(valuesOfEntity('wide').size <= 4000 && numberOf('wide', 'g0'));
        record(
            'busy',
            Array.from({ length: 110 }, (_, topic) => json(1, 0, `topic/${topic}`)),
        );
        assert.equal(readingsOf('busy').size, 100);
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

    it('should summarize a payload without its own id, and with its times as times at the end', () => {
        const payload = json({ vehicleId: 7, routeId: 12, time: at(0), speed: 0.1 + 0.2, last_reported: 1691740800 });
        const times = `time ${clock(at(0))} · last_reported ${clock('2023-08-11T08:00:00Z')}`;
        assert.equal(fieldSummary('bus/7', fieldsOf(payload)), `speed 0.3 · routeId 12 · ${times}`);
    });

    it('should begin a summary with the wanted fields, and end it with the coordinates', () => {
        const fields = fieldsOf(json({ lat: 52.5, lon: 13.4, trip_id: 't9', speed: 3, temp: 15 }));
        assert.equal(fieldSummary('van/1', fields), 'speed 3 · temp 15 · trip_id t9 · lat 52.5 · lon 13.4');
        assert.match(fieldSummary('van/1', fields, ['temp']), /^temp 15 · speed 3/);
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
