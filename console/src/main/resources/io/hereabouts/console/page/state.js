// What a link to the page restores. It is in the URL's fragment, which browsers do not send.

import { parseForeign } from './dom.js';

const DEFAULTS = {
    view: 'world',
    map: '',
    hide: '',
    json: '{}',
    location: '',
    topic: '#',
    qos: '1',
    field: '',
    live: '',
};
const listeners = [];
let saving;

// A link may come from anybody, so only a click sets `live`, which subscribes with the user's credentials.
const read = () => ({ ...DEFAULTS, ...Object.fromEntries(new URLSearchParams(location.hash.slice(1))), live: '' });

/** All values are strings; change them by `update`. */
export const state = read();

export function update(changes) {
    const changed = Object.keys(changes).filter((key) => state[key] !== changes[key]);
    Object.assign(state, changes);
    // browsers limit how often the history may change
    saving ??= setTimeout(save, 300);
    listeners.filter(({ keys }) => keys.some((key) => changed.includes(key))).forEach(({ listener }) => listener());
}

function save() {
    saving = null;
    const linked = Object.entries(state).filter(([key, value]) => key !== 'live' && value !== DEFAULTS[key]);
    history.replaceState(null, '', `#${new URLSearchParams(linked)}`);
}

/** Calls the listener now, and whenever one of the keys has changed. */
export function watch(keys, listener) {
    listeners.push({ keys, listener });
    listener();
}

addEventListener('hashchange', () => update(read()));

/** The subscription that is being built: its user properties, with the neighborhood as an object. */
export function subscription() {
    try {
        return { ...parseForeign(state.json) };
    } catch {
        return {};
    }
}

/** The same as they are sent. */
export const userProperties = () =>
    Object.fromEntries(
        Object.entries(subscription()).map(([name, value]) => [
            name,
            typeof value === 'string' ? value : JSON.stringify(value),
        ]),
    );
