import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HeldRows } from '#page/now/heldrows.js';

const rowsOf = (...ids) => ids.map((id) => ({ id }));

describe('heldrows.js', () => {
    it('should keep the rows in place until the pointer rests, and then show the latest without a request', (test) => {
        test.mock.timers.enable({ apis: ['setTimeout'] });
        const changed = test.mock.fn();
        const list = new HeldRows(changed);
        list.update(rowsOf('gone', 'b'), 9);
        list.hold();
        list.update(rowsOf('a', 'b'), 9);
        test.mock.timers.tick(1000);
        list.hold();
        test.mock.timers.tick(1000);
        assert.deepEqual(list.rows, rowsOf('gone', 'b', 'a'));

        test.mock.timers.tick(500);
        assert.deepEqual([list.rows, changed.mock.callCount()], [rowsOf('a', 'b'), 1]);
    });
});
