import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { age, clock, clockOfField, now, synchronize, timeOfField } from '#page/common/time.js';

const NOON = new Date(2026, 4, 4, 12).getTime();

function stopClock(test, skew = 0) {
    test.mock.method(Date, 'now', () => NOON);
    synchronize(new Date(NOON + skew).toUTCString());
}

describe('time.js', () => {
    it("should follow the server's clock only if it differs by more than 3 s", (test) => {
        stopClock(test, 3000);
        assert.equal(now(), NOON);
        synchronize(new Date(NOON - 60_000).toUTCString());
        assert.equal(now(), NOON - 60_000);
        synchronize(null);
        assert.equal(now(), NOON);
    });

    it('should give an age in its largest unit, and never a negative one', (test) => {
        stopClock(test);
        const ages = [-5, 59, 60, 7_199, 86_400, 64e6].map((seconds) => age(NOON - 1000 * seconds).replace(/\s/, ' '));
        assert.deepEqual(ages, ['0 s', '59 s', '1 min', '1 h', '1 d', '2 y']);
    });

    it('should add the date to a time unless it is today', (test) => {
        stopClock(test);
        assert.equal(clock(NOON), '12:00:00');
        assert.match(clock(new Date(2020, 4, 4, 12).toISOString()), /^4 May 2020.*12:00:00$/);
        assert.equal(clock('soon'), 'an unknown time');
    });

    it('should recognize the times among the fields of a payload', (test) => {
        stopClock(test);
        for (const name of ['last_reported', 'tst', 'gps.Timestamp', 'createdAt', 'fixTime', 'time_ms'])
            for (const value of [NOON / 1000, NOON]) assert.equal(clockOfField(name, value), '12:00:00', name);
        assert.equal(timeOfField('any', '2023-08-11T10:00:00+02:00'), 1691740800_000);
    });

    it('should take no counter, duration or other text for a time', () => {
        for (const name of ['odometer', 'watts', 'lat', 'uptime', 'run_time', 'station_id'])
            assert.equal(clockOfField(name, 1691740800), undefined, name);
        for (const value of [0, 3600, 5e9, true, null, '1691740800', '2023-08-11T10:00', '2023-13-11T10:00Z'])
            assert.equal(clockOfField('time', value), undefined, `${value}`);
    });
});
