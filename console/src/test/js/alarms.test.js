import './window.js';
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AlarmCauses } from '#page/card/alarms.js';
import { session } from '#page/common/api.js';

describe('alarms.js', () => {
    it('should show the value from a long payload that only its event has, without the rule', async (test) => {
        Object.assign(session, { permissions: { readHistory: true } });
        const payload = JSON.stringify({ note: 'long '.repeat(60), a: 1, b: 2, c: 3, d: 4, e: 5, f: 6, temp: 12.75 });
        test.mock.method(globalThis, 'fetch', async (url) => {
            const text = url.includes('wholePayloads=true') ? payload : payload.slice(0, 256);
            const events = [{ event: 'raised', entity: 'fridge/1', geofence: null, payload: text }];
            return Response.json(url.startsWith('api/events') ? { events } : { features: [] });
        });
        const alarm = { rule: 'too-warm', geofence: null, since: '2024-03-04T08:00:00Z' };
        const causes = new AlarmCauses('fridge/1');

        await causes.load([alarm], test.signal);

        assert.match(causes.box(alarm, null).textContent, /temp 12\.75/);
    });
});
