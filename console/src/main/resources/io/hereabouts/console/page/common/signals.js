// The notifications by which the views inform each other, without importing each other.

/** @import { Entity } from '#api' */
/** @import { Place } from '../map/map.js' */

/** @template [T=void] */
class Signal {
    /** @type {((value: T) => unknown)[]} */
    #listeners = [];

    /** @param {(value: T) => unknown} listener */
    listen(listener) {
        this.#listeners.push(listener);
    }

    /** @param {T} value */
    emit(value) {
        this.#listeners.forEach((listener) => listener(value));
    }
}

/** The page has loaded a new world version. */
export const worldChanged = new Signal();

/** The form that edits an entity has opened. */
export const editStarted = new Signal();

/**
 * The user has changed the world model. The value is the saved entity, or null after a deletion or an import.
 *
 * @type {Signal<Entity | null>}
 */
export const worldWritten = new Signal();

/**
 * The user has imported a file. The value is the categories that have got the most entities.
 *
 * @type {Signal<string[]>}
 */
export const worldImported = new Signal();

/**
 * The user has clicked the map while no tool was active.
 *
 * @type {Signal<Place>}
 */
export const mapClicked = new Signal();

/**
 * The page shows another time. The value is true if it has switched between the present and the past.
 *
 * @type {Signal<boolean>}
 */
export const timeShown = new Signal();

/** The page has read the rules or their status. */
export const rulesLoaded = new Signal();

/**
 * The user has changed the rules. The value is a sentence that says what was saved.
 *
 * @type {Signal<string>}
 */
export const rulesSaved = new Signal();

/** A request has failed because the user's login has ended. */
export const loginEnded = new Signal();
