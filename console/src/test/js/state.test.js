import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { history, location, navigate } from './window.js';
import { session } from '#page/common/api.js';
import { replace, restore, state, subscription, update, userProperties, watch } from '#page/common/state.js';
import { isPlainObject } from '#page/common/values.js';

const loaded = { ...state };

describe('state.js', () => {
    it('should restore the state from a link, but not start its subscription', () => {
        assert.deepEqual([loaded.view, loaded.topic, loaded.qos, loaded.live], ['subscribe', 'linked', '1', '']);
    });

    it('should end the running subscription when a link changes it', async () => {
        update({ live: '1' });
        await navigate(() => (location.hash = '#view=subscribe&topic=changed&live=1'));
        assert.deepEqual([state.topic, state.live], ['changed', '']);
    });

    it('should undo the choice of an entity with Back, and keep the subscription running', async () => {
        update({ entity: 'bus/7', live: '1' });
        await navigate(() => history.back());
        assert.deepEqual([state.entity, state.live], ['', '1']);
    });

    it('should write neither defaults nor the running subscription to the URL', () => {
        update({ view: 'world', topic: '#', live: '1' });
        assert.equal(location.hash, '#view=world');
    });

    it('should give a view back only to the user who has chosen it, also with Back', async () => {
        const loadAs = (user) => {
            session.user = user;
            restore();
            return [state.entity, location.hash];
        };
        loadAs('alice');
        update({ view: 'now', entity: 'van1' });
        update({ entity: 'van2' });
        assert.deepEqual(loadAs(null), ['', '']);
        assert.deepEqual(loadAs('alice'), ['van2', '#entity=van2']);
        assert.deepEqual(loadAs('bob'), ['', '']);
        await navigate(() => history.back());
        assert.deepEqual([state.entity, location.hash], ['', '']);
        await navigate(() => (location.hash = '#entity=linked'));
        assert.equal(state.entity, 'linked');
    });

    it('should call a listener at once, and then only if one of its keys changes', () => {
        const seen = [];
        watch(['field'], () => seen.push(state.field));
        replace({ field: 'speed' });
        replace({ field: 'speed', labels: '' });
        assert.deepEqual(seen, ['', 'speed']);
    });

    it('should send every user property as a string', () => {
        replace({ json: '{"neighborhood": {"stages": []}, "dwell": 60, "detect": "dwell"}' });
        assert.deepEqual(userProperties(), { neighborhood: '{"stages":[]}', dwell: '60', detect: 'dwell' });
    });

    it('should treat the JSON of a link as untrusted', () => {
        replace({ json: '{"neighborhood": {"stages": [{"categories": [{"innerHTML": "<img>"}]}]}}' });
        assert.equal(isPlainObject(subscription().neighborhood.stages[0].categories[0]), false);
        replace({ json: '{broken' });
        assert.deepEqual(subscription(), {});
    });
});
