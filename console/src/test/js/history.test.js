import './window.js';
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';

// The page creates its date formats while it loads, so the time zone is set first.
process.env.TZ = 'Europe/Berlin';
const { session } = await import('#page/common/api.js');
const { h } = await import('#page/common/dom.js');
const { eventRow } = await import('#page/common/events.js');
const { fetchLength, fetchTrack, indexAt, linesOf } = await import('#page/history/fixes.js');
const { formatRange, parseRange, rangeAround, rangePicker, shifted } = await import('#page/history/range.js');
const { filterFor, recordingNotices, withStoredRules } = await import('#page/history/recording.js');
const { book } = await import('#page/rules/rulebook.js');
const { askForSeries, columnsOf, measuresOf, narrowed, stairsOf, totalOf, valueLabel } =
    await import('#page/history/series.js');
const { duration, shortClock, tickLabel } = await import('#page/common/time.js');
const { loadVisits } = await import('#page/history/visits.js');

const iso = (clock) => `2017-03-21T${clock}+01:00`;
const at = (clock) => Date.parse(iso(clock));
const DAY = rangeAround(at('12:00'));
const CURRENT = { until: iso('12:00'), lagSeconds: 1, rules: ['fleet'], notRecorded: [] };

describe('range.js', () => {
    it('should follow the calendar across the changes to and from summer time', () => {
        const around = (time, unit) => formatRange(rangeAround(Date.parse(time), unit));
        assert.equal(around('2024-03-31T12:00Z', 'Day'), '2024-03-30T23:00Z/2024-03-31T22:00Z');
        assert.equal(around('2024-03-31T12:00Z', 'Week'), '2024-03-24T23:00Z/2024-03-31T22:00Z');
        assert.equal(around('2024-03-31T12:00Z', 'Month'), '2024-02-29T23:00Z/2024-03-31T22:00Z');
        assert.equal(around('2024-10-27T01:30Z', 'Hour'), '2024-10-27T01:00Z/2024-10-27T02:00Z');
    });

    it('should shift a day by the calendar, and a custom range by its length', () => {
        const shift = (text, direction) => formatRange(shifted(parseRange(text), direction));
        assert.equal(shift('2024-03-30T23:00Z/2024-03-31T22:00Z', 1), '2024-03-31T22:00Z/2024-04-01T22:00Z');
        assert.equal(shift('2024-03-01T08:00Z/2024-03-01T08:20Z', -1), '2024-03-01T07:40Z/2024-03-01T08:00Z');
    });

    it('should ignore an invalid range in a link', () => {
        for (const text of ['', 'a/b', '2024-03-01', '2024-03-02/2024-03-01', '0020-03-01/2024-03-01'])
            assert.equal(parseRange(text), null);
    });

    it('should shorten the range around the time that the user looks at, and keep the hour on another day', () => {
        let chosen;
        const { element, show } = rangePicker(
            () => at('08:30'),
            (range) => (chosen = formatRange(range)),
        );
        const choose = (selector, value) => Object.assign(element.querySelector(selector), { value }).onchange();
        show(DAY);
        choose('select', 'Hour');
        assert.equal(chosen, '2017-03-21T07:00Z/2017-03-21T08:00Z');
        choose('[type=date]', '2017-07-01');
        assert.equal(chosen, '2017-07-01T06:00Z/2017-07-01T07:00Z');
    });
});

describe('series.js', () => {
    const json = (topic, payload) => ({ topic, encoding: 'json', payload });
    const step = (clock, mean = 1, weight = 1) => ({
        time: iso(clock),
        mean,
        min: mean - 1,
        max: mean + 1,
        sum: 2 * mean,
        weight,
    });

    it('should offer only numbers, with ids and coordinates last', () => {
        const payload = { vehicle_id: 7, lat: 52, humid: '3.5', engine: { rpm: 900 }, speed: 4, door: 'open' };
        assert.deepEqual(
            [...measuresOf([json('a', payload)], true).keys()],
            ['speed', 'humid', 'engine.rpm', 'vehicle_id', 'lat'],
        );
    });

    it('should offer booleans', () => {
        assert.deepEqual([...measuresOf([json('a', { open: false, note: null })], true).keys()], ['open']);
    });

    it('should not mix the bare numbers of different topic names', () => {
        assert.deepEqual(
            [...measuresOf([json('volts', 12), json('amps', 3)], true).values()],
            [
                { field: '.', topic: 'amps' },
                { field: '.', topic: 'volts' },
            ],
        );
    });

    it('should ask for finer steps only if the values fill a small part of the range', () => {
        const part = (...clocks) => narrowed(DAY, { step: 300, series: clocks.map((clock) => step(clock)) });
        assert.deepEqual(part('08:00', '08:10'), { from: at('08:00'), to: at('08:15') });
        assert.deepEqual([part(), part('01:00', '22:00')], [null, null]);
    });

    it('should keep the last hour of a day with 25 hours when it asks for finer steps', () => {
        const day = rangeAround(Date.parse('2024-10-27T12:00Z'));
        const series = [{ time: new Date(day.from).toISOString() }];
        assert.deepEqual(narrowed({ from: 0, to: 2 * day.to }, { step: 86_400, series }), day);
    });

    it("should ask in the browser's time zone, and in UTC if the server does not know that zone", async () => {
        const zones = [];
        globalThis.fetch = async (url) => {
            zones.push(new URL(url, 'http://console.example').searchParams.get('timeZone'));
            return zones.length > 1
                ? Response.json({})
                : Response.json({ error: 'unknown', field: 'timeZone' }, { status: 400 });
        };
        await askForSeries({ entity: 'van/7' }, DAY, { field: 'speed' });
        assert.deepEqual(zones, ['Europe/Berlin', 'UTC']);
    });

    it('should interrupt the line where values are missing', () => {
        const series = ['08:00', '08:05', '08:10', '12:00'].map((clock, index) => step(clock, index));
        assert.deepEqual(columnsOf(series).at(-1), [0, 1, 2, null, 3]);
    });

    it('should draw a level as steps that end at a gap and at the end of the range', () => {
        const series = ['08:00', '08:05', '09:00'].map((clock, index) => step(clock, index));
        const [times, , , means] = stairsOf({ series, step: 300 }, { from: at('08:01'), to: at('09:02') });
        assert.deepEqual(means, [0, 0, 1, 1, null, 2, 2, null]);
        assert.deepEqual([times[0], times[4], times[7]], [at('08:01'), at('08:10'), at('09:02')]);
    });

    it('should weight the total mean of a level by time, and add the increases of a counter', () => {
        const level = [
            { mean: 1, seconds: 300 },
            { mean: 0, seconds: 100 },
        ];
        assert.equal(totalOf(level).mean, 0.75);
        assert.equal(totalOf([{ increase: 4 }, { increase: 6 }]).sum, 10);
    });

    it('should weight the total mean by the weights of the steps', () => {
        assert.deepEqual(totalOf([step('08:00', 10, 3), step('08:05', 50)]), { mean: 20, min: 9, max: 51, sum: 120 });
    });
});

describe('fixes.js', () => {
    const fixes = ['08:00', '08:01', '12:00'].map((clock, position) => ({ time: at(clock), position }));

    it('should keep a vehicle at its last fix, and not invent a way through a gap', () => {
        assert.deepEqual(
            ['07:00', '08:01', '11:59', '13:00'].map((clock) => indexAt(fixes, at(clock))),
            [0, 1, 1, 2],
        );
        assert.deepEqual(linesOf(fixes), { lines: [[0, 1], [2]], gaps: [[1, 2]] });
    });

    it('should stop reading an endless track, and say so', async (test) => {
        const features = [{ geometry: { coordinates: [0, 0] }, properties: { time: iso('08:00') } }];
        test.mock.method(globalThis, 'fetch', async () => Response.json({ features, next: 'more' }));
        const track = await fetchTrack('van/1', DAY);
        assert.deepEqual([track.fixes.length, track.isCut], [10, true]);
    });

    it('should add the distances that the server has measured, and omit a length beyond its limits', async (test) => {
        const answers = [
            Response.json({ series: [{ distance: 1000 }, { distance: 240 }] }),
            Response.json({ error: 'too many fixes' }, { status: 422 }),
        ];
        test.mock.method(globalThis, 'fetch', async () => answers.shift());
        assert.deepEqual([await fetchLength('van/1', DAY), await fetchLength('van/1', DAY)], ['1.2 km', '']);
    });
});

describe('recording.js', () => {
    const notice = (recording, hasData = false) =>
        recordingNotices({ recording: { ...CURRENT, ...recording }, hasData, topics: ['fleet/7'] }, DAY).textContent;
    const gap = (from, to) => ({ notRecorded: [{ from: iso(from), to: iso(to) }] });

    it('should suggest a topic filter that covers all topic names', () => {
        const topics = [['fleet/7/gps', 'fleet/7/fuel'], ['/hfp/v2'], ['gps'], ['a/1', 'b/1'], []];
        assert.deepEqual(topics.map(filterFor), ['fleet/#', '/hfp/#', 'gps/#', '#', '#']);
        assert.equal(filterFor(['a/b', '$hereabouts/aggregates/flow/road/1']), '$hereabouts/aggregates/flow/#');
    });

    it('should offer the rule only to a user who can store it', () => {
        session.permissions = { administer: false };
        assert.match(notice({ rules: [] }), /^Not recorded.*Ask an administrator.*fleet\/#/);
        session.permissions = { administer: true };
        assert.match(notice({ rules: [] }), /Record fleet\/#$/);
        book.status = { file: 'rules.yaml' };
        assert.match(notice({ rules: [] }), /to the file rules.yaml/);
        book.status = null;
    });

    it('should offer a rule only for the messages that report no position', () => {
        session.permissions = { administer: true };
        const text = (onlyPositions, hasData, more = {}) => {
            const recording = { ...CURRENT, rules: [], positions: true, ...more };
            return recordingNotices({ recording, hasData, onlyPositions, topics: ['fleet/7'] }, DAY).textContent;
        };
        assert.equal(text(true, true), '');
        assert.equal(text(true, false), 'No positions or values were found.');
        assert.match(text(true, true, { positions: false }), /^No longer recorded.*Record fleet\/#$/);
        assert.match(text(false, false), /^Not recorded. Messages without a position.*Record fleet\/#$/);
        assert.match(text(false, true, gap('00:00', '09:00')), /^Only positions.*Record fleet\/#Not recorded before/);
    });

    it('should wait for a rule that is new to the recorder, and ignore a rule for other topics', async (test) => {
        session.permissions = { administer: true };
        const answers = {
            'api/rules': { history: { fleet: { topic: 'fleet/#' } } },
            'api/rules/status': { version: 1 },
        };
        test.mock.method(globalThis, 'fetch', async (url) => Response.json(answers[url]));
        const checked = async (rules, topic) =>
            notice((await withStoredRules({ recording: { ...CURRENT, rules }, topics: [topic] })).recording);
        assert.match(await checked([], 'fleet/7'), /^Not complete yet/);
        assert.match(await checked(['fleet'], 'meters/1'), /^Not recorded/);
        assert.match(await checked(['fleet'], 'fleet/7'), /^No positions/);
    });

    it('should say why an answer is empty or incomplete', () => {
        assert.match(notice({ until: null, lagSeconds: null }), /^Not complete yet/);
        assert.match(notice({ lagSeconds: 600 }, true), /^Not complete yet.*12:00:00/);
        assert.match(notice(gap('00:00', '24:00')), /was not recorded/);
        assert.match(notice(gap('00:00', '09:00'), true), /^Not recorded before 09:00:00/);
        assert.match(notice(gap('08:00', '09:00')), /^No positions.*Not recorded from 08:00:00 to 09:00:00/);
        assert.equal(notice({}, true), '');
    });
});

describe('the times of the history', () => {
    it('should give a duration in its two largest units', () => {
        assert.deepEqual([0.2, 59.6, 725, 7_230, 93_600].map(duration), [
            '0 s',
            '1 min',
            '12 min 5 s',
            '2 h',
            '1 d 2 h',
        ]);
    });

    it('should add the date only where the range leaves it open', () => {
        assert.equal(shortClock(at('08:30'), DAY), '08:30:00');
        assert.equal(shortClock(at('08:30'), shifted(DAY, 1)), '21 Mar 08:30');
        const ticks = [at('00:00'), at('06:00')];
        assert.deepEqual(
            ticks.map((tick) => tickLabel(tick, ticks)),
            ['21 Mar', '06:00'],
        );
    });

    it('should repeat no label of a chart that is short or flat, or that spans years', () => {
        const labels = (ticks) => ticks.map((tick) => tickLabel(tick, ticks));
        const halves = [-500, 0, 500, 1000].map((millis) => at('08:00:01') + millis);
        assert.deepEqual(labels(halves), [null, '08:00:01', null, '08:00:02']);
        assert.deepEqual(labels([2017, 2018].map((year) => +new Date(year, 0))), ['2017', '2018']);
        const values = [1.0001, 1.0002, 12_345, 12_346, 0.1 + 0.2, 2e6];
        assert.deepEqual(values.map(valueLabel), ['1.0001', '1.0002', '12.345K', '12.346K', '0.3', '2M']);
    });

    it('should show a replayed event with its date and its clock time', () => {
        const row = eventRow({ event: 'enter', entity: 'van/1', time: iso('08:30'), replayed: true });
        assert.match(row.textContent, /21 Mar 2017 · replayed08:30:00$/);
    });

    it('should list finished and open visits', async (test) => {
        const visits = [
            { geofence: 'site/1', geofenceName: 'Bakery', entered: iso('08:00'), left: iso('08:20'), seconds: 1200 },
            { geofence: 'site/2', geofenceName: null, entered: iso('09:00'), left: null, seconds: null },
        ];
        test.mock.method(globalThis, 'fetch', async () => Response.json({ visits, next: null, recording: CURRENT }));
        const { content } = await loadVisits('entity', 'van/1', DAY, {});
        assert.deepEqual(
            [...h('div', content).querySelectorAll('td')].map((cell) => cell.textContent),
            ['Bakery', '08:00:00', '08:20:00', '20 min', 'site/2', '09:00:00', '–', 'inside'],
        );
    });
});
