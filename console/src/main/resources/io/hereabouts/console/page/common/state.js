// The page's state, such as the view, the map position and the subscription. It is stored in the URL's fragment, so a
// link restores it, and browsers do not send it to the server.

import { session } from './api.js';
import { parseForeign } from './values.js';

/** @import { Draft } from '../builder/draft.js' */

/** @typedef {typeof DEFAULTS} State */

const DEFAULTS = {
    view: 'now',
    entity: '',
    follow: '',
    at: '',
    span: '',
    range: '',
    map: '',
    hide: '',
    json: '{}',
    location: '',
    topic: '#',
    qos: '1',
    field: '',
    // This is `none` if the user has chosen to color by nothing. Otherwise the first aggregate sets `field`.
    color: '',
    points: '',
    places: '',
    labels: '1',
    live: '',
};

/**
 * Changing one of these keys adds an entry to the browser's history, so that Back undoes the change.
 *
 * @type {(keyof State)[]}
 */
const STEPS = ['view', 'entity'];

/**
 * The keys that describe the subscription.
 *
 * @type {(keyof State)[]}
 */
const SUBSCRIPTION = ['topic', 'qos', 'json', 'location'];

/**
 * The state of an entry in the browser's history. It outlives a reload, and a link has none.
 *
 * @typedef {object} Entry
 * @property {string} user who was the last to be logged in here
 * @property {string} fragment that user's state
 * @property {string} first the fragment with which the page was first loaded
 */

/** @returns {Entry | null} */
const entry = () => history.state;

const firstFragment = entry()?.first ?? location.hash;

/** Returns the fragment for a new user. In a frame, the page around it has chosen that fragment. */
const freshFragment = () => (session.embedded ? firstFragment : '');

/** @param {string} fragment begins with `#`, or is empty */
const urlWith = (fragment) => location.pathname + location.search + fragment;

/**
 * Puts a fragment in the URL, and notes whose it is.
 *
 * @param {string} fragment
 */
function write(fragment) {
    const { user } = session;
    history.replaceState(user ? { user, fragment, first: firstFragment } : entry(), '', urlWith(fragment));
}

/** @type {{keys: (keyof State)[], listener: () => unknown}[]} */
const listeners = [];
/** @type {number | undefined} */
let saving;

// Reads the state from the URL, except for `live`, which starts a subscription with the user's credentials. A link may
// come from anybody, so only a click may set it.
function read() {
    return { ...DEFAULTS, ...Object.fromEntries(new URLSearchParams(location.hash.slice(1))), live: '' };
}

/** The current state of the page. All values are strings; change them only with `update` or `replace`. */
export const state = read();

/** @param {Partial<State>} values */
const keysOf = (values) => /** @type {(keyof State)[]} */ (Object.keys(values));

/** @param {Partial<State>} changes */
export function update(changes) {
    const isStep = STEPS.some((key) => key in changes && changes[key] !== state[key]);
    if (isStep) {
        save();
        history.pushState(entry(), '');
    }
    replace(changes);
}

/**
 * Changes the state and notifies the listeners. Unlike `update`, it never adds an entry to the browser's history.
 *
 * @param {Partial<State>} changes
 */
export function replace(changes) {
    const changed = keysOf(changes).filter((key) => state[key] !== changes[key]);
    Object.assign(state, changes);
    // Other changes are written to the URL after a delay, because browsers limit how often the history may change.
    if (changed.some((key) => STEPS.includes(key))) save();
    else saving ??= setTimeout(save, 300);
    listeners.filter(({ keys }) => keys.some((key) => changed.includes(key))).forEach(({ listener }) => listener());
}

function save() {
    clearTimeout(saving);
    saving = undefined;
    const linked = keysOf(state).filter((key) => key !== 'live' && state[key] !== DEFAULTS[key]);
    write(`#${new URLSearchParams(linked.map((key) => [key, state[key]]))}`);
}

/** Loads the page afresh, without anything that the user has chosen. */
export function restart() {
    // `saving` keeps a value from now on, so that a late change, such as a move of the map, is not saved.
    clearTimeout(saving);
    saving = 0;
    history.replaceState(null, '', urlWith(freshFragment()));
    location.reload();
}

/**
 * Calls the listener now, and again whenever one of these keys of the state changes.
 *
 * @param {(keyof State)[]} keys
 * @param {() => unknown} listener
 */
export function watch(keys, listener) {
    listeners.push({ keys, listener });
    listener();
}

/**
 * Takes the state from the current entry of the browser's history, once `session` is known. The state of a user whose
 * login has ended is removed from the URL, and comes back only if the same user logs in.
 */
export function restore() {
    const last = entry();
    if (last && last.user === session.user) write(last.fragment);
    else write(last?.fragment === location.hash ? freshFragment() : location.hash);
    const linked = read();
    // Back and Forward keep a running subscription, unless they lead to a state with a different subscription.
    replace({ ...linked, live: SUBSCRIPTION.every((key) => linked[key] === state[key]) ? state.live : '' });
}

addEventListener('popstate', restore);

/**
 * Returns the user properties of the subscription in the page's state, with the neighborhood as an object.
 *
 * @returns {Draft}
 */
export function subscription() {
    try {
        return { .../** @type {Draft} */ (parseForeign(state.json)) };
    } catch {
        return {};
    }
}

/** Returns the user properties of the subscription as they are sent in a SUBSCRIBE, with every value as a string. */
export const userProperties = () =>
    Object.fromEntries(
        Object.entries(subscription()).map(([name, value]) => [
            name,
            typeof value === 'string' ? value : JSON.stringify(value),
        ]),
    );
