// The entry point of the page. It shows the login form if necessary, and then loads the views.

import { get, post, request, session, settled, statusOf } from './common/api.js';
import { $, findAll, valuesOf } from './common/dom.js';
import { replace, state, update, watch } from './common/state.js';
import { messageOf, required } from './common/values.js';

function login() {
    findAll(document, 'nav, main').forEach((part) => (part.hidden = true));
    $('login').hidden = false;
    $('login').querySelector('input')?.focus();
    $('login').onsubmit = (event) => {
        event.preventDefault();
        const { user, password } = valuesOf($('login'));
        post('session', { user, password }).then(
            () => location.reload(),
            (error) => ($('login-error').textContent = error.message),
        );
    };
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
        $('misconfigured').textContent = `The security file is invalid, so its last changes do not apply: ${refusal}`;
    }
}

async function start() {
    if (session.permissions.administer) void compareSecurity();
    const nav = required(document.querySelector('nav'));
    const tabs = [...nav.querySelectorAll('button')];
    tabs.forEach((tab) => (tab.onclick = () => update({ view: tab.value, entity: '', range: '' })));
    const { readState, readWorld } = session.permissions;
    if (state.view === 'now' && !readState) replace({ view: readWorld ? 'world' : 'live' });
    // The default topic filter would be refused if the user may subscribe only to some topics.
    const [granted = '#'] = session.topicFilters;
    if (state.topic === '#' && !session.topicFilters.includes('#')) replace({ topic: granted });
    watch(['view'], () => {
        if (!tabs.some((tab) => tab.value === state.view)) replace({ view: 'now' });
        tabs.forEach((tab) => (tab.ariaCurrent = String(tab.value === state.view)));
        for (const part of findAll(document, '[data-views]')) part.hidden = !part.dataset.views?.includes(state.view);
    });
    $('user').textContent = session.user ?? '';
    Object.assign($('logout'), {
        hidden: !session.secured || (session.authenticated && !session.canLogOut),
        textContent: session.authenticated ? 'Log out' : 'Log in',
        onclick: () =>
            !session.authenticated ? login() : request('DELETE', 'session').finally(() => location.reload()),
    });
    await Promise.all([
        import('./now/now.js'),
        import('./world/world.js'),
        import('./world/import.js'),
        import('./builder/builder.js'),
        import('./live/live.js'),
        import('./rules/rules.js'),
        import('./operations/operations.js'),
    ]);
    nav.hidden = false;
}

try {
    Object.assign(session, await get('session'));
    // A host name without a dot, such as a Compose service name, usually does not resolve on the user's machine.
    if (!/[.:]/.test(session.mqtt.host)) {
        session.mqtt.host = location.hostname;
        // The proxy that ends TLS for this page also ends it for MQTT, and publishes no plaintext port.
        if (location.protocol === 'https:' && !session.mqtt.tls) Object.assign(session.mqtt, { port: 8883, tls: true });
    }
    $('starting').textContent = '';
    await (session.authenticated || Object.values(session.permissions).includes(true) ? start() : login());
} catch (error) {
    $('starting').textContent = `${messageOf(error)} Then reload this page.`;
}
