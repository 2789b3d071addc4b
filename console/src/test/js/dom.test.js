import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { document } from './window.js';
import { fill, h, pairs, patch } from '#page/common/dom.js';
import { eventBadge, eventRow, withoutLateEvents } from '#page/common/events.js';
import { parseForeign } from '#page/common/values.js';

const MARKUP = '<img src=x onerror=alert(1)>';

const texts = (parent, selector) => [...parent.querySelectorAll(selector)].map((each) => each.textContent);

describe('dom.js', () => {
    it('should show numbers without their rounding errors, but with all other digits', () => {
        const values = {
            lat: 30.270000000000003,
            at: [-97.74, 30.270000000000003],
            fine: 13.4293684123,
            id: 2 ** 53 - 1,
            seconds: 1799557286.123456,
        };
        assert.deepEqual(texts(pairs(Object.entries(values)), 'dd'), [
            '30.27',
            '[-97.74,30.27]',
            '13.4293684123',
            '9007199254740991',
            '1799557286.123456',
        ]);
    });

    it('should create an element with classes, properties and the children that are present', () => {
        const button = h('button.a.b', { title: 'Send' }, 'one', [null, ['two']], false, undefined);
        assert.equal(button.outerHTML, '<button class="a b" title="Send">onetwo</button>');
    });

    it('should show markup as text', () => {
        const element = h('div', MARKUP, pairs([[MARKUP, { note: MARKUP }]]));
        patch(
            element,
            [...element.childNodes].map((node) => node.cloneNode(true)),
            MARKUP,
        );
        assert.equal(element.querySelector('img'), null);
        assert.equal(element.textContent.split(MARKUP).length - 1, 4);
    });

    it('should not let untrusted JSON set the properties of an element', () => {
        const [category] = parseForeign(`[{"innerHTML": "${MARKUP}"}]`);
        assert.equal(h('span', category).innerHTML, '[object Object]');
    });

    it('should list pairs whose value is 0 or false, and omit those without a value', () => {
        assert.deepEqual(texts(pairs(Object.entries({ a: 0, b: null, c: false, d: undefined })), 'dd'), ['0', 'false']);
    });

    it('should move the focus to the new control with the same label, or else at the same position', () => {
        const buttons = (...labels) => labels.map((label) => h('button', label));
        const parent = document.body.appendChild(h('div', buttons('a', 'b')));
        parent.lastChild.focus();
        fill(parent, buttons('x', 'y', 'b'));
        assert.equal(document.activeElement, parent.children[2]);
        fill(parent, buttons('p', 'q', 'r', 's'));
        assert.equal(document.activeElement, parent.children[2]);
    });

    it('should patch text, attributes and the click handler into the existing nodes', () => {
        const parent = h('div', h('button.old', { title: 'old' }, 'old'), h('p'), h('p'));
        const [button, onclick] = [parent.firstChild, () => {}];
        patch(parent, h('button.new', { onclick }, 'new'), h('i'));
        assert.equal(parent.innerHTML, '<button class="new">new</button><i></i>');
        assert.equal(parent.firstChild, button);
        assert.equal(button.onclick, onclick);
    });
});

describe('the rows of events.js', () => {
    const event = { event: 'enter', entity: 'bus/7', geofence: 'site/1', geofenceName: 'Depot', time: '2020-05-04' };

    it('should mark only a replayed event as replayed', () => {
        assert.match(eventRow({ ...event, replayed: true }).textContent, /replayed/);
        assert.doesNotMatch(eventRow({ ...event, replayed: false }).textContent, /replayed/);
    });

    it('should mark only a late event as late', () => {
        assert.match(eventRow({ ...event, late: true }).textContent, /late/);
        assert.doesNotMatch(eventRow(event).textContent, /late/);
    });

    it('should let a late event change neither the position nor the readings', () => {
        const time = '2026-05-04T10:00:00Z';
        const late = { topic: '$hereabouts/events/warm/raised', time, payload: { late: true } };
        const thing = (...payloads) => ({ id: 'bus/7', position: [1, 2], fixTime: time, payloads });
        assert.deepEqual(withoutLateEvents(thing(late)), { ...thing(), position: null });
        for (const other of [{ topic: 'bus/7' }, { payload: {} }, { payload: null }])
            assert.deepEqual(withoutLateEvents(thing({ ...late, ...other })), thing({ ...late, ...other }));
    });

    it('should show the name of the geofence, or else its id', () => {
        assert.match(eventRow(event).textContent, /bus\/7 · Depot/);
        const detailed = { ...event, distance: 33.4, reason: 'stale', payload: '{"speed": 57, "ts": 1798694526}' };
        assert.match(
            eventRow(detailed).textContent,
            /the other position is too old · 33\sm apart · speed 57 · ts \d+ Dec 2026/,
        );
        assert.match(
            eventRow({ ...event, event: 'raised', rule: 'full', payload: '{"cut…' }).textContent,
            /full.*{"cut…/,
        );
        assert.match(eventRow({ ...event, geofenceName: null }).textContent, /bus\/7 · site\/1/);
    });

    it('should color a badge by its first word, whatever a publisher sends', () => {
        assert.equal(eventBadge('exit area').className, 'badge warn');
        assert.equal(eventBadge('constructor').className, 'badge plain');
    });
});
