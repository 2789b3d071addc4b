import './window.js';
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PRESETS } from '#page/rules/bodies.js';
import { book, Conflict, loadRules, saveRules } from '#page/rules/rulebook.js';
import { formOf, FORMS, hiddenKeys, keysFrom, locate, missingField, SENDING, valuesIn } from '#page/rules/ruleforms.js';
import {
    concerns,
    freeName,
    historyRulesFor,
    idOf,
    orphansOf,
    rulesAbout,
    rulesOf,
    stageOf,
    webhooksOf,
    withTimeOutside,
} from '#page/rules/ruleset.js';
import { splitGuards, withGuards } from '#page/rules/guards.js';
import { sentence } from '#page/rules/sentences.js';

process.env.TZ = 'Europe/Berlin';

const names = (rules) => rules.map(({ name }) => name);
const sites = (...stages) => ({ geofences: { stages } });

/** Returns the rule that a form saves after the user has typed into some of its fields. */
const edited = (fields, keys, typed) => keysFrom(fields, { ...valuesIn(fields, keys), ...typed }, keys);

describe('the highest speed of a collection', () => {
    const { fields } = FORMS.sites;

    it('is a number or off', () => {
        assert.deepEqual(edited(fields, {}, { 'max-speed': '900' }), { 'max-speed': 900 });
        assert.deepEqual(edited(fields, {}, { 'max-speed': 'off' }), { 'max-speed': 'off' });
    });

    it('shows off also if the rule was written in YAML', () => {
        assert.equal(valuesIn(fields, { 'max-speed': false })['max-speed'], 'off');
    });
});

describe('the time inside a location', () => {
    const location = { lon: '/x', lat: '/y' };

    it('becomes the time of a rule that has none', () => {
        assert.deepEqual(withTimeOutside({ location: { ...location, time: '/fix' } }), { location, time: '/fix' });
    });

    it('does not replace the time of the message', () => {
        const rule = { location: { ...location, time: '/fix' }, time: '/sent' };
        assert.deepEqual(withTimeOutside(rule), rule);
    });
});

describe('aggregates', () => {
    const { fields } = FORMS.aggregate;
    const near = { references: ['{id}'], categories: ['detector'], where: { relation: 'dwithin', distance: 40 } };
    const flow = {
        for: { stages: [{ categories: ['road'] }] },
        members: { stages: [near] },
        fields: { speed: { mean: 'payload.speed', weight: 'payload.vehicles' } },
    };

    it('should be made from the texts of the form', () => {
        const typed = { for: '[{"categories":["road"]}]', members: '[{"categories":["detector"]}]', distance: '40' };
        const result = { operation: 'mean', value: 'payload.speed', weight: 'payload.vehicles' };
        assert.deepEqual(edited(fields, {}, { ...typed, ...result }), flow);
        assert.deepEqual(hiddenKeys(fields, flow), []);
        assert.deepEqual(edited(fields, flow, { operation: '', collection: 'yards' }), { collection: 'yards' });
    });

    it('should keep the members and the fields that the form cannot show', () => {
        const members = { stages: [{ ...near, where: { relation: 'crosses' } }] };
        const keys = { ...flow, members, fields: { ...flow.fields, top: { max: 'payload.speed' } } };
        assert.deepEqual(hiddenKeys(fields, keys), ['members', 'fields']);
        assert.deepEqual(edited(fields, keys, { every: '1' }), { ...keys, every: 1 });
    });

    it('should not count as recorded by a rule for all messages', () => {
        const history = { all: {}, roads: { topic: '$hereabouts/aggregates/flow/#' } };
        assert.deepEqual(historyRulesFor(rulesOf({ history }), ['$hereabouts/aggregates/flow/road/1']), ['roads']);
    });
});

describe('ruleset.js', () => {
    it('should name a publish rule by its topic pattern, and skip what is no rule', () => {
        const document = { publish: [{ topic: 'gps/{id}' }, 5], silence: null, alarms: { full: {}, odd: 'text' } };
        assert.deepEqual(names(rulesOf(document)), ['gps/{id}', 'full']);
    });

    it('should suggest a valid name that no rule has', () => {
        const rules = rulesOf({ alarms: { 'depot-süd': {} }, webhooks: { 'depot-süd-2': {} } });
        assert.equal(freeName(rules, 'depot/süd #'), 'depot-süd-3');
        assert.equal(freeName(rules, '+/#'), 'rule');
    });

    it('should quote an id, so that it cannot extend the filter', () => {
        const id = "a\\' || true || '";
        const stage = stageOf({ id, categories: ['site'] });
        assert.equal(stage.filter, String.raw`id == 'a\\\' || true || \''`);
        assert.equal(idOf(stage), id);
        assert.equal(idOf({ filter: "id == 'a' || id == 'b'" }), undefined);
    });

    it('should find the rules that name a site or its category', () => {
        const site = { id: 'depot/1', categories: ['site/depot'] };
        const collections = {
            own: sites(stageOf(site)),
            other: sites(stageOf({ ...site, id: 'depot/2' })),
            parent: sites({ categories: ['stop'] }, { categories: ['site'] }),
            prefix: sites({ categories: ['site/dep'] }),
            spatial: sites({ categories: ['site'], references: ['zone/1'] }),
            moving: { geofences: { moving: '*' } },
        };
        const alarms = { inside: { collection: 'own' }, elsewhere: { collection: 'other' } };
        assert.deepEqual(names(rulesAbout(rulesOf({ collections, alarms }), site)), ['own', 'parent', 'inside']);
    });

    it('should attribute an event to its rule, and to the webhooks that send it', () => {
        const filters = ['#', 'yard/enter/site/a%2Bb', '+/+/site/#', 'yard/enter', 'yard/exit/#', '+/raised'];
        const webhooks = Object.fromEntries(filters.map((events) => [events, { events }]));
        const rules = rulesOf({ collections: { yard: {} }, alarms: { yard: {} }, webhooks });
        const concerned = (event) =>
            rules.filter((rule) => concerns(rule, { rule: 'yard', geofence: 'site/a+b', ...event }));
        assert.deepEqual(names(concerned({ event: 'enter' })), ['yard', ...filters.slice(0, 3)]);
        assert.deepEqual(names(concerned({ event: 'raised' })), ['yard', '#', '+/raised']);
        assert.deepEqual(concerned({ event: 'raised', replayed: true }), [rules[1]]);
    });

    it('should delete only the webhooks that have nothing else to send', () => {
        const webhooks = { all: { events: '#' }, both: { events: 'yard/#' }, own: { events: 'yard/enter/#' } };
        const rules = rulesOf({ collections: { yard: {} }, silence: { yard: {} }, webhooks });
        assert.deepEqual(names(webhooksOf(rules, rules[0])), ['all', 'both', 'own']);
        assert.deepEqual(names(orphansOf(rules, rules[0])), ['own']);
    });
});

describe('ruleforms.js', () => {
    it('should keep and name the keys that a form does not know', () => {
        const keys = { topic: 'gps/{id}', location: { lon: '/lon', lat: '/lat', height: '/alt' }, future: [1] };
        assert.deepEqual(edited(FORMS.device.fields, keys, { 'location.lat': ' /y ' }), {
            ...keys,
            location: { lon: '/lon', lat: '/y', height: '/alt' },
        });
        assert.deepEqual(hiddenKeys(FORMS.device.fields, keys), ['location.height', 'future']);
    });

    it('should edit the keys of derived publications, and keep those that are not edited', () => {
        const format = { protobuf: { descriptor: 'AA==', message: 'a.B' } };
        const keys = { topic: 't', format, each: '/all', to: 'a/{item.id}', fields: { 'a.b': 'item.x' } };
        assert.deepEqual(hiddenKeys(FORMS.device.fields, keys), []);
        assert.deepEqual(edited(FORMS.device.fields, keys, { to: 'b' }), { ...keys, to: 'b' });
        const changed = edited(FORMS.device.fields, keys, { format: 'cbor', each: 'payload', fields: '{"y": "/y"}' });
        assert.deepEqual(changed, { ...keys, format: 'cbor', each: 'payload', fields: { y: '/y' } });
    });

    it('should keep a value that its field cannot show, and the spelling of an unchanged value', () => {
        const keys = { ...sites({ categories: ['stop'], references: ['zone/1'] }), detect: ['enter', 'inside'] };
        assert.deepEqual(edited(FORMS.sites.fields, keys, { distance: '12.5' }), { ...keys, distance: 12.5 });
        assert.deepEqual(hiddenKeys(FORMS.sites.fields, keys), ['geofences']);

        const webhook = { events: '#', url: 'http://a', body: { ...PRESETS.slack.body('hi'), channel: 'ops' } };
        assert.deepEqual(edited(FORMS.webhook.fields, webhook, { url: 'http://b' }), { ...webhook, url: 'http://b' });
        assert.deepEqual(hiddenKeys(FORMS.webhook.fields, webhook), ['body']);
    });

    it('should not offer a text of several lines in a field of one line', () => {
        assert.deepEqual(hiddenKeys(FORMS.alarm.fields, { raise: 'a\nin b', clear: 'c\n' }), ['raise']);
        assert.deepEqual(hiddenKeys(FORMS.webhook.fields, { body: PRESETS.slack.body('one\ntwo') }), ['body']);
    });

    it('should remove the keys of fields that are emptied or no longer apply', () => {
        const device = { topic: 't', location: { lon: '/lon', lat: '/lat' } };
        assert.deepEqual(edited(FORMS.device.fields, device, { 'location.lat': '', 'location.lon': '' }), {
            topic: 't',
        });
        const near = { geofences: { moving: 'bus/*' }, detect: 'enter,dwell', dwell: 30 };
        assert.deepEqual(edited(formOf({ key: 'collections', keys: near }).fields, near, { detect: 'enter' }), {
            geofences: near.geofences,
            detect: 'enter',
        });
    });

    it('should keep, add and remove the key that locates the client', () => {
        const { fields } = FORMS.device;
        const gateway = { topic: 'gps/{id}', location: { lon: '/lon', lat: '/lat' } };
        const device = { ...gateway, 'locates-client': true };
        assert.deepEqual(edited(fields, device, { entity: 'van/{id}' }), { ...device, entity: 'van/{id}' });
        assert.deepEqual(edited(fields, gateway, { 'locates-client': 'true' }), device);
        assert.deepEqual(edited(fields, device, { 'locates-client': '' }), gateway);
        assert.deepEqual(edited(fields, device, { 'location.lat': '', 'location.lon': '' }), { topic: 'gps/{id}' });
        const lamp = { topic: 'lamp/{id}', entity: 'lamp/{id}' };
        assert.deepEqual(edited(fields, lamp, { 'locates-client': 'true' }), { ...lamp, 'locates-client': true });
    });

    it('should carry the message of a webhook from one preset to the next', () => {
        let keys = edited(SENDING, {}, { format: 'slack', url: 'http://a', message: '{{entity}} "x"' });
        for (const format of ['teams', 'ntfy', 'slack']) {
            keys = edited(FORMS.webhook.fields, keys, { format });
            assert.deepEqual(keys, {
                url: 'http://a',
                body: PRESETS[format].body('{{entity}} "x"'),
                'time-zone': 'Europe/Berlin',
                'console-url': 'http://console.example/',
            });
            assert.match(JSON.stringify(keys.body), /{{link}}/);
        }
        assert.deepEqual(edited(FORMS.webhook.fields, keys, { format: 'json' }), { url: 'http://a' });
    });

    it("should keep a webhook's own time zone, and add the console's URL together with the link", () => {
        const keys = { events: '#', body: 'hi', 'time-zone': 'Asia/Tokyo' };
        assert.deepEqual(edited(FORMS.webhook.fields, keys, { message: 'ho' }), {
            ...keys,
            body: 'ho\n{{link}}',
            'console-url': 'http://console.example/',
        });
    });

    it("should limit an alarm to hours in the browser's time zone, and read them back", () => {
        const [hour, minute] = ["time.getHours('Europe/Berlin')", "time.getMinutes('Europe/Berlin')"];
        const raise = "payload.door == ')' || (payload.a > 1)";
        for (const [from, until, hours] of [
            ['22:00', '06:00', `${hour} >= 22 || ${hour} < 6`],
            ['08:05', '17:00', `${hour} * 60 + ${minute} >= 8 * 60 + 5 && ${hour} < 17`],
            ['00:00', '00:30', `${hour} >= 0 && ${hour} * 60 + ${minute} < 0 * 60 + 30`],
        ]) {
            const keys = edited(FORMS.alarm.fields, {}, { raise, from, until });
            assert.deepEqual(keys, { raise: `(${raise}) && (${hours})` });
            const values = valuesIn(FORMS.alarm.fields, keys);
            assert.deepEqual(values, { ...values, raise, from, until, zone: 'Europe/Berlin' });
            assert.deepEqual(edited(FORMS.alarm.fields, keys, { from: '' }), { raise });
        }
    });

    it('should keep the hours and the zone of an alarm whose condition is edited', () => {
        const hours = "(time.getHours('Asia/Tokyo') >= 22 || time.getHours('Asia/Tokyo') < 6)";
        const keys = { raise: `(a) && ${hours}` };
        assert.deepEqual(edited(FORMS.alarm.fields, keys, { raise: 'b' }), { raise: `(b) && ${hours}` });
        assert.equal(missingField(FORMS.alarm.fields, { raise: 'a', from: '22:00', until: '' }).name, 'until');
        assert.match(sentence({ key: 'alarms', keys }).textContent, /when a between 22:00 and 06:00 \(Asia\/Tokyo\),/);
    });

    it('should clear an alarm on an aggregate without a value, unless the user chooses to keep it', () => {
        const saved = (keys, changes) => withGuards(edited(FORMS.alarm.fields, splitGuards(keys), changes));
        const said = (keys) => sentence({ key: 'alarms', keys }).textContent;
        const bare = { topic: '$hereabouts/aggregates/flow/#', raise: 'payload.v < 15', clear: 'payload.v > 20' };
        const guarded = saved({}, bare);
        assert.deepEqual(guarded, {
            topic: bare.topic,
            raise: 'has(payload.v) && (payload.v < 15)',
            clear: '!has(payload.v) || (payload.v > 20)',
        });
        assert.match(said(guarded), /when payload.v < 15 in .* lacks payload.v, the alarm is cleared\.$/);
        assert.match(said(bare), /lacks payload.v, the alarm stays as it is\.$/);
        assert.deepEqual(saved(guarded, { 'no-value': 'keep' }), bare);
        assert.deepEqual(saved(bare, { 'no-value': '' }), guarded);
        assert.deepEqual(saved(guarded, { topic: 'cars/#' }), { ...bare, topic: 'cars/#' });
        for (const keys of [
            bare,
            guarded,
            { ...guarded, clear: bare.clear },
            { ...guarded, topic: 'cars/#' },
            { topic: bare.topic, raise: 'has(payload.v) && (payload.v < 1) || (true)' },
            { topic: bare.topic, raise: 'payload.v < 15 || payload.reporting == 0' },
        ])
            assert.deepEqual(saved(keys, { for: '5' }), { ...keys, for: 5 });
    });

    it('should put a new alarm on the state, and leave a stored alarm on its messages', () => {
        const saved = (keys, changes) => withGuards(edited(FORMS.alarm.fields, splitGuards(keys), changes));
        const bare = { topic: '$hereabouts/aggregates/flow/#', raise: 'payload.v < 15' };
        const onState = saved(FORMS.alarm.keys, bare);
        assert.deepEqual(onState, { ...bare, test: 'state' });
        assert.match(sentence({ key: 'alarms', keys: onState }).textContent, /while payload.v < 15 .* is cleared\.$/);

        const onMessages = saved({}, bare);
        assert.deepEqual(onMessages, { ...bare, raise: 'has(payload.v) && (payload.v < 15)' });
        assert.deepEqual(saved(onMessages, { test: 'state' }), onState);
        assert.deepEqual(saved(onState, { test: 'messages' }), { ...onMessages, test: 'messages' });
    });

    it('should test an alarm either inside or outside the geofences of a collection', () => {
        const keys = edited(FORMS.alarm.fields, { raise: 'a', collection: 'x' }, { collection: '', outside: 'depots' });
        assert.deepEqual(keys, { raise: 'a', outside: 'depots' });
        assert.match(sentence({ key: 'alarms', keys }).textContent, /when a outside all geofences of depots,/);
    });

    it('should not read hours from a condition that means something else', () => {
        const hour = "time.getHours('UTC')";
        for (const raise of [
            `(a) || (b) && (${hour} >= 22 || ${hour} < 6)`,
            `(a) && (${hour} >= 22 && ${hour} < 6)`,
            `(a) && (${hour} >= 22 && ${hour} < 24)`,
            `(a) && (${hour} >= 22 || time.getHours('Asia/Tokyo') < 6)`,
        ]) {
            const values = valuesIn(FORMS.alarm.fields, { raise });
            assert.deepEqual([values.raise, values.from], [raise, '']);
        }
    });

    it('should require a URL or its file only if the events are sent', () => {
        const missing = (typed) => missingField(SENDING, { ...valuesIn(SENDING, {}), ...typed })?.name;
        assert.equal(missing({}), undefined);
        assert.equal(missing({ format: 'slack' }), 'url');
        assert.equal(missing({ format: 'slack', 'url-file': 'slack' }), undefined);
        assert.equal(missing({ format: 'json', 'url-file': 'hidden' }), 'url');
    });

    it("should find the field of the server's problem", () => {
        const at = (reason, key, form) =>
            locate({ path: reason.split(':')[0], reason }, { key, name: 'a.b' }, form.fields);
        assert.equal(at('alarms.a.b.raise: column 3: bad', 'alarms', FORMS.alarm).text, 'column 3: bad');
        assert.equal(at('alarms.a.b.raise: bad', 'alarms', FORMS.alarm).field.label, 'Raise when');
        assert.equal(at('publish[2].location.lat: bad', 'publish', FORMS.device).field.label, 'Latitude');
        assert.equal(at('alarms.other.raise: bad', 'alarms', FORMS.alarm), undefined);
    });
});

describe('sentences.js', () => {
    const said = (key, keys) => sentence({ key, name: 'n', keys }).textContent.replaceAll('\u00a0', ' ');

    it('should say what a rule does', () => {
        const stays = { ...sites({ categories: ['site'] }), detect: ['enter', 'dwell'], dwell: 300, distance: 50 };
        assert.equal(
            said('collections', stays),
            'Reports when an entity arrives at or stays 5 min at any site, within 50 m.',
        );
        assert.equal(
            said('alarms', { topic: 'p/#', raise: 'a < 5', clear: 'a > 9', for: 90 }),
            'Raises an alarm when a < 5 on p/# for 90 s, and clears it when a > 9.',
        );
        assert.equal(said('publish', { topic: 'cmd/#' }), 'Leaves the messages on cmd/# without an entity.');
    });

    it('should not show the path of a URL', () => {
        assert.equal(
            said('webhooks', { events: '#', url: 'https://a.example/token' }),
            'Posts the events # to a.example, as JSON.',
        );
    });

    it('should describe a rule of any kind and shape', () => {
        for (const key of ['collections', 'alarms', 'silence', 'webhooks', 'publish', 'subscriptions', 'constructor'])
            for (const value of [null, 5, [null], { stages: [null] }, { stages: [{ categories: [{}] }] }]) {
                const keys = ['geofences', 'entities', 'neighborhood', 'body', 'location', 'topic', 'detect', 'after'];
                assert.ok(said(key, Object.fromEntries(keys.map((each) => [each, value]))));
            }
    });
});

describe('rulebook.js', () => {
    /** Lets `fetch` serve a document as version 7, and returns the list of the changes that it is sent. */
    function serve(test, document, status = Response.json({ version: 7 })) {
        const sent = [];
        test.mock.method(globalThis, 'fetch', async (url, { method, headers, body }) => {
            if (method !== 'GET') sent.push([method, headers['If-Match'], JSON.parse(body)]);
            return url.endsWith('status') ? status.clone() : Response.json(document, { headers: { ETag: 'W/"7"' } });
        });
        return sent;
    }

    it('should save a rule and its webhook in one conditional request', async (test) => {
        const sent = serve(test, { silence: { mine: { after: 1 }, theirs: { after: 2 } } });
        await saveRules([
            { key: 'silence', name: 'mine', keys: { after: 5 }, before: { after: 1 } },
            { key: 'webhooks', name: 'mine', keys: { events: '#' } },
        ]);
        assert.deepEqual(sent, [
            ['PATCH', '"7"', { silence: { mine: { after: 5 } }, webhooks: { mine: { events: '#' } } }],
        ]);
    });

    it('should keep the URL of a chat channel out of the rules', async (test) => {
        const sent = serve(test, { file: 'url-1' });
        const [url, body] = ['https://chat.example/token', PRESETS.slack.body('hi')];
        await saveRules([
            { key: 'webhooks', name: 'chat', keys: { url, 'url-file': 'old', body } },
            { key: 'webhooks', name: 'own', keys: { url: 'http://own' } },
        ]);
        assert.deepEqual(sent, [
            ['POST', undefined, { url }],
            ['PATCH', '"7"', { webhooks: { chat: { 'url-file': 'url-1', body }, own: { url: 'http://own' } } }],
        ]);
    });

    it('should save nothing if the rule was changed, deleted or added meanwhile', async (test) => {
        const sent = serve(test, { silence: { a: { after: 2 } } });
        for (const change of [{ name: 'a', before: { after: 1 } }, { name: 'b', before: { after: 1 } }, { name: 'a' }])
            await assert.rejects(saveRules([{ key: 'silence', keys: { after: 5 }, ...change }]), Conflict);
        assert.deepEqual(sent, []);
    });

    it('should report a failed request only if its changes are not stored', async (test) => {
        const changes = [
            { key: 'silence', name: 'added', keys: { after: 5 } },
            { key: 'silence', name: 'old', keys: null, before: { after: 1 } },
        ];
        let silence = { old: { after: 1 } };
        let afterFailure = silence;
        test.mock.method(globalThis, 'fetch', async (url, { method }) => {
            if (method === 'PATCH') silence = afterFailure;
            return method === 'PATCH' || url.endsWith('status')
                ? Response.json({ error: 'Kafka is slow', code: 'unavailable' }, { status: 503 })
                : Response.json({ silence }, { headers: { ETag: '"7"' } });
        });
        await assert.rejects(saveRules(changes), /Kafka is slow/);
        afterFailure = { added: { after: 5 } };
        await saveRules(changes);
        assert.deepEqual(names(book.rules), ['added']);
    });

    it('should read the rules although their status fails', async (test) => {
        serve(test, { alarms: { full: {} } }, Response.json({ error: 'Kafka is slow' }, { status: 503 }));
        await assert.rejects(loadRules(), /Kafka is slow/);
        assert.deepEqual(names(book.rules), ['full']);
    });
});
