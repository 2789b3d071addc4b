import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { CLIENT_NAMES, snippet } from '#page/builder/clients.js';
import { appendStage, firstOpenStage, removeStage, removeUnusableConditions, setEvents } from '#page/builder/draft.js';
import { formatJson, isPaste, nearest, parseSubscription, tokensOf } from '#page/builder/jsontext.js';

/** Returns a value as the page stores it, which is without undefined members. */
const stored = (value) => JSON.parse(JSON.stringify(value));

describe('draft.js', () => {
    const withStages = (...stages) => ({ neighborhood: { stages } });

    it('should let a new stage refer to its predecessor, and select only the new stage', () => {
        const draft = {};
        appendStage(draft);
        assert.deepEqual(stored(draft), withStages({}));
        appendStage(draft);
        assert.deepEqual(draft.neighborhood, { stages: [{}, { from: [0] }], select: [1] });
    });

    it('should renumber the later stages when it removes one', () => {
        const draft = {
            neighborhood: { stages: [{}, { from: [0] }, { from: [1] }, { from: [0, 2] }], select: [1, 3] },
        };
        removeStage(draft, 1);
        assert.deepEqual(stored(draft.neighborhood), { stages: [{}, {}, { from: [0, 1] }], select: [2] });
    });

    it('should remove the neighborhood with its last stage', () => {
        const draft = withStages({});
        removeStage(draft, 0);
        assert.deepEqual(draft, {});
    });

    it('should remove a spatial condition only from a stage without references', () => {
        const condition = { where: { relation: 'within' }, match: 'all' };
        const draft = withStages({ ...condition }, { ...condition, from: [0] });
        removeUnusableConditions(draft);
        assert.deepEqual(stored(draft), withStages({}, { ...condition, from: [0] }));
    });

    it('should need categories for a fixed stage, and a reference for a moving stage', () => {
        const filtered = { categories: ['sensor'], filter: "id.endsWith('far')" };
        assert.equal(firstOpenStage(withStages(filtered, { moving: true, from: [0] })), -1);
        assert.equal(firstOpenStage(withStages(filtered, { from: [0] })), 1);
        assert.equal(firstOpenStage(withStages({ ...filtered, moving: true })), 0);
    });

    it('should leave invalid stages for the server to report', () => {
        assert.equal(firstOpenStage(withStages({ category: 'misspelled' }, null)), -1);
        assert.equal(firstOpenStage({ neighborhood: { stages: 'none' } }), -1);
    });

    it('should add and remove the properties that belong to events', () => {
        const draft = { hysteresis: 5 };
        setEvents(draft, ['enter', 'dwell']);
        assert.deepEqual(draft, { detect: 'enter,dwell', dwell: 60, hysteresis: 5, 'geofence-id': 'area' });
        setEvents(draft, []);
        assert.deepEqual(stored(draft), {});
    });

    it('should not name the geofence if the neighborhood has a name', () => {
        const draft = { 'neighborhood-id': 'yard' };
        setEvents(draft, ['exit']);
        assert.deepEqual(stored(draft), { 'neighborhood-id': 'yard', detect: 'exit' });
    });
});

describe('jsontext.js', () => {
    const neighborhood = { stages: [{ categories: ['road'] }, { from: [0], filter: 'name == "a: [b],"' }] };

    it('should keep short values on one line, and lose nothing', () => {
        const text = formatJson({ neighborhood });
        assert.match(text, /^ {3}\{"categories": \["road"\]\},$/m);
        assert.deepEqual(JSON.parse(text), { neighborhood });
    });

    it('should give each token the path that the server uses in errors', () => {
        const tokens = tokensOf(JSON.stringify({ neighborhood, geofence: 'here' }));
        const pathOf = (value) => tokens.find(({ text }) => text === JSON.stringify(value)).path;
        assert.equal(pathOf('road'), '$.stages[0].categories[0]');
        assert.equal(pathOf(neighborhood.stages[1].filter), '$.stages[1].filter');
        assert.equal(pathOf('here'), '$.geofence');
    });

    it('should split invalid JSON too, without losing a character', () => {
        const text = '}{"a": [1,, "b\n';
        assert.equal(
            tokensOf(text)
                .map((token) => token.text)
                .join(''),
            text,
        );
    });

    it('should place an error at its closest parent', () => {
        assert.equal(nearest('$.stages[1].from[0]', ['$', '$.stages[1]', '$.stages[1].filter']), '$.stages[1]');
        assert.equal(nearest('$.geofence-id', ['$', '$.geofence']), '$');
    });

    it('should accept a subscription, a bare descriptor and an empty text, but nothing else', () => {
        assert.deepEqual(parseSubscription('{"dwell": 5}'), { dwell: 5 });
        assert.deepEqual(parseSubscription(JSON.stringify(neighborhood)), { neighborhood });
        assert.deepEqual(parseSubscription(' \n'), {});
        for (const text of ['[]', 'null', '5']) assert.throws(() => parseSubscription(text), /Expected an object/);
    });

    it('should tell pasting from typing', () => {
        assert.equal(isPaste({ inputType: 'insertFromPaste', data: null }), true);
        assert.equal(isPaste({ inputType: 'insertText', data: '{}' }), true);
        assert.equal(isPaste({ inputType: 'insertText', data: '{' }), false);
        assert.equal(isPaste({ inputType: 'deleteContentBackward', data: null }), false);
    });
});

describe('clients.js', () => {
    const HOSTILE = `a'b "$(exit 1)"; \\`;
    const open = { mqtt: { host: 'edge', port: 1883, tls: false }, user: null, secured: false, propertyPrefix: '' };
    const secured = { mqtt: { host: 'edge', port: 8883, tls: true }, user: 'ann', secured: true, propertyPrefix: 'x-' };
    const wanted = { topic: HOSTILE, qos: '1', location: 'POINT (1 2)', properties: { geofence: HOSTILE } };

    /** Runs a command in a shell, and returns the arguments that its program receives. */
    const argumentsOf = (program, command) =>
        execFileSync('bash', ['-c', `MQTT_PASSWORD=secret; ${program}() { printf '%s\\n' "$@"; }; ${command}`])
            .toString()
            .split('\n')
            .slice(0, -1);

    it('should pass the values of a link to mosquitto_sub unchanged', () => {
        assert.deepEqual(
            argumentsOf('mosquitto_sub', snippet('mosquitto_sub', secured, wanted)),
            [
                ['-V', '5', '-v', '-h', 'edge', '-p', '8883', '-t', HOSTILE, '-q', '1'],
                ['--tls-use-os-certs', '-u', 'ann', '-P', 'secret'],
                ['-D', 'connect', 'user-property', 'x-location', 'POINT (1 2)'],
                ['-D', 'subscribe', 'user-property', 'x-geofence', HOSTILE],
            ].flat(),
        );
    });

    it('should pass the values of a link to hereabouts sub unchanged', () => {
        assert.deepEqual(
            argumentsOf('hereabouts', snippet('hereabouts sub', open, wanted)),
            [
                ['sub', '-v', '-h', 'edge', '-p', '1883', '-t', HOSTILE, '-q', '1'],
                ['--location', 'POINT (1 2)', '--geofence', HOSTILE],
            ].flat(),
        );
    });

    it('should write a program that subscribes with MQTT.js', () => {
        const calls = [];
        const client = { on() {}, subscribe: (...values) => calls.push(values) };
        const connect = (...values) => calls.push(values) && client;
        const program = new Function('require', 'process', snippet('MQTT.js', secured, wanted));
        program(() => ({ connect }), { env: { MQTT_PASSWORD: 'secret' } });
        const properties = { userProperties: { 'x-location': 'POINT (1 2)' } };
        assert.deepEqual(calls, [
            ['mqtts://edge:8883', { protocolVersion: 5, username: 'ann', password: 'secret', properties }],
            [HOSTILE, { qos: 1, properties: { userProperties: { 'x-geofence': HOSTILE } } }],
        ]);
    });

    it('should not let the QoS of a link inject code', () => {
        for (const client of CLIENT_NAMES)
            assert.doesNotMatch(snippet(client, open, { ...wanted, qos: '1; reboot' }), /reboot/, client);
    });
});
