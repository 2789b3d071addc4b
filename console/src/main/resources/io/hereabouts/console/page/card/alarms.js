// The red boxes of a card. Each says which alarm is raised, since when, by which condition and by which values.

import { get, session, settled } from '../common/api.js';
import { h } from '../common/dom.js';
import { fieldSummary } from '../common/overview.js';
import { flatten } from '../common/readings.js';
import { book, loadRules, testedBy } from '../rules/rulebook.js';
import { findRule } from '../rules/ruleset.js';
import { moment } from '../common/time.js';
import { parseForeign } from '../common/values.js';

/** @import { StateFeature } from '#api' */
/** @import { Field } from '../common/readings.js' */

/** @typedef {NonNullable<StateFeature['properties']['alarms']>[number]} Alarm */

/** An event is recorded a moment after its alarm is raised. Beyond this many tries, it is looked for only seldom. */
const QUICK_TRIES = 10;

/** Only an administrator may read which fields a rule tests. Other users see up to this many fields instead. */
const MAX_FIELDS = 40;

/** @param {Alarm} alarm */
const keyOf = ({ rule, geofence, since }) => JSON.stringify([rule, geofence, since]);

/** The values that have raised the alarms of one entity. They come from the history, because the state has moved on. */
export class AlarmCauses {
    #id;

    /** @type {Map<string, {tries: number, fields?: Field[]}>} */
    #causes = new Map();

    /** @param {string} id */
    constructor(id) {
        this.#id = id;
    }

    /**
     * Looks for the causes that are still unknown.
     *
     * @param {Alarm[]} alarms
     * @param {AbortSignal} signal
     */
    async load(alarms, signal) {
        const isNew = alarms.some((alarm) => !this.#causes.has(keyOf(alarm)));
        this.#causes = new Map(alarms.map((each) => [keyOf(each), this.#causes.get(keyOf(each)) ?? { tries: 0 }]));
        // Somebody may have changed the rule since the page has read it.
        if (isNew && session.permissions.administer) void settled(loadRules());
        if (!session.permissions.readHistory) return;
        for (const alarm of alarms) {
            const cause = this.#causes.get(keyOf(alarm));
            if (!cause || cause.fields || (++cause.tries > QUICK_TRIES && cause.tries % QUICK_TRIES)) continue;
            cause.fields = await this.#fetchCause(alarm, signal);
        }
    }

    /**
     * @param {Alarm} alarm
     * @param {AbortSignal} signal
     * @returns {Promise<Field[] | undefined>}
     */
    async #fetchCause({ rule, geofence, since }, signal) {
        const [entity, time] = [this.#id, Date.parse(since)];
        const { events } = await get(
            'events',
            { entity, rule, from: since, to: new Date(time + 1).toISOString(), wholePayloads: true },
            signal,
        );
        const raised = events.find(
            (each) => each.event === 'raised' && each.entity === entity && each.geofence === geofence,
        );
        if (!raised) return undefined;
        try {
            return raised.payload == null ? [] : flatten(parseForeign(raised.payload));
        } catch {
            // The history keeps only the beginning of a payload that a database could not read as JSON.
            return [];
        }
    }

    /**
     * @param {Alarm} alarm
     * @param {string | null} place the name of the alarm's geofence
     */
    box(alarm, place) {
        const { raise, clear } = findRule(book.rules, { key: 'alarms', name: alarm.rule })?.keys ?? {};
        const fields = this.#causes.get(keyOf(alarm))?.fields ?? [];
        const tested = fields.filter(([path]) => testedBy(alarm.rule).includes(path));
        /** @type {[string, unknown][]} */
        const lines = [
            ['Raised by', fieldSummary(this.#id, tested.length ? tested : fields, [], MAX_FIELDS)],
            ['Condition', raise],
            ['Clears if', clear],
        ];
        return h(
            'div.error.alarm',
            h(
                'p',
                'An alarm of the rule ',
                h('b', alarm.rule),
                ' is raised',
                place && ` in ${place}`,
                ` since ${moment(alarm.since)}.`,
            ),
            h(
                'dl.pairs',
                lines.map(([name, text]) => Boolean(text) && [h('dt', name), h('dd', `${text}`)]),
            ),
        );
    }
}
