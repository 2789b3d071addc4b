// Decides the colors of markers, dots and places from their values of the field that the user has chosen.

import { areNames, unquoted } from '../common/fields.js';
import { areSums, magnitude, PALETTE, parseLimits, rampColour, scaleOf } from '../common/scale.js';
import { state } from '../common/state.js';
import { colour } from './styles.js';
import { shownTime } from '../common/time.js';

/** @import { MapValue } from '../common/fields.js' */
/** @import { Scale } from '../common/scale.js' */

/** @typedef {{value?: MapValue, isPlace?: boolean, isVehicle?: boolean}} Coloured */
/** @typedef {{points: Scale | null, places: Scale | null}} Scales */

/** The colors of one field. */
export class Colouring {
    /** @type {Scales} */
    scales = { points: null, places: null };

    /**
     * The texts on the map with their colors.
     *
     * @type {[text: string, colour: string][]}
     */
    texts = [];

    /** The last scales that had values. In the past they only widen, so that a color keeps its meaning over time. */
    #lastScales = this.scales;

    /**
     * The largest magnitude of the field that any point has had, so that zooming in on a slow sensor splits no scale.
     *
     * @type {number | null}
     */
    #largestPoint = null;

    /**
     * A text keeps its color until the user chooses another field.
     *
     * @type {Map<string, string>}
     */
    #textColours = new Map();

    get hasScale() {
        return this.texts.length > 0 || this.scales.points != null || this.scales.places != null;
    }

    /** Forgets the earlier ranges, so that the scales can become narrower. */
    resetScales() {
        this.#lastScales = { points: null, places: null };
    }

    /** Forgets what belongs to the previous field. */
    resetField() {
        this.#largestPoint = null;
        this.#textColours.clear();
    }

    /**
     * Computes the scales or the colors of texts. It replaces each value with the number or the text that it counts as.
     *
     * @param {Coloured[]} all
     */
    update(all) {
        const areTexts = areNames(all.flatMap(({ value }) => value ?? []));
        for (const each of all) if (each.value != null) each.value = areTexts ? `${each.value}` : unquoted(each.value);
        /** @param {boolean} ofPlaces */
        const numbers = (ofPlaces) =>
            all.flatMap(({ value, isPlace = false }) =>
                isPlace === ofPlaces && typeof value === 'number' ? value : [],
            );
        this.#updateScales(numbers(false), numbers(true));
        this.#updateTexts(this.scales.points || this.scales.places ? [] : all);
    }

    /** @param {Coloured} coloured */
    colourOf({ value, isVehicle, isPlace }) {
        if (!this.hasScale) return colour(isVehicle ? 'vehicle' : 'accent');
        if (typeof value === 'string')
            return (this.texts.length > 0 && this.#textColours.get(value)) || colour('muted');
        const scale = this.scaleOf({ isPlace });
        return scale && typeof value === 'number' ? rampColour(scale, value) : colour('muted');
    }

    /** @param {Coloured} coloured */
    scaleOf({ isPlace }) {
        return isPlace ? this.scales.places : this.scales.points;
    }

    /**
     * Points and places share one scale unless the places have sums.
     *
     * @param {number[]} points
     * @param {number[]} places
     */
    #updateScales(points, places) {
        const last = this.#lastScales;
        /** @type {(kind: keyof Scales, values: number[]) => Scale | null} */
        const scale = (kind, values) =>
            scaleOf(values, parseLimits(state[kind]), shownTime == null ? null : last[kind]);
        if (points.length) this.#largestPoint = Math.max(this.#largestPoint ?? 0, magnitude(points));
        const isShared = this.#largestPoint != null && places.length > 0 && !areSums(places, this.#largestPoint);
        const first = scale('points', isShared ? [...points, ...places] : points);
        this.scales = { points: first, places: isShared ? first : scale('places', places) };
        this.#lastScales = { points: first ?? last.points, places: this.scales.places ?? last.places };
    }

    /**
     * Gives the free colors to the texts that are new.
     *
     * @param {Coloured[]} all
     */
    #updateTexts(all) {
        const colours = this.#textColours;
        const texts = [...new Set(all.flatMap(({ value }) => (typeof value === 'string' ? value : [])))].sort();
        for (const text of texts)
            if (colours.size < PALETTE.length && !colours.has(text)) colours.set(text, PALETTE[colours.size]);
        const entries = [...colours].filter(([text]) => texts.includes(text));
        this.texts = entries.length < texts.length ? [...entries, ['others', colour('muted')]] : entries;
    }
}
