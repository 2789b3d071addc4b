// Provides the global variables of a browser, from jsdom. Import this module before the modules of the page.

import { JSDOM } from 'jsdom';

const { window } = new JSDOM('', { url: 'http://console.example/#view=subscribe&topic=linked&live=1' });

for (const name of ['document', 'history', 'location', 'HTMLElement', 'Node', 'Text']) globalThis[name] = window[name];
for (const name of ['addEventListener', 'removeEventListener', 'getComputedStyle', 'matchMedia'])
    globalThis[name] = window[name].bind(window);

// jsdom has no modal dialogs.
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
