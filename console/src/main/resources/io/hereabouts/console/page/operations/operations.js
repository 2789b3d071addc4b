// The Operations view, which connects its parts: the servers, the clients and the retained messages.

import { poll } from '../common/api.js';
import { showClient } from './client.js';
import { ClientList } from './clients.js';
import { refreshCluster } from './cluster.js';
import { $ } from '../common/dom.js';
import { Outcome } from '../common/outcome.js';
import { retainedList } from './retained.js';
import { state, watch } from '../common/state.js';

const notice = new Outcome($('operations-outcome'));
const showRetained = retainedList(notice);

/** The dialog about a client. While it is open, only its content is refreshed. */
const dialog = { refresh: async () => {} };

const clients = new ClientList((id) => {
    dialog.refresh = showClient(id, (outcome) => {
        notice.tell(outcome, 'good');
        clients.refreshSoon();
    });
});

const refresh = () =>
    state.view === 'operations' &&
    ($('dialog').open ? dialog.refresh() : Promise.all([refreshCluster(), clients.refresh()]));

$('client-search').oninput = () => clients.showFirstPage();
$('retained-filter').oninput = () => showRetained(['']);
watch(['view'], () => state.view === 'operations' && showRetained(['']));
watch(['view'], poll(2000, refresh));
// The browser's Back button can leave this view while the dialog is open, so the dialog closes with the view.
watch(['view'], () => $('dialog').close());
watch(['view'], () => notice.dismiss());
