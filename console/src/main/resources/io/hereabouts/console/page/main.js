// The entry point of the page. It shows the login form if necessary, and then loads the views.

import { get, session, settled, statusOf } from './common/api.js';
import './common/clicks.js';
import { $, findAll } from './common/dom.js';
import { logIn, showUser } from './login.js';
import { replace, restore, state, update, watch } from './common/state.js';
import { messageOf, required } from './common/values.js';

/** Returns the views that work with the user's permissions and grants. The first one is the default. */
function usableViews() {
    const { readState, readWorld, writeWorld, administer } = session.permissions;
    const isUsable = {
        now: readState,
        world: readWorld || writeWorld,
        subscribe: session.topicFilters.length > 0 || (readWorld && !session.embedded),
        rules: administer,
        operations: administer,
    };
    return Object.entries(isUsable).flatMap(([view, usable]) => (usable ? [view] : []));
}

/** Reports it if only the console or only the edges have a security file, or if an edge has refused that file. */
async function compareSecurity() {
    const { value, error } = await settled(get('edges'));
    const open = value?.edges.find((edge) => edge.secured === false);
    const refusal = value?.edges.find((edge) => edge.securityRefusal)?.securityRefusal;
    const remedy = 'Set security.file to the same file for the console and all edges, and restart them.';
    if (!session.secured && statusOf(error) === 401) {
        $('misconfigured').textContent = `The edges have a security file, but this console has none. ${remedy}`;
    } else if (session.secured && open) {
        $('misconfigured').textContent = `Edge ${open.id} has no security file, so it admits everybody. ${remedy}`;
    } else if (refusal) {
        $('misconfigured').textContent = `The security file is invalid, or one of its password files: ${refusal}`;
    }
}

async function start() {
    if (session.permissions.administer) void compareSecurity();
    const nav = required(document.querySelector('nav'));
    const tabs = [...nav.querySelectorAll('button')];
    tabs.forEach((tab) => (tab.onclick = () => update({ view: tab.value, entity: '', follow: '', range: '' })));
    const views = usableViews();
    tabs.forEach((tab) => (tab.hidden = !views.includes(tab.value)));
    showUser();
    if (views.length === 0) {
        $('starting').textContent = 'There is nothing to show. To see the map, ask for the permission read-state.';
        return;
    }
    // The default topic filter would be refused if the user may subscribe only to some topics.
    const [granted = '#'] = session.topicFilters;
    if (state.topic === '#' && !session.topicFilters.includes('#')) replace({ topic: granted });
    watch(['view'], () => {
        if (!views.includes(state.view)) replace({ view: views[0] });
        tabs.forEach((tab) => (tab.ariaCurrent = String(tab.value === state.view)));
        for (const part of findAll(document, '[data-views]')) part.hidden = !part.dataset.views?.includes(state.view);
        // On a phone, the panels of all views scroll in this one element.
        $('workspace').scrollTop = 0;
    });
    await Promise.all([
        import('./now/now.js'),
        session.permissions.readState && !session.embedded && import('./now/title.js'),
        import('./world/world.js'),
        session.permissions.writeWorld && import('./world/import.js'),
        views.includes('subscribe') && import('./builder/builder.js'),
        session.topicFilters.length > 0 && import('./live/live.js'),
        views.includes('rules') && import('./rules/rules.js'),
        views.includes('rules') && import('./rules/radii.js'),
        views.includes('operations') && import('./operations/operations.js'),
    ]);
    nav.hidden = false;
}

try {
    Object.assign(session, await get('session'));
    // A proxy that decodes paths answers `embed%2F` with the page that may be framed. The relative URLs of that page
    // would then lead to the API that can write.
    if (window !== top && !session.embedded) throw new Error('Only embed/ works in a frame, so correct its URL.');
    restore();
    if (session.embedded) {
        document.body.classList.add('embedded');
        $('user').before($('now-warning'));
    }
    // A host name without a dot, such as a Compose service name, usually does not resolve on the user's machine.
    if (!/[.:]/.test(session.mqtt.host)) {
        session.mqtt.host = location.hostname;
        // The proxy that ends TLS for this page also ends it for MQTT, and publishes no plaintext port.
        if (location.protocol === 'https:' && !session.mqtt.tls) Object.assign(session.mqtt, { port: 8883, tls: true });
    }
    $('starting').textContent = '';
    await (session.authenticated || Object.values(session.permissions).includes(true) ? start() : logIn());
} catch (error) {
    $('starting').textContent = `${messageOf(error)} Then reload this page.`;
}
