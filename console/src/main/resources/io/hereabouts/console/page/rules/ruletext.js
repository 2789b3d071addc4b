// The dialog that edits the whole document of rules as text, and restores earlier versions.

import { ApiError, get, read, statusOf } from '../common/api.js';
import { mayDiscard, sheet } from '../common/dialogs.js';
import { button, fill, h } from '../common/dom.js';
import { announce, confirmingLosses, ifMatch, isEditable, versionOf } from './rulebook.js';
import { clock } from '../common/time.js';
import { messageOf } from '../common/values.js';
import { rivalIn, Writer } from '../common/writes.js';

/** @import { RulesApplied } from '#api' */
/** @import { Child } from '#elements' */

const EXAMPLE = `# For example:
publish:
  - {topic: 'gps/{id}', entity: 'van/{id}', location: {lon: /lon, lat: /lat}}
silence:
  vans: {topic: 'gps/#', after: 300}`;

/** @param {string} [version] by default, the newest */
async function readText(version) {
    const response = await read('GET', version ? `rules?version=${version}` : 'rules');
    return { version: versionOf(response), text: await response.text() };
}

/** Creates a text area with line numbers, in which lines can be marked. */
function numberedText() {
    const numbers = h('pre');
    const area = h('textarea', {
        ariaLabel: 'Rules as YAML',
        placeholder: EXAMPLE,
        spellcheck: false,
        autocapitalize: 'off',
    });

    /** @param {(number | null)[]} wrong the lines to mark, counted from 1 */
    function mark(wrong) {
        // Only marked lines become elements, so that a long document stays fast.
        const all = area.value.split('\n').map((_, index) => {
            const line = `${index + 1}\n`.padStart(6);
            return wrong.includes(index + 1) ? `|${line}|` : line;
        });
        fill(
            numbers,
            all
                .join('')
                .split('|')
                .map((part, index) => (index % 2 ? h('mark', part) : part)),
        );
        numbers.scrollTop = area.scrollTop;
        area.ariaInvalid = String(wrong.length > 0);
    }

    /** @param {number} line */
    function goTo(line) {
        const lines = area.value.split('\n');
        const start = lines.slice(0, line - 1).reduce((sum, each) => sum + each.length + 1, 0);
        area.setSelectionRange(start, start);
        area.focus();
        area.scrollTop = (line - 1) * parseFloat(getComputedStyle(area).lineHeight) - area.clientHeight / 2;
    }

    numbers.ariaHidden = 'true';
    area.wrap = 'off';
    area.onscroll = () => (numbers.scrollTop = area.scrollTop);
    return { element: h('div.numbered', numbers, area), area, mark, goTo };
}

/**
 * Opens the editor. The promise is rejected if the rules cannot be read.
 *
 * @param {string} [name] a rule at which the cursor begins
 */
export async function editText(name) {
    const [newest, { versions }] = await Promise.all([readText(), get('rules/versions')]);
    const { element, area, mark, goTo } = numberedText();
    const [failure, outcome] = [h('div.error', { role: 'alert' }), h('span.hint', { role: 'status' })];
    const submit = h('button.primary', { onclick: () => send('Saving…', save) }, 'Save');
    /** The version that a save replaces. */
    let base = newest.version;
    /** The version in the text area, and its text before the user's changes. */
    let loaded = newest;
    let isBusy = false;
    const writer = new Writer();
    const isUnsaved = () => area.value !== loaded.text;

    function clear() {
        mark([]);
        fill(failure);
        fill(outcome);
    }

    /** @param {{version: number, text: string}} stored */
    function show({ version, text }) {
        area.value = text;
        // A text area normalizes line breaks.
        loaded = { version, text: area.value };
        if (!versions.some((each) => each.version === version) && version > 0) {
            choice.prepend(h('option', { value: `${version}` }, `Version ${version}`));
            versions.unshift({ version, user: '', time: '' });
        }
        choice.value = `${version}`;
        clear();
        submit.textContent = version < base ? `Restore version ${version}` : 'Save';
    }

    /** @param {string} query */
    const put = (query) =>
        writer.send('PUT', `rules${query}`, new Blob([area.value], { type: 'application/yaml' }), ifMatch(base));

    /** Stores the text, and returns its version. An earlier attempt may have stored it, although it has failed. */
    async function store() {
        try {
            return versionOf((await confirmingLosses(put)).response);
        } catch (error) {
            const stored = statusOf(error) === 412 ? await readText() : null;
            if (stored?.text === area.value) return stored.version;
            throw error;
        }
    }

    async function save() {
        setSaving(true);
        try {
            if (loaded.version !== base || isUnsaved()) await announce(`Saved version ${await store()}.`);
            close();
        } finally {
            setSaving(false);
        }
    }

    async function check() {
        const answer = /** @type {RulesApplied} */ ((await put('?dryRun=true&discard=true')).answer);
        const remarks = [
            ...answer.discarded,
            ...answer.problems.map(({ key, name, text }) => `${key}.${name} ${text}`),
        ];
        fill(
            outcome,
            'The rules are valid. Nothing is saved yet.',
            remarks.map((text) => h('p.warning', text)),
        );
    }

    /** @returns {Promise<Child>} */
    async function explainConflict() {
        const theirs = await readText();
        const load = async () => {
            if (isUnsaved() && !(await mayDiscard())) return;
            base = theirs.version;
            show(theirs);
        };
        const overwrite = () => {
            base = theirs.version;
            send('Saving…', save);
        };
        return [
            `${rivalIn(writer)} has saved version ${theirs.version} meanwhile, so your text is not saved. `,
            'Copy your changes and ',
            button('button.link', `load version ${theirs.version}`, load),
            ', or ',
            button('button.link', 'replace it by your text', overwrite),
        ];
    }

    /**
     * @param {unknown} error
     * @returns {Promise<Child>}
     */
    async function explain(error) {
        if (statusOf(error) === 412) return explainConflict().catch(() => messageOf(error));
        if (!(error instanceof ApiError) || !error.problems.length) return messageOf(error);
        const lines = error.problems.map(({ line }) => line);
        mark(lines);
        if (lines[0]) goTo(lines[0]);
        return error.problems.map(({ line, reason }) =>
            h('p', line != null && [button('button.link', `Line ${line}`, () => goTo(line)), ': '], reason),
        );
    }

    /**
     * @param {string} progress
     * @param {() => Promise<unknown>} task
     */
    async function send(progress, task) {
        if (isBusy) return;
        isBusy = true;
        // Later input would be lost when the task closes the dialog or replaces the text.
        area.readOnly = true;
        clear();
        fill(outcome, progress);
        try {
            await task();
        } catch (error) {
            fill(outcome);
            fill(failure, await explain(error));
        } finally {
            isBusy = false;
            area.readOnly = !isEditable();
        }
    }

    async function choose() {
        const wanted = choice.value;
        choice.value = `${loaded.version}`;
        if (!isUnsaved() || (await mayDiscard())) send('Loading…', async () => show(await readText(wanted)));
    }

    /** @type {HTMLSelectElement} */
    const choice = h(
        'select',
        { ariaLabel: 'Version', hidden: !versions.length, onchange: choose },
        versions.map(({ version, user, time }) =>
            h('option', { value: `${version}` }, `Version ${version}, ${clock(time)}`, user && `, by ${user}`),
        ),
    );
    const actions = h(
        'div.actions',
        failure,
        isEditable() && [submit, button('button', 'Check', () => send('Checking…', check))],
        button('button', isEditable() ? 'Cancel' : 'Close', () => cancel()),
        outcome,
    );
    const content = h('div.stack.document', choice, element, actions);
    const { close, cancel, setSaving } = sheet('Rules as text', content, isUnsaved, 'docs/reference/rules.md');
    area.readOnly = !isEditable();
    area.oninput = () => {
        mark([]);
        fill(outcome);
    };
    show(newest);
    const index = area.value.split('\n').findIndex((line) => line.trim().replace(/['"]/g, '').startsWith(`${name}:`));
    goTo(name ? Math.max(1, index + 1) : 1);
}
