// Shows the current subscription as a command or code snippet for other MQTT clients.

import { session } from '../common/api.js';
import { CLIENT_NAMES, snippet } from './clients.js';
import { $, fill, h } from '../common/dom.js';
import { state, userProperties, watch } from '../common/state.js';

function render() {
    fill($('snippet'), snippet($('client').value, session, { ...state, properties: userProperties() }));
    fill($('copy'), 'Copy');
}

fill(
    $('client'),
    CLIENT_NAMES.map((name) => h('option', name)),
);
$('client').onchange = render;
$('copy').onclick = async () => {
    try {
        await navigator.clipboard.writeText($('snippet').textContent);
        fill($('copy'), 'Copied');
    } catch {
        // The clipboard API is available only with HTTPS or on localhost, so the user has to copy the selected text.
        getSelection()?.selectAllChildren($('snippet'));
        fill($('copy'), 'Press Ctrl+C');
    }
};
watch(['json', 'topic', 'qos', 'location'], render);
