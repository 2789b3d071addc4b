// Keeps the rows of a list in their places while the user may be about to click one of them.

/** For this long after the pointer has moved over the list, the user may be about to click a row. */
const AIMING_MILLIS = 1500;

/** @template {{id: string}} Row */
export class HeldRows {
    /**
     * The rows to show.
     *
     * @type {Row[]}
     */
    rows = [];

    /** @type {Row[]} */
    #latest = [];
    /** @type {number | undefined} */
    #holding;
    #released;

    /** @param {() => unknown} released is called when the end of a hold has changed `rows` */
    constructor(released) {
        this.#released = released;
    }

    /** Keeps the rows in their places for a moment, even those that an update lacks. */
    hold() {
        clearTimeout(this.#holding);
        this.#holding = setTimeout(() => this.release(), AIMING_MILLIS);
    }

    release() {
        clearTimeout(this.#holding);
        this.#holding = undefined;
        if (this.rows === this.#latest) return;
        this.rows = this.#latest;
        this.#released();
    }

    /**
     * @param {Row[]} latest
     * @param {number} limit the most rows to show
     */
    update(latest, limit) {
        this.#latest = latest;
        // A Map keeps the place of a key whose value is replaced, and puts a new key last.
        const merged = () => new Map([...this.rows, ...latest].map((each) => [each.id, each])).values();
        this.rows = this.#holding === undefined ? latest : [...merged()].slice(0, limit);
    }

    clear() {
        this.rows = this.#latest = [];
    }
}
