// Logs the user in and out, and in again if the login ends while an editor has unsaved input.

import { get, latest, login, post, request, session, settled, statusOf } from './common/api.js';
import { mayDiscard, sheet } from './common/dialogs.js';
import { $, button, fill, findAll, h, valuesOf } from './common/dom.js';
import { loginEnded } from './common/signals.js';
import { restart } from './common/state.js';
import { abandonUnsaved, hasUnsaved } from './common/unsaved.js';
import { messageOf } from './common/values.js';

/** @import { Session } from '#api' */

const LOGOUT_MILLIS = 10_000;
const MAX_ATTEMPTS = 10;

/** `isLeaving` is true during a logout or a reload, and `isAsking` while the dialog for a new login is open. */
const page = { isLeaving: false, isAsking: false };

/**
 * Sends the credentials, and sends them again while the console answers that it has too many logins to check. It does
 * not repeat a login that was refused after too many wrong passwords, which has the status 429.
 *
 * @param {{user: string, password: string}} credentials
 * @param {AbortSignal} signal
 */
async function send(credentials, signal) {
    for (let attempt = 1; ; attempt++) {
        try {
            return await post('session', credentials, signal);
        } catch (error) {
            if (statusOf(error) !== 503 || attempt === MAX_ATTEMPTS) throw error;
            fill($('login-error'), `Trying again. ${messageOf(error)}`);
        }
        // The pauses vary, so that the users who were refused together do not return together.
        await new Promise((resolve) => setTimeout(resolve, 1000 + 2000 * Math.random()));
    }
}

/**
 * Shows the login form.
 *
 * @param {(entered: Session) => unknown} done is called after a successful login
 */
function showForm(done) {
    $('login').hidden = false;
    const submit = latest(
        0,
        async (signal) => {
            const { user, password } = valuesOf($('login'));
            await done(await send({ user, password }, signal));
        },
        (error) => fill($('login-error'), error.message),
    );
    $('login').onsubmit = (event) => {
        event.preventDefault();
        submit();
    };
}

/** Loads the page with the new login. In a frame, the browser may have refused the cookie. */
async function enter() {
    if (window === top || (await get('session')).authenticated) return location.reload();
    fill(
        $('login-error'),
        'Your password is right, but your browser keeps no login in this frame. ',
        h('a', { href: location.href, target: '_blank' }, 'Open the map in a new tab.'),
    );
}

/** Replaces the views by the login form. */
export function logIn() {
    findAll(document, 'nav, main').forEach((part) => (part.hidden = true));
    showForm(enter);
    // A frame must not take the focus from the page around it.
    if (window === top) $('login').querySelector('input')?.focus();
}

/** Loads the page without anything that the last user has chosen or typed. */
function startOver() {
    page.isLeaving = true;
    abandonUnsaved();
    restart();
}

async function logOut() {
    if (page.isLeaving || (hasUnsaved() && !(await mayDiscard()))) return;
    page.isLeaving = true;
    const { error } = await settled(request('DELETE', 'session', undefined, AbortSignal.timeout(LOGOUT_MILLIS)));
    // The console may have ended the login, although its answer was lost.
    if (!error || (await settled(get('session'))).value?.canLogOut === false) return startOver();
    page.isLeaving = false;
    sheet('Cannot log out', h('div.stack', h('p.error', error.message), h('p', 'You are probably still logged in.')));
}

/** Covers the page with the login form. The page goes on only for the user whose input it holds. */
function logInAgain() {
    const form = $('login');
    const [user, password] = form.querySelectorAll('input');
    const hint = session.user ? `Log in as ${session.user} again` : 'Log in';
    const dialog = h(
        'dialog.login',
        {
            ariaLabel: 'Log in again',
            onkeydown: (event) => {
                event.stopPropagation();
                if (event.key === 'Escape') event.preventDefault();
            },
        },
        form,
        button('button.link', 'Discard the changes and start over', startOver),
    );
    document.body.append(dialog);
    dialog.setAttribute('closedby', 'none');
    // Browsers that lack `closedby` close a dialog with the Back gesture of a phone.
    dialog.onclose = () => login.hasEnded && dialog.showModal();
    fill($('login-hint'), `Your login has ended. ${hint} to go on with your unsaved changes.`);
    user.value = session.user ?? '';
    showForm((entered) => {
        if (session.user && entered.user !== session.user) return startOver();
        Object.assign(session, { ...entered, mqtt: session.mqtt });
        showUser();
        login.hasEnded = page.isAsking = false;
        form.reset();
        form.hidden = true;
        fill($('login-error'));
        dialog.close();
        dialog.replaceWith(form);
    });
    page.isAsking = true;
    dialog.showModal();
    (user.value ? password : user).focus();
}

/** Shows the user's name in the header, and the button that logs in or out. */
export function showUser() {
    $('user').textContent = session.user ?? '';
    Object.assign($('logout'), {
        hidden: !session.secured || (session.authenticated && !session.canLogOut),
        textContent: session.authenticated ? 'Log out' : 'Log in',
        onclick: session.authenticated ? logOut : logIn,
    });
}

loginEnded.listen(() => {
    if (page.isLeaving || page.isAsking) return;
    if (hasUnsaved()) return logInAgain();
    page.isLeaving = true;
    location.reload();
});
addEventListener('beforeunload', (event) => hasUnsaved() && event.preventDefault());
