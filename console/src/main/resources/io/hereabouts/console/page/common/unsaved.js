// The editors whose input would be lost if the page were left or reloaded.

/** @type {Set<() => unknown>} */
const editors = new Set();

/**
 * Registers an editor. Returns a function that removes it.
 *
 * @param {() => unknown} isUnsaved
 */
export function guardUnsaved(isUnsaved) {
    editors.add(isUnsaved);
    return () => editors.delete(isUnsaved);
}

export const hasUnsaved = () => [...editors].some((isUnsaved) => isUnsaved());

/** Lets the page be left without a question. */
export const abandonUnsaved = () => editors.clear();
