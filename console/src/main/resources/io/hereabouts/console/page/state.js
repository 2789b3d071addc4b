// What a link to the page restores. It is in the URL's fragment, which browsers do not send.

import { parseForeign } from './dom.js';

const DEFAULTS = {
    view: 'now',
    entity: '',
    map: '',
    hide: '',
    json: '{}',
    location: '',
    topic: '#',
    qos: '1',
    field: '',
    labels: '1',
    live: '',
};

/** A change of one of these keys is a step in the browser's history, which Back undoes. */
const STEPS = ['view', 'entity'];

/** The keys that describe the subscription. */
const SUBSCRIPTION = ['topic', 'qos', 'json', 'location'];

const listeners = [];
let saving;

// A link may come from anybody, so only a click sets `live`, which subscribes with the user's credentials.
const read = () => ({ ...DEFAULTS, ...Object.fromEntries(new URLSearchParams(location.hash.slice(1))), live: '' });

/** All values are strings; change them by `update`. */
export const state = read();

export function update(changes) {
    const isStep = STEPS.some((key) => key in changes && changes[key] !== state[key]);
    if (isStep) {
        save();
        history.pushState(null, '');
    }
    replace(changes);
}

/** As `update`, but never adds a step to the browser's history. */
export function replace(changes) {
    const changed = Object.keys(changes).filter((key) => state[key] !== changes[key]);
    Object.assign(state, changes);
    // browsers limit how often the history may change
    if (changed.some((key) => STEPS.includes(key))) save();
    else saving ??= setTimeout(save, 300);
    listeners.filter(({ keys }) => keys.some((key) => changed.includes(key))).forEach(({ listener }) => listener());
}

function save() {
    clearTimeout(saving);
    saving = null;
    const linked = Object.entries(state).filter(([key, value]) => key !== 'live' && value !== DEFAULTS[key]);
    history.replaceState(null, '', `#${new URLSearchParams(linked)}`);
}

/** Calls the listener now, and whenever one of the keys has changed. */
export function watch(keys, listener) {
    listeners.push({ keys, listener });
    listener();
}

// Back and Forward leave a running subscription alone, unless they lead to a different one.
addEventListener('popstate', () => {
    const linked = read();
    replace({ ...linked, live: SUBSCRIPTION.every((key) => linked[key] === state[key]) ? state.live : '' });
});

/** The subscription that is being built: its user properties, with the neighborhood as an object. */
export function subscription() {
    try {
        return { ...parseForeign(state.json) };
    } catch {
        return {};
    }
}

/** The user properties of the subscription as a SUBSCRIBE has them: every value is a string. */
export const userProperties = () =>
    Object.fromEntries(
        Object.entries(subscription()).map(([name, value]) => [
            name,
            typeof value === 'string' ? value : JSON.stringify(value),
        ]),
    );
