// The list of entities in the Now view.

import { session } from '../common/api.js';
import { $, h, patch } from '../common/dom.js';
import { HeldRows } from './heldrows.js';
import { inspect } from '../card/inspector.js';
import { fieldSummary } from '../common/overview.js';
import { stateValues } from '../common/readings.js';
import { testedBy } from '../rules/rulebook.js';
import { state } from '../common/state.js';
import { age, CLOCK, clock, shownTime } from '../common/time.js';
import { count, number } from '../common/values.js';

/** @import { Overview, StateFeature } from '#api' */

const PAGE = 100;
const MAX_LISTED = 1000;

/**
 * Returns the time to display for an entity: that of its fix, or else of its newest payload. After a replay, it can be
 * years in the past. It is NaN for an entity that has never published.
 *
 * @param {StateFeature['properties']} properties
 */
const timeOf = ({ eventTime }) => Date.parse(eventTime ?? '');

/** @param {StateFeature} entity */
function row({ id, properties }) {
    const { name, fixTime, silent, alarmed, alarms, payloads } = properties;
    const rules = [...new Set(alarms?.map(({ rule }) => rule))];
    const values = fieldSummary(id, stateValues(payloads), rules.length ? rules.flatMap(testedBy) : [state.field]);
    const time = timeOf(properties);
    return h(
        'button.item.thing',
        { ariaCurrent: id === state.entity, onclick: () => inspect({ id, zoom: true }) },
        h(`i.dot.${alarmed ? 'alarmed' : silent.length ? 'silent' : fixTime ? 'vehicle' : 'sensor'}`),
        h(
            'span',
            h('span', h('b', name ?? id), name && h('span.hint', ` ${id}`)),
            h('span.hint', [rules.join(', '), values].filter(Boolean).join(' · ')),
        ),
        silent.length > 0 && h('span.badge.bad', 'silent'),
        alarmed && h('span.badge.bad', { title: rules.join(', ') }, 'alarm'),
        h('time.hint', { title: clock(time) }, age(time)),
    );
}

const nothingYet = () =>
    h(
        'div.empty.stack',
        h(
            'p',
            session.limited ? 'No entity that you may see' : 'No entity',
            ' has published yet. Vehicles and sensors appear here as soon as one does.',
        ),
        session.canPublish &&
            h('code', `hereabouts pub -t fleet/7 --entity van/7 --location 'POINT (13.41 52.5)' -m '{"speed": 57}'`),
        session.permissions.administer &&
            h('p', `Or let a device publish to ${session.mqtt.host}:${session.mqtt.port}, and set it up here.`),
        session.permissions.writeWorld && h('p', 'To add your own places, drop a CSV or GeoJSON file on this page.'),
    );

export class EntityList {
    /** The number of entities to request. */
    limit = PAGE;

    #refresh;
    /** @type {Overview | null} */
    #overview = null;
    /** @type {HeldRows<StateFeature>} */
    #held = new HeldRows(() => this.#overview && this.#render(this.#overview));

    /** @param {() => unknown} refresh requests the list again */
    constructor(refresh) {
        this.#refresh = refresh;
    }

    /** Keeps the rows in their places for a moment, because the pointer is moving over them. */
    hold() {
        this.#held.hold();
    }

    /** Prepares the list for another search, whose results replace the rows at once. */
    restart() {
        this.limit = PAGE;
        this.#held.release();
    }

    /** Returns the entities that the list shows. */
    get rows() {
        return this.#held.rows;
    }

    /** Removes the rows and the counts, which belong to another time. */
    clear() {
        this.#held.clear();
        for (const id of ['now-count', 'now-list']) patch($(id));
        patch($('now-alarmed-count'), 'Only with alarm');
        patch($('now-silent-count'), 'Only silent');
        $('now-alarmed-count').classList.remove('raised');
    }

    /** @param {Overview} overview */
    show(overview) {
        this.#overview = overview;
        this.#held.update(overview.list, this.limit);
        this.#render(overview);
    }

    /** @param {Overview} overview */
    #render({ entities, silent, alarmed, matches, list }) {
        const more = () => {
            this.limit += PAGE;
            this.#refresh();
        };
        patch(
            $('now-count'),
            matches < entities && `${number(matches)} of `,
            count(entities, 'entity', 'entities'),
            shownTime != null && ` at ${CLOCK.format(shownTime)}`,
        );
        patch($('now-alarmed-count'), `Only with alarm (${number(alarmed)})`);
        $('now-alarmed-count').classList.toggle('raised', alarmed > 0);
        patch($('now-silent-count'), `Only silent (${number(silent)})`);
        patch(
            $('now-list'),
            this.rows.map(row),
            entities === 0
                ? shownTime == null && nothingYet()
                : matches === 0 &&
                      h('p.empty', `No entity that ${session.limited ? 'you may see' : 'has published'} matches.`),
            matches > list.length &&
                (this.limit < MAX_LISTED
                    ? h('button', { onclick: more }, 'Show more')
                    : h('p.empty', `Search to find one of the other ${number(matches - list.length)}.`)),
        );
    }
}
