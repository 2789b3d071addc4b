// The part of a site's card that lists the rules about the site, and offers to add an alert or an aggregate.

import { addAggregate } from './aggregates.js';
import { session } from '../common/api.js';
import { fill, h, help, patch } from '../common/dom.js';
import { outdated } from '../common/outdated.js';
import { book, deliveryOf, isEditable, loadRules, problemsOf } from '../rules/rulebook.js';
import { editRule } from '../rules/ruledialog.js';
import { formOf, FORMS } from '../rules/ruleforms.js';
import { rulesAbout, stageOf, webhooksOf } from '../rules/ruleset.js';
import { sentence } from '../rules/sentences.js';
import { rulesLoaded } from '../common/signals.js';
import { required } from '../common/values.js';

/** @import { Entity } from '#api' */
/** @import { Rule } from '../rules/ruleset.js' */

/** The meters around a point or a line within which a vehicle counts as having arrived. */
const DISTANCE = 50;

/** Redraws the alerts of the most recently opened card. */
let render = () => {};

/** @param {Entity} site */
function alertMe(site) {
    const keys = {
        geofences: { stages: [stageOf(site)] },
        ...(!site.geometry?.type.endsWith('Polygon') && { distance: DISTANCE }),
        ...(site.properties?.name && { properties: ['name'] }),
    };
    editRule(FORMS.sites, { keys, name: site.id, title: `Alert me about ${site.name ?? site.id}` });
}

/** @param {Rule} stored */
function row(stored) {
    const webhooks = webhooksOf(book.rules, stored);
    const failing = webhooks.filter((webhook) => deliveryOf(webhook)?.state === 'failing');
    const content = [
        h('b', stored.name),
        sentence(stored),
        h(
            'span.hint',
            webhooks.length
                ? `Sent to the webhook ${webhooks.map(({ name }) => name).join(', ')}`
                : 'Shown here, and sent to no webhook',
        ),
        problemsOf(stored).map(({ text }) => h('span.warning', `This rule ${text}`)),
        failing.map(({ name }) => h('span.error', `The webhook ${name} is failing; see Rules.`)),
    ];
    return isEditable()
        ? h('button.item.alert', { onclick: () => editRule(required(formOf(stored)), { stored }) }, content)
        : h('div.item.alert', content);
}

/**
 * Returns the buttons that add rules and the list of alerts for a card, or null if the entity has no place or the user
 * may not see the rules.
 *
 * @param {Entity | null} site
 */
export function alertsOf(site) {
    if (!site?.geometry || !session.permissions.administer) return null;
    const buttons = [
        h('button', { onclick: () => alertMe(site) }, 'Alert me'),
        h('button', { onclick: () => addAggregate(site) }, 'Add aggregate'),
    ];
    const list = h('div.stack.alerts');
    list.ariaLive = 'polite';
    render = () => {
        const rules = rulesAbout(book.rules, site);
        buttons.forEach((button) => (button.hidden = book.version == null || !isEditable()));
        patch(
            list,
            rules.length > 0 && [h('h3', 'Alerts', help('docs/guides/alerts.md')), h('div.list', rules.map(row))],
        );
    };
    render();
    const load = () => {
        loadRules().catch((error) => fill(list, h('p.warning', outdated('The alerts cannot be shown.', error, load))));
    };
    load();
    return { buttons, list };
}

rulesLoaded.listen(() => render());
