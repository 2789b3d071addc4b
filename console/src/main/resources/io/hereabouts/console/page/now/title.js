// Shows the raised alarms in the page's title, as in `(2) too-warm: van/7 · Hereabouts`. The title has a poll of its
// own, because it matters most while the user looks at another view or another tab.

import { get, poll, session, settled } from '../common/api.js';
import { book, loadRules } from '../rules/rulebook.js';
import { number } from '../common/values.js';

const MILLIS = 5000;

/** With more alarmed entities than this, the title gives only their number. */
const MAX_COMPARED = 100;

const TITLE = document.title;
const OUTDATED = 'Not up to date · ';

async function refresh() {
    const { value } = await settled(get('overview', { alarmed: true, limit: MAX_COMPARED }));
    if (!value) {
        if (!document.title.startsWith(OUTDATED)) document.title = OUTDATED + document.title;
        return;
    }
    const alarms = value.list.flatMap(
        ({ id, properties }) => properties.alarms?.map((alarm) => ({ ...alarm, entity: properties.name ?? id })) ?? [],
    );
    const [newest] = alarms.sort((a, b) => Date.parse(b.since) - Date.parse(a.since));
    const text = newest && value.alarmed <= MAX_COMPARED ? `${newest.rule}: ${newest.entity}` : 'alarms';
    document.title = value.alarmed > 0 ? `(${number(value.alarmed)}) ${text} · ${TITLE}` : TITLE;
    // The rows of an alarm begin with the fields that its rule tests.
    const hasUnknownRule = alarms.some(({ rule }) => !book.rules.some(({ name }) => name === rule));
    if (hasUnknownRule && session.permissions.administer) await settled(loadRules());
}

poll(MILLIS, refresh, { whileHidden: true });
