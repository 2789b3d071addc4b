// Provides the global variables of a browser, from jsdom. Import this module before the modules of the page.

import { JSDOM } from 'jsdom';

const { window } = new JSDOM('', { url: 'http://console.example/#view=live&topic=linked&live=1' });

for (const name of ['document', 'history', 'location', 'HTMLElement', 'Node', 'Text']) globalThis[name] = window[name];
globalThis.addEventListener = window.addEventListener.bind(window);

// jsdom has no modal dialogs and no media queries.
globalThis.removeEventListener = window.removeEventListener.bind(window);
globalThis.getComputedStyle = window.getComputedStyle.bind(window);
globalThis.matchMedia = () => ({ matches: false });
Object.assign(window.HTMLDialogElement.prototype, {
    showModal() {},
    close() {
        this.dispatchEvent(new window.Event('close'));
    },
});

export const { document, history, location } = window;

/** Runs an action that navigates within the page, and waits until the page has been told. */
export const navigate = (action) =>
    new Promise((resolve) => {
        window.addEventListener('popstate', resolve, { once: true });
        action();
    });
